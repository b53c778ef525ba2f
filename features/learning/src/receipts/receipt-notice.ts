// How a receipt reaches a worker: as a notice, which answers its next request for a task.

import type { Coordinator } from '@myelin/fabric'
import { publicKeyOf } from '@myelin/identity'
import { checks, schemaType } from '@myelin/wire'
import type { SentUpdate } from '../rounds/events.ts'
import type { StatementSigner } from '../statement-signer.ts'
import { issueReceipts, type ProvenReceipt, type RoundReceipt } from './round-receipt.ts'

/** The action of the `coordination` messages that carry receipts. */
export const receiptAction = 'round-receipt'
/** A tree of 2^64 updates has proofs of this length. */
const proofHashesMax = 64

export const receiptMessage = schemaType<ProvenReceipt>({
  name: 'round-receipt',
  schema: {
    receipt: checks.bytes(),
    signature: checks.bytes(64),
    index: checks.count,
    proof: checks.listOf(checks.bytes(32), proofHashesMax),
  },
})

/** What a receipt says about a round, and the updates that went into it. */
export interface ReceiptTerms extends Omit<RoundReceipt, 'participants' | 'root'> {
  readonly sent: readonly SentUpdate[]
}

/** A worker that has left misses only its proof. */
export async function sendReceipts(
  coordinator: Coordinator,
  signer: StatementSigner,
  { sent, ...terms }: ReceiptTerms,
): Promise<void> {
  const contributions = sent.map(({ worker, commitment }) => {
    return { publicKey: publicKeyOf(worker), commitment }
  })
  for (const [at, receipt] of (await issueReceipts(signer, terms, contributions)).entries())
    coordinator.notify(sent[at]!.worker, {
      action: receiptAction,
      body: receiptMessage.encode(receipt),
    })
}
