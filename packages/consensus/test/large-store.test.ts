// What a store does differently when it is large: sorted keys, snapshots in steps, and its room.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mib } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import { encodeMsgpack } from '@myelin/wire'
import * as fc from 'fast-check'
import { CoordinationStore, encodeCommand, type StoreCommand, TimedStore } from '../src/index.ts'
import { keysPerStep } from '../src/limits.ts'
import { decodeResult } from '../src/store/commands.ts'
import { decodeState, emptyState, encodeState, isState } from '../src/store/store-state.ts'
import { ValueTable } from '../src/store/value-table.ts'

const value = Uint8Array.of(1)
const put = (key: string, bytes = value) =>
  encodeCommand({ op: 'put', key, value: bytes, nowMs: 1 })

test('a table lists the keys of a prefix, while it sorts them and afterwards', () => {
  const table = new ValueTable<number>()
  const keyOf = (i: number) => `${(i * 7919) % 1000}/${i}`
  const check = () => {
    for (const prefix of ['', '1', '17/', '999/', 'none', '/'])
      assert.deepEqual(
        table.list(prefix),
        [...table.keys()].filter((key) => key.startsWith(prefix)).sort(),
      )
  }
  for (let i = 0; i < 3 * keysPerStep; i += 1) table.set(keyOf(i), i)
  for (let round = 0; round < 3; round += 1) {
    assert.equal(table.sortSome(), round === 0)
    for (let i = round; i < 3 * keysPerStep; i += 3) table.delete(keyOf(i))
    for (let i = 0; i < 900; i += 1) table.set(keyOf(i * 17), i)
    check()
  }
})

test('a list of sorted keys looks at those that it returns', (t) => {
  const table = new ValueTable<number>()
  for (let i = 0; i < 3 * keysPerStep; i += 1) table.set(`${i % 1024}/${i}`, i)
  while (table.sortSome());
  const looks = t.mock.method(String.prototype, 'startsWith')
  const { length } = table.list('17/')
  looks.mock.restore()
  assert.deepEqual([length, looks.mock.callCount()], [12, 13])
})

test('a snapshot has the bytes that MessagePack gives, which members of PBFT compare', async () => {
  const edge = fc.constantFrom(0, 1, 31, 32, 127, 128, 255, 256, 65_535, 65_536)
  const row = fc.record(
    {
      value: fc.oneof(
        { arbitrary: edge.map((length) => new Uint8Array(length)), weight: 9 },
        fc.string(),
      ),
      revision: fc.oneof(edge, fc.constantFrom(2 ** 32 - 1, 2 ** 32, 2 ** 52)),
    },
    { noNullPrototype: true },
  )
  const key = fc.oneof(
    fc.string({ unit: 'grapheme' }),
    edge.map((length) => 'k'.repeat(length)),
  )
  const time = fc.oneof(edge, fc.constantFrom(2 ** 31, 2 ** 41, 0.5, -3, -300, 1e300))
  const check = (rows: [string, unknown][], nowMs: number) => {
    const state = { ...emptyState(), nowMs }
    for (const [name, one] of rows) state.values.set(name, one as never)
    const bytes = encodeState(state)
    assert.deepEqual(
      bytes,
      encodeMsgpack({ nowMs, values: [...state.values], locks: [], decisions: [] }),
    )
    assert.deepEqual([...(decodeState(bytes)?.values ?? [])], [...state.values])
    for (const cut of [bytes, bytes.subarray(0, bytes.length >> 1)])
      assert.deepEqual(
        [isState(cut), decodeState(cut) !== undefined],
        [cut === bytes, cut === bytes],
      )
  }
  await fc.assert(fc.property(fc.array(fc.tuple(key, row), { maxLength: 20 }), time, check), {
    numRuns: 60,
  })
})

test('a snapshot in steps holds the state at its first step', () => {
  const store = new CoordinationStore()
  for (let i = 0; i <= keysPerStep; i += 1) store.apply(put(`key/${i}`), i + 1)
  const before = store.snapshot()
  const steps = store.snapshotSteps()
  assert.equal(steps.next().done, false)
  store.apply(put(`key/${keysPerStep}`, Uint8Array.of(2)), 9000)
  store.apply(put('later'), 9001)
  assert.deepEqual(steps.next(), { done: true, value: before })
})

test('a leader of Raft lets nothing in that its snapshot has no room for', {
  tags: ['slow'],
}, () => {
  const machine = new TimedStore(new CoordinationStore(), new VirtualClock())
  const leader = { author: 'a', members: ['a'], voters: ['a'], isForLog: true }
  let index = 0
  const send = (command: Uint8Array) => {
    index += 1
    return decodeResult(machine.apply(machine.screen(command, leader) ?? assert.fail(), index))
  }
  const large = new Uint8Array(7 * mib)
  const stored = Array.from({ length: 37 }, (_, i) => send(put(`key/${i}`, large)))
  assert.deepEqual(stored.map(({ isFull }) => isFull).indexOf(true), 36)
  assert.equal(machine.store.list().length, 36)
  assert.ok(send(put('key/0', large)).isDone)
  assert.ok(send(put('key/1')).isDone)
  assert.ok(send(put('key/36', large)).isDone)
  const propose = (id: string, bytes: Uint8Array) => {
    const fields = { id, by: 'a', topic: 't', value: bytes, voters: [], ttlMs: 1, nowMs: 1 }
    return send(encodeCommand({ op: 'propose', ...fields } satisfies StoreCommand)).isFull
  }
  assert.equal(Array.from({ length: 10 }, (_, i) => propose(`${i}`, large)).indexOf(true), 9)
  assert.equal(propose('small', value), undefined)
  const lock = (i: number) =>
    send(encodeCommand({ op: 'lock', key: `${i}`.repeat(1e6), owner: 'a', ttlMs: 1, nowMs: 1 }))
  assert.deepEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 0].map((i) => lock(i).isFull).indexOf(true), 8)
})
