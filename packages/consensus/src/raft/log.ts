// The log of a node, since its last snapshot, as far as it is in memory. What was appended last may
// not be on disk yet, and what is committed may not be applied yet.

import { assert } from '@myelin/base'
import type { Entry, EntryContent, LogPlace, SnapshotMark } from './messages.ts'

export class RaftLog {
  /** Entries after `start`. */
  #entries: Entry[] = []
  /** The place before the first entry, which a snapshot covers. */
  #start: LogPlace
  /** The last snapshot, for followers that need older entries than there are. */
  snapshot: SnapshotMark
  /** A snapshot that was received and is not on disk yet. */
  pending: SnapshotMark | undefined
  /** Everything up to here is on disk. */
  saved: number
  /** Everything up to here was handed over to be saved. */
  handed: number
  committed: number
  /** Everything up to here was handed over to be applied. */
  applying: number
  applied: number

  constructor(snapshot: SnapshotMark, entries: readonly Entry[], commit: number) {
    this.snapshot = snapshot
    this.#start = { term: snapshot.term, index: snapshot.index }
    this.#entries = [...entries]
    this.saved = this.last.index
    this.handed = this.saved
    // A write that was torn by a loss of power may have left a state without its entries.
    this.committed = Math.min(Math.max(commit, snapshot.index), this.saved)
    this.applying = snapshot.index
    this.applied = snapshot.index
  }

  get firstIndex(): number {
    return this.#start.index + 1
  }

  get last(): LogPlace {
    const { term, index } = this.#entries.at(-1) ?? this.#start
    return { term, index }
  }

  /** Undefined for an entry that a snapshot has replaced, or that does not exist. */
  termAt(index: number): number | undefined {
    if (index === this.#start.index) return this.#start.term
    return this.#entries[index - this.firstIndex]?.term
  }

  has({ term, index }: LogPlace): boolean {
    return this.termAt(index) === term
  }

  /** Entries from `first` to `last`, with at most `bytesMax` of data, but at least one. */
  slice(first: number, last: number, bytesMax = Number.POSITIVE_INFINITY): readonly Entry[] {
    assert(first >= this.firstIndex, 'the entries are no longer in the log')
    const from = first - this.firstIndex
    const to = Math.min(this.#entries.length, last + 1 - this.firstIndex)
    let end = from
    for (let bytes = 0; end < to; end += 1) {
      bytes += entryBytes(this.#entries[end] as Entry)
      if (end > from && bytes > bytesMax) break
    }
    return this.#entries.slice(from, end)
  }

  /** Adds entries of a leader at the end. */
  append(entries: readonly Entry[]): void {
    const first = entries[0]
    if (first === undefined) return
    assert(first.index > this.committed, 'a committed entry cannot be replaced')
    this.#entries.length = first.index - this.firstIndex
    for (const entry of entries) this.#entries.push(withOwnData(entry))
    this.saved = Math.min(this.saved, first.index - 1)
    this.handed = Math.min(this.handed, first.index - 1)
  }

  /**
   * Adds what is new of the entries after `before`. Returns the last index that equals the leader's
   * log then, or undefined if this log has no entry at `before`.
   */
  merge(before: LogPlace, entries: readonly Entry[]): number | undefined {
    if (!this.has(before)) return undefined
    const different = entries.findIndex((entry) => !this.has(entry))
    if (different >= 0) this.append(entries.slice(different))
    return before.index + entries.length
  }

  /** The last place up to `index` whose term is not above `term`: the logs may be equal there. */
  lastUpTo(index: number, term: number): LogPlace {
    let at = index
    while (at >= this.#start.index) {
      const found = this.termAt(at)
      if (found === undefined || found <= term) return { index: at, term: found ?? 0 }
      at -= 1
    }
    return { index: at, term: 0 }
  }

  commitTo(index: number): boolean {
    if (index <= this.committed) return false
    assert(index <= this.last.index, 'the log has lost entries that it has confirmed')
    this.committed = index
    return true
  }

  /** Entries that were saved. Ones that were replaced since do not count. */
  savedUpTo(place: LogPlace): void {
    if (place.index > this.saved && this.has(place)) this.saved = place.index
  }

  /** Replaces everything by a snapshot of the leader. */
  restore(snapshot: SnapshotMark): void {
    this.snapshot = snapshot
    this.pending = snapshot
    this.#start = { term: snapshot.term, index: snapshot.index }
    this.#entries = []
    this.committed = snapshot.index
    this.saved = snapshot.index
    this.handed = snapshot.index
  }

  /**
   * Forgets entries that a snapshot of this node covers, except for the last `kept`: they spare
   * followers that are a little late the snapshot.
   */
  compact(snapshot: SnapshotMark, kept = 0): void {
    assert(snapshot.index <= this.applied, 'only applied entries can be in a snapshot')
    this.snapshot = snapshot
    const index = snapshot.index - kept
    const term = this.termAt(index)
    if (index <= this.#start.index || term === undefined) return
    this.#entries = this.#entries.slice(index + 1 - this.firstIndex)
    this.#start = { term, index }
  }
}

/** A few bytes in the buffer that they came in would keep all of that until the next snapshot. */
function withOwnData(entry: Entry): Entry {
  const { content } = entry
  if (content.kind !== 'data' || 2 * content.data.length >= content.data.buffer.byteLength)
    return entry
  return { ...entry, content: { ...content, data: new Uint8Array(content.data) } }
}

/** Whether entries follow a place and each other, as in every log. */
export function isSequence(before: LogPlace, entries: readonly Entry[]): boolean {
  let { term, index } = before
  return entries.every((entry) => {
    const isNext = entry.index === index + 1 && entry.term >= term
    index = entry.index
    term = entry.term
    return isNext
  })
}

export function entryBytes({ content }: { readonly content: EntryContent }): number {
  return content.kind === 'data' ? content.data.length : 0
}
