// The latest changes of a member's own copy, for all of its readers. A restart fills it again from the
// log.
//
//   cursor   revision "." mark, where the mark is a hash of the change
//
// So a cursor holds at every member of the cluster, and in no other cluster with the same revisions.

import {
  type Clock,
  hexEncode,
  isBytes,
  type Random,
  sleep,
  utf8Encode,
  withDeadline,
} from '@myelin/base'
import type { CoordinationStore, ValueChange, ValueReader } from '@myelin/consensus'
import { sha256 } from '@myelin/crypto'
import { isHandoverKey } from '../handover-keys.ts'
import { changeBytes, changesKeptBytesMax, rollMs } from '../limits.ts'
import type { ChangeFeed, FeedState, PlacedChange } from './change-feed.ts'

export interface RecentChangesParts {
  readonly clock: Clock
  readonly random: Random
  store(): Pick<CoordinationStore, 'get' | 'list'>
  /** Resolves when the copy has all that was agreed before. */
  read(): Promise<void>
  /** Throws if the copy will get no more changes. */
  requireStanding(): void
}

const markBytes = 8

export class RecentChanges implements ChangeFeed, ValueReader {
  readonly #parts: RecentChangesParts
  /** By their numbers, which count the changes and snapshots since the copy was opened. */
  readonly #kept = new Map<number, ValueChange>()
  /** The number of the state before the first kept change, and the change that has led to it. */
  #first = 0
  #base: ValueChange
  #bytes = 0
  #next: PromiseWithResolvers<void> | undefined

  constructor(parts: RecentChangesParts) {
    this.#parts = parts
    this.#base = this.#unknownChange()
  }

  changed(change: ValueChange): void {
    if (isHandoverKey(change.key)) return
    this.#kept.set(this.#last + 1, change)
    this.#bytes += bytesOf(change)
    while (this.#bytes > changesKeptBytesMax) {
      this.#first += 1
      this.#base = this.#kept.get(this.#first) as ValueChange
      this.#kept.delete(this.#first)
      this.#bytes -= bytesOf(this.#base)
    }
    this.#wake()
  }

  replaced(): void {
    this.#first = this.#last + 1
    this.#kept.clear()
    this.#bytes = 0
    this.#base = this.#unknownChange()
    this.#wake()
  }

  now(): string {
    return cursorOf(this.#at(this.#last))
  }

  async *after(cursor: string, signal: AbortSignal): AsyncIterable<PlacedChange> {
    const revision = Number.parseInt(cursor, 10)
    if (revision > this.#at(this.#last).revision) await this.#catchUp(revision, signal)
    let at = this.#find(revision)
    if (cursorOf(this.#at(at)) !== cursor) return
    while (!signal.aborted && at >= this.#first) {
      const change = this.#kept.get(at + 1)
      if (change === undefined) await this.#nextChange(signal)
      else {
        at += 1
        yield { ...change, cursor: () => cursorOf(change) }
      }
    }
  }

  async state(prefix: string): Promise<FeedState> {
    const store = this.#parts.store()
    const keys = store.list(prefix).filter((key) => !isHandoverKey(key))
    const entries = keys.map((key) => ({ key, ...store.get(key) }) as ValueChange)
    return { entries, cursor: this.now() }
  }

  get #last(): number {
    return this.#first + this.#kept.size
  }

  #at(number: number): ValueChange {
    return this.#kept.get(number) ?? this.#base
  }

  /** The number of the first change with this revision or a later one, or else of the last. */
  #find(revision: number): number {
    let [low, high] = [this.#first, this.#last]
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if (this.#at(middle).revision < revision) low = middle + 1
      else high = middle
    }
    return low
  }

  /** After a restart, or at another member, the copy may not have reached the cursor yet. */
  async #catchUp(revision: number, signal: AbortSignal): Promise<void> {
    const { clock, read, requireStanding } = this.#parts
    while (!signal.aborted && revision > this.#at(this.#last).revision) {
      try {
        return await withDeadline(read(), { clock, signal, what: 'the cluster' })
      } catch {
        requireStanding()
        await sleep(clock, rollMs, signal).catch(() => {})
      }
    }
  }

  async #nextChange(signal: AbortSignal): Promise<void> {
    const { clock, requireStanding } = this.#parts
    requireStanding()
    this.#next ??= Promise.withResolvers()
    const limits = { clock, signal, timeoutMs: rollMs, what: 'the next change' }
    // A promise that stays open would collect the reactions of all waits.
    await withDeadline(this.#next.promise, limits).catch(() => this.#wake())
  }

  #wake(): void {
    this.#next?.resolve()
    this.#next = undefined
  }

  /** Its cursor holds until the copy is closed. */
  #unknownChange(): ValueChange {
    return { key: '', value: this.#parts.random.fill(new Uint8Array(markBytes)), revision: 0 }
  }
}

function cursorOf({ key, value, revision }: ValueChange): string {
  const content = isBytes(value) ? hexEncode(sha256(value)) : typeof value
  const mark = sha256(utf8Encode(`${content} ${key}`)).subarray(0, markBytes)
  return `${revision}.${hexEncode(mark)}`
}

function bytesOf({ key, value }: ValueChange): number {
  return changeBytes + key.length + (value?.length ?? 0)
}
