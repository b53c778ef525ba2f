// Whether a process still runs.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isProcessRunning, processStart } from '../src/process-state.ts'

/** Above the highest id that Linux or macOS gives. */
const unusedPid = 2 ** 22 + 1

test('this process runs, and neither a group nor an unused id does', () => {
  assert.equal(isProcessRunning(process.pid, processStart()), true)
  for (const pid of [0, -1, 1.5, unusedPid]) assert.equal(isProcessRunning(pid), false)
  assert.equal(processStart(unusedPid), '')
})

test('Linux tells a process from an earlier one with its id', () => {
  assert.equal(isProcessRunning(process.pid, `1${processStart()}`), process.platform !== 'linux')
})
