// The bounds of what a node keeps for sleeping friends.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock, verifies } from '@myelin/testkit'
import { FriendQueues } from '../src/bitchat/friend-queues.ts'
import type { Message } from '../src/bitchat/message.ts'

const hourMs = 3_600_000
const message = { source: 'friend', destination: 'friend' } as Message

function befriended() {
  const clock = new VirtualClock()
  const queues = new FriendQueues({ transfer: async () => undefined }, clock)
  queues.poll(message)
  return { clock, queues }
}

test('messages are kept for an hour, and a silent friend for a day', async () => {
  verifies('R258')
  const { clock, queues } = befriended()
  queues.keep(message, true)
  const lengths = []
  for (const ms of [hourMs - 1, 1, 23 * hourMs - 1, 1]) {
    await clock.advance(ms)
    queues.sweep()
    lengths.push(queues.lengthOf('friend'))
  }
  assert.deepEqual(lengths, [1, 0, 0, undefined])
})

test('messages of strangers make room for those of admitted senders', () => {
  const { queues } = befriended()
  const keptOf = (isAdmitted: boolean) =>
    Array.from({ length: 60 }, () => queues.keep(message, isAdmitted)).filter(Boolean).length
  assert.deepEqual([keptOf(false), keptOf(true), keptOf(false)], [50, 50, 0])
})
