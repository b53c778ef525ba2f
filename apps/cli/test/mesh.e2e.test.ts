// `myelin up --mesh` in several processes, over real multicast on the loopback interface, with no configuration at all.

import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type TestContext, test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { MeshKey } from '@myelin/identity'
import { verifies } from '@myelin/testkit'

/** A user of a machine: a data folder, and an empty folder to stand in. */
async function user(folder: string) {
  const cwd = join(folder, 'here')
  await mkdir(cwd, { recursive: true })
  const environment = {
    XDG_DATA_HOME: join(folder, 'data'),
    MYELIN_UDP__MULTICAST_INTERFACE: '127.0.0.1',
  }
  const up = () =>
    startMyelin(['up', '--mesh', '--listen', '/ip4/127.0.0.1/tcp/0'], { cwd, environment })
  return { cwd, environment, up }
}

test('agents in several terminals find each other, and those of another user stay out', async () => {
  verifies('R037')
  const folder = await mkdtemp(join(tmpdir(), 'myelin-mesh-'))
  try {
    const [one, two] = [await user(join(folder, 'one')), await user(join(folder, 'two'))]
    await using first = one.up()
    await using second = one.up()
    await using stranger = two.up()
    const connected = /peer-connected.* name=agent-\d/
    await Promise.all([first.line(connected), second.line(connected), stranger.line(/^address /)])
    const { cwd, environment } = one
    const { stdout } = await runMyelin(['peers', '--json'], { cwd, environment })
    const { peers } = JSON.parse(stdout) as { peers: { name: string; roles: string[] }[] }
    assert.deepEqual(
      peers.map(({ name, roles }) => [name, roles]),
      [['agent-2', ['member']]],
    )
    assert.equal(
      (await stat(join(environment.XDG_DATA_HOME, 'myelin/mesh.key'))).mode & 0o777,
      0o600,
    )
    const drawn = await runMyelin(['topology'], { cwd, environment })
    assert.match(drawn.stdout, /\*agent-1.*agents: 2; 1 session between them/s)
    assert.ok(!stranger.lines.some((line) => connected.test(line)))
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
})

test('machines of a network that share a key find each other, also when the link comes late', {
  skip: skipWithoutNamespaces,
}, async (t) => {
  verifies('R037')
  await meetInLan(t, 4)
})

test('machines find each other in a network that has only IPv6', {
  skip: skipWithoutNamespaces,
}, async (t) => {
  await meetInLan(t, 6)
})

async function meetInLan(t: TestContext, family: 4 | 6): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-lan-'))
  // When the machines are gone, and their agents with them.
  t.after(() => rm(folder, { recursive: true, force: true }))
  await using lan = new Networks('lan')
  const machines = ['10.33.1.1', '10.33.1.2'].map((lanAddress, i) =>
    lan.machine(`host${i}`, { lan: lanAddress }),
  )
  const keyFile = join(folder, 'key')
  await writeFile(keyFile, MeshKey.generate(systemRandom).toText(), { mode: 0o600 })
  if (family === 4) machines[1]?.run('ip', ['link', 'set', 'lan', 'down'])
  else
    for (const [i, machine] of machines.entries()) {
      machine.run('ip', ['-4', 'address', 'flush', 'dev', 'lan'])
      machine.run('ip', ['address', 'add', `fd00:33::${i + 1}/64`, 'dev', 'lan', 'nodad'])
    }
  const listen = family === 4 ? [] : ['--listen', '/ip6/::/tcp/0']
  const agents = machines.map((machine, i) => {
    const words = [...commandWords, 'up', '--mesh', '--mesh-key', keyFile, ...listen]
    const env = { PATH: process.env.PATH, XDG_DATA_HOME: join(folder, String(i)) }
    const child = machine.start(commandProgram, words, { cwd: folder, env })
    const lines = createInterface({ input: child.stdout })
    child.stderr.resume()
    const seen = (pattern: RegExp) =>
      new Promise<void>((resolve) => {
        lines.on('line', (line) => pattern.test(line) && resolve())
      })
    return { started: seen(/agent-started/), connected: seen(/peer-connected.*name=agent-1/) }
  })
  await Promise.all(agents.map(({ started }) => started))
  machines[1]?.run('ip', ['link', 'set', 'lan', 'up'])
  await Promise.all(agents.map(({ connected }) => connected))
}

test('an agent that was started with --mesh reads its configuration again', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-mesh-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  const { cwd, environment, up } = await user(folder)
  const file = join(cwd, 'myelin.toml')
  await writeFile(file, '[log]\nlevel = "info"\n')
  await using first = up()
  await first.line(/^address /)
  await using second = up()
  await Promise.all([first, second].map((one) => one.line(/peer-connected/)))
  const run = async (...words: string[]) => {
    const { stdout, stderr } = await runMyelin([...words, '--json'], { cwd, environment })
    return JSON.parse(stdout || stderr)
  }
  assert.deepEqual(await run('config', 'reload'), { changed: [], waiting: [] })
  await writeFile(file, '[log]\nlevel = "debug"\n')
  assert.deepEqual(await run('config', 'reload'), { changed: ['log.level'], waiting: [] })
  assert.equal((await run('peers')).peers.length, 1)
})

test('workers find their coordinator by themselves, and train', async () => {
  const words = ['swarm', '--json', '--discovery', 'mdns', '--agents', '2']
  const { stdout, stderr } = await runMyelin([...words, '--rounds', '1', '--examples', '200'])
  const { rounds } = JSON.parse(stdout || stderr) as { rounds: readonly unknown[] }
  assert.equal(rounds.length, 1, stderr)
})
