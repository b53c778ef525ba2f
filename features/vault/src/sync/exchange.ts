// Keeps the copies of a vault equal. Members that are connected tell each other about new batches at
// once, and compare their logs when they meet and from time to time. Members that are away get mail.

import { describeError, KeyedMutex, type Random, type Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { lacksValues } from '../batches/content.ts'
import { comparisonRoundsMax } from '../limits.ts'
import type { DamagedBatch } from '../ports.ts'
import { Intake, type IntakeParts, type ParcelOutcome } from './intake.ts'
import { isPiece } from './letter.ts'
import { sendingWhenSettled, type VaultNetwork } from './network.ts'
import { News } from './news.ts'
import {
  forkDepthFirst,
  forkDepthMax,
  namesEnds,
  Packing,
  type PackingParts,
  type PeerCopy,
} from './packing.ts'
import type { Parcel } from './parcel.ts'
import { Post } from './post.ts'
import { Repairs } from './repairs.ts'
import type { VaultSuspect } from './suspects.ts'
import { includes, SyncCalls } from './sync-calls.ts'
import { Upload } from './upload.ts'

export interface ExchangeParts extends IntakeParts, PackingParts {
  readonly network: VaultNetwork
  readonly random: Random
  /** Called when a member has brought a new list of what is gone. */
  listArrived?(): void
}

/** How a parcel has come: `mail` is a bare one, as 0.4.0 posts them until it has had a letter. */
type Way = 'session' | 'mail' | 'letter'

const announcedRecord = 'format-announced'
/** Copies are compared this often after a change, and less and less often without one. */
const compareMs = 10_000
const compareMsMax = 20 * 60_000

export class Exchange implements AsyncDisposable {
  readonly #parts: ExchangeParts
  readonly #watch: Disposable
  readonly #comparing = new Map<AgentId, Promise<void>>()
  /** Members with which another comparison follows the present one. */
  readonly #due = new Set<AgentId>()
  readonly #uploads = new Map<AgentId, Upload>()
  /** Members whose failure is in the log, and that have not been compared since. */
  readonly #failing = new Set<AgentId>()
  readonly #packing: Packing
  readonly #intake: Intake
  readonly #repairs: Repairs
  readonly #news: News
  readonly #post: Post
  readonly #calls: SyncCalls
  /** Mails are handled side by side, but each builds on the one before it. */
  readonly #readMutex = new KeyedMutex<AgentId>({ startsSynchronously: true })
  #timer: Timer | undefined
  /** The newest list of what is gone that the members were offered. */
  #listNumber: number
  #pauseMs = compareMs
  #isClosed = false

  constructor(given: ExchangeParts) {
    const attempt = (work: () => void) => this.#attempt(work)
    const network = sendingWhenSettled(given.network, () => given.vault.settled(), attempt)
    const packing = new Packing(given)
    const parts = { ...given, network, packing, attempt }
    this.#parts = parts
    this.#packing = packing
    this.#intake = new Intake(parts)
    const isComparing = () => [...this.#comparing.keys()].some(network.isConnected)
    this.#post = new Post({ ...parts, isComparing })
    this.#news = new News({
      ...parts,
      hasMet: (agent) => this.#post.hasMet(agent),
      uploadTo: (member) => this.#uploadTo(member),
    })
    this.#repairs = new Repairs({
      ...parts,
      intake: this.#intake,
      request: (member, heads) => network.request(member, packing.encode({ heads })),
      completed: (places) => this.#news.spreadValues(places),
    })
    this.#calls = new SyncCalls({
      ...parts,
      members: () => this.members(),
      askEnds: (member) => this.#askEnds(member),
      endsOf: (member) => this.#post.endsOf(member),
      compare: (member) => this.compare(member),
      askByMail: () => this.askByMail(),
    })
    parts.vault.syncBy({
      sync: (goal) => this.#calls.sync(goal),
      requireOfferable: async (agent) => await network.requireOfferable?.(agent),
      listChanged: () => this.#spreadList(),
      isAtOwner: (batch) =>
        given.vault.owners().some((owner) => includes(this.#post.endsOf(owner), [batch])),
    })
    attempt(() => this.#announce())
    this.#watch = parts.vault.watch(({ taken }) => {
      this.#pauseMs = compareMs
      this.#news.spread(taken)
      this.#post.lookSoon()
    })
    this.#listNumber = given.vault.replica.gaps.number
    this.#compareLater()
  }

  /** Takes a request of a member. Resolves with the answer. */
  async receive(from: AgentId, bytes: Uint8Array): Promise<Uint8Array> {
    const parcel = await this.#hearParcel(from, bytes, 'session')
    if (parcel === undefined) return new Uint8Array(0)
    const { forkDepth, wallMs } = parcel
    const isUploading = parcel.step === 'compare' && this.#leavesToUpload(from, parcel)
    const theirs = isUploading || parcel.step === 'upload' ? undefined : parcel
    const step = isUploading ? 'upload' : parcel.step && 'answer'
    const answer = this.#packing.parcelFor(from, theirs, { forkDepth, wallMs, step })
    await this.#parts.vault.settled()
    return answer
  }

  /** Takes what a member has told or posted. Resolves with its contents if they are sound. */
  hear(from: AgentId, bytes: Uint8Array): Promise<Parcel | undefined> {
    const isLetter = isPiece(bytes)
    if (!isLetter && this.#parts.network.isConnected(from))
      return this.#hearParcel(from, bytes, 'session')
    const read = () =>
      isLetter ? this.#hearLetter(from, bytes) : this.#hearParcel(from, bytes, 'mail')
    return this.#readMutex.run(from, read)
  }

  /** Makes this copy and that of a connected member equal. */
  compare(peer: AgentId): Promise<void> {
    const running = this.#comparing.get(peer)
    if (running !== undefined) return running
    const comparing = this.#compare(peer)
      .then(
        () => void this.#failing.delete(peer),
        (error) => this.#failed(peer, error),
      )
      .finally(() => {
        this.#comparing.delete(peer)
        this.#post.lookSoon()
      })
    this.#comparing.set(peer, comparing)
    return comparing
  }

  /** A comparison that is in progress may have had its last answer. */
  #compareAfresh(peer: AgentId): void {
    const running = this.#comparing.get(peer)
    if (running === undefined) return void this.compare(peer)
    if (this.#due.has(peer)) return
    this.#due.add(peer)
    void running.then(() => this.#due.delete(peer)).then(() => this.compare(peer))
  }

  /** Asks the members without a session what they have. Their answers come by mail. */
  askByMail(): void {
    const { network } = this.#parts
    for (const member of this.members()) if (!network.isConnected(member)) this.#post.ask(member)
  }

  /** Call this when a path has taken mail, since larger letters may have waited for one. */
  mailLeft(): void {
    this.#post.lookSoon()
  }

  /** Whether some member writes by mail, and has answered everything. Equal copies send no mail. */
  get isInStepByMail(): boolean {
    return this.members().some((member) => this.#post.isInStep(member))
  }

  /** Posts the changes that were collected for members without a session. Call this before the end. */
  async flush(): Promise<void> {
    await this.#readMutex.settled()
    await this.#post.flush()
  }

  /** Gets damaged batches from connected members. Returns those that nobody had. */
  repair(damaged: readonly DamagedBatch[]): Promise<readonly DamagedBatch[]> {
    const { network } = this.#parts
    const members = this.#connected()
    // Permits may be damaged, so it is not certain who is a member.
    return this.#repairs.from([...new Set([...members, ...network.connected()])], damaged)
  }

  /** Agents that have sent or signed something wrong. */
  suspects(): readonly VaultSuspect[] {
    return this.#intake.suspects.all()
  }

  /** Members other than this agent that may have a copy. */
  members(): readonly AgentId[] {
    return this.#packing.members()
  }

  #reviewList(from: AgentId, wasPending: boolean): void {
    const { vault } = this.#parts
    const { gaps, checkpoints } = vault.replica
    const isNew = wasPending || gaps.isSplit || gaps.number !== this.#listNumber
    if (isNew && !checkpoints.isPending && vault.hasCoOwners) vault.review()
    this.#spreadList(from)
  }

  /** Until a member has the list, it passes on what is erased. */
  #spreadList(from?: AgentId): void {
    const { number } = this.#parts.vault.replica.gaps
    if (number === this.#listNumber || this.#isClosed) return
    this.#listNumber = number
    if (from !== undefined) this.#parts.listArrived?.()
    for (const member of this.#connected()) if (member !== from) this.#compareAfresh(member)
    this.#post.lookSoon()
  }

  /** A member of 0.4.0 that has met this copy before its upgrade withholds changes until it gets a parcel. */
  #announce(): void {
    const { store } = this.#parts
    if (store.record(announcedRecord) !== undefined) return
    store.write(() => store.keepRecord(announcedRecord, Uint8Array.of(2)))
    if (this.members().some((member) => this.#post.hasMet(member))) this.askByMail()
  }

  /** Gives readers the data keys. Call this when there is a new one. */
  spreadKeys(): void {
    const spread = () => {
      if (this.#isClosed) return
      this.#attempt(() => this.#news.spreadKeys())
      this.#post.lookSoon()
    }
    // After a crash, the founder could give the number of a key that was not stored to another one.
    this.#parts.store.settled().then(spread, () => {})
  }

  /** Takes data keys from the founder. */
  takeKeys(received: Parcel['keys']): void {
    this.#intake.takeKeys(received)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#calls.close()
    this.#watch[Symbol.dispose]()
    this.#timer?.cancel()
    this.#post[Symbol.dispose]()
    await Promise.allSettled([...this.#comparing.values(), this.#readMutex.settled()])
  }

  async #compare(peer: AgentId): Promise<void> {
    const { network, vault } = this.#parts
    const packing = this.#packing
    let theirs: PeerCopy | undefined
    let sent = ''
    let forkDepth = forkDepthFirst
    for (let round = 0; round < comparisonRoundsMax; round += 1) {
      if (forkDepth > forkDepthMax || this.#isClosed) return
      const hasKeys = theirs !== undefined
      const wallMs = this.#news.timeAt(peer)
      const parcel = packing.parcelFor(peer, theirs, { forkDepth, wallMs, step: 'compare' })
      const answer = this.#intake.decode(peer, await network.request(peer, parcel))
      if (answer === undefined) return
      const { taken } = await this.#take(peer, answer, 'session')
      // The next request and its answer wait behind the parcels of an upload, so this does not spin.
      theirs = this.#leavesToUpload(peer, answer) ? undefined : answer
      if (theirs === undefined) continue
      if (answer.step === 'upload' && answer.heads.some((head) => vault.replica.lacks(head)))
        continue
      const lacked = packing.withholdsFrom(peer) ? [] : packing.lackedBy(theirs, forkDepth)
      const isForked = vault.replica.isForked(theirs.heads, theirs.wallMs)
      if (!hasKeys && packing.hasExtrasFor(peer, theirs)) continue
      if (taken === 0 && lacked.length === 0 && !isForked)
        return await this.#repairs.askForValues(peer)
      // Full parcels have the same length, so only their places show progress.
      const next = lacked.length === 0 ? '' : `${lacked.length} ${lacked.at(-1)?.place}`
      const isStuck = taken === 0 && next === sent
      sent = next
      if (!isStuck) continue
      // The peer refuses the rest for now, for example because its clock differs.
      if (!isForked) return
      // A log was forked longer ago.
      forkDepth *= 16
    }
  }

  /** The answer to an empty parcel of an upload has no batches. */
  async #askEnds(member: AgentId): Promise<Parcel | undefined> {
    const terms = { step: 'upload', forkDepth: forkDepthFirst } as const
    return await this.#ask(member, this.#packing.parcelFor(member, undefined, terms))
  }

  async #ask(member: AgentId, parcel: Uint8Array): Promise<Parcel | undefined> {
    const answer = await this.#parts.network.request(member, parcel)
    return this.#isClosed ? undefined : await this.#hearParcel(member, answer, 'session')
  }

  #leavesToUpload(peer: AgentId, theirs: PeerCopy): boolean {
    return this.#packing.mayHave(peer) && this.#uploadTo(peer).takesOver(theirs)
  }

  #uploadTo(member: AgentId): Upload {
    const known = this.#uploads.get(member)
    if (known !== undefined) return known
    const ask = (parcel: Uint8Array): Promise<Parcel | undefined> => this.#ask(member, parcel)
    const failed = (error: unknown): void => this.#failed(member, error)
    const parts = { ...this.#parts, packing: this.#packing, isClosed: () => this.#isClosed }
    const compare = (): void => this.#compareAfresh(member)
    const upload = new Upload({ ...parts, ask, failed, compare }, member)
    this.#uploads.set(member, upload)
    return upload
  }

  /** A member that is away is no fault, and one that keeps failing must not fill the log. */
  #failed(peer: AgentId, error: unknown): void {
    const { vault, network, logger } = this.#parts
    const isNews = !this.#isClosed && !this.#failing.has(peer) && this.#packing.mayHave(peer)
    const level = !isNews ? 'debug' : network.isConnected(peer) ? 'warn' : 'info'
    if (level === 'warn') this.#failing.add(peer)
    const fields = { peer, vault: vault.id, reason: describeError(error) }
    logger.log(level, 'vault-comparison-failed', fields)
  }

  async #hearParcel(from: AgentId, bytes: Uint8Array, way: Way): Promise<Parcel | undefined> {
    const parcel = this.#intake.decode(from, bytes)
    if (parcel === undefined) return undefined
    const { isBehind } = await this.#take(from, parcel, way)
    const { vault, self } = this.#parts
    if (parcel.epoch > vault.replica.neededKey.completeEpoch && vault.may(self, 'read'))
      this.#compareAfresh(from)
    // The sender's comparison goes on. If each started another, two copies could keep each other busy for ever.
    else if (isBehind && (parcel.step !== 'compare' || vault.replica.isForked(parcel.heads)))
      void this.compare(from)
    return parcel
  }

  async #hearLetter(from: AgentId, bytes: Uint8Array): Promise<Parcel | undefined> {
    // Its pieces would take room. A new member writes again, or is greeted when its permit is here.
    if (!this.#packing.mayHave(from)) return undefined
    const letter = this.#intake.decodeLetter(from, bytes)
    const parcel = letter && this.#intake.decode(from, letter.parcel)
    if (letter === undefined || parcel === undefined) return undefined
    const ordered = { ...parcel, isInOrder: this.#post.continues(from, letter) }
    const { isBehind } = await this.#take(from, ordered, 'letter')
    // A session that has begun meanwhile says more than mail that has waited for it.
    if (this.#parts.network.isConnected(from)) this.#compareAfresh(from)
    else if (this.#packing.mayHave(from)) this.#post.read(from, letter, parcel, !isBehind)
    this.#calls.changed()
    return parcel
  }

  async #take(from: AgentId, parcel: Parcel, way: Way): Promise<ParcelOutcome> {
    const { replica } = this.#parts.vault
    const known = replica.mayBeValueless
      ? parcel.batches.filter((one) => replica.isFutile(one))
      : []
    // The time in a mail says nothing about the clock of its sender.
    if (way === 'session') this.#news.note(from, parcel)
    const wasPending = replica.checkpoints.isPending
    try {
      const outcome = await this.#intake.take(from, parcel)
      if (known.length > 0) await this.#repairs.takeValues(from, known)
      if (this.#packing.mayHave(from) && (way === 'letter' || namesEnds(parcel)))
        this.#noteEnds(from, parcel, way)
      // The sender may only carry the vault, or have cleaned its copy.
      if (outcome.taken > 0 && !outcome.isBehind && this.#isLacking(parcel))
        for (const member of this.#connected()) this.#compareAfresh(member)
      if (parcel.gaps !== undefined || outcome.taken > 0) this.#reviewList(from, wasPending)
      this.#calls.changed()
      return outcome
    } finally {
      // The permit of the sender may be in the parcel, so this is known only afterwards.
      if (!this.#packing.mayHave(from)) this.#news.forget(from)
    }
  }

  #noteEnds(member: AgentId, parcel: Parcel, way: Way): void {
    const { vault, progress } = this.#parts
    if (vault.lacks.compare(member, parcel.heads))
      progress?.caughtUp(member, way === 'session' ? undefined : parcel.wallMs)
    if (way === 'session') this.#post.met(member, parcel)
  }

  #isLacking({ batches }: Parcel): boolean {
    const { vault } = this.#parts
    const mayLack =
      vault.replica.neededKey.isMissing || batches.some(({ content }) => lacksValues(content))
    const lack = mayLack ? vault.lack : undefined
    return lack === 'key' || lack === 'values'
  }

  /** The less there is to say, the longer the pause. */
  #compareLater(): void {
    const { clock, random, vault } = this.#parts
    const [chance] = random.fill(new Uint8Array(1)) as Uint8Array & { readonly 0: number }
    const jitter = chance / 255
    this.#timer = clock.setTimer(this.#pauseMs * (0.5 + jitter), () => {
      this.#attempt(() => vault.checkClock())
      const there = this.#connected()
      const chosen = there[Math.floor(jitter * there.length)] ?? there[0]
      this.#pauseMs = Math.min(this.#pauseMs * 2, compareMsMax)
      if (chosen !== undefined) void this.compare(chosen)
      this.#post.lookSoon()
      this.#compareLater()
    })
  }

  /** For work that no caller waits for. What it throws would end the process. */
  #attempt(work: () => void): void {
    try {
      work()
    } catch (error) {
      const fields = { vault: this.#parts.vault.id, reason: describeError(error) }
      this.#parts.logger.log('error', 'vault-exchange-failed', fields)
    }
  }

  #connected(): readonly AgentId[] {
    return this.members().filter((member) => this.#parts.network.isConnected(member))
  }
}
