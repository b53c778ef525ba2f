// A short run of `npm run lab -- jobs`.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { trial } from '../faults/jobs/trial.ts'

test('every confirmed job ends once while its workers, submitters and keeper are killed', async () => {
  const seed = process.env.TEST_SEED ?? '1'
  const { faults } = await trial({ store: 'sqlite-at', jobs: 300, kills: 6, seed, leaseMs: 4000 })
  assert.deepEqual(faults, [])
})
