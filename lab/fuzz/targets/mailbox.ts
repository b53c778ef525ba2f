// What mailboxes tell each other: batches of mail, and signed receipts for them.

import assert from 'node:assert/strict'
import { equalBytes } from '@myelin/base'
import { AgentKeys } from '@myelin/identity'
import {
  decodeMailBatch,
  encodeMailBatch,
  type Mail,
  openReceipts,
  type ReceiptEntry,
  signReceipts,
  verifyReceipt,
} from '@myelin/mail'
import { type FuzzTarget, SeededRandom } from '@myelin/testkit'
import { receiptAt } from '../../../packages/mail/src/mailbox/receipt.ts'
import { boundsWith, texts } from './bounds.ts'

const random = new SeededRandom('mailbox')
const [alice, bob] = [AgentKeys.generate(random), AgentKeys.generate(random)]

const mails: readonly Mail[] = [
  { type: 'data', size: 300, priority: 'critical' as const },
  { type: '', size: 0, priority: 'low' as const },
  { type: 'status-update', size: 1, priority: 'normal' as const },
].map(({ type, size, priority }, i) => ({
  id: new Uint8Array(16).fill(i),
  type,
  priority,
  sequence: i + 1,
  createdMs: 1_700_000_000_000,
  expiresMs: 1_700_000_600_000,
  receipt: 'read',
  isKeyed: i === 1,
  payload: new Uint8Array(size).fill(i),
}))
const epoch = new Uint8Array(8).fill(9)
const both = { from: alice.agent, to: bob.agent }

const mailBatch: FuzzTarget = {
  name: 'mail-batch',
  bounds: boundsWith(),
  samples: () =>
    [mails, mails.slice(0, 1), []].map((some) =>
      encodeMailBatch({ ...both, epoch, floors: [1, 2, 3, 4], mails: some }),
    ),
  tokens: texts('data', 'status-update', '\xff\xff\xff\xff'),
  decode: (input) => {
    const batch = decodeMailBatch(input)
    if (!batch.ok) return undefined
    assert.ok(equalBytes(encodeMailBatch(batch.value), input), 'two forms of one batch')
    return input.length
  },
}

const entries: readonly ReceiptEntry[] = mails.map(({ id, priority, sequence }) => ({
  level: 'read',
  reason: 'none',
  priority,
  sequence,
  id,
  digest: new Uint8Array(32).fill(sequence),
}))
const batches = await Promise.all(
  [entries, entries.slice(0, 1)].map((some) => signReceipts(bob, { ...both, atMs: 5 }, some)),
)
const receipts = batches.flatMap((bytes) => {
  const opened = openReceipts(bytes)
  assert.ok(opened.ok)
  return opened.value.entries.map((_, index) => receiptAt(opened.value, index).encoded)
})

/** Only what was signed passes. */
function signed(
  name: string,
  samples: readonly Uint8Array[],
  isAccepted: (input: Uint8Array) => boolean,
): FuzzTarget {
  return {
    name,
    bounds: boundsWith(),
    samples: () => samples,
    cost: 10,
    decode: (input) => {
      if (!isAccepted(input)) return undefined
      assert.ok(
        samples.some((sample) => equalBytes(sample, input)),
        'forged',
      )
      return input.length
    },
  }
}

export const mailboxTargets: readonly FuzzTarget[] = [
  mailBatch,
  signed('mail-receipts', batches, (input) => openReceipts(input).ok),
  signed('mail-receipt', receipts, (input) => verifyReceipt(input).ok),
]
