// Keeps the messages of other members, and delivers them to readers that their sender does not
// reach. A copy is deleted when all its readers have it, which its sender or each reader says.
//
// A reader gets an offer of ids, answers which it lacks, and gets those with the signature of their
// sender. Its signed receipts are passed on to the sender.

import type { AgentId } from '@myelin/identity'
import * as limits from '../limits.ts'
import {
  decodeForwarded,
  encodeForwarded,
  type Forwarded,
  type MessageReference,
} from '../messages/provenance.ts'
import type { Changes } from '../storage/group-records.ts'
import { Copies } from './copies.ts'
import { type Awaited, encodeSections, type Section } from './forwarding-frames.ts'
import type { MemberWork } from './member-work.ts'
import type { Receipt } from './receipts.ts'
import type { ResenderParts } from './resender.ts'

export interface ForwarderParts extends Pick<ResenderParts, 'epochs' | 'differs'> {
  /** Encrypts for one member in the present epoch, and sends. */
  sendTo(reader: AgentId, plaintext: Uint8Array, changes: Changes): Promise<void>
}

/** An offer that has had no effect. The next follows at `dueMs`, in monotonic ms. */
interface Backoff {
  readonly dueMs: number
  readonly waitMs: number
}

export class Forwarder {
  readonly #work: MemberWork
  readonly #parts: ForwarderParts
  readonly #copies: Copies
  /** The last message of each sender, the latest last. */
  readonly #latest = new Map<AgentId, MessageReference>()
  /** When messages have arrived that their sender may still deliver by itself, in monotonic ms. */
  readonly #arrivedMs = new Map<string, number>()
  readonly #backoffs = new Map<AgentId, Backoff>()
  /** For each reader, the senders whose messages it has needed. Their next ones are offered at once. */
  readonly #unreached = new Map<AgentId, Set<AgentId>>()
  /** Messages that were just sent to a reader, so that it cannot demand them at will. */
  readonly #served = new Set<string>()

