// A new mesh key stops the agent of the machine, and no other process.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AssistantsCommandHost } from '../../src/feature/client/command-host.ts'
import { useMeshKey } from '../../src/feature/connect/mesh-key.ts'

test('a new mesh key stops the agent as "myelin down" does, not by the pid that it names', async () => {
  const stopped: string[] = []
  const host = {
    userFolder: () => '/user',
    useMeshKey: async (text: string) => text === 'new',
    connectAgent: async () => ({ call: () => assert.fail('it has asked for a pid') }),
    stopAgent: async (home: string) => void stopped.push(home),
  } as unknown as AssistantsCommandHost
  await useMeshKey(host, 'same')
  assert.equal(stopped.length, 0)
  await useMeshKey(host, 'new')
  assert.equal(stopped.length, 1)
})
