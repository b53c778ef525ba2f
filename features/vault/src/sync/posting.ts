// Decides what a member gets by mail now, and writes the letters. It is a sliding window: the member's
// heads and its echo of the last mark say what has arrived, what is on its way, and what was lost.
//
// Whatever a member says, a batch is sent a second time only in a repeat, and repeats get rarer.

import type { AgentId } from '@myelin/identity'
import type { SeenBatch } from '../batches/batch.ts'
import { isCleaned } from '../batches/content.ts'
import * as limits from '../limits.ts'
import type { StoredBatch, VaultStore } from '../ports.ts'
import type { Correspondent } from './correspondent.ts'
import { encodeLetter, type Letter } from './letter.ts'
import { forkDepthFirst, forkDepthMax, type Packing, type PackingParts } from './packing.ts'
import { bytesOf, type Parcel } from './parcel.ts'

export interface PostingParts extends PackingParts {
  readonly store: VaultStore
  readonly packing: Packing
}

/** What a member lacks and has not been sent. */
export interface Load {
  /** Batches that it has without their values. */
  readonly values: readonly StoredBatch[]
  readonly batches: readonly StoredBatch[]
  readonly keys: Parcel['keys']
  readonly gaps: Uint8Array | undefined
}

type Asking = Pick<Letter, 'wantsAnswer' | 'wanted'>

const headBytes = 64

/** The letters to one member. Its methods change `known`. */
export class Posting {
  readonly #parts: PostingParts
  readonly #member: AgentId
  readonly #known: Correspondent

  constructor(parts: PostingParts, member: AgentId, known: Correspondent) {
    this.#parts = parts
    this.#member = member
    this.#known = known
  }