  constructor(work: MemberWork, loaded: ReadonlyMap<string, Uint8Array>, parts: ForwarderParts) {
    this.#work = work
    this.#parts = parts
    this.#copies = new Copies(work.records, loaded, {
      folder: 'forward/',
      messagesMax: limits.forwardedMax,
      readersMax: limits.forwardedReadersMax,
      released: (key) => this.#release(key),
    })
    for (const { id: key, sentMs } of this.#copies.all.values()) {
      const epoch = this.#copyOf(key)?.header.epoch
      if (epoch !== undefined) this.#note({ ...partsOf(key), sentMs, epoch })
    }
  }

  /** The messages that this member's next one comes after. */
  get predecessors(): MessageReference[] {
    return [...this.#latest.values()].slice(-limits.predecessorsMax)
  }

  /** Keeps a message for the readers in its header. */
  keep(message: Forwarded, sent: { id: string; sentMs: number }, changes: Changes): void {
    const { from, header } = message
    const { id, sentMs } = sent
    const key = keyOf(from, id)
    if (header.readers.length === 0 || this.#copies.all.has(key)) return
    this.#note({ from, id, sentMs, epoch: header.epoch })
    this.#arrivedMs.set(key, this.#work.clock.monotonicMs())
    const copy = encodeForwarded({ ...message, header: { ...header, readers: [] } })
    this.#copies.add({ id: key, sentMs, readers: new Set(header.readers) }, copy, changes)
    for (let old = this.#copies.surplus; old !== undefined; old = this.#copies.surplus)
      for (const reader of old.readers) this.#copies.settle(old.id, reader, changes)
    for (const [reader, senders] of this.#unreached) if (senders.has(from)) this.#offerSoon(reader)
  }

  /** Takes what a sender says about the readers of its own messages. */
  narrow(from: AgentId, list: readonly Awaited[], changes: Changes): void {
    for (const { id, readers } of list)
      for (const reader of this.#copies.all.get(keyOf(from, id))?.readers ?? []) {
        if (readers.includes(reader)) continue
        this.#copies.settle(keyOf(from, id), reader, changes)
        this.#unreached.get(reader)?.delete(from)
      }
    this.#copies.save(changes)
  }

  /** Tells a reader which messages are kept for it, even if there are none. */
  offer(reader: AgentId, changes: Changes): void {
    const keys = this.#copies.idsFor(reader).slice(0, limits.receiptsMax)
    const last = this.#backoffs.get(reader)?.waitMs
    const waitMs = last === undefined ? limits.inquiryMs : Math.min(2 * last, limits.inquiryMsMax)
    if (keys.length > 0)
      this.#backoffs.set(reader, { dueMs: this.#work.clock.monotonicMs() + waitMs, waitMs })
    this.#send(reader, { keys, status: 'asked' }, changes)
  }

  /** Takes the answer of a reader in `epoch`. */
  async take(
    reader: AgentId,
    { epoch, sections }: { readonly epoch: string; readonly sections: readonly Section[] },
    changes: Changes,
  ): Promise<void> {
    const { epochs, differs } = this.#parts
    const missing = new Set<string>()
    let settled = 0
    for (const section of sections) {
      const { sender, receipts, signature } = section
      const before = settled
      for (const { status, id } of receipts)
        if (status === 'missing') missing.add(keyOf(sender, id))
        else if (this.#copies.settle(keyOf(sender, id), reader, changes)) settled += 1
      if (settled > before && signature?.length && epochs.agents.has(sender))
        this.#work.post([sender], { kind: 'forwarding', body: encodeSections([section]) }, changes)
    }
    this.#copies.save(changes)
    this.#backoffs.delete(reader)
    const isApart = missing.size > 0 && epoch !== epochs.current.id
    if (isApart) differs(reader, epoch, changes)
    const served = isApart ? 0 : await this.#serve(reader, missing, changes)
    // The answer to the next offer confirms what was just sent.
    if (served > 0) this.offer(reader, changes)
    else if (missing.size > 0) {
      const dueMs = this.#work.clock.monotonicMs() + limits.forwardDelayMs
      this.#backoffs.set(reader, { dueMs, waitMs: limits.inquiryMs })
    } else if (settled === limits.receiptsMax || this.#unreached.get(reader)?.size)
      this.#offerSoon(reader)
  }

  /** Call this when an agent has left or was removed. It gets nothing, even if it joins again. */
  drop(reader: AgentId, changes: Changes): void {
    for (const key of this.#copies.idsFor(reader)) this.#copies.settle(key, reader, changes)
    this.#copies.save(changes)
    this.#unreached.delete(reader)
  }

  plan(): void {
    const { plan } = this.#work
    if (this.#served.size > 0) plan('forwarded', limits.inquiryMs, () => this.#served.clear())
    if (this.#copies.all.size === 0) this.#backoffs.clear()
    else plan('offers', limits.inquiryMs, (changes) => this.#offerDue(changes))
    if (this.#arrivedMs.size > 0)
      plan('first offers', limits.forwardDelayMs, (changes) => this.#offerDue(changes))
  }

  #offerSoon(reader: AgentId): void {
    this.#work.plan(`offer ${reader}`, 0, (changes) => {
      if (!this.#backoffs.has(reader) && this.#copies.idsFor(reader).length > 0)
        this.offer(reader, changes)
    })
  }

  #offerDue(changes: Changes): void {
    const { clock } = this.#work
    const { agents, isMember } = this.#parts.epochs
    const nowMs = clock.monotonicMs()
    for (const [key, arrivedMs] of this.#arrivedMs)
      if (nowMs - arrivedMs >= limits.forwardDelayMs) this.#arrivedMs.delete(key)
    const awaited = new Set<AgentId>()
    for (const { id: key, sentMs, readers } of this.#copies.all.values()) {
      const isOver = !isMember || Math.abs(clock.wallMs() - sentMs) > limits.unconfirmedMs
      for (const reader of readers)
        if (isOver) this.#copies.settle(key, reader, changes)
        else if (agents.has(reader) && !this.#arrivedMs.has(key)) awaited.add(reader)
    }
    for (const [reader, { dueMs }] of this.#backoffs)
      if (!awaited.has(reader) && dueMs <= nowMs) this.#backoffs.delete(reader)
    const dueMsOf = (reader: AgentId): number => this.#backoffs.get(reader)?.dueMs ?? 0
    const due = [...awaited].filter((reader) => dueMsOf(reader) <= nowMs)
    for (const reader of due.sort((a, b) => dueMsOf(a) - dueMsOf(b)).slice(0, limits.offersMax))
      this.offer(reader, changes)
  }

  /** Sends messages in the order in which they have arrived here. Returns their number. */
  async #serve(reader: AgentId, missing: ReadonlySet<string>, changes: Changes): Promise<number> {
    const gone = [...missing].filter((key) => !this.#copies.all.has(key))
    /** Senders with a discarded copy. The reader decides when their later messages may overtake it. */
    const incomplete = new Set<AgentId>()
    let [count, bytes] = [0, 0]
    for (const key of this.#copies.idsFor(reader)) {
      if (!missing.has(key) || this.#served.has(`${reader} ${key}`)) continue
      if (bytes >= limits.forwardBatchBytesMax) break
      count += 1
      const copy = this.#copyOf(key)
      if (copy === undefined) {
        gone.push(key)
        incomplete.add(partsOf(key).from)
        this.#copies.settle(key, reader, changes)
      }
      if (copy === undefined || incomplete.has(copy.from)) continue
      const header = { ...copy.header, readers: [...(this.#copies.all.get(key)?.readers ?? [])] }
      await this.#parts.sendTo(reader, encodeForwarded({ ...copy, header }), changes)
      bytes += copy.letter.length
      this.#served.add(`${reader} ${key}`)
      this.#unreached.set(reader, (this.#unreached.get(reader) ?? new Set()).add(copy.from))
    }
    if (gone.length > 0) this.#send(reader, { keys: gone, status: 'discarded' }, changes)
    return count
  }

  #send(reader: AgentId, list: { keys: string[]; status: Receipt['status'] }, changes: Changes) {
    const bySender = new Map<AgentId, Receipt[]>()
    for (const key of list.keys) {
      const { from, id } = partsOf(key)
      const receipt = { status: list.status, id, sentMs: this.#copies.all.get(key)?.sentMs }
      bySender.set(from, [...(bySender.get(from) ?? []), receipt])
    }
    const sections = [...bySender].map(([sender, receipts]) => ({ sender, reader, receipts }))
    this.#work.post([reader], { kind: 'forwarding', body: encodeSections(sections) }, changes)
  }

  #copyOf(key: string): Forwarded | undefined {
    const bytes = this.#copies.plaintextOf(key)
    return bytes && decodeForwarded(bytes)
  }

  #note(message: MessageReference): void {
    this.#latest.delete(message.from)
    this.#latest.set(message.from, message)
  }

  #release(key: string): void {
    const { from, id } = partsOf(key)
    this.#arrivedMs.delete(key)
    if (this.#latest.get(from)?.id === id) this.#latest.delete(from)
  }
}

function keyOf(from: AgentId, id: string): string {
  return `${id}-${from}`
}

function partsOf(key: string): { from: AgentId; id: string } {
  return { id: key.slice(0, 32), from: key.slice(33) as AgentId }
}
