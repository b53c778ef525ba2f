// What is gone for good. From time to time, an owner of a vault signs a list of the batches and changes
// that no entry needs (gap-list.ts). Copies delete them, and take later batches of the same logs
// without them. So a vault grows with its entries, not with everything that ever happened.
//
// A writer that continues an old backup may give numbers again that are in a gap. Its new batches count
// if they are dated after the time up to which the owner has looked at this log.

import { ByteReader, equalBytes } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { type BatchPlace, keyOf, type SeenBatch, shortIdBytes } from '../batches/batch.ts'
import { hasBit, unionOf } from '../batches/bits.ts'
import { withoutValues } from '../batches/content.ts'
import { gapsBytesMax, grantsMax, olderListsMax } from '../limits.ts'
import type { LogEnd, VaultSigner, VaultStore } from '../ports.ts'
import { carriedPermits } from '../rights/grants.ts'
import { Permissions } from '../rights/permissions.ts'
import type { SignedPermit } from '../rights/permits.ts'
import { isOwning } from '../rights/rules.ts'
import {
  type Checkpoint,
  encodeGapList,
  erasureName,
  type Gap,
  gapAt,
  joinLogGaps,
  type LogGaps,
  readGapList,
  type SignedGapList,
  signGapList,
} from './gap-list.ts'

export interface GapsParts {
  readonly vault: Uint8Array
  readonly permissions: Permissions
  readonly store: VaultStore
}

export interface ListSender {
  readonly isMember: boolean
  /** Whether this copy would take from the sender what an agent has signed after its removal. */
  mayBring(signer: AgentId): boolean
}

export interface Signing {
  readonly nowMs: number
  readonly signer: VaultSigner
  /** Without it, the list has the first version. */
  readonly checkpoint?: Checkpoint | undefined
}

/** The lowest bits of the number of a list come from its content. */
const turnNumbers = 1024
const signatureRoom = 64
/** The newest list, and those that have something which it lacks. */
const records = Array.from({ length: 1 + olderListsMax }, (_, i) =>
  i === 0 ? 'gaps' : i === 1 ? 'gaps/before' : `gaps/before/${i}`,
)

export class Gaps {
  readonly #parts: GapsParts
  /** As in `records`. */
  #lists: readonly SignedGapList[] = []
  readonly #logs = new Map<string, LogGaps>()
  /** The newest list of each former owner that was refused. */
  readonly #refused = new Map<AgentId, SignedGapList>()
  /** The number that was signed last. */
  #signed = 0

  constructor(parts: GapsParts) {
    this.#parts = parts
    for (const name of records) {
      const known = parts.store.record(name)
      if (known === undefined) break
      const list = this.#read(known)
      if (list !== undefined) this.#add(list)
    }
  }

  /** The number of the newest list; 0 if there is none. */
  get number(): number {
    return this.#lists[0]?.number ?? 0
  }

  /** The newest list as it was signed, for other copies. */
  get bytes(): Uint8Array | undefined {
    return this.#lists[0]?.bytes
  }

  /** The lists that count. It is another array after each new one. */
  get signed(): readonly SignedGapList[] {
    return this.#lists
  }

  /** The states that the signers of checkpoints had. Empty if there are only lists of the first version. */
  get heads(): readonly SeenBatch[] {
    return this.#lists.flatMap(({ checkpoint }) => checkpoint?.heads ?? [])
  }

  get hasCheckpoint(): boolean {
    return this.#lists.some(({ checkpoint }) => checkpoint !== undefined)
  }

  /**
   * Whether the newest list lacks something of another one: that of a second owner, or one that its
   * signer had forgotten with a restored backup. Some copies may know nothing of it.
   */
  get isSplit(): boolean {
    return this.#lists.length > 1
  }

