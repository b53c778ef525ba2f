// Keeps this copy equal to those of members without a session, by mail. A letter with batches or a
// question gets one answer, and an answer gets none, so copies that are equal are silent. The longer
// a member does not answer, the more changes are collected for one letter.

import { describeError, hexEncode, type Logger, type Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { SeenBatch } from '../batches/batch.ts'
import * as limits from '../limits.ts'
import {
  type Correspondent,
  keepCorrespondent,
  loadCorrespondent,
  newCorrespondent,
} from './correspondent.ts'
import type { Letter } from './letter.ts'
import type { VaultNetwork } from './network.ts'
import type { Parcel } from './parcel.ts'
import { Posting, type PostingParts } from './posting.ts'

export interface PostParts extends PostingParts {
  readonly network: VaultNetwork
  readonly logger: Logger
  /** Whether a session is bringing what this copy lacks. */
  isComparing(): boolean
  /** Runs what no caller waits for. */
  attempt(work: () => void): void
}

/** What is known of a member in this run. */
interface Contact {
  readonly known: Correspondent
  isStored: boolean
  /** Batches whose values it has asked for. */
  wanted: readonly SeenBatch[]
  /** What this copy lacked when it last asked the member. */
  askedFor: string
  leaving: Promise<void> | undefined
  /** Whether the mailbox has refused the last letters. */
  isFailing?: boolean
}

const never = Number.POSITIVE_INFINITY

export class Post implements Disposable {
  readonly #parts: PostParts
  readonly #contacts = new Map<AgentId, Contact>()
  #next: { readonly atMs: number; readonly timer: Timer } | undefined
  /** Since when comparisons have run at each look. */
  #comparingMs: number | undefined
  #isClosed = false

  constructor(parts: PostParts) {
    this.#parts = parts
    for (const member of parts.packing.members()) {
      const { isMet, heads } = this.#contactOf(member).known
      if (isMet) parts.vault.lacks.compare(member, heads)
    }
    this.lookSoon()
  }

  /** Call this when there may be something to send. */
  lookSoon(delayMs: number = limits.postDelayMs): void {
    const { clock, attempt } = this.#parts
    const atMs = clock.monotonicMs() + delayMs
    if (this.#isClosed || delayMs === never || (this.#next && this.#next.atMs <= atMs)) return
    this.#next?.timer.cancel()
    const timer = clock.setTimer(delayMs, () => {
      this.#next = undefined
      attempt(() => this.#look(false))
    })
    this.#next = { atMs, timer }
  }

  /** Posts what has been collected. Resolves when the mailbox has it. */
  async flush(): Promise<void> {
    const left = () => Promise.all([...this.#contacts.values()].map(({ leaving }) => leaving))
    await left()
    this.#parts.attempt(() => this.#look(true))
    await left()
  }

  /** Lets the next letter to a member ask what it has. */
  ask(member: AgentId): void {
    const contact = this.#contactOf(member)
    if (contact.known.echoCount === contact.known.sentCount) contact.askedFor = 'again'
    this.lookSoon()
  }

  /** Whether this copy and the member have ever told each other what they have. */
  hasMet(member: AgentId): boolean {
    return this.#contacts.get(member)?.known.isMet === true
  }

  /** Where the logs of a member ended by its last parcel or letter. */
  endsOf(member: AgentId): readonly SeenBatch[] | undefined {
    const known = this.#contacts.get(member)?.known
    return known?.isMet ? known.heads : undefined
  }

  /** Whether a member writes letters, and has answered all of this copy's. */
  isInStep(member: AgentId): boolean {
    const known = this.#contacts.get(member)?.known
    return known?.readsLetters === true && known.echoCount === known.sentCount
  }

  /** Whether no batch is missing before those of a letter. Only then can a missing one be gone. */
  continues(from: AgentId, { follows }: Letter): boolean {
    return follows === 0 || follows === this.#contacts.get(from)?.known.unbrokenCount
  }

  /** Takes what a member has said in a session, which outdates all mail. */
  met(member: AgentId, parcel: Parcel): void {
    const contact = this.#contactOf(member)
    const isNew = !contact.known.isMet
    new Posting(this.#parts, member, contact.known).rewind()
    Object.assign(contact.known, { postings: 0, reminders: 0, wantsAnswer: false })
    this.#note(contact, parcel)
    if (isNew) this.#keep(member, contact)
  }

  /** Takes a member's letter, after its batches. `isWhole` says that none came before its causes. */
  read(member: AgentId, letter: Letter, parcel: Parcel, isWhole: boolean): void {
    const contact = this.#contactOf(member)
    const { known } = contact
    const { mark, echo } = letter
    if (isWhole && this.continues(member, letter)) known.unbrokenCount = mark.count
    Object.assign(known, { heardCount: mark.count, heardPlace: mark.place, readsLetters: true })
    Object.assign(known, { postings: 0, reminders: 0 })
    known.wantsAnswer ||= letter.wantsAnswer
    const read = letter.isFirst ? { count: known.sentCount, place: known.sentPlace } : echo
    if (read.count > known.echoCount && read.count <= known.sentCount) {
      known.echoCount = read.count
      known.echoPlace = Math.min(read.place, known.sentPlace)
    }
    if (letter.wanted.length > 0) contact.wanted = letter.wanted
    this.#note(contact, parcel)
    this.#keep(member, contact)
    this.lookSoon()
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#next?.timer.cancel()
  }

  #look(isLast: boolean): void {
    const { packing, network, clock, isComparing } = this.#parts
    this.#comparingMs = isComparing() ? (this.#comparingMs ?? clock.monotonicMs()) : undefined
    const members = new Set(packing.members())
    for (const [agent, { leaving }] of this.#contacts)
      if (!members.has(agent) && leaving === undefined) this.#contacts.delete(agent)
    for (const member of members) {
      const contact = this.#contactOf(member)
      if (isLast && !contact.isStored) this.#keep(member, contact)
      if (network.isConnected(member) || contact.leaving !== undefined) continue
      this.lookSoon(this.#serve(member, contact, isLast))
    }
  }

  /** Posts what is due. Returns in how many ms more will be. */
  #serve(member: AgentId, contact: Contact, isLast: boolean): number {
    const { packing, network, self } = this.#parts
    const { known } = contact
    const pauseMs = this.#leftOf(known.postedMs, limits.postPauseMs(known.postings))
    if (pauseMs > 0 && !isLast) return pauseMs
    const before = { ...known }
    const posting = new Posting(this.#parts, member, known)
    const isEntitled = known.isMet && packing.mayHave(self) && !packing.withholdsFrom(member)
    // A session compares the copies anyway. A question is enough to make the mailbox seek one.
    const isDeferred = isEntitled && network.needsSession?.(member) === true && posting.hasBacklog
    const mayGive = isEntitled && !isDeferred
    const isLost = mayGive && posting.isLost
    const isRepeat = isLost || (mayGive && contact.wanted.length > 0)
    const repeatMs = isRepeat ? this.#repeat(known) : never
    if (isLost && repeatMs === 0) posting.rewind()
    const wanted = repeatMs === 0 ? contact.wanted : []
    if (repeatMs === 0) contact.wanted = []
    const load = mayGive && (!isLost || repeatMs === 0) ? posting.load(wanted) : undefined
    const need = this.#needFrom(contact)
    const askMs =
      isDeferred && known.echoCount === known.sentCount
        ? 0
        : this.#askMs(member, contact, need.name)
    const wantsAnswer = load !== undefined || askMs === 0
    if (!wantsAnswer && !known.wantsAnswer) return Math.min(askMs, repeatMs || never)
    if (load === undefined && wantsAnswer && known.echoCount < known.sentCount) known.reminders += 1
    const mails = posting.write(load, { wantsAnswer, wanted: need.wanted })
    if (wantsAnswer) Object.assign(known, { postedMs: this.#nowMs, postings: known.postings + 1 })
    known.wantsAnswer = false
    contact.leaving = this.#send(member, mails, before, need.name).finally(() => {
      contact.leaving = undefined
      this.lookSoon()
    })
    return never
  }

  async #send(
    member: AgentId,
    mails: readonly Uint8Array[],
    before: Correspondent,
    need: string,
  ): Promise<void> {
    const { network, logger, vault } = this.#parts
    const contact = this.#contactOf(member)
    const { known } = contact
    try {
      await Promise.all(mails.map((mail) => network.post(member, mail)))
      contact.askedFor = need
      contact.isFailing = false
      if (!this.#isClosed) this.#keep(member, contact)
    } catch (error) {
      const { sentPlace, sentEpoch, sentGaps, wasWrittenTo, reminders } = before
      Object.assign(known, { sentPlace, sentEpoch, sentGaps, wasWrittenTo, reminders })
      known.sentCount = Math.max(before.sentCount, known.echoCount)
      known.wantsAnswer ||= before.wantsAnswer
      Object.assign(known, { postedMs: this.#nowMs, postings: before.postings + 1 })
      const fields = { member, vault: vault.id, reason: describeError(error) }
      logger.log(
        contact.isFailing || this.#isClosed ? 'debug' : 'warn',
        'vault-mail-failed',
        fields,
      )
      contact.isFailing = true
    }
  }

  /** Counts a repeat if it is time for one, and returns 0. Otherwise returns the ms until then. */
  #repeat(known: Correspondent): number {
    if (this.#leftOf(known.repeatedMs, limits.repeatsKeptMs) === 0) known.repeats = 0
    const leftMs = this.#leftOf(known.repeatedMs, limits.repeatPauseMs(known.repeats))
    if (leftMs === 0) Object.assign(known, { repeatedMs: this.#nowMs, repeats: known.repeats + 1 })
    return leftMs
  }

  /** What this copy has to ask for. Members send batches unasked once they know its heads. */
  #needFrom({ known }: Contact): { readonly name: string; readonly wanted: readonly SeenBatch[] } {
    const { vault, clock, progress } = this.#parts
    const { replica, lack } = vault
    // A peer can keep a comparison going without giving anything.
    const leftMs = (this.#comparingMs ?? -never) + limits.comparingMsMax - clock.monotonicMs()
    if (leftMs > 0) {
      this.lookSoon(Math.ceil(leftMs))
      return { name: '', wanted: [] }
    }
    // Only a letter that was written after a restore ends the wait.
    if (lack === undefined || lack === 'batches')
      return { name: progress?.isHeld === true ? 'news' : '', wanted: [] }
    // Later batches may replace the values that are missing so far.
    if (lack !== 'values' || known.heads.some((head) => replica.lacks(head)))
      return { name: lack, wanted: [] }
    const valueless = replica.valueless()
    const fair = inTurns(valueless, ({ log }) => hexEncode(replica.logs.byNumber(log).writer))
    const wanted = fair.slice(0, limits.wantedMax).map(({ log, seq, valuesOf: id }) => {
      return { ...replica.logs.byNumber(log), seq, id }
    })
    return { name: `${lack} ${valueless.length} ${valueless.at(-1)?.place}`, wanted }
  }

  /** In how many ms a member is asked what it has, if no batches leave before. */
  #askMs(member: AgentId, { known, askedFor }: Contact, need: string): number {
    const { network, vault, packing, self } = this.#parts
    const isNeedy = need !== '' || askedFor === 'again'
    if (!packing.mayHave(self) && !vault.isAwaitingContent) return never
    // The founder can name any agents, and others would have to keep mail for all of them.
    const isOwner = member === vault.inviter || vault.may(member, 'own')
    if (!known.isMet && !isOwner && network.trusts?.(member) !== true) return never
    const hasPath = () => network.hasMailPath?.(member) === true || (isOwner && need !== '')
    if (known.echoCount < known.sentCount) {
      if (!known.isMet && !isNeedy && known.reminders >= limits.greetingsMax) return never
      const leftMs = this.#leftOf(known.postedMs, limits.remindPauseMs(known.reminders))
      return leftMs > 0 || hasPath() ? leftMs : never
    }
    // Members greet the founder, and each other unless it passes their changes on at once.
    const greets = !vault.may(self, 'own') && !vault.owners().some(network.isConnected)
    return ((isNeedy && need !== askedFor) || (greets && !known.isMet)) && hasPath() ? 0 : never
  }

  #note(contact: Contact, { heads, epoch, gapsNumber }: Parcel): void {
    Object.assign(contact.known, { heads, epoch, gapsNumber, isMet: true })
    contact.isStored = false
  }

  #keep(member: AgentId, contact: Contact): void {
    keepCorrespondent(this.#parts.store, member, contact.known)
    contact.isStored = true
  }

  #contactOf(member: AgentId): Contact {
    const { store, progress } = this.#parts
    let contact = this.#contacts.get(member)
    if (contact !== undefined) return contact
    // A backup knows nothing of the letters after it.
    const stored = progress?.isHeld === true ? undefined : loadCorrespondent(store, member)
    const known = stored ?? newCorrespondent(this.#nowMs)
    contact = { known, isStored: true, wanted: [], askedFor: '', leaving: undefined }
    this.#contacts.set(member, contact)
    return contact
  }

  /** What is left of a pause. It ends if the clock has gone back by as much. */
  #leftOf(sinceMs: number, pauseMs: number): number {
    return Math.max(0, pauseMs - Math.abs(this.#nowMs - sinceMs))
  }

  get #nowMs(): number {
    return Math.max(0, Math.floor(this.#parts.clock.wallMs()))
  }
}

/** The first item of each writer, then the second of each: one that keeps its values takes no other's room. */
function inTurns<Item>(items: readonly Item[], writerOf: (item: Item) => string): readonly Item[] {
  return [...Map.groupBy(items, writerOf).values()]
    .flatMap((own) => own.map((item, turn) => ({ item, turn })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ item }) => item)
}
