import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { type RelayHost, relayOf } from '../src/feature/relay-agents.ts'

test('the choice of relays asks no hidden peer for its record, which would need a route', async () => {
  const asked: string[] = []
  const host = {
    fabric: { known: () => undefined },
    mesh: { record: async (agent: string) => void asked.push(agent) },
    needsRoute: (agent: string) => agent === 'hidden',
  } as unknown as RelayHost
  for (const agent of ['hidden', 'open']) await relayOf(host, agent as AgentId)
  assert.deepEqual(asked, ['open'])
})
