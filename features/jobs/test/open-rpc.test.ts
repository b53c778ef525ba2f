import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FabricError } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { JobsHost } from '../src/feature/host.ts'
import { openRpc } from '../src/feature/open-rpc.ts'

test('an expired certificate is a refusal, and a missing peer is not', async () => {
  for (const [cause, code] of [
    ['FABRIC_CERTIFICATE_EXPIRED', 'JOB_FORBIDDEN'],
    ['FABRIC_CIRCUIT_OPEN', 'JOB_UNREACHABLE'],
  ] as const) {
    const stream = () => Promise.reject(new FabricError(cause, 'no'))
    const host = { fabric: { isConnected: () => true, stream } } as unknown as JobsHost
    await assert.rejects(openRpc(host, 'keeper' as AgentId, 'job-submit'), { code })
  }
})
