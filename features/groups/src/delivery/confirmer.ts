// The reader's side of delivery: it confirms messages to their senders, several at a time, and
// answers which ones it lacks. A receipt is stored with its message until it is sent.

import type { AgentId } from '@myelin/identity'
import { receiptDelayMs, receiptsMax } from '../limits.ts'
import type { GroupMessage } from '../messages/inbox.ts'
import type { Changes } from '../storage/group-records.ts'
import type { MemberWork } from './member-work.ts'
import { decodeReceipts, encodeReceipts, type Receipt } from './receipts.ts'
import { SeenMessages, type Verdict } from './seen-messages.ts'

type VerdictLookup = (from: AgentId, id: string) => Verdict | undefined

export class Confirmer {
  readonly #work: MemberWork
  readonly #seen: SeenMessages
  readonly #elsewhere: VerdictLookup
  readonly #owed = new Map<AgentId, Receipt[]>()

  /** `elsewhere` knows the messages that have arrived in another generation of the group. */
  constructor(work: MemberWork, loaded: ReadonlyMap<string, Uint8Array>, elsewhere: VerdictLookup) {
    this.#elsewhere = elsewhere
    this.#work = work
    this.#seen = new SeenMessages(work, loaded)
    for (const name of loaded.keys()) {
      if (!name.startsWith('receipt/')) continue
      const receipts = work.records.decoded(loaded, name, decodeReceipts) ?? []
      this.#owedTo(name.split('/')[1] as AgentId).push(...receipts)
    }
  }

  /** Whether a message is known to have arrived. */
  has(from: AgentId, id: string): boolean {
    return this.verdictOn(from, id) !== undefined
  }

  verdictOn(from: AgentId, id: string): Verdict | undefined {
    return this.ownVerdictOn(from, id) ?? this.#elsewhere(from, id)
  }

  ownVerdictOn(from: AgentId, id: string): Verdict | undefined {
    return this.#seen.verdictOn(from, id)
  }

  /** Whether a message is known not to have arrived. */
  lacks(from: AgentId, { id, sentMs }: { readonly id: string; readonly sentMs: number }): boolean {
    return !this.has(from, id) && !this.#seen.mayBeForgotten(from, sentMs)
  }

  /** Answers the questions among `receipts`, which are about messages of `from`. */
  answer(from: AgentId, receipts: readonly Receipt[]): Receipt[] {
    return receipts
      .filter(({ status }) => status === 'asked')
      .map(({ id, sentMs = 0 }) => {
        const absence = this.#seen.mayBeForgotten(from, sentMs) ? 'forgotten' : 'missing'
        return { status: this.verdictOn(from, id) ?? absence, id }
      })
  }

  confirm(message: GroupMessage, status: Verdict, changes: Changes): void {
    const { from, id } = message
    const receipt = { status, id }
    // Only the generation that stores a message remembers it, in the same write.
    if (!this.has(from, id)) this.#seen.add(message, status, changes)
    this.#work.records.bytes(`receipt/${from}/${id}`, encodeReceipts([receipt]), changes)
    if (this.#owedTo(from).push(receipt) >= receiptsMax) this.#send(from, changes)
  }

  /** Takes what a member says about its own messages. */
  take(from: AgentId, receipts: readonly Receipt[], changes: Changes): void {
    const { gaps, self, post } = this.#work
    for (const { status, id } of receipts)
      if (status === 'discarded' && !this.has(from, id))
        gaps.add({ from, to: self, id, reason: status })
    const answers = this.answer(from, receipts)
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
