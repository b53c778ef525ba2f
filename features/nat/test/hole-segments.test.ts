// The two halves of a stream through a hole, and its pace, frame by frame.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import type { DataFrame } from '../../../features/nat/src/hole-frames.ts'
import { segmentBytesMax, windowSegments } from '../../../features/nat/src/limits.ts'
import { Pace } from '../../../features/nat/src/pace.ts'
import { SegmentReceiver } from '../../../features/nat/src/segment-receiver.ts'
import { SegmentSender } from '../../../features/nat/src/segment-sender.ts'

const slow = { tags: ['slow'] }

function halves(...pieces: number[][]) {
  const [clock, receiver] = [new VirtualClock(0), new SegmentReceiver()]
  const sent: (DataFrame & { atMs: number })[] = []
  const sender = new SegmentSender(
    clock,
    (frame) => sent.push({ ...(frame as DataFrame), atMs: clock.monotonicMs() }),
    () => {},
  )
  for (const piece of pieces) sender.write(Uint8Array.from(piece))
  const arrive = (at: number) => receiver.take(sent[at]!) && sender.acknowledge(receiver.ack())
  return { clock, sender, receiver, sent, arrive }
}

for (const [lateMs, segments] of [
  [9, [0, 1]],
  [10, [0, 1, 0]],
] as const)
  test(
    `an overtaken segment has a quarter of a round trip (RFC 8985): ${lateMs} of 40 ms`,
    slow,
    async () => {
      const { clock, sent, arrive } = halves([1], [2])
      await clock.advance(40)
      arrive(1)
      await clock.advance(lateMs)
      assert.deepEqual(
        sent.map(({ segment }) => segment),
        segments,
      )
    },
  )

test(
  'in silence, the pause before a repetition doubles up to 1 s (RFC 6298 §5.5)',
  slow,
  async () => {
    const { clock, sender, sent } = halves([1])
    await clock.advance(7000)
    sender.moved()
    await clock.advance(300)
    assert.deepEqual(
      sent.map(({ atMs }) => atMs),
      [0, 300, 900, 1_900, 2_900, 3_900, 4_900, 5_900, 6_900, 7000, 7300],
    )
    sender[Symbol.dispose]()
    assert.equal(clock.timersPending, 0)
  },
)

test(
  'an end that overtakes the data ends nothing, and an old acknowledgement undoes nothing',
  slow,
  () => {
    const { sender, receiver, arrive } = halves([1], [2], [])
    for (const at of [2, 1, 1]) arrive(at)
    const old = receiver.ack()
    assert.deepEqual([[...old.bits], sender.isDone, receiver.read()], [[0b110], false, undefined])
    for (const at of [0, 0]) arrive(at)
    assert.ok(sender.acknowledge(old) && sender.isDone)
    assert.deepEqual(
      [receiver.read(), receiver.read(), receiver.read()],
      [Uint8Array.of(1, 2), emptyBytes, undefined],
    )
  },
)

test('a sender asks for a full window, because its opening may have been lost', slow, async () => {
  const { clock, sender, receiver, sent, arrive } = halves()
  for (let at = 0; at < windowSegments; at += 1) {
    sender.write(Uint8Array.of(1))
    arrive(at)
  }
  for (const byte of [2, 3]) sender.write(Uint8Array.of(byte))
  receiver.read()
  await clock.advance(2000)
  assert.deepEqual(new Set(sent.slice(windowSegments).map(({ kind }) => kind)), new Set(['ping']))
  sender.acknowledge(receiver.ack())
  assert.deepEqual(sent.at(-1)?.bytes, Uint8Array.of(2, 3))
})

test('round trips are averaged as in RFC 6298 §2, and the shortest is forgotten', slow, () => {
  const pace = new Pace()
  for (const [atMs, tripMs, ...expected] of [
    [0, 80, 80, 40, 80],
    [10_000, 160, 90, 50, 80],
    [21_000, 90, 90, 37.5, 90],
  ] as const) {
    pace.measure(pace.depart(1, 0, atMs), atMs + tripMs)
    assert.deepEqual([pace.tripMs, pace.tripSpreadMs, pace.shortestTripMs], expected)
  }
})

for (const [what, lost, share] of [
  ['a fifth', 10, 1],
  ['more than a fifth', 11, 0.7],
] as const)
  test(`a round trip that loses ${what} leaves ${share} of the window`, slow, () => {
    const pace = new Pace()
    const round = (number: number, delivered: number) => {
      const departure = pace.depart(segmentBytesMax, 0, 20 * number)
      for (let count = 0; count < delivered; count += 1)
        pace.delivered(segmentBytesMax, 20 * number + 20)
      pace.measure(departure, 20 * number + 20)
    }
    for (let number = 0; number < 8; number += 1) round(number, 100)
    const before = pace.windowBytes
    for (let count = 0; count < lost; count += 1) pace.lost()
    round(8, 40)
    assert.equal((pace.windowBytes / before).toFixed(2), share.toFixed(2))
  })
