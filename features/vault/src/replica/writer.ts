// Writes the changes of this agent. Those that are made while a batch is being signed or written form
// the next one together, so they cost one signature and one sync.

import { equalBytes, type Random } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import {
  type Batch,
  type BatchHead,
  encodeHead,
  instanceBytes,
  type SeenBatch,
  saltBytes,
  signedBytes,
  withSeenMark,
} from '../batches/batch.ts'
import { type Change, encodeWithdrawal, hashContent, type Withdrawal } from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import { type FoldedChanges, Folding, sharingCount, type Work } from '../batches/fold.ts'
import { sealTallied } from '../batches/tallies.ts'
import { encodeSum } from '../batches/value-codec.ts'
import { VaultError } from '../errors.ts'
import type { LogEnd, LogNumber, VaultSigner, VaultStore } from '../ports.ts'
import type { Permissions } from '../rights/permissions.ts'
import type { HybridClock } from '../stamp.ts'
import { changesAgain, keepUnwritten, unwritten, withdrawals } from './early-batches.ts'
import { type LogEnds, noBatch } from './logs.ts'
import type { Replica, Taken } from './replica.ts'
import { cellsUnder, type Seeing, seenBy } from './seen.ts'

export interface WriterParts {
  readonly vault: Uint8Array
  readonly replica: Replica
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly clock: HybridClock
  readonly permissions: Permissions
  readonly signer: VaultSigner
  readonly random: Random
  /** Called for each batch, maybe before it is on the disk. */
  written(batch: Batch, taken: Taken): void
}

export interface WriteTerms {
  /** Throws if the changes must not be stored any more. */
  readonly check?: (() => void) | undefined
  /** The last batch that the program can have known. Its values do not end later updates. */
  readonly upTo?: number | undefined
}

interface Waiting extends WriteTerms {
  readonly work: Work
  /** Gives the content in place of `work`, or none. */
  readonly prepare?: () => Promise<Uint8Array | undefined>
  readonly stored?: () => void
  readonly promise: Promise<number>
  readonly resolve: (place: number) => void
  readonly reject: (error: unknown) => void
}

const instanceRecord = 'instance'

export class Writer {
  readonly #parts: WriterParts
  #waiting: Waiting[] = []
  /** What has left `#waiting`, and is not in the entries yet. */
  #group: readonly Waiting[] = []
  #running: Promise<void> | undefined
  /** Resolves when withdrawn changes are written again, or that has failed. */
  #correcting: Promise<void> | undefined
  #instance: Uint8Array
  /** Whether the present log was begun before this opening, so that a backup may have cut it. */
  #isResumed: boolean
  /** The ends of the other logs that the last own batch names, or that came before it. */
  #seen: LogEnds = new Map()
  /** The same for the batch that was signed last, which may never be stored. */
  #signedSeen: LogEnds = new Map()

  constructor(parts: WriterParts) {
    this.#parts = parts
    const { store } = parts
    const known = store.isCopy === true ? undefined : store.record(instanceRecord)
    this.#isResumed = known !== undefined
    this.#instance = known ?? this.#newInstance()
  }

  /** Resolves with the place of the batch when it is on the disk. */
  write(work: Work, terms?: WriteTerms): Promise<number> {
    return this.#add({ ...terms, work })
  }

  /**
   * Writes what `prepare` gives when its turn has come, and later changes after that. `stored` is called
   * in the turn in which the copy takes the batch.
   */
  writeLater(prepare: () => Promise<Uint8Array | undefined>, stored: () => void): Promise<number> {
    return this.#add({ work: new Uint8Array(0), prepare, stored })
  }

