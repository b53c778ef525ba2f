// The sender's side of delivery. Mail brings a frame to a member, but the member may lack the keys
// of its epoch. So a message is kept until each reader has confirmed it. A reader that has not is
// asked, and gets what it lacks encrypted for it alone in the present epoch.
//
// The readers of a message are the members at the time of `send`, and never become more.

import type { AgentId } from '@myelin/identity'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import { charterOf } from '../epochs/charter.ts'
import type { Epoch } from '../epochs/epoch.ts'
import * as limits from '../limits.ts'
import { agentsOf } from '../member.ts'
import { sentMsOf } from '../messages/letter.ts'
import { sealLetter, type Unsealed } from '../messages/sealing.ts'
import { type Changes, documentOf } from '../storage/group-records.ts'
import { Copies } from './copies.ts'
import type { MemberWork } from './member-work.ts'
import { OwnProvenances } from './own-provenances.ts'
import { encodeReceipts, type Receipt } from './receipts.ts'

export interface ResenderParts {
  readonly suite: CiphersuiteImpl
  readonly epochs: {
    readonly current: Epoch
    readonly agents: ReadonlySet<AgentId>
    readonly isMember: boolean
  }
  /** Called when a message will never be encrypted again. */
  released(id: string, changes: Changes): void
  /** Called for a member that lacks messages and is in another epoch. */
  differs(agent: AgentId, epoch: string, changes: Changes): void
  /** Begins another epoch. */
  update(): Promise<void>
}

interface Inquiry {
  /** When the reader is asked next, in monotonic ms. */
  dueMs: number
  waitMs: number
  /** One question allows one resend, so that a member cannot demand them at will. */
  isOpen: boolean
}

export class Resender {
  readonly provenances: OwnProvenances
  readonly #work: MemberWork
  readonly #parts: ResenderParts
  readonly #copies: Copies
  #inquiries = new Map<AgentId, Inquiry>()
  /** Readers that have lost their place with a branch. */
  #stranded: readonly AgentId[]
  #resentCount = 0

