// The reader's side of delivery: it confirms messages to their senders, several at a time, and
// answers which ones it lacks. A receipt is stored with its message until it is sent.

import type { AgentId } from '@myelin/identity'
import { receiptDelayMs, receiptsMax } from '../limits.ts'
import type { Changes } from '../storage/group-records.ts'
import type { MemberWork } from './member-work.ts'
import { decodeReceipts, encodeReceipts, type Receipt } from './receipts.ts'

export class Confirmer {
  readonly #work: MemberWork
  readonly #has: (from: AgentId, id: string) => boolean
  readonly #owed = new Map<AgentId, Receipt[]>()

  /** `has` says whether a message has arrived. */
  constructor(
    work: MemberWork,
    loaded: ReadonlyMap<string, Uint8Array>,
    has: (from: AgentId, id: string) => boolean,
  ) {
    this.#work = work
    this.#has = has
    for (const name of loaded.keys()) {
      if (!name.startsWith('receipt/')) continue
      const receipts = work.records.decoded(loaded, name, decodeReceipts) ?? []
      this.#owedTo(name.split('/')[1] as AgentId).push(...receipts)
    }
  }

  confirm(from: AgentId, receipt: Receipt, changes: Changes): void {
    this.#work.records.bytes(`receipt/${from}/${receipt.id}`, encodeReceipts([receipt]), changes)
    if (this.#owedTo(from).push(receipt) >= receiptsMax) this.#send(from, changes)
  }

  /** Takes what a member says about its own messages. */
  take(from: AgentId, receipts: readonly Receipt[], changes: Changes): void {
    const { gaps, self, post } = this.#work
    const answers: Receipt[] = []
    for (const { status, id } of receipts) {
      const isHere = this.#has(from, id)
      if (status === 'asked') answers.push({ status: isHere ? 'stored' : 'missing', id })
      if (status === 'discarded' && !isHere) gaps.add({ from, to: self, id, reason: status })
    }
    if (answers.length === 0) return
    this.#send(from, changes)
    post([from], { kind: 'receipts', body: encodeReceipts(answers) }, changes)
  }

  plan(): void {
    if (this.#owed.size === 0) return
    this.#work.plan('receipts', receiptDelayMs, (changes) => {
      for (const to of this.#owed.keys()) this.#send(to, changes)
    })
  }

  #owedTo(agent: AgentId): Receipt[] {
    const receipts = this.#owed.get(agent) ?? []
    this.#owed.set(agent, receipts)
    return receipts
  }

  #send(to: AgentId, changes: Changes): void {
    const receipts = this.#owed.get(to)
    if (receipts === undefined) return
    this.#owed.delete(to)
    for (const { id } of receipts)
      this.#work.records.bytes(`receipt/${to}/${id}`, undefined, changes)
    this.#work.post([to], { kind: 'receipts', body: encodeReceipts(receipts) }, changes)
  }
}
