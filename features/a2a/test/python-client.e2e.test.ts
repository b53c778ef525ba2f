// The official SDK for Python as a client of the server.

import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { patientMs } from '@myelin/testkit'
import { openWorld } from './a2a-world.ts'

const isThere = spawnSync('python3', ['-c', 'import a2a.client']).status === 0
const skip = !isThere && 'no python3 with the A2A SDK here: pip install "a2a-sdk[http-server]"'

test('clients of the SDK for Python understand both bindings', { skip }, async () => {
  await using world = await openWorld()
  const script = join(import.meta.dirname, 'python_client.py')
  for (const binding of ['JSONRPC', 'HTTP+JSON']) {
    const words = [script, world.url, binding]
    const { stdout } = await promisify(execFile)('python3', words, { timeout: patientMs(60_000) })
    assert.deepEqual(JSON.parse(stdout), {
      events: ['task', 'status_update', 'artifact_update', 'artifact_update', 'status_update'],
      state: 'TASK_STATE_COMPLETED',
      texts: ['a b', '!'],
      listed: 1,
      answer: 'hello',
      error: 'TaskNotCancelableError',
    })
  }
})