  /** Whether other copies may refuse the newest list: its signer was removed, or is by a void permit that it does not answer. */
  get isOrphaned(): boolean {
    const [newest] = this.#lists
    if (newest === undefined) return false
    if (!this.#isOfOwner(newest)) return true
    const signer = agentIdOf(newest.signer)
    const removals = this.#parts.permissions
      .all()
      .filter(({ agent, keeps }) => agent === signer && keeps !== undefined)
    if (removals.length === 0 || newest.checkpoint?.grants.length === grantsMax) return false
    const carried = new Set(this.#permitsOf(newest).map(({ name }) => name))
    return removals.some(({ name }) => !carried.has(name))
  }

  /** What a copy may lack whose newest list has this number. */
  listFor(number: number): Uint8Array | undefined {
    return number === this.number ? this.#lists[1]?.bytes : this.bytes
  }

  of(log: Omit<BatchPlace, 'seq'>): LogGaps | undefined {
    return this.#logs.size === 0 ? undefined : this.#logs.get(keyOf(log))
  }

  /** Everything that is gone. */
  all(): readonly LogGaps[] {
    return [...this.#logs.values()]
  }

  isGone(position: BatchPlace & { readonly stamp: number }): boolean {
    return position.stamp < (this.of(position)?.before ?? 0) && this.at(position) !== undefined
  }

  /** The gap in which a batch would be. */
  at(position: BatchPlace): Gap | undefined {
    return gapAt(this.of(position)?.gaps ?? [], position.seq)
  }

  /** Tells the changes that are gone from a batch that stays. Undefined if there are none. */
  erasedIn(position: BatchPlace, id: Uint8Array): ((at: number) => boolean) | undefined {
    const { erased } = this.of(position) ?? {}
    const bits = erased?.size ? erased.get(erasureName({ seq: position.seq, id }))?.bits : undefined
    return bits && ((at) => hasBit(bits, at))
  }

  /** The content of a batch without the values that are erased. */
  trim(position: BatchPlace, { id, content }: { id: Uint8Array; content: Uint8Array }): Uint8Array {
    const isErased = this.erasedIn(position, id)
    return (isErased && withoutValues(content, isErased)) ?? content
  }

  /** Whether the signer of a checkpoint had a batch. */
  covers(position: BatchPlace): boolean {
    const key = keyOf(position)
    return this.heads.some((head) => head.seq >= position.seq && keyOf(head) === key)
  }

  /** The same, but a list of the first version does not say. */
  mayCover(position: BatchPlace): boolean {
    return !this.hasCheckpoint || this.covers(position)
  }

  /** Whether a batch comes after an end of its log, with nothing but a gap between them. */
  isAfter({ writer, instance, seq }: BatchPlace, end: LogEnd): boolean {
    const position = { writer, instance }
    if (end.seq >= seq) return false
    const gap = this.at({ ...position, seq: seq - 1 })
    const isBeforeGap = gap !== undefined && equalBytes(end.id.subarray(0, shortIdBytes), gap.after)
    return isBeforeGap || this.isGone({ ...position, seq: end.seq, stamp: end.stamp })
  }

  /**
   * Takes a list from another copy. Returns false if no owner has ever signed it. One of a former owner
   * is left out, but a member may still have it.
   */
  take(bytes: Uint8Array, sender?: ListSender): boolean {
    if (this.#lists.some((known) => equalBytes(known.bytes, bytes))) return true
    const list = this.#read(bytes)
    if (list === undefined) return false
    const signer = agentIdOf(list.signer)
    if (this.#isOfOwner(list) && !this.#vouchesForItself(list, sender)) this.#keep(list)
    else if (sender?.isMember !== false && list.number > (this.#refused.get(signer)?.number ?? 0))
      this.#refused.set(signer, list)
    return true
  }

  /** The former owners of which some member has a list that erases more than those that count here. */
  disputed(): readonly AgentId[] {
    for (const [signer, list] of this.#refused)
      if (this.#lists.some((known) => includes(known, list))) this.#refused.delete(signer)
    return [...this.#refused.keys()]
  }

  /** Lets the refused list of a former owner count. An owner has to sign it anew for the others. */
  adopt(signer: AgentId): void {
    const list = this.#refused.get(signer)
    if (list !== undefined) this.#keep(list)
    this.#refused.delete(signer)
  }

  #keep(list: SignedGapList): void {
    const { store } = this.#parts
    const before = this.#lists
    if (list.number <= this.number && before.some((known) => includes(known, list))) return
    this.#add(list)
    store.write(() => {
      for (const [i, name] of records.entries()) {
        const kept = this.#lists[i]
        if (kept === before[i]) continue
        if (kept === undefined) store.removeRecord(name)
        else store.keepRecord(name, kept.bytes)
      }
    })
  }

  /** Whether a list of these logs is small enough for a parcel. */
  fits(logs: readonly LogGaps[], checkpoint: Checkpoint | undefined): boolean {
    const list = { vault: this.#parts.vault, signer: new Uint8Array(32), number: 0 }
    return encodeGapList({ ...list, logs, checkpoint }).length + signatureRoom <= gapsBytesMax
  }

  /** Signs a new list, which replaces those before. Returns it for `take`. */
  async sign(
    logs: readonly LogGaps[],
    { nowMs, signer, checkpoint }: Signing,
  ): Promise<Uint8Array> {
    const list = { vault: this.#parts.vault, signer: signer.publicKey, logs, checkpoint }
    const turn = Math.max(Math.floor(Math.max(this.number, this.#signed) / turnNumbers) + 1, nowMs)
    // Copies compare lists by their numbers, and after a restored backup, a turn may come again.
    const mark = new ByteReader(sha256(encodeGapList({ ...list, number: 0 }))).u16() % turnNumbers
    this.#signed = Math.floor(turn) * turnNumbers + mark
    return await signGapList({ ...list, number: this.#signed }, signer)
  }

  #read(bytes: Uint8Array): SignedGapList | undefined {
    const { vault, permissions } = this.#parts
    const list = readGapList(bytes)
    if (list === undefined || !equalBytes(list.vault, vault)) return undefined
    const signer = agentIdOf(list.signer)
    const isGranted = (permit: SignedPermit) => permit.agent === signer && isOwning(permit)
    return signer === permissions.founder || this.#permitsOf(list).some(isGranted)
      ? list
      : undefined
  }

  /** Whether its signer is an owner, or will be one when this copy has taken the permits that the list carries. */
  #isOfOwner(list: SignedGapList, carried?: readonly SignedPermit[]): boolean {
    const [{ permissions }, signer] = [this.#parts, agentIdOf(list.signer)]
    if (permissions.isOwner(signer)) return true
    const joined = new Permissions(permissions.founder)
    for (const permit of [...permissions.all(), ...(carried ?? this.#permitsOf(list))])
      joined.add(permit)
    return joined.isOwner(signer)
  }

  /**
   * Whether a removed owner is one again only by permits of its own. This copy refuses their batches,
   * and also the changes that replace what the list erases.
   */
  #vouchesForItself(list: SignedGapList, sender: ListSender | undefined): boolean {
    const signer = agentIdOf(list.signer)
    const isRemoved = this.#parts.permissions.of(signer).some(({ keeps }) => keeps !== undefined)
    if (!isRemoved || sender === undefined || sender.mayBring(signer)) return false
    const ofOthers = this.#permitsOf(list).filter(({ by }) => by !== signer)
    return !this.#isOfOwner(list, ofOthers)
  }

  #permitsOf({ vault, checkpoint }: SignedGapList): readonly SignedPermit[] {
    return carriedPermits(checkpoint?.grants ?? [], vault, this.#parts.permissions.founder)
  }

  #add(list: SignedGapList): void {
    for (const log of list.logs) this.#logs.set(keyOf(log), joinLogGaps(this.of(log), log))
    const [newest = list, ...older] = [...this.#lists, list].sort((a, b) => b.number - a.number)
    const lacking = older.filter((one) => !includes(newest, one))
    this.#lists = [newest, ...lacking.slice(0, olderListsMax)]
  }
}

function includes(list: SignedGapList, other: SignedGapList): boolean {
  if (other.checkpoint !== undefined && list.checkpoint === undefined) return false
  const listed = new Map(list.logs.map((log) => [keyOf(log), log]))
  return other.logs.every((log) => {
    const there = listed.get(keyOf(log))
    if (there === undefined || there.before < log.before) return false
    const hasGap = ({ first, last }: Gap) => (gapAt(there.gaps, first)?.last ?? 0) >= last
    const hasErasure = ([name, { seq, bits }]: [string, { seq: number; bits: Uint8Array }]) => {
      const known = there.erased?.get(name)?.bits
      return known ? equalBytes(unionOf(known, bits), known) : gapAt(there.gaps, seq) !== undefined
    }
    return log.gaps.every(hasGap) && [...(log.erased ?? [])].every(hasErasure)
  })
}
