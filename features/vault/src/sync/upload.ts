// Sends one connected member many batches, each once, with several parcels in flight. While it runs,
// comparisons in either direction leave the batches to it.
//
// The member takes parcels in the order of their arrival. So the heads in an answer show the fate of
// every batch that left before the request, also of those that were told as news.

import type { AgentId } from '@myelin/identity'
import type { SeenBatch } from '../batches/batch.ts'
import * as limits from '../limits.ts'
import type { StoredBatch } from '../ports.ts'
import {
  batchesMax,
  forkDepthFirst,
  type Packing,
  type PackingParts,
  type PeerCopy,
} from './packing.ts'
import { bytesOf, type Parcel } from './parcel.ts'

export interface UploadParts extends Pick<PackingParts, 'vault' | 'clock'> {
  readonly packing: Packing
  /** Resolves when the answer has been taken; with undefined if the member has no copy. */
  ask(parcel: Uint8Array): Promise<Parcel | undefined>
  failed(error: unknown): void
  /** Leaves the remaining batches to a comparison. */
  compare(): void
  isClosed(): boolean
}

interface Sent {
  readonly places: number[]
  bytes: number
}

interface Flight extends Sent {
  /** The place of its first batch, if the member is known to have all before it. */
  readonly inOrderFrom: number | undefined
  readonly answer: Promise<Parcel | undefined>
}

/** Each parcel repeats the heads, so it has at least this many bytes of batches for each. */
const bytesPerHead = 512

export class Upload {
  readonly #parts: UploadParts
  readonly #member: AgentId
  #flights: Flight[] = []
  /** News since the last request. */
  #told: Sent = { places: [], bytes: 0 }
  /** The places in both. */
  readonly #unconfirmed = new Set<number>()
  /** The last batch of each log that has left since all were confirmed. */
  readonly #ends = new Map<StoredBatch['log'], SeenBatch>()
  #isRunning = false
  /** Whether batches wait for room, so that news would arrive before its causes. */
  #hasBacklog = false
  /** False for a member without a copy. */
  #isUnderstood = true
  /** Whether the member has missed news since it last said what it has. */
  #mayBeBehind = false
  #failures = 0
  #endedMs = Number.NEGATIVE_INFINITY

  constructor(parts: UploadParts, member: AgentId) {
    this.#parts = parts
    this.#member = member
  }

