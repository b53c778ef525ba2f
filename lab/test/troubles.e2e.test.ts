// The planted troubles that show at once. `npm run lab -- troubles` also has those that take a while to be noticed.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { patientMs, runTool } from '@myelin/testkit'

test('status, doctor, the metrics and the page show a trouble, and its advice mends it', {
  skip: skipWithoutNamespaces,
}, async () => {
  const only = ['certificate', 'full-disk', 'dead-letters'].flatMap((name) => ['--only', name])
  const lab = ['--conditions=@myelin/source', join(import.meta.dirname, '../main.ts')]
  const limit = { timeoutMs: patientMs(180_000) }
  const { code, stdout, stderr } = await runTool(
    process.execPath,
    [...lab, 'troubles', ...only],
    limit,
  )
  assert.equal(code, 0, stdout + stderr)
  assert.match(stdout, /^3 of 3 troubles/m)
})
