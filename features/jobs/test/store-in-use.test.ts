// Commands wait for a store that another process has, so they have to tell that from other failures.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { lockDatabase } from '@myelin/storage'
import { JobRows } from '../src/keeper/job-rows.ts'

test('a store that another process has open fails with the reason in_use', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
  const path = join(folder.path, 'jobs.sqlite')
  using _lock = lockDatabase(path)
  assert.throws(() => JobRows.open(path, assert.fail), { code: 'JOB_STORE', reason: 'in_use' })
})