  /** Returns whether it brings the member what that lacks. */
  takesOver(theirs: PeerCopy): boolean {
    this.#isUnderstood = true
    this.#mayBeBehind = false
    if (this.#isPaused || !this.#mayServe(theirs)) return false
    const bytesMax = limits.uploadBytesMin
    const bytes = bytesOf(this.#parts.packing.lackedBy(theirs, 0, { bytesMax }))
    if (this.#isRunning) return bytes > 0
    if (bytes <= bytesMax) return false
    this.#forgetSent()
    this.#hasBacklog = true
    void this.#run(this.#idleMs < limits.staleHeadsMs ? undefined : theirs)
    return true
  }

  /** Calls `send`, unless the new batches have to wait for their turn in the upload. */
  tell(batches: readonly StoredBatch[], send: () => void): void {
    this.#hasBacklog ||= this.#unconfirmedBytes >= limits.unconfirmedNewsBytesMax
    if (this.#hasBacklog) return
    const isFollowed = this.#isUnderstood && !this.#isPaused
    const isMuch = isFollowed && this.#told.bytes + bytesOf(batches) > limits.uploadBytesMin
    this.#hasBacklog = isMuch && this.#mayBeBehind
    if (!this.#hasBacklog) send()
    if (!this.#hasBacklog && isFollowed) this.#note(batches)
    if (isMuch && !this.#isRunning) void this.#run(undefined)
  }

  /** Call this for news that the member is not told. */
  missed(): void {
    this.#mayBeBehind = true
  }

  get #idleMs(): number {
    return this.#parts.clock.monotonicMs() - this.#endedMs
  }

  get #isPaused(): boolean {
    return this.#failures >= limits.uploadFailuresMax && this.#idleMs < limits.uploadPauseMs
  }

  get #unconfirmedBytes(): number {
    return this.#flights.reduce((sum, { bytes }) => sum + bytes, this.#told.bytes)
  }

  /** The heads of a forked log do not show what has arrived, so forks are left to comparisons. */
  #mayServe({ heads, wallMs }: PeerCopy): boolean {
    const { packing, vault, isClosed } = this.#parts
    if (isClosed() || !packing.mayHave(this.#member) || packing.withholdsFrom(this.#member))
      return false
    return !vault.replica.isForked(heads, wallMs)
  }

  /** Without `first`, it begins by asking what the member has. Never rejects. */
  async #run(first: PeerCopy | undefined): Promise<void> {
    this.#isRunning = true
    try {
      if (first === undefined) this.#send(undefined, [])
      else this.#fill(first, limits.uploadWindowBytes)
      let windowBytes = limits.uploadWindowBytes
      for (let losses = 0; this.#flights.length > 0; ) {
        const flight = this.#flights[0] as Flight
        const theirs = await flight.answer
        this.#isUnderstood = theirs?.step === 'answer'
        if (theirs?.step !== 'answer' || !this.#mayServe(theirs)) {
          if (this.#hasBacklog) this.#failures += 1
          return
        }
        const outcome = this.#confirm(flight, theirs)
        if (outcome === 'lost' && windowBytes > 0) losses += 1
        if (outcome === 'refused' || losses >= limits.comparisonRoundsMax) {
          this.#failures = limits.uploadFailuresMax
          return
        }
        // What follows a lost batch is lost too. So the rest is awaited, and one parcel begins anew.
        if (outcome === 'lost') windowBytes = 0
        else if (windowBytes > 0)
          windowBytes = Math.min(limits.uploadWindowBytes, windowBytes + flight.bytes)
        if (this.#unconfirmed.size === 0) windowBytes ||= 1
        this.#fill(theirs, windowBytes)
      }
    } catch (error) {
      this.#failures += 1
      this.#mayBeBehind = true
      this.#hasBacklog = false
      this.#parts.failed(error)
    } finally {
      if (this.#hasBacklog) this.#parts.compare()
      this.#forgetSent()
      this.#isRunning = false
      this.#hasBacklog = false
      this.#endedMs = this.#parts.clock.monotonicMs()
    }
  }

  #confirm({ places, inOrderFrom }: Flight, theirs: PeerCopy): 'taken' | 'lost' | 'refused' {
    this.#flights.shift()
    this.#mayBeBehind = false
    for (const place of places) this.#unconfirmed.delete(place)
    const bounds = { bytesMax: 0, except: this.#unconfirmed }
    const lacked = this.#parts.packing.lackedBy(theirs, 0, bounds)[0]?.place ?? Infinity
    if (lacked <= (inOrderFrom ?? 0)) return 'refused'
    if (lacked <= (places.at(-1) ?? 0)) return 'lost'
    if (places.length > 0) this.#failures = 0
    return 'taken'
  }

  #fill(theirs: PeerCopy, windowBytes: number): void {
    const wanted = Math.max(limits.uploadParcelBytes, bytesPerHead * theirs.heads.length)
    const bounds = { bytesMax: Math.min(wanted, limits.contentBytesMax), except: this.#unconfirmed }
    for (;;) {
      const hasRoom = this.#unconfirmedBytes < windowBytes
      const batches = this.#parts.packing.lackedBy(
        theirs,
        0,
        hasRoom ? bounds : { ...bounds, bytesMax: 0 },
      )
      // A comparison looks at a limited number of batches, which may all be in flight.
      this.#hasBacklog =
        batches.length > 0 || (this.#hasBacklog && this.#unconfirmed.size >= batchesMax)
      if (batches.length === 0 || !hasRoom) break
      this.#send(theirs, batches)
    }
    const needsAnswer = this.#hasBacklog || this.#told.bytes > limits.uploadBytesMin
    if (this.#flights.length === 0 && needsAnswer) this.#send(undefined, [])
  }

  #send(theirs: PeerCopy | undefined, batches: readonly StoredBatch[]): void {
    const { packing, vault, ask } = this.#parts
    const isInOrder = this.#unconfirmed.size === 0
    // The list of gaps may be large, so only the first parcel in flight has it.
    const known =
      theirs && this.#flights.length > 0
        ? { ...theirs, gapsNumber: vault.replica.gaps.number }
        : theirs
    const follows = isInOrder || batches.length === 0 ? undefined : [...this.#ends.values()]
    const terms = {
      step: 'upload',
      forkDepth: forkDepthFirst,
      isInOrder,
      follows,
      batches,
    } as const
    const answer = ask(packing.parcelFor(this.#member, known, terms))
    // It is awaited in its turn.
    answer.catch(() => {})
    this.#note(batches)
    this.#flights.push({
      ...this.#told,
      answer,
      inOrderFrom: isInOrder ? batches[0]?.place : undefined,
    })
    this.#told = { places: [], bytes: 0 }
  }

  #note(batches: readonly StoredBatch[]): void {
    this.#told.bytes += bytesOf(batches)
    if (this.#unconfirmed.size === 0) this.#ends.clear()
    for (const { place, log, seq, id } of batches) {
      this.#ends.set(log, { ...this.#parts.vault.replica.logs.byNumber(log), seq, id })
      this.#told.places.push(place)
      this.#unconfirmed.add(place)
    }
  }

  #forgetSent(): void {
    this.#flights = []
    this.#told = { places: [], bytes: 0 }
    this.#unconfirmed.clear()
  }
}
