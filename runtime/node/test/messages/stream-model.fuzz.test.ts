// The model of streams, in memory.

import { test } from 'node:test'
import { openPair } from './request-world.ts'
import { checkPlans } from './stream-model.ts'

test('a stream ends cleanly only after all bytes', { tags: ['slow'] }, async () => {
  await using pair = await openPair()
  await checkPlans(pair, 300)
})
