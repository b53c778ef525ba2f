// A dark domain among real processes on this machine: five agents of one mesh, of which one carries the domain and another
// calls it. The same agents try the commands of mixes.

import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { hasInMemory, skipWithoutMemory } from '@myelin/fixtures/command/process-memory'
import { type RunningMyelin, runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { type AgentId, MeshKey, publicKeyOf } from '@myelin/identity'
import { patientMs, verifies } from '@myelin/testkit'

const names = ['ann', 'ben', 'cem', 'dia', 'fay'] as const
type Name = (typeof names)[number]

test('a domain is called by name, survives a lost agent, and only its caller knows its key', {
  tags: ['slow'],
  skip: skipWithoutMemory,
  timeout: patientMs(120_000),
}, async (t) => {
  verifies('R269', 'R271', 'R280')
  const folder = await mkdtemp(join(tmpdir(), 'myelin-dark-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  const keyFile = join(folder, 'mesh.key')
  await writeFile(keyFile, MeshKey.generate(systemRandom).toText(), { mode: 0o600 })
  const run = async (name: Name, ...words: string[]) => {
    const result = await runMyelin([...words, '--home', join(folder, name)], { cwd: folder })
    assert.equal(result.code, 0, `myelin ${words.join(' ')}\n${result.stderr}`)
    return result.stdout
  }
  const tell = async <Value>(name: Name, ...words: string[]) =>
    JSON.parse(await run(name, ...words, '--json')) as Value
  const running = new Map<Name, { readonly agent: RunningMyelin; readonly pid: number }>()
  await using processes = new AsyncDisposableStack()
  const start = async (name: Name, door?: string) => {
    const discovery = door === undefined ? ['static'] : ['bootstrap']
    const settings = [`discovery.use=${JSON.stringify(discovery)}`, 'log.level=debug']
    if (door !== undefined) settings.push(`discovery.bootstrap=${JSON.stringify([door])}`)
    const words = ['up', '--mesh-key', keyFile, '--home', join(folder, name), '--name', name]
    const listen = ['--listen', '/ip4/127.0.0.1/tcp/0']
    const set = settings.flatMap((one) => ['--set', one])
    const agent = processes.use(startMyelin([...words, ...listen, ...set], { cwd: folder }))
    const pid = Number(/pid=(\d+)/.exec(await agent.line(/agent-started/))?.[1])
    running.set(name, { agent, pid })
    return /\/ip4\/\S+/.exec(await agent.line(/^address /))?.[0]
  }

  const door = await start('ann')
  for (const name of names.slice(1)) await start(name, door)
  await Promise.all([...running.values()].map(({ agent }) => agent.line(/peer-connected/)))

  const domain = await tell<{ address: string; agent: AgentId }>('fay', 'dark', 'create', 'shop')
  const ask = () => run('ann', 'request', domain.address, 'echo', 'hello')
  assert.match(await ask(), /hello/)

  const secrets = [publicKeyOf(domain.agent), Buffer.from(domain.agent)]
  const knows = (name: Name) => hasInMemory(running.get(name)?.pid ?? 0, secrets)
  assert.deepEqual([knows('ann'), knows('fay')], [true, true])
  for (const name of ['ben', 'cem', 'dia'] as const) {
    assert.equal(knows(name), false, `${name} has the key of the domain in its memory`)
    const lines = running.get(name)?.agent.lines.join('\n') ?? ''
    assert.ok(!lines.includes(domain.agent) && !lines.includes(domain.address))
  }

  assert.match(await run('ben', 'mix', 'request', 'dia', 'echo', 'who am I'), /who am I/)
  const { mixes } = await tell<{ mixes: { loops: number }[] }>('ben', 'mix', 'status', '--probe')
  assert.deepEqual(
    mixes.map(({ loops }) => loops > 0),
    [true, true, true, true],
  )

  // The mesh has five members, so a route takes all but its two ends.
  assert.match(await run('ben', 'request', 'dia', 'echo', 'unseen', '--path', 'circuit'), /unseen/)
  assert.match(await run('ben', 'send', 'dia', 'data', 'hi', '--path', 'circuit'), /sent 2 bytes/)
  const { peers } = await tell<{ peers: { name: string }[] }>('dia', 'onion', 'status')
  assert.deepEqual(
    peers.map(({ name }) => name),
    ['ben'],
  )
  await run('ben', 'onion', 'unhide', 'dia')

  const lost = running.get('cem')?.agent
  lost?.kill('SIGKILL')
  await lost?.exit
  assert.match(await ask(), /hello/)
})

test('a stored domain that the owner refuses is listed as closed, until it is removed', {
  tags: ['slow'],
}, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-dark-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  const keyFile = join(folder, 'mesh.key')
  await writeFile(keyFile, MeshKey.generate(systemRandom).toText(), { mode: 0o600 })
  const home = ['--home', join(folder, 'ann')]
  const run = (...words: string[]) => runMyelin([...words, ...home], { cwd: folder })
  const up = (anonymousPaths: string) => {
    const settings = ['discovery.use=["static"]', `access.anonymousPaths=${anonymousPaths}`]
    const words = ['up', '--mesh-key', keyFile, ...home, '--listen', '/ip4/127.0.0.1/tcp/0']
    return startMyelin([...words, ...settings.flatMap((one) => ['--set', one])], { cwd: folder })
  }
  {
    await using agent = up('allow')
    await agent.line(/^address /)
    await run('dark', 'create', 'shop')
  }
  await using agent = up('refuse')
  await agent.line(/^address /)
  assert.match((await run('dark', 'list')).stdout, /^shop is closed: .*anonymousPaths[^\n]*\n$/)
  assert.match((await run('dark', 'invite', 'shop', 'ben')).stderr, /"shop" is closed/)
  assert.match((await run('status')).stdout, /myelin dark remove shop/)
  assert.equal((await run('dark', 'remove', 'shop')).code, 0)
  assert.deepEqual(JSON.parse((await run('dark', 'list', '--json')).stdout), { domains: [] })
})
