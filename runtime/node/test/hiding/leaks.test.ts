// The test for leaks in simulated time. leaks.e2e.test.ts runs the same scenario in a network.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryWorld } from '@myelin/fixtures/hiding/memory-world'
import { findLeaks } from '@myelin/fixtures/hiding/scenario'

test('beside all carriers and through all restarts, no third party gets what is hidden', async () => {
  assert.deepEqual(await findLeaks(memoryWorld(1)), [])
})
