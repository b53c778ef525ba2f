// Transfers to a domain over slow links, where every cell counts. All times are virtual.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runVirtualCell } from '@myelin/fixtures/transfers/cell'
import { links } from '@myelin/fixtures/transfers/links'
import type { Transfer } from '@myelin/fixtures/transfers/transfer'
import { OnionCircuit } from '../../../onion/src/feature/onion-circuit.ts'
import { transfers } from '../transfers.ts'

const slow = { tags: ['slow'] }

test('a transfer is confirmed with one cell for each 128 KiB', slow, async (t) => {
  const { mock } = t.mock.method(OnionCircuit.prototype, 'send')
  await runVirtualCell(transfers[0] as Transfer, links.poor)
  const commands = mock.calls.map((call) => call.arguments[0])
  const short = commands.filter(({ kind, data }) => kind === 'data' && data.length < 100)
  const steps = links.poor.payloadBytes / (128 * 1024)
  // The start of the session and the answers take 10 to 15 more.
  assert.ok(short.length < steps + 20, `${short.length} cells`)
})
