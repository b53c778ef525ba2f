// What the peer of a stream can make it hold and do.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteWriter, kib, mib } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { eventually, VirtualClock } from '@myelin/testkit'
import { rpcBytesMax, unreadAnswersMax } from '../src/limits.ts'
import type { Call } from '../src/rpc/calls.ts'
import { bytes, nothing } from '../src/rpc/fields.ts'
import { RpcStream } from '../src/rpc/rpc-stream.ts'
import { joinedEnds, type StreamEnd, streamEnd } from './stream-ends.ts'

const ask: Call<void, Uint8Array> = { number: 1, params: nothing, result: bytes(mib) }
const put: Call<Uint8Array> = { number: 2, params: bytes(mib) }

function calls(kind: number, count: number): Uint8Array {
  const writer = new ByteWriter()
  for (let call = 0; call < count; call += 1) writer.u32(5).u8(kind).u32(call)
  return writer.view()
}

function flood({ inbox }: StreamEnd): void {
  for (let round = 0; round <= (2 * unreadAnswersMax) / 1000; round += 1)
    inbox.push(calls(99, 1000))
  inbox.close()
}

test('a peer that calls and reads no answers loses the line', { tags: ['slow'] }, async () => {
  const end = streamEnd()
  const rpc = new RpcStream(end, systemClock, 'liar').start()
  flood(end)
  await eventually(() => rpc.isEnded)
  assert.equal((await rpc.ended).code, 'JOB_PROTOCOL')
})

test('a peer that reads its answers may call without end', { tags: ['slow'] }, async () => {
  const [end] = joinedEnds()
  const rpc = new RpcStream(end, systemClock, 'peer').start()
  flood(end)
  await eventually(() => rpc.isEnded)
  assert.match((await rpc.ended).message, /has hung up/)
})

test('short calls with long answers wait while the line is full', async () => {
  const end = streamEnd()
  const rpc = new RpcStream(end, systemClock, 'liar')
  rpc.serve(ask, () => new Uint8Array(64 * kib))
  rpc.start({ onlyAnswers: true })
  end.inbox.push(calls(ask.number, 1000))
  await eventually(() => end.queuedBytes >= rpcBytesMax)
  assert.ok(end.queuedBytes < 2 * rpcBytesMax, `${end.queuedBytes} bytes wait`)
})

test('slow calls of one peer leave turns to the others', async () => {
  const [end, clock] = [streamEnd(), new VirtualClock()]
  let served = 0
  const slow = {
    wallMs: () => 0,
    monotonicMs: () => served,
    defer: queueMicrotask,
    setTimer: clock.setTimer.bind(clock),
  }
  const rpc = new RpcStream(end, slow, 'liar')
  rpc.serve(ask, () => {
    served += 1
    return new Uint8Array(0)
  })
  rpc.start({ onlyAnswers: true })
  for (let round = 0; round < 10; round += 1) end.inbox.push(calls(ask.number, 10))
  await new Promise(setImmediate)
  assert.ok(served < 20, `${served} calls have run in one turn`)
  await clock.advance(10)
  assert.equal(served, 100)
})

test('frames are whole, however their bytes are cut', async () => {
  const [end] = joinedEnds()
  const rpc = new RpcStream(end, systemClock, 'liar')
  const value = Uint8Array.from({ length: 300 }, (_, at) => at)
  const got: Uint8Array[] = []
  rpc.serve(put, (given) => got.push(given))
  rpc.start()
  const frame = new ByteWriter().u32(309).u8(put.number).u32(0).bytes32(value).view()
  const all = Uint8Array.from([...frame, ...frame, ...frame])
  for (const size of [1, 7, 400])
    for (let at = 0; at < all.length; at += size) end.inbox.push(all.slice(at, at + size))
  await eventually(() => got.length === 9)
  assert.deepEqual(got, Array(9).fill(value))
})

test('a call that cannot be written leaves nothing to reject later', () => {
  const rpc = new RpcStream(streamEnd(), systemClock, 'peer')
  assert.throws(() => rpc.call({ number: ask.number, params: bytes(1) }, undefined as never))
  assert.equal(rpc.openCalls, 0)
})
