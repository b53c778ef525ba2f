// The worker's side of receipts: it remembers what it has sent, and checks what the coordinator confirms.

import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { Coordination } from '@myelin/wire'
import type { ReceiptEvent } from '../rounds/events.ts'
import { receiptAction, receiptMessage } from './receipt-notice.ts'
import { checkReceipt, type OwnPart, type ReceiptFault } from './round-receipt.ts'

/** The updates that may still be confirmed. */
const rememberedMax = 16

/** An update that has left a worker. */
export interface OwnUpdate extends Pick<OwnPart, 'before' | 'commitment'> {
  readonly coordinator: AgentId
}

/** Checks receipts for the updates of one worker. */
export class ReceiptChecker {
  readonly #publicKey: Uint8Array
  readonly #onEvent: ((event: ReceiptEvent) => void) | undefined
  #sent: OwnPart[] = []

  /** `publicKey` is that of the worker's agent. */
  constructor(publicKey: Uint8Array, onEvent?: (event: ReceiptEvent) => void) {
    this.#publicKey = publicKey
    this.#onEvent = onEvent
  }

  remember({ coordinator, ...hashes }: OwnUpdate): void {
    const own = { ...hashes, publicKey: this.#publicKey, coordinator: publicKeyOf(coordinator) }
    this.#sent = [...this.#sent.slice(1 - rememberedMax), own]
  }

  /** Reports whether a receipt confirms one of the updates. After a restart, a worker knows none to compare it with. */
  readonly take = ({ action, body }: Coordination): void => {
    if (action === receiptAction && this.#sent.length > 0) this.#onEvent?.(this.#check(body))
  }

  #check(body: Uint8Array): ReceiptEvent {
    const proven = receiptMessage.decode(body)
    if (!proven.ok) return { kind: 'receipt-refused', reason: 'receipt_malformed' }
    let reason: ReceiptFault = 'update_not_counted'
    for (const own of this.#sent) {
      const checked = checkReceipt(proven.value, own)
      if (checked.ok) {
        this.#sent = this.#sent.filter((other) => other !== own)
        const { round, participants } = checked.value
        return { kind: 'update-confirmed', round, participants }
      }
      if (checked.fault !== 'weights_differ') reason = checked.fault
    }
    return { kind: 'receipt-refused', reason }
  }
}
