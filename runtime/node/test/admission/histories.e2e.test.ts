// Random histories of rights, held against a model. `npm run -s lab -- rights histories` runs a thousand.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runHistories } from '@myelin/fixtures/rights/histories'

test('whatever happens to the rights of a peer, it is heard as a small model says', {
  tags: ['slow'],
}, async () => {
  const { messages, heard } = await runHistories({ count: 25, seed: 14 })
  assert.ok(heard > 0 && heard < messages, `${heard} of ${messages} were heard`)
})
