// All commands of a machine mean one agent, and give it its mesh whether it runs or not.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import { MeshKey } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const options = { tags: ['slow'], skip: skipWithoutNamespaces }

/** Alice runs, and Bob has her mesh key, as after "Two machines". */
async function twoMachines() {
  const opened = new AsyncDisposableStack()
  const root = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-one-'))).path
  const lan = opened.use(new Networks('lan'))
  const [alice, bob] = ['alice', 'bob'].map((name, at) => {
    const machine = lan.machine(name, { lan: `10.33.2.${at + 1}` })
    const cwd = join(root, name)
    mkdirSync(cwd)
    const start = (line: string) => {
      const env = { PATH: process.env.PATH, HOME: cwd }
      const child = machine.start(commandProgram, [...commandWords, ...line.split(' ')], {
        cwd,
        env,
      })
      const printed = { out: '', all: '' }
      child.stdout.on('data', (text) => (printed.out += text))
      for (const side of [child.stdout, child.stderr])
        side.on('data', (text) => (printed.all += text))
      return { child, printed, closed: once(child, 'close') }
    }
    const run = async (line: string) => {
      const { printed, closed } = start(line)
      return { code: (await closed)[0], ...printed }
    }
    const ok = async (line: string) => {
      const { code, all, out } = await run(line)
      assert.equal(code, 0, `${name}$ myelin ${line}\n${all}`)
      return out
    }
    const keep = async (line: string, ready = /^address /m) => {
      const { child, printed, closed } = start(line)
      await eventually(() => ready.test(printed.all) || child.exitCode !== null, {
        withinMs: 60_000,
      })
      assert.match(printed.all, ready)
      return { printed, kill: () => child.kill('SIGKILL') && closed }
    }
    const status = async (more = '') => JSON.parse((await run(`status --json${more}`)).out)
    const homes = () => readdirSync(join(cwd, '.local/share/myelin/agents'))
    return { cwd, run, ok, keep, status, homes }
  }) as Loose[]
  const server = await alice.keep('up --mesh --name alice')
  await bob.ok(`mesh use ${/myelin-mesh-[\w-]+/.exec(await alice.ok('mesh key'))![0]}`)
  return { alice, bob, server, root, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

test(
  'the agent that the first commands create is the one that gets the name',
  options,
  async () => {
    await using scene = await twoMachines()
    const { alice, bob } = scene
    await alice.ok('port share model 8000 --role member --store')
    const { agent: aliceId } = await alice.status()
    const firsts = [`offers ${aliceId}`, 'send alice one', 'send alice two', 'offers alice']
    const [byId, , , byName] = await Promise.all(firsts.map(bob.ok))
    for (const offers of [byId, byName]) assert.match(offers as string, /^port +model/m)
    await bob.ok('job submit later 1 --at alice')
    assert.deepEqual(bob.homes(), ['1'])
    const senders = JSON.parse(await alice.ok('inbox --json')).mails.map(({ from }: Loose) => from)

    const laptop = await bob.keep('up --mesh --name laptop')
    const { agent, name, choice } = await bob.status()
    assert.deepEqual([senders, name, choice.by], [[agent, agent], 'laptop', 'running'])
    await bob.ok('request alice ping')
    await alice.ok('share change model --add laptop')
    await alice.ok('share change model --drop laptop')
    assert.match(await bob.ok('dashboard --no-open'), /^http:/)
    await laptop.kill()
    await bob.ok('request alice echo three')
    assert.deepEqual(bob.homes(), ['1'])
    assert.match((await bob.run('status')).out, /^chosen +this folder has no agent.*--mesh$/m)

    const again = await bob.keep('up')
    assert.equal((await bob.status()).agent, agent)
    await eventually(async () => (await bob.status()).peers === 1, { withinMs: 30_000 })
    await again.kill()
    const other = await bob.keep('up --mesh --name other')
    assert.match(other.printed.all, /this is a new agent.*--name laptop/)
    const { choice: now } = await bob.status()
    assert.deepEqual(
      now.others.map((one: Loose) => one.name),
      ['laptop'],
    )
  },
)

test('a member that is away after a restart can be named, and removed', options, async () => {
  await using scene = await twoMachines()
  const { alice, bob, server } = scene
  const laptop = await bob.keep('up --mesh --name bob')
  await bob.ok('request alice echo hello')
  const { agent } = await bob.status()
  await Promise.all([laptop.kill(), server.kill()])
  const again = await alice.keep('up --mesh --name alice')
  const sharing = await alice.keep('port share model 8000 --to bob', /^sharing/m)
  assert.match(sharing.printed.out, new RegExp(`with bob \\(${agent}\\)`))
  const other = await bob.keep('up --mesh --name bob --home other')
  await bob.ok('request alice ping --home other')
  assert.match(
    (await alice.run('port share it 1 --to bob --store')).all,
    /2 trusted agents are called/,
  )
  await alice.ok(`trust remove ${(await bob.status(' --home other')).agent}`)
  await other.kill()
  await sharing.kill()
  await again.kill()
  await alice.ok('trust remove bob')
  assert.notEqual((await alice.run('port share other 8000 --to bob --store')).code, 0)
})

test(
  'a command that starts a stopped agent gives it the mesh and addresses of its last start',
  options,
  async () => {
    await using scene = await twoMachines()
    const { bob, root } = scene
    const keyFile = join(root, 'other.key')
    writeFileSync(keyFile, MeshKey.generate(systemRandom).toText(), { mode: 0o600 })
    const listen = '/ip4/127.0.0.1/tcp/4555'
    await (
      await bob.keep(`up --home own --name own --mesh-key ${keyFile} --listen ${listen}`)
    ).kill()
    const unit = await bob.ok('service install --home own --print')
    assert.ok(
      unit.includes(`"--mesh" "--name" "own" "--listen" "${listen}" "--mesh-key" "${keyFile}"`),
    )

    const inside = await bob.keep('port share it 8000 --role member --home own', /^sharing/m)
    const { name, addresses } = await bob.status(' --home own')
    assert.deepEqual(
      [name, addresses.filter((one: string) => one.startsWith('/ip4')).length],
      ['own', 1],
    )
    assert.ok(addresses[0].startsWith(listen))
    assert.match((await bob.run('offers alice --home own')).all, /no peer has this name/)
    await inside.kill()

    await (await bob.keep('up --home own --mesh')).kill()
    assert.ok((await bob.ok('service install --home own --print')).includes(`"${keyFile}"`))
    const again = await bob.keep('up --home own --mesh')
    assert.ok((await bob.status(' --home own')).addresses[0].startsWith(listen))
    assert.match((await bob.run('offers alice --home own')).all, /no peer has this name/)
    await again.kill()

    const { file } = JSON.parse(await bob.ok('mesh key --json'))
    await (await bob.keep(`up --home own --mesh-key ${file} --listen /ip4/0.0.0.0/tcp/0`)).kill()
    await bob.ok('offers alice --home own')
    await (await bob.keep('up --home own', /does not listen/)).kill()
    assert.equal((await bob.status(' --home own')).choice.isInMesh, false)
    assert.match((await bob.run('offers alice --home own')).all, /is not trusted/)
  },
)

test('a message is sent while another program has the stopped agent', options, async () => {
  await using scene = await twoMachines()
  const { alice, bob } = scene
  await bob.ok('offers alice')
  await using _program = await createAgent({ home: (await bob.status()).home })
  assert.match((await bob.run('send alice hello')).all, /so another one sends/)
  assert.match(await alice.ok('inbox'), /agent-2.*hello/)
})

test(
  'a stopped agent is still meant beside the background agent, and publishes',
  options,
  async () => {
    await using scene = await twoMachines()
    const { alice, bob } = scene
    const host = join(bob.cwd, '.local/share/myelin/agents/host')
    await (await bob.keep(`up --mesh --home ${host} --name vm`)).kill()
    const ticket = `/dns/localhost/tcp/1/htx/${'k'.repeat(43)}/p2p/${(await alice.status()).agent}`
    await (await bob.keep('up --mesh --name laptop')).kill()
    assert.match((await bob.status()).home, /agents.1$/)
    const hearing = await alice.keep('subscribe news', /./)
    await bob.ok('publish news hello')
    await eventually(() => /laptop.*hello/.test(hearing.printed.out))

    const note = { version: 1, settings: { peers: [ticket] } }
    writeFileSync(join(host, 'myelin-mesh.json'), JSON.stringify(note))
    const { all } = await bob.run(`service install --print --home ${host}`)
    assert.match(all, /does not get peers/)
    assert.doesNotMatch(all, /kkk/)
  },
)
