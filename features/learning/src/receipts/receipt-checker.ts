// The worker's side of receipts: it remembers what it has sent, and checks what the coordinator confirms.

import { sha256 } from '@myelin/crypto'
import { type Received, Refusal } from '@myelin/fabric'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import { type Coordination, checks, schemaType } from '@myelin/wire'
import type { WorkerEvent } from '../rounds/events.ts'
import {
  checkReceipt,
  type OwnPart,
  type ProvenReceipt,
  type ReceiptFault,
} from './round-receipt.ts'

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

/** The updates that may still be confirmed. */
const rememberedMax = 16

/** Checks receipts for the updates of one worker. */
export class ReceiptChecker {
  readonly #publicKey: Uint8Array
  readonly #onEvent: ((event: WorkerEvent) => void) | undefined
  #sent: OwnPart[] = []

  constructor(publicKey: Uint8Array, onEvent?: (event: WorkerEvent) => void) {
    this.#publicKey = publicKey
    this.#onEvent = onEvent
  }

  /** Remembers what the worker sends for the weights that it was given. */
  remember(sent: Uint8Array, weights: Uint8Array, coordinator: AgentId): void {
    const own = {
      publicKey: this.#publicKey,
      commitment: sha256(sent),
      coordinator: publicKeyOf(coordinator),
      before: sha256(weights),
    }
    this.#sent = [...this.#sent.slice(1 - rememberedMax), own]
  }

  /** Reports whether a receipt confirms one of the updates. */
  take({ payload }: Received<Coordination>): void {
    const proven = receiptMessage.decode(payload.body)
    if (!proven.ok) throw new Refusal(`the receipt cannot be read: ${proven.fault}`)
    let fault: ReceiptFault = 'update_not_counted'
    for (const own of this.#sent) {
      const checked = checkReceipt(proven.value, own)
      if (checked.ok) {
        this.#sent = this.#sent.filter((other) => other !== own)
        const { round, participants } = checked.value
        this.#onEvent?.({ kind: 'update-confirmed', round, participants })
        return
      }
      if (checked.fault !== 'weights_differ') fault = checked.fault
    }
    this.#onEvent?.({ kind: 'receipt-refused', reason: fault })
  }
}