  #add(waiting: Omit<Waiting, 'promise' | 'resolve' | 'reject'>): Promise<number> {
    const { promise, resolve, reject } = Promise.withResolvers<number>()
    this.#waiting.push({ ...waiting, promise, resolve, reject })
    this.#start()
    return promise
  }

  /** Resolves when all changes so far are stored or have failed. */
  async flushed(): Promise<void> {
    await Promise.allSettled([...this.#group, ...this.#waiting].map(({ promise }) => promise))
  }

  /** The changes of an entry that wait to be written, the oldest first. */
  pending(key: string): readonly Change[] {
    const found: Change[] = []
    for (const queue of [this.#group, this.#waiting])
      for (const { work } of queue)
        if (!(work instanceof Uint8Array))
          for (const change of work) if (change.key === key) found.push(change)
    return found
  }

  /**
   * Call this for each batch. If it has reset a counter in the midst of what this agent has added, the
   * sum is written anew, for copies that were cleaned and cannot recount it.
   */
  reviewSums({ head }: Batch, { cells }: Taken): void {
    const { replica, permissions, signer, clock } = this.#parts
    if (clock.isLatest(head.stamp)) return
    const later = this.#ends().find(({ stamp }) => stamp > head.stamp)
    if (later === undefined) return
    for (const key of replica.entries.counters.outdatedBy(cells, later.log))
      if (permissions.may(signer.agent, 'write', clock.wallMs(), key))
        // If this fails, the next addition does it.
        this.write([{ kind: 'add', key, value: encodeSum(0) }]).catch(() => {})
  }

  /** Call this from time to time: the clock may have been wrong, and be right again. */
  checkClock(): void {
    if (this.#needsCorrection) this.#start()
  }

  /** Resolves when all batches so far are on the disk, and what they withdraw is written again. */
  settled(): Promise<void> {
    const { store } = this.#parts
    return this.#correcting?.then(() => store.settled()) ?? store.settled()
  }

  /**
   * Continues in a new log, because others have more of the present one. This agent was restored from
   * a backup then, and would give a number twice.
   */
  renew(): void {
    this.#instance = this.#newInstance()
  }

  /**
   * Whether others can have more of this log than this agent has. Of one that it has begun since the
   * opening, only a liar says so.
   */
  mayLack({ writer, instance }: Pick<SeenBatch, 'writer' | 'instance'>): boolean {
    const isOwn =
      equalBytes(writer, this.#parts.signer.publicKey) && equalBytes(instance, this.#instance)
    return isOwn && this.#isResumed
  }

  async close(): Promise<void> {
    while (this.#running !== undefined) await this.#running
  }

  #start(): void {
    this.#running ??= Promise.resolve()
      .then(() => this.#run())
      .finally(() => {
        this.#running = undefined
        // It may have come after the last look.
        if (this.#waiting.length > 0) this.#start()
      })
  }

  async #run(): Promise<void> {
    // If this fails, so does the next change, whose writer learns why.
    if (this.#waiting.length === 0) await this.#correctClock().catch(() => {})
    while (this.#waiting.length > 0) {
      this.#group = this.#waiting.splice(0, this.#sharingCount())
      let group = this.#group
      try {
        const { prepare, stored, resolve: skip } = group[0] as Waiting
        const prepared = prepare && (await prepare())
        if (prepare !== undefined && prepared === undefined) {
          this.#group = []
          skip(0)
          continue
        }
        await this.#correctClock()
        const folding = this.#folding()
        group = group.filter((waiting) => admit(waiting, folding))
        this.#group = group
        const first = prepared ?? group[0]?.work
        if (first === undefined) continue
        const upTo = group.reduce((least, one) => Math.min(least, one.upTo ?? least), Infinity)
        const batch = await this.#sign(first instanceof Uint8Array ? first : folding.end(), upTo)
        this.#group = []
        // A lock may have been lost while the batch was signed.
        const left = group.filter((waiting) => admit(waiting))
        if (left.length < group.length) {
          this.#waiting.unshift(...left)
          continue
        }
        const place = this.#store(batch)
        stored?.()
        const { store } = this.#parts
        store.settled().then(
          () => {
            for (const { resolve } of group) resolve(place)
          },
          (error) => {
            for (const { reject } of group) reject(error)
          },
        )
      } catch (error) {
        this.#group = []
        for (const { reject } of group) reject(error)
      }
    }
  }

  /** A head names one state, so changes whose program has missed an update get a batch of their own. */
  #sharingCount(): number {
    const { store } = this.#parts
    const hasMissed = ({ work, upTo = store.size }: Waiting) =>
      upTo < store.size &&
      !(work instanceof Uint8Array) &&
      cellsUnder(this.#parts, work, upTo).some((cell) => cell.place > upTo)
    const count = sharingCount(this.#waiting)
    const first = count === 1 ? -1 : this.#waiting.slice(0, count).findIndex(hasMissed)
    return first < 0 ? count : first || 1
  }

  #folding(): Folding {
    return new Folding((key) => this.#parts.replica.entries.changesOf(key))
  }

  /** A crash may have left changes to write again, although the clock is right by now. */
  get #needsCorrection(): boolean {
    const { clock, store } = this.#parts
    return clock.isAstray || unwritten(store) !== undefined
  }

  async #correctClock(): Promise<void> {
    if (!this.#needsCorrection) return
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#correcting = promise
    try {
      await this.#withdrawEarly()
    } finally {
      this.#correcting = undefined
      resolve()
    }
  }

  /**
   * Withdraws batches that this agent has dated in the future, because its clock was wrong, and writes
   * their changes again. Others have them all the same if it is this clock that is late.
   */
  async #withdrawEarly(): Promise<void> {
    const { store, clock } = this.#parts
    const early = clock.isAstray ? await this.#resetClock() : []
    // What was left to do at a crash has to get the right time, too.
    await this.#writeAgain()
    for (const withdrawal of early) {
      await this.#commit(encodeWithdrawal(withdrawal), (place) =>
        keepUnwritten(store, { place, next: 0 }),
      )
      await this.#writeAgain()
    }
  }

  /** Returns what has to be withdrawn. */
  async #resetClock(): Promise<readonly Withdrawal[]> {
    const { clock, replica, store, signer } = this.#parts
    const isAhead = (stamp: number) => clock.isAhead(stamp)
    const early = replica.logs
      .all()
      .filter(({ writer }) => equalBytes(writer, signer.publicKey))
      .flatMap((log) => withdrawals(replica, store, { log, isAhead }))
    clock.reset(replica.logs.newestStamp(isAhead))
    // After a restored backup, the last batch may be withdrawn already, but nothing can follow it.
    if (early.length > 0 || this.#ends().some(({ stamp }) => isAhead(stamp))) {
      this.#instance = this.#newInstance()
      // After a crash, this agent must not continue a log that others know to be withdrawn.
      await store.settled()
    }
    return early
  }

  async #writeAgain(): Promise<void> {
    const { replica, store } = this.#parts
    for (let left = unwritten(store); left !== undefined; left = unwritten(store)) {
      const { works, upTo, next } = changesAgain(replica, store, left)
      const done = () => keepUnwritten(store, next)
      const work = works[0] as Work
      if (works.length === 0) store.write(done)
      else {
        const again = work instanceof Uint8Array ? work : this.#folding().again(work)
        this.#store(await this.#sign(again, upTo), done)
      }
    }
  }

  /** `meanwhile` is called within the same change of the store, with the place of the batch. */
  async #commit(
    work: Uint8Array | FoldedChanges,
    meanwhile?: (place: number) => void,
  ): Promise<number> {
    return this.#store(await this.#sign(work), meanwhile)
  }

  async #sign(work: Uint8Array | FoldedChanges, upTo = Infinity): Promise<Batch> {
    const { head, content } =
      work instanceof Uint8Array ? this.#plain(work) : this.#sealed(work, upTo)
    const headBytes = encodeHead(head)
    const id = sha256(headBytes)
    const signature = await this.#parts.signer.sign(signedBytes(id))
    return { id, head, headBytes, signature, content }
  }

  #store(batch: Batch, meanwhile?: (place: number) => void): number {
    const { replica, store, written } = this.#parts
    // The store fails for good if something throws within a change.
    let taken: ReturnType<Replica['take']> | undefined
    store.write(() => {
      taken = replica.take(batch)
      if (taken.ok) meanwhile?.(taken.value.place)
    })
    if (taken?.ok) {
      this.#seen = this.#signedSeen
      written(batch, taken.value)
      return taken.value.place
    }
    throw new VaultError('VAULT_FORBIDDEN', `the change was refused: ${taken?.fault}`)
  }

  #plain(content: Uint8Array): { readonly head: BatchHead; readonly content: Uint8Array } {
    const salt = withSeenMark(new Uint8Array(saltBytes))
    return { head: this.#head(content, { epoch: 0, salt }, { changes: [], upTo: 0 }), content }
  }

  #sealed(
    { changes, amounts }: FoldedChanges,
    upTo: number,
  ): {
    readonly head: BatchHead
    readonly content: Uint8Array
  } {
    const { keys, random, replica, permissions, signer } = this.#parts
    const { epoch } = keys
    const salt = withSeenMark(random.fill(new Uint8Array(saltBytes)))
    const batchKey = keys.batchKey(epoch, salt)
    if (batchKey === undefined)
      throw new VaultError('VAULT_UNKNOWN', 'the keys of the vault have not arrived yet')
    const { entries } = replica
    const sums = [...amounts].map(([key, amount]) =>
      entries.counters.next(entries.changesOf(key), { key, amount, log: this.#log() }),
    )
    const rules = permissions.of(signer.agent).at(-1)?.rules ?? []
    const isLimited = rules.some(({ prefix, except }) => prefix || except?.length)
    const nameOf = (key: string) => keys.nameOf(key)
    const content = sealTallied(changes, sums, { nameOf, batchKey, isLimited })
    if (content === undefined)
      throw new VaultError('VAULT_INPUT', 'the changes are too large for one transaction')
    return { head: this.#head(content, { epoch, salt }, { changes, upTo }), content }
  }

  #head(
    content: Uint8Array,
    sealing: Pick<BatchHead, 'epoch' | 'salt'>,
    made: Pick<Seeing, 'changes' | 'upTo'>,
  ): BatchHead {
    const { vault, replica, clock, permissions, signer } = this.#parts
    const { publicKey: writer } = signer
    const instance = this.#instance
    const log = replica.logs.find({ writer, instance })
    const [last] = this.#ends()
    const { seen, ends } = seenBy(
      { ...this.#parts, logs: replica.logs },
      { ...made, named: this.#seen, own: log?.number },
    )
    this.#signedSeen = ends
    // Some were dated in the future when this clock was corrected, and are not any more.
    clock.observe(replica.logs.newestStamp((stamp) => clock.isAhead(stamp)))
    return {
      vault,
      writer,
      instance,
      seq: (last?.seq ?? 0) + 1,
      prev: last?.id ?? noBatch,
      stamp: clock.next(),
      permits: permissions.version,
      contentHash: hashContent(content),
      seen,
      ...sealing,
    }
  }

  /** The ends of the present log. */
  #ends(): readonly LogEnd[] {
    const log = this.#log()
    return log === undefined ? [] : this.#parts.replica.logs.endsOf(log)
  }

  /** Undefined until it has a batch. */
  #log(): LogNumber | undefined {
    const { replica, signer } = this.#parts
    return replica.logs.find({ writer: signer.publicKey, instance: this.#instance })?.number
  }

  #newInstance(): Uint8Array {
    const { store, random } = this.#parts
    const instance = random.fill(new Uint8Array(instanceBytes))
    store.write(() => store.keepRecord(instanceRecord, instance))
    this.#isResumed = false
    this.#seen = new Map()
    return instance
  }
}

/** What cannot be done fails alone, and the others of its group go on. */
function admit({ work, check, reject }: Waiting, folding?: Folding): boolean {
  try {
    check?.()
    if (!(work instanceof Uint8Array)) folding?.add(work)
    return true
  } catch (error) {
    reject(error)
    return false
  }
}
