// The rules of the coordination store, command by command: "a", "b" and "c" are honest, and "d" lies.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import * as fc from 'fast-check'
import { CoordinationStore, decodeResult, type StoreResult } from '../src/index.ts'

const members = ['a', 'b', 'c', 'd']
const value = Uint8Array.of(1)
const lock = { op: 'lock', key: 'printer', owner: 'a 1', ttlMs: 1_000 }
const proposal = {
  op: 'propose',
  id: 'x',
  by: 'a',
  topic: 't',
  value,
  voters: members,
  ttlMs: 1_000,
}

class Log {
  readonly store: CoordinationStore
  /** Undefined stands for Raft. */
  version: number | undefined
  members = members
  #index = 0

  constructor(version: number | undefined, store = new CoordinationStore()) {
    this.version = version
    this.store = store
  }

  send(author: string, command: object): StoreResult {
    const { version, members } = this
    const origin = version === undefined ? undefined : { author, members, liarsMax: 1, version }
    this.#index += 1
    const bytes = encodeMsgpack({ nowMs: 0, ...command })
    return decodeResult(this.store.apply(bytes, this.#index, origin))
  }

  reportAll(author: string): void {
    this.send(author, { op: 'time', over: this.store.terms.map(({ revision }) => revision) })
  }
}

test('a member votes and proposes in its own name only, and the members are the voters', () => {
  const log = new Log(2)
  assert.equal(log.send('d', proposal).isDone, false)
  log.send('d', { ...proposal, by: 'd', voters: ['d'] })
  for (const by of members) log.send('d', { op: 'vote', id: 'x', by, isFor: true })
  const { voters, votes, outcome } = log.store.decision('x') ?? {}
  assert.deepEqual([voters, votes, outcome], [members, { d: true }, 'open'])
})

test('a lock is renewed and released by its holder only', () => {
  const log = new Log(2)
  for (const owner of ['a 1', 'anybody']) {
    const own = { ...lock, key: owner, owner }
    log.send('a', own)
    assert.equal(log.send('d', { ...own, ttlMs: 0 }).isDone, false)
    assert.equal(log.send('d', { ...own, op: 'unlock' }).isDone, false)
    assert.equal(log.send('a', { ...own, op: 'unlock' }).isDone, true)
  }
  assert.equal(log.send('d', lock).isDone, false, 'it is free, but the name is that of another')
})

test('a lock ends when more members than may lie have seen its last renewal run out', () => {
  const log = new Log(2)
  const release = () => log.send('d', { ...lock, op: 'unlock' }).isDone
  log.send('a', lock)
  const over = log.store.terms.map(({ revision }) => revision)
  log.send('b', { op: 'time', over })
  log.send('a', lock)
  log.send('c', { op: 'time', over })
  for (const nowMs of [1e300, 2 ** 52, 5_000]) log.send('d', { op: 'time', nowMs })
  log.reportAll('d')
  assert.deepEqual([release(), log.store.nowMs], [false, 0])
  log.reportAll('b')
  assert.equal(log.send('a', lock).isDone, false, 'it cannot be renewed')
  assert.equal(release(), true)
})

test('the report of a member that has left does not count', () => {
  const log = new Log(2)
  log.send('a', proposal)
  log.reportAll('d')
  log.members = ['a', 'b', 'c', 'e']
  log.reportAll('e')
  assert.equal(log.store.decision('x')?.outcome, 'open')
})

test('a program without a StoreMember ends a lock by telling the time at two members', () => {
  const log = new Log(2)
  log.send('a', { ...lock, nowMs: 5_000 })
  log.send('b', { op: 'time', nowMs: 6_000 })
  assert.notEqual(log.store.lock('printer'), undefined)
  log.send('c', { op: 'time', nowMs: 6_000 })
  assert.equal(log.store.lock('printer'), undefined)
})

test('no lock or vote is made for ever', () => {
  const log = new Log(2)
  for (const ttlMs of [1e300, 2 ** 53, Number.POSITIVE_INFINITY, Number.NaN, -1])
    for (const command of [lock, proposal]) log.send('a', { ...command, ttlMs })
  assert.deepEqual(log.store.terms, [])
})

test('a member cannot take the id of a proposal, or the votes that were meant for another', () => {
  const log = new Log(2)
  log.send('d', { ...proposal, by: 'd' })
  const { isDone, id = '' } = log.send('a', proposal)
  assert.deepEqual([isDone, log.store.decision(id)?.by], [true, 'a'])
  const vote = { op: 'vote', id, by: 'b', isFor: true }
  assert.equal(log.send('b', { ...vote, of: log.store.revisionOf('x') }).isDone, false)
  assert.equal(log.send('b', { ...vote, of: log.store.revisionOf(id) }).isDone, true)
})

test('a flood of proposals pushes out only those of its sender', { tags: ['slow'] }, () => {
  const log = new Log(2)
  log.send('a', { ...proposal, id: 'made' })
  for (const by of ['a', 'b', 'c']) log.send(by, { op: 'vote', id: 'made', by, isFor: true })
  log.send('a', proposal)
  for (let i = 0; i < 1_100; i += 1) {
    const { revision } = log.send('d', { ...proposal, id: `${i}`, by: 'd' })
    for (const member of ['b', 'c']) log.send(member, { op: 'time', over: [revision] })
  }
  const outcomes = ['made', 'x'].map((id) => log.store.decision(id)?.outcome)
  assert.deepEqual([...outcomes, log.store.decisions.size], ['accepted', 'open', 1_000])
})

test('a member cannot fill the store beyond what a snapshot holds', { tags: ['slow'] }, () => {
  const log = new Log(2)
  const large = new Uint8Array(8_000_000)
  const put = (key: string) => log.send('d', { op: 'put', key, value: large })
  const stored = Array.from({ length: 22 }, (_, i) => put(`${i}`).isDone).filter(Boolean)
  assert.deepEqual([stored.length, put('more').isFull], [20, true])
  log.send('a', { op: 'delete', key: '0' })
  assert.equal(put('more').isDone, true)
  const propose = (by: string, id: string) => log.send(by, { ...proposal, id, by, value: large })
  const results = [propose('d', '1'), propose('d', '2'), propose('a', '3')]
  assert.deepEqual(
    results.map(({ isDone }) => isDone),
    [true, false, true],
  )
})

test('a log of the first version gives the snapshot that it always gave', () => {
  const log = new Log(1)
  log.send('a', { op: 'put', key: 'k', value, nowMs: 100 })
  log.send('a', { ...lock, key: 'ends', ttlMs: 10 })
  log.send('a', { ...lock, nowMs: 110 })
  log.send('a', { ...proposal, voters: ['b'] })
  log.send('d', { op: 'vote', id: 'x', by: 'b', isFor: true })
  const decision = { by: 'a', topic: 't', value, voters: ['b'], votes: { b: true } }
  const expected = {
    nowMs: 110,
    values: [['k', { value, revision: 1 }]],
    locks: [['printer', { owner: 'a 1', fence: 3, untilMs: 1_110 }]],
    decisions: [['x', { ...decision, untilMs: 1_110, outcome: 'accepted' }]],
  }
  assert.deepEqual(log.store.snapshot(), encodeMsgpack(expected))
})

test('a time that has stopped runs again, and its locks get time to be renewed', () => {
  for (const nowMs of [1e300, 2 ** 53, Number.POSITIVE_INFINITY]) {
    const [raft, pbft] = [new Log(undefined), new Log(1)]
    for (const log of [raft, pbft]) {
      log.send('a', { ...lock, nowMs })
      log.store.restore(log.store.snapshot())
      log.send('d', { op: 'time', nowMs: 50, isReset: true })
    }
    assert.equal(pbft.store.nowMs, nowMs, 'members of the first version would differ')
    pbft.version = 2
    pbft.send('b', { op: 'time', over: [] })
    assert.deepEqual([pbft.store.nowMs, pbft.store.terms[0]?.forMs], [0, 10_000])
    assert.equal(pbft.send('a', lock).revision, 1)
    raft.send('d', { op: 'time', nowMs })
    assert.equal(raft.store.lock('printer')?.untilMs, 10_050)
    raft.send('b', { op: 'time', nowMs: 10_050 })
    assert.equal(raft.store.lock('printer'), undefined)
  }
})

test('malformed rows of a snapshot are set aside and kept', () => {
  const bad = [
    [7, { value, revision: 2 }],
    ['x', { by: 'd', voters: 5, outcome: 'open' }],
  ]
  const values = [['k', { value, revision: 1 }], bad[0]]
  const store = new CoordinationStore()
  store.restore(encodeMsgpack({ nowMs: 'soon', values, locks: [], decisions: [bad[1]] }))
  store.restore(store.snapshot())
  assert.deepEqual([store.list(), store.decisions.size, store.setAside], [['k'], 0, bad])
})

test('a watcher that throws changes no result', () => {
  const log = new Log(2, new CoordinationStore(() => assert.fail()))
  assert.equal(log.send('a', lock).isDone, true)
})

test('a copy that gets a snapshot tells of the decisions that it has missed', () => {
  const outcomes: string[] = []
  const late = new CoordinationStore((event) => {
    if (event.kind === 'decision') outcomes.push(event.decision.outcome)
  })
  const log = new Log(2)
  log.send('a', proposal)
  late.restore(log.store.snapshot())
  for (const member of ['b', 'c']) log.reportAll(member)
  late.restore(log.store.snapshot())
  assert.deepEqual(outcomes, ['open', 'rejected'])
})

test('no command throws, or makes a copy differ from one that was restored', async () => {
  const nested = Array.from({ length: 30 }).reduce((inner) => [inner], 0)
  const texts = ['', 'a', 'x', '__proto__', `\ufeff\ufeff${'x'.repeat(300)}`]
  const junk = fc.constantFrom(...texts, null, 1e300, -1, 2n ** 63n, Number.NaN, {}, texts, nested)
  const vote = { op: 'vote', id: 'x', by: 'a', isFor: true }
  const command = fc
    .constantFrom<object>(lock, proposal, vote, { op: 'put', key: 'k', value }, { op: 'time' })
    .chain((whole) =>
      fc
        .dictionary(fc.constantFrom('nowMs', 'over', ...Object.keys(whole)), junk, { maxKeys: 2 })
        .map((changes) => ({ ...whole, ...changes })),
    )
  const property = fc.property(
    fc.constantFrom(undefined, 1, 2),
    fc.array(command),
    (rules, all) => {
      const [steady, restored] = [new Log(rules), new Log(rules)]
      for (const one of all) {
        assert.deepEqual(steady.send('a', one), restored.send('a', one))
        restored.store.restore(restored.store.snapshot())
      }
      assert.deepEqual(steady.store.list(), restored.store.list())
      assert.deepEqual(steady.store.setAside, restored.store.setAside)
      assert.deepEqual(
        decodeMsgpack(steady.store.snapshot()),
        decodeMsgpack(restored.store.snapshot()),
      )
    },
  )
  await fc.assert(property, { seed: 1, numRuns: 150 })
  for (const whole of [null, 5, [], 'x'])
    assert.equal(decodeResult(new CoordinationStore().apply(encodeMsgpack(whole), 1)).isDone, false)
})

const lab = { op: 'grants', name: 'lab' }
const grant = { ...lab, action: 'grant', agent: 'x', capabilities: 3 }

test('grants are an unknown command until enough members know them, and stay from then on', () => {
  for (const version of [undefined, 1, 2]) {
    const [log, other] = [new Log(version), new Log(version)]
    assert.deepEqual(log.send('a', { ...lab, action: 'create' }), other.send('a', { op: 'later' }))
    assert.deepEqual(log.store.snapshot(), other.store.snapshot())
  }
  const log = new Log(3)
  log.send('a', { ...lab, action: 'create' })
  log.send('a', grant)
  const copy = new Log(1)
  copy.store.restore(log.store.snapshot())
  assert.deepEqual(copy.store.snapshot(), log.store.snapshot())
  copy.send('a', { ...grant, action: 'withdraw', capabilities: 1 })
  assert.deepEqual(copy.store.grants('lab')?.masks, new Map([['x', 2]]))
})

test('only the owner changes grants, and only with sound fields', () => {
  const log = new Log(3)
  assert.equal(log.send('stranger', { ...lab, action: 'create' }).isDone, false)
  log.send('a', { ...lab, action: 'create' })
  log.send('a', grant)
  const before = log.store.snapshot()
  for (const action of ['create', 'grant', 'withdraw', 'hand-over'])
    assert.equal(log.send('d', { ...grant, action, agent: 'd', by: 'a' }).isDone, false)
  const masks = [-1, 0.5, 2 ** 32, '4', null].map((capabilities) => ({ capabilities }))
  const names = ['', 'x'.repeat(65), 7, ['x']].flatMap((name) => [{ name }, { agent: name }])
  for (const wrong of [...masks, ...names, { action: 'drop' }])
    assert.equal(log.send('a', { ...grant, ...wrong }).isDone, false)
  assert.deepEqual(log.store.snapshot(), before)
})

test('a member fills only its own room for grants', { tags: ['slow'] }, () => {
  const log = new Log(3)
  const create = (by: string, name: string) => log.send(by, { ...lab, name, action: 'create' })
  for (let i = 0; i < 16; i += 1) assert.ok(create('d', `d${i}`).isDone)
  assert.ok(create('d', 'more').isFull)
  const add = (i: number) => log.send('d', { ...grant, name: `d${i % 16}`, agent: `${i}` })
  for (let i = 0; i < 16_384; i += 1) assert.ok(add(i).isDone)
  assert.ok(add(16_384).isFull)
  assert.ok(add(0).isDone && create('a', 'lab').isDone && log.send('a', grant).isDone)
})