  /** Whether the member has read past something that it still lacks. */
  get isLost(): boolean {
    const { vault, packing } = this.#parts
    const { heads, epoch, gapsNumber, sentEpoch, sentGaps, echoPlace } = this.#known
    const firstPlace = (forkDepth: number) =>
      vault.replica.lackedBy(heads, { limit: 1, forkDepth })[0]?.place ?? Number.POSITIVE_INFINITY
    if (echoPlace > 0 && firstPlace(0) <= echoPlace) return true
    if (this.#known.echoCount < this.#known.sentCount) return false
    const lacksKey = epoch < sentEpoch && packing.keysFor(this.#member, epoch).length > 0
    if (lacksKey || gapsNumber < sentGaps) return true
    return vault.replica.isForked(heads) && firstPlace(this.#forkDepth) <= echoPlace
  }

  /** Whether more than a few batches have not been sent. */
  get hasBacklog(): boolean {
    const { heads, sentPlace: afterPlace } = this.#known
    const { pathlessBytesMax: bytesMax, unreadBatchesMax: limit } = limits
    const window = { afterPlace, bytesMax, limit, forkDepth: 0 }
    return bytesOf(this.#parts.vault.replica.lackedBy(heads, window)) > bytesMax
  }

  /** Takes everything that the member has not confirmed as never sent. */
  rewind(): void {
    const unsent = { sentPlace: 0, sentEpoch: 0, sentGaps: 0, echoPlace: 0 }
    Object.assign(this.#known, unsent, { echoCount: this.#known.sentCount })
  }

  /** Returns what there is to send, as far as the window has room. Undefined if that is nothing. */
  load(wanted: readonly SeenBatch[]): Load | undefined {
    const { vault, packing } = this.#parts
    const known = this.#known
    const share = limits.unreadBytesMax / Math.max(2, packing.members().length)
    let room = Math.max(share, limits.contentBytesMax) - (known.sentCount - known.echoCount)
    if (room <= 0) return undefined
    const values: StoredBatch[] = []
    for (const head of wanted) {
      const batch = room > 0 ? this.#wholeBatch(head) : undefined
      if (batch === undefined) continue
      values.push(batch)
      room -= batch.content.length
    }
    const forkDepth = this.#forkDepth
    const window = { afterPlace: known.sentPlace, bytesMax: room, forkDepth }
    const limit = limits.unreadBatchesMax + forkDepth
    const batches = room > 0 ? vault.replica.lackedBy(known.heads, { ...window, limit }) : []
    const keys = packing.keysFor(this.#member, known.epoch).slice(0, limits.letterKeysMax)
    const gaps = vault.replica.gaps.listFor(Math.max(known.gapsNumber, known.sentGaps))
    const isKeyNew = keys.some(([epoch]) => epoch > known.sentEpoch)
    const isAny = values.length + batches.length > 0 || isKeyNew || gaps !== undefined
    const places = new Set(values.length === 0 ? [] : batches.map(({ place }) => place))
    const others = values.filter(({ place }) => !places.has(place))
    return isAny ? { values: others, batches, keys, gaps } : undefined
  }

  /** Returns the mails. Without a load, it is one letter that says what this copy has. */
  write(load: Load | undefined, asking: Asking): readonly Uint8Array[] {
    const { vault, packing } = this.#parts
    const known = this.#known
    const heads = vault.replica.logs.heads()
    const state = { heads, gapsNumber: vault.replica.gaps.number, isInOrder: true }
    const bare = (isCounted: boolean) =>
      this.#letter(packing.encode(state), { ...asking, isCounted }, known.sentPlace)
    // A reminder keeps the count. On a slow path, each would otherwise call for the next one.
    if (load === undefined) return bare(asking.wantsAnswer && known.echoCount === known.sentCount)
    const { values, batches, keys, gaps } = load
    const bytesMax = Math.max(limits.letterBytes, 8 * headBytes * heads.length)
    const groups = grouped([...values, ...batches], Math.min(bytesMax, limits.contentBytesMax))
    const mails = groups.flatMap((group, at) => {
      // A key counts only after the permit that names it, which may be in any of the letters.
      const parcel = packing.encode({ ...state, keys, batches: group, ...(at === 0 && { gaps }) })
      const last = group.findLast((batch) => !values.includes(batch))
      const place = last?.place ?? known.sentPlace
      return this.#letter(parcel, { wantsAnswer: true, wanted: [], isCounted: true }, place)
    })
    known.sentEpoch = Math.max(known.sentEpoch, ...keys.map(([epoch]) => epoch))
    if (gaps !== undefined) known.sentGaps = state.gapsNumber
    return asking.wanted.length === 0 ? mails : [...mails, ...bare(true)]
  }

  #letter(
    parcel: Uint8Array,
    { wantsAnswer, wanted, isCounted }: Asking & { readonly isCounted: boolean },
    place: number,
  ): readonly Uint8Array[] {
    const known = this.#known
    const follows = known.sentPlace === 0 ? 0 : known.sentCount
    const isFirst = !known.wasWrittenTo && !known.isMet
    if (isCounted) known.sentCount += Math.max(parcel.length, limits.letterBytesMin)
    known.sentPlace = place
    known.wasWrittenTo = true
    const mark = { count: known.sentCount, place }
    const echo = { count: known.heardCount, place: known.heardPlace }
    const letter = { wantsAnswer, isFirst, mark, echo, follows, wanted, parcel }
    return encodeLetter(this.#parts.vaultId, letter)
  }

  /** Nobody knows where a fork parts, so each repeat goes further back. */
  get #forkDepth(): number {
    const { heads, repeats } = this.#known
    if (!this.#parts.vault.replica.isForked(heads)) return 0
    return Math.min(forkDepthMax, forkDepthFirst * 16 ** repeats)
  }

  #wholeBatch(head: SeenBatch): StoredBatch | undefined {
    const { vault, store } = this.#parts
    const log = vault.replica.logs.find(head)
    const found = log === undefined ? [] : store.find(log.number, head.seq)
    const batch = found.find(
      ({ id, content }) => head.id.every((byte, at) => id[at] === byte) && !isCleaned(content),
    )
    return batch && { ...batch, content: vault.replica.gaps.trim(head, batch) }
  }
}

/** At least one group, and at least one batch in each if there are any. */
function grouped(batches: readonly StoredBatch[], bytesMax: number): readonly StoredBatch[][] {
  const groups: StoredBatch[][] = [[]]
  let bytes = 0
  for (const batch of batches) {
    const size = batch.head.length + batch.signature.length + batch.content.length
    if (bytes > 0 && bytes + size > bytesMax) {
      groups.push([])
      bytes = 0
    }
    groups.at(-1)?.push(batch)
    bytes += size
  }
  return groups
}
