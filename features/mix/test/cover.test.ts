// What someone sees who watches when agents send.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom, VirtualClock, verifies } from '@myelin/testkit'
import { MixSender } from '../src/sender.ts'

const agents = 200
const watchedMs = 60_000
const talkMsMean = 3000

/** The times at which agents send, of which every other one has something to say. */
async function watch(coverMs: number, seed = 0): Promise<readonly (readonly number[])[]> {
  const clock = new VirtualClock()
  const random = new SeededRandom(`cover ${coverMs} ${seed}`)
  const packet = new Uint8Array(1)
  const times = Array.from({ length: agents }, (): number[] => [])
  const senders = times.map(
    (seen) =>
      new MixSender({
        clock,
        random,
        coverMs,
        send: () => void seen.push(clock.monotonicMs()),
        cover: () => packet,
      }),
  )
  const talk = (sender: MixSender) => {
    sender.send(packet)
    clock.setTimer(random.exponential(talkMsMean), () => talk(sender))
  }
  for (const [i, sender] of senders.entries()) if (i % 2 === 1) talk(sender)
  await clock.advance(watchedMs)
  for (const sender of senders) sender[Symbol.dispose]()
  return times
}

/** How often an agent that talks gets a higher score than one that does not: 0.5 is a guess. */
function accuracyOf(scores: readonly number[]): number {
  const silent = scores.filter((_, i) => i % 2 === 0)
  const talking = scores.filter((_, i) => i % 2 === 1)
  const wins = talking.flatMap((one) =>
    silent.map((other) => (one > other ? 1 : one === other ? 0.5 : 0)),
  )
  return wins.reduce((sum: number, win) => sum + win, 0) / wins.length
}

const shortestGap = (times: readonly number[]) =>
  -Math.min(...times.slice(1).map((time, i) => time - (times[i] as number)))

test('with cover traffic, sending times do not tell who has something to say', {
  tags: ['slow'],
}, async () => {
  verifies('R219')
  const open = await watch(0)
  assert.equal(accuracyOf(open.map(({ length }) => length)), 1)
  const covered = await Promise.all([1, 2, 3].map((seed) => watch(300, seed)))
  for (const score of [(times: readonly number[]) => times.length, shortestGap]) {
    const accuracies = covered.map((times) => accuracyOf(times.map(score)))
    const mean = accuracies.reduce((sum, one) => sum + one, 0) / accuracies.length
    // An attacker who is always wrong only has to turn the answers around.
    assert.ok(Math.abs(mean - 0.5) < 0.05, `the attacker is right in ${mean} of all cases`)
  }
})
