// Several processes change one home: no change undoes another. Two connections to a file behave as two processes do.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, test } from 'node:test'
import type { Logger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { type Home, openHome } from '@myelin/home'
import { type AgentId, AgentKeys, type TrustEntry } from '@myelin/identity'
import { coreOf, createAgent, createAgentForOneCall, PeerMemory } from '@myelin/node'
import { removalsMax } from '../../../../packages/home/src/home-entries.ts'

const root = mkdtempSync(join(tmpdir(), 'myelin-home-'))
after(() => rmSync(root, { recursive: true, force: true }))
let folders = 0

function fresh(): string {
  folders += 1
  return join(root, `h${folders}`)
}

const open = (path: string): Promise<Home> => openHome({ path, random: systemRandom })
const agent = (): AgentId => AgentKeys.generate(systemRandom).agent
const entry = (id: AgentId, name?: string): TrustEntry => ({
  agent: id,
  ...(name && { name }),
  roles: ['member'],
  source: 'manual',
  addedMs: 1,
})
const names = ({ trust }: Home) => trust.list().map(({ agent: id }) => id)

test('of two that add and remove at once, neither undoes the other', async () => {
  const path = fresh()
  const [one, other] = [await open(path), await open(path)]
  assert.equal(one.keys.agent, other.keys.agent, 'the first key is made once')
  const ids = Array.from({ length: 20 }, agent)
  const half = (home: Home, odd: number) =>
    ids.filter((_, i) => i % 2 === odd).map((id) => home.trust.add(entry(id)))
  await Promise.all([...half(one, 0), ...half(other, 1)])
  other.trust.refresh()
  assert.deepEqual(names(other).sort(), [...ids].sort())
  const [gone, late] = [ids[0] as AgentId, agent()]
  await Promise.all([other.trust.remove(gone), one.trust.add(entry(late))])
  await Promise.all([one.close(), other.close()])
  const again = await open(path)
  assert.deepEqual(names(again).sort(), [...ids.slice(1), late].sort())
  await again.close()
})

test('a removal wins over a change beside it, and can be taken back after', async () => {
  const path = fresh()
  const [one, other] = [await open(path), await open(path)]
  const bob = agent()
  await one.trust.add(entry(bob))
  other.trust.refresh()
  const told: string[] = []
  one.trust.watch((id, before, change, isOurs) =>
    told.push(`${id === bob} ${before?.agent === bob} ${change} ${isOurs}`),
  )
  await other.trust.remove(bob)
  // One has not looked yet.
  await assert.rejects(one.trust.add(entry(bob, 'bob')), {
    code: 'IDENTITY_TRUST',
    kind: 'recoverable',
  })
  assert.equal(one.trust.get(bob), undefined)
  assert.deepEqual(told, ['true true removed false'])
  await one.trust.add(entry(bob, 'robert'))
  other.trust.refresh()
  assert.equal(other.trust.get(bob)?.name, 'robert')
  await Promise.all([one.close(), other.close()])
})

test('a join token is good once, whichever process it is shown to', async () => {
  const path = fresh()
  const [one, other] = [await open(path), await open(path)]
  const { agent: issuer, staticKey } = one.keys
  const issue = { issuer, staticKey: staticKey.publicKey, addresses: [], random: systemRandom }
  await one.tokens.issue({ ...issue, roles: ['member'], nowMs: 0 })
  const secret = new Uint8Array(32).fill(7)
  const random = { fill: <Bytes extends Uint8Array>(bytes: Bytes) => bytes.fill(7) as Bytes }
  await one.tokens.issue({ ...issue, roles: ['observer'], nowMs: 0, random })
  const looked = other.tokens.look(secret, 1)
  assert.deepEqual(looked.ok && looked.value.roles, ['observer'])
  assert.equal(other.tokens.redeem(secret, 1).ok, true)
  assert.deepEqual(one.tokens.redeem(secret, 1), { ok: false, fault: 'token_unknown' })
  assert.equal(one.tokens.openCount, 1)
  await Promise.all([one.close(), other.close()])
})

test('who has missed more removals than are remembered sees them all the same', {
  tags: ['slow'],
}, async () => {
  const path = fresh()
  const [one, other] = [await open(path), await open(path)]
  const memory = await PeerMemory.open(one.store)
  const [bob, carol] = [agent(), agent()]
  for (const id of [bob, carol]) await memory.remember({ agent: id, addresses: ['/memory/x'] })
  const seen = await PeerMemory.open(other.store)
  await memory.forget(bob)
  const shared = one.store.share?.('peers.json', () => [])
  for (let i = 0; i <= removalsMax; i += 1) {
    void shared?.put('x', '[]', { isKnown: false })
    void shared?.remove('x')
  }
  seen.refresh()
  assert.deepEqual(
    seen.list().map(({ agent: id }) => id),
    [carol],
  )
  await Promise.all([one.close(), other.close()])
})

test('documents of version 0.1 are taken over whole, and again when they are restored', async () => {
  const path = fresh()
  await (await open(path)).close()
  const [bob, carol, dave] = [agent(), agent(), agent()]
  const write = (name: string, value: unknown) =>
    writeFileSync(join(path, name), `${JSON.stringify(value, null, 2)}\n`)
  write('trust.json', [entry(bob, 'bob'), entry(carol)])
  write('join-tokens.json', { ['a'.repeat(64)]: { roles: ['worker'], expiresMs: 2 ** 40 } })
  write('peers.json', [{ agent: bob, addresses: ['/memory/bob'], isJoined: true }])
  const first = await open(path)
  const members = [entry(bob, 'bob'), entry(carol)].map((one) => ({
    ...one,
    hasDefaultRoles: true,
  }))
  assert.deepEqual(first.trust.list(), members)
  assert.equal(first.tokens.openCount, 1)
  assert.equal((await PeerMemory.open(first.store)).get(bob)?.isJoined, true)
  assert.deepEqual(
    (await readdir(path)).filter((name) => name.endsWith('.json')),
    ['myelin-format.json'],
  )
  await first.trust.remove(carol)
  await first.close()
  write('trust.json', [entry(dave)])
  const second = await open(path)
  assert.deepEqual(names(second), [bob, dave])
  await second.close()
})

test('where SQLite cannot work, documents are written whole', async () => {
  const path = fresh()
  // In the place of the memory that connections share.
  mkdirSync(join(path, 'home.db-shm'), { recursive: true, mode: 0o700 })
  const bob = agent()
  for (let start = 0; start < 2; start += 1) {
    const home = await open(path)
    await home.trust.add(entry(bob))
    await home.close()
  }
  assert.deepEqual(JSON.parse(readFileSync(join(path, 'trust.json'), 'utf8')), [
    { ...entry(bob), hasDefaultRoles: false },
  ])
})

test('a change costs no more in a large trust store than in a small one', {
  tags: ['slow'],
}, async () => {
  const path = fresh()
  const home = await open(path)
  const log = join(path, 'home.db-wal')
  const other = new DatabaseSync(join(path, 'home.db'))
  const costOfOne = async () => {
    other.exec('PRAGMA wal_checkpoint(TRUNCATE)')
    await home.trust.add(entry(agent()))
    return statSync(log).size
  }
  const atFirst = await costOfOne()
  await Promise.all(Array.from({ length: 2000 }, () => home.trust.add(entry(agent()))))
  const atLast = await costOfOne()
  const pageBytes = 4096 + 24
  assert.ok(atFirst > pageBytes)
  // The tree and its indexes are a level deeper, and a page may split.
  assert.ok(atLast <= atFirst + 10 * pageBytes, `${atFirst} bytes, then ${atLast}`)
  other.close()
  await home.close()
})

test('a change is not confirmed where the file was taken away', {
  skip: process.platform === 'win32' && 'an open file stays',
}, async () => {
  const path = fresh()
  const home = await open(path)
  await home.trust.add(entry(agent()))
  rmSync(join(path, 'home.db'))
  const refusal = { code: 'NODE_HOME', message: /was deleted/ }
  await assert.rejects(home.trust.add(entry(agent())), refusal)
  assert.equal(home.trust.size, 1, 'nor does it hold')
  await home.close()
})

test('what a killed process has confirmed is there', { tags: ['slow'] }, async () => {
  const path = fresh()
  await (await open(path)).close()
  const script = `
    import { systemRandom } from '@myelin/base/system'
    import { AgentKeys } from '@myelin/identity'
    import { openHome } from '@myelin/home'
    const { trust } = await openHome({ path: ${JSON.stringify(path)}, random: systemRandom })
    for (;;) {
      const { agent } = AgentKeys.generate(systemRandom)
      await trust.add({ agent, roles: [], source: 'manual', addedMs: 1 })
      process.stdout.write(agent + '\\n')
    }`
  const child = spawn(
    process.execPath,
    ['--conditions=@myelin/source', '--input-type=module', '-e', script],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  )
  let told = ''
  for await (const chunk of child.stdout) {
    told += chunk
    if (told.length > 2000 && !child.killed) child.kill('SIGKILL')
  }
  if (child.exitCode === null && child.signalCode === null) await once(child, 'exit')
  const confirmed = told.split('\n').slice(0, -1)
  const home = await open(path)
  assert.ok(confirmed.length > 10)
  assert.deepEqual(
    confirmed.filter((id) => home.trust.get(id as AgentId) === undefined),
    [],
  )
  await home.close()
})

test('a second agent in one home is refused, and a command works beside the first', async () => {
  const home = fresh()
  const other = await createAgentForOneCall({ home })
  const one = await createAgent({ home })
  await assert.rejects(createAgent({ home }), { code: 'NODE_DAEMON_RUNS', message: /attachAgent/ })
  const bob = agent()
  await other.trust.add(entry(bob))
  coreOf(one).homeWatch.refresh()
  assert.equal(one.trust.get(bob)?.agent, bob)
  await coreOf(other).peerMemory.remember({ agent: bob, addresses: ['/memory/bob'] })
  coreOf(one).homeWatch.refresh()
  assert.deepEqual(one.sessions.known(bob)?.addresses, ['/memory/bob'])
  await one.trust.remove(bob)
  coreOf(other).homeWatch.refresh()
  assert.equal(
    coreOf(other).security.access.judge.isShut(bob),
    true,
    'what one shuts out stays out of both',
  )
  await one.trust.add(entry(bob))
  coreOf(other).homeWatch.refresh()
  assert.equal(coreOf(other).security.access.judge.isShut(bob), false)
  await Promise.all([one.close(), other.close()])
  await (await createAgent({ home })).close()
})

test('an agent that has closed does not warn that its home cannot be read', async () => {
  const events: string[] = []
  const logger: Logger = { log: (_level, event) => void events.push(event), child: () => logger }
  const one = await createAgent({ home: fresh(), logger })
  await one.close()
  coreOf(one).homeWatch.refresh()
  assert.equal(events.includes('home-not-read'), false)
})

test('an earlier release can go on writing a home whose entries have got checksums', async () => {
  const [path, first, second] = [fresh(), agent(), agent()]
  await (await open(path)).close()
  using earlier = new DatabaseSync(join(path, 'home.db'))
  earlier.exec('ALTER TABLE entry DROP COLUMN checksum')
  const add = (id: AgentId) =>
    earlier
      .prepare("INSERT INTO entry (document, key, text) VALUES ('trust.json', ?, ?)")
      .run(id, JSON.stringify([entry(id)]))
  add(first)
  await (await open(path)).close()
  add(second)
  const home = await open(path)
  assert.deepEqual(names(home), [first, second])
  await home.close()
  const state = 'SELECT count(checksum) AS checked, user_version FROM entry, pragma_user_version'
  assert.deepEqual({ ...earlier.prepare(state).get() }, { checked: 1, user_version: 1 })
})