  constructor(work: MemberWork, loaded: ReadonlyMap<string, Uint8Array>, parts: ResenderParts) {
    this.#work = work
    this.#parts = parts
    this.provenances = new OwnProvenances(work, loaded, parts.epochs)
    this.#copies = new Copies(work.records, loaded, {
      folder: '',
      messagesMax: limits.unconfirmedMax,
      readersMax: limits.unconfirmedReadersMax,
      released: (id, changes) => {
        this.provenances.set(id, undefined, changes)
        parts.released(id, changes)
      },
      narrowed: (message) => this.provenances.narrowed(message),
    })
    const read = () => documentOf<AgentId[]>(loaded, 'stranded')?.filter(Boolean)
    this.#stranded = work.records.decoded(loaded, 'stranded', read) ?? []
  }

  get unconfirmed(): number {
    return this.#copies.all.size
  }

  sent(
    { id, plaintext }: { readonly id: string; readonly plaintext: Uint8Array },
    to: readonly AgentId[],
    changes: Changes,
  ): void {
    const sentMs = sentMsOf(plaintext)
    this.#copies.add({ id, sentMs, readers: new Set(to) }, plaintext, changes)
    for (let old = this.#copies.surplus; old !== undefined; old = this.#copies.surplus)
      for (const reader of old.readers) this.#giveUp(old.id, reader, changes)
  }

  /** Takes what a reader in `epoch` says about this member's messages. */
  async take(
    from: AgentId,
    { epoch, receipts }: { readonly epoch: string; readonly receipts: readonly Receipt[] },
    changes: Changes,
  ): Promise<void> {
    const { clock } = this.#work
    const { epochs, differs } = this.#parts
    const missing = this.settle(from, receipts, changes)
    const inquiry = this.#inquiries.get(from)
    if (inquiry === undefined) return
    inquiry.waitMs = limits.inquiryMs
    inquiry.dueMs = Math.min(inquiry.dueMs, clock.monotonicMs())
    if (missing.size === 0 || !inquiry.isOpen || !epochs.isMember) return
    inquiry.isOpen = false
    if (epoch === epochs.current.id) await this.#resend(from, missing, changes)
    else differs(from, epoch, changes)
  }

  /** Ends the wait for what a reader has confirmed, and returns the ids that it lacks. */
  settle(from: AgentId, receipts: readonly Receipt[], changes: Changes): Set<string> {
    const { self, gaps, plan } = this.#work
    const missing = new Set<string>()
    for (const { status, id } of receipts) {
      if (!this.#copies.all.get(id)?.readers.has(from)) continue
      if (status === 'missing') missing.add(id)
      if (status === 'forgotten') this.#giveUp(id, from, changes)
      if (status === 'refused') gaps.add({ from: self, to: from, id, reason: status })
      if (status === 'stored' || status === 'refused') this.#copies.settle(id, from, changes)
    }
    plan('readers', limits.receiptDelayMs, (later) => this.#copies.save(later))
    return missing
  }

  /** Encrypts for one member in the present epoch, and sends. */
  async sendTo(reader: AgentId, letter: Unsealed, changes: Changes): Promise<void> {
    const { epochs, suite, update } = this.#parts
    const readers = new Set([reader])
    for (const { to, body } of await sealLetter(epochs.current, { ...letter, readers }, suite))
      this.#work.post(to, { kind: 'message', body }, changes)
    // The other members have to skip a step of the ratchet for each of these messages.
    this.#resentCount += 1
    if (this.#resentCount < limits.resentPerEpochMax) return
    this.#resentCount = 0
    this.#work.plan('update', 0, update)
  }

  /** Call this when an agent has joined or returned. */
  joined(agent: AgentId): void {
    if (this.#copies.idsFor(agent).length === 0) return
    this.#work.plan(`joined ${agent}`, 0, (changes) => {
      const { isMember, agents } = this.#parts.epochs
      if (isMember && agents.has(agent)) this.#ask(agent, limits.inquiryMs, changes)
    })
  }

  /** Call this when an admin has removed an agent. It gets nothing, even if it is invited again. */
  removed(agent: AgentId, changes: Changes): void {
    for (const id of this.#copies.idsFor(agent)) this.#copies.settle(id, agent, changes)
    this.#copies.save(changes)
  }

  /** Call this when epochs were dropped, before `left` for the commits that replace them. */
  undone(dropped: readonly Epoch[], changes: Changes): void {
    const last = dropped.at(-1)
    if (last === undefined) return
    const { agents } = this.#parts.epochs
    const known = new Set([...this.#stranded, ...agentsOf(last.state.ratchetTree)])
    const isStranded = (one: AgentId) => !agents.has(one) && this.#copies.idsFor(one).length > 0
    this.#strand([...known].filter(isStranded), changes)
  }

  /** Call this when a commit has taken an agent out, for whatever reason. */
  left(agent: AgentId, changes: Changes): void {
    const others = this.#stranded.filter((other) => other !== agent)
    this.#strand(others, changes)
  }

  plan(): void {
    if (this.#copies.all.size === 0) this.#inquiries.clear()
    else this.#work.plan('inquiries', limits.inquiryMs, (changes) => this.#inquire(changes))
  }

  #strand(agents: readonly AgentId[], changes: Changes): void {
    if (agents.length + this.#stranded.length === 0) return
    this.#stranded = agents
    this.#work.records.document('stranded', agents, changes)
  }

  #inquire(changes: Changes): void {
    const { clock } = this.#work
    const { agents, isMember, current } = this.#parts.epochs
    const removed = new Set(charterOf(current.state).removed.filter((one) => !agents.has(one)))
    const awaited = new Set<AgentId>()
    for (const { id, sentMs, readers } of this.#copies.all.values()) {
      const ageMs = clock.wallMs() - sentMs
      for (const reader of readers) {
        const keptMs = agents.has(reader) ? limits.unconfirmedMs : limits.unconfirmableMs
        if (removed.has(reader)) this.#copies.settle(id, reader, changes)
        else if (!isMember || ageMs > keptMs) this.#giveUp(id, reader, changes)
        // An agent whose addition was undone may be added again.
        else if (agents.has(reader)) awaited.add(reader)
      }
    }
    this.#copies.save(changes)
    this.#inquiries = new Map([...this.#inquiries].filter(([reader]) => awaited.has(reader)))
    for (const reader of awaited) {
      const last = this.#inquiries.get(reader)
      if (last !== undefined && last.dueMs > clock.monotonicMs()) continue
      const waitMs = last === undefined ? limits.inquiryMs : 2 * last.waitMs
      this.#ask(reader, Math.min(waitMs, limits.inquiryMsMax), changes)
    }
  }

  #ask(reader: AgentId, waitMs: number, changes: Changes): void {
    const dueMs = this.#work.clock.monotonicMs() + waitMs
    this.#inquiries.set(reader, { dueMs, waitMs, isOpen: true })
    const ids = this.#copies.idsFor(reader).slice(0, limits.receiptsMax)
    this.#tell(
      reader,
      ids.map((id) => ({ status: 'asked', id, sentMs: this.#copies.all.get(id)?.sentMs })),
      changes,
    )
  }

  async #resend(reader: AgentId, ids: Iterable<string>, changes: Changes): Promise<void> {
    const { self, gaps } = this.#work
    const discarded: Receipt[] = []
    for (const id of ids) {
      const plaintext = this.#copies.plaintextOf(id)
      if (plaintext === undefined) {
        discarded.push({ status: 'discarded', id })
        this.#copies.settle(id, reader, changes)
        gaps.add({ from: self, to: reader, id, reason: 'discarded' })
        continue
      }
      const header = this.provenances.headerOf(id, this.#copies.all.get(id)?.readers)
      await this.sendTo(reader, { plaintext, header }, changes)
    }
    this.#tell(reader, discarded, changes)
  }

  #tell(reader: AgentId, receipts: readonly Receipt[], changes: Changes): void {
    if (receipts.length === 0) return
    this.#work.post([reader], { kind: 'receipts', body: encodeReceipts(receipts) }, changes)
  }

  #giveUp(id: string, reader: AgentId, changes: Changes): void {
    this.#copies.settle(id, reader, changes)
    if (this.#owesReceipt(reader))
      this.#work.gaps.add({ from: this.#work.self, to: reader, id, reason: 'unconfirmed' })
  }

  /** No receipt is expected from an agent that has left or was removed. */
  #owesReceipt(reader: AgentId): boolean {
    return this.#parts.epochs.agents.has(reader) || this.#stranded.includes(reader)
  }
}
