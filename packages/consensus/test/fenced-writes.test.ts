// Writes that require a lock, in the logs of Raft and PBFT.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemClock as clock, systemRandom } from '@myelin/base/system'
import { eventually } from '@myelin/testkit'
import { encodeMsgpack } from '@myelin/wire'
import {
  CoordinationStore,
  decodeResult,
  memoryStorage,
  Replica,
  TimedStore,
} from '../src/index.ts'
import { fencedRequest } from '../src/store/fenced-writes.ts'

const value = Uint8Array.of(1)
const encode = (request: object) => encodeMsgpack({ ...request, nowMs: 0 })
const lock = (owner: string) => encode({ op: 'lock', key: 'door', owner, ttlMs: 1000 })
const unlock = (owner: string) => encode({ op: 'unlock', key: 'door', owner })
const put = (key: string, fence: number) =>
  encode(fencedRequest({ op: 'put', key, value, lock: { key: 'door', fence } }))

test('a leader checks a lock against its whole log, and appends only plain commands', async () => {
  const [store, storage] = [new CoordinationStore(), memoryStorage()]
  await using replica = await Replica.open({
    id: 'a',
    members: ['a'],
    storage,
    machine: new TimedStore(store, clock),
    transport: { send: () => {} },
    clock,
    random: systemRandom,
    logger: silentLogger,
    options: { tickMs: 5 },
  })
  await eventually(() => replica.status.role === 'leader')
  const send = async (command: Uint8Array) => decodeResult(await replica.propose(command))
  const fence = (await send(lock('a 1'))).revision
  // None of these is applied when the last one enters the log.
  const commands = [put('early', fence), unlock('a 1'), lock('a 2'), put('late', fence)]
  const [early, , , late] = await Promise.all(commands.map(send))
  assert.deepEqual([early?.lockState, late?.lockState], ['held', 'lost'])
  assert.deepEqual(store.list(), ['early'])
  for (const { content } of (await storage.load())?.entries ?? [])
    if (content.kind === 'data') assert.ok(!Buffer.from(content.data).includes('fenced'))
})

test('a write that no leader has resolved changes nothing', () => {
  const store = new CoordinationStore()
  store.apply(lock('a 1'), 1)
  assert.deepEqual(decodeResult(store.apply(put('key', 1), 2)), { isDone: false, revision: 0 })
})

test('PBFT checks a lock only when every member knows how', () => {
  const store = new CoordinationStore()
  const origin = { author: 'a', members: ['a', 'b', 'c', 'd'], liarsMax: 1, version: 4 }
  const send = (command: Uint8Array, index: number, lowestVersion: number) =>
    decodeResult(store.apply(command, index, { ...origin, lowestVersion }))
  send(lock('a 1'), 1, 3)
  assert.deepEqual(send(put('key', 1), 2, 3), { isDone: false, revision: 0 })
  const claiming = encode({ op: 'delete', key: 'key', lockState: 'held' })
  assert.deepEqual(send(claiming, 3, 3), { isDone: true, revision: 3 })
  assert.equal(send(put('key', 7), 4, 4).lockState, 'lost')
  assert.deepEqual(send(put('key', 1), 5, 4), { isDone: true, revision: 5, lockState: 'held' })
})
