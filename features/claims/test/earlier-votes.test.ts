import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock } from '@myelin/testkit'
import { type AskingParts, askForEarlierVotes } from '../src/feature/earlier-votes.ts'

// With one fewer, the restored agent and those that it cannot reach would be a quorum.
for (const [size, needed] of [
  [2, 1],
  [4, 2],
  [5, 2],
  [6, 3],
  [7, 3],
  [10, 4],
] as const)
  test(`a restored agent has to reach ${needed} in a register of ${size}`, {
    tags: ['slow'],
  }, async () => {
    for (const reached of [needed - 1, needed]) {
      const [clock, members] = [
        new VirtualClock(),
        Array.from({ length: size }, (_, at) => `${at}`),
      ]
      const agent = {
        id: '0',
        handle() {},
        async send() {},
        sessions: { ping: async (member: string) => assert.ok(Number(member) <= reached) },
      }
      const found = askForEarlierVotes({ agent, clock, members } as unknown as AskingParts)
      await clock.advance(1500)
      assert.equal(await found, reached < needed ? 'unknown' : 'new')
    }
  })
