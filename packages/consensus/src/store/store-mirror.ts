// What an agent has seen of a store that others run: the locks and decisions with the time since which
// nobody has changed them, by the clock of this agent, and for watchers the revision of each value.

import type { Clock } from '@myelin/base'
import type { StoreEvent } from './coordination-store.ts'
import type { StoredDecision } from './decision.ts'
import type { KeyChange, KeyValue, KeyValues } from './key-values.ts'
import { folders, readDecision, readLock } from './shared-records.ts'

export interface SeenTerm {
  readonly revision: number
  readonly ttlMs: number
  readonly sinceMs: number
}

export interface SeenLock extends SeenTerm {
  readonly fence: number
}

export interface SeenDecision extends SeenTerm {
  readonly decision: StoredDecision
}

export interface StoreMirrorParts {
  readonly clock: Clock
  changed(event: StoreEvent): void
  /** Whether anybody needs to hear what an outage has hidden. Only then are all keys listed. */
  isWatched?(): boolean
}

export class StoreMirror {
  readonly #parts: StoreMirrorParts
  readonly #values = new Map<string, number>()
  /** By the names of the locks. */
  readonly locks = new Map<string, SeenLock>()
  /** By the ids of the decisions. */
  readonly decisions = new Map<string, SeenDecision>()
  /** The revision up to which this agent knows all changes. */
  revision = 0
  /** Whether it has caught up once. */
  isWhole = false
  /** Whether `#values` has all keys, so that the deleted ones can be found after an outage. */
  #hasKeys = false
  /** The values have been told up to this revision. */
  #toldUpTo = 0

  constructor(parts: StoreMirrorParts) {
    this.#parts = parts
  }

  /** Takes everything that has changed while this agent did not follow. */
  async catchUp(values: KeyValues): Promise<void> {
    const present = new Map<string, KeyValue>()
    let revision = Number.POSITIVE_INFINITY
    for (const folder of ['locks/', 'decisions/']) {
      const list = await values.list(folder, { withValues: true })
      for (const entry of list.entries) present.set(entry.key, entry)
      // What changes while the others are listed comes again afterwards.
      revision = Math.min(revision, list.revision)
    }
    if (this.#isWatched) await this.#compareKeys(values)
    else this.#forgetKeys()
    for (const key of this.#keys())
      if (!present.has(key)) this.take({ key, value: undefined, revision })
    for (const entry of [...present.values()].sort((a, b) => a.revision - b.revision))
      this.take(entry)
    this.revision = revision
    this.isWhole = true
  }

  /** Lists the keys when the first watcher has come. */
  async keepKeys(values: KeyValues): Promise<void> {
    if (this.#hasKeys || !this.isWhole || !this.#isWatched) return
    const known = this.revision
    for (const { key, revision } of (await values.list('values/')).entries) {
      const name = key.slice('values/'.length)
      if (!this.#values.has(name)) this.#values.set(name, Math.min(revision, known))
    }
    this.#hasKeys = true
  }

  take({ key, value, revision }: KeyChange): void {
    this.revision = Math.max(this.revision, revision)
    const folder = folders.find((one) => key.startsWith(one))
    const name = key.slice(folder?.length)
    if (folder === 'values/') this.#takeValue(name, value !== undefined, revision)
    else if (folder === 'locks/') this.#takeLock(name, value, revision)
    else if (folder === 'decisions/') this.#takeDecision(name, value, revision)
  }

  /** Notes a lock that was read before the news of it have arrived. Returns what is known of it. */
  see(name: string, lock: Omit<SeenLock, 'sinceMs'>): SeenLock | undefined {
    // The news of its release may have overtaken the answer.
    if (lock.revision > this.revision) this.#note(name, lock)
    return this.locks.get(name)
  }

  #note(name: string, { revision, ttlMs, fence }: Omit<SeenLock, 'sinceMs'>): void {
    if ((this.locks.get(name)?.revision ?? 0) >= revision) return
    this.locks.set(name, { revision, ttlMs, fence, sinceMs: this.#parts.clock.monotonicMs() })
  }

  /** What was there before this agent is no news. */
  #tell(kind: 'value' | 'lock', key: string): void {
    if (this.isWhole) this.#parts.changed({ kind, key })
  }

  get #isWatched(): boolean {
    return this.#parts.isWatched?.() ?? true
  }

  async #compareKeys(values: KeyValues): Promise<void> {
    const { entries, revision: listed } = await values.list('values/')
    const before = new Map(this.#values)
    this.#values.clear()
    for (const { key, revision } of entries.toSorted((a, b) => a.revision - b.revision)) {
      const name = key.slice('values/'.length)
      this.#values.set(name, revision)
      const isNew = this.#hasKeys ? before.get(name) !== revision : revision > this.revision
      if (isNew) this.#tell('value', name)
    }
    for (const name of before.keys()) if (!this.#values.has(name)) this.#tell('value', name)
    this.#hasKeys = true
    this.#toldUpTo = listed
  }

  #forgetKeys(): void {
    this.#values.clear()
    this.#hasKeys = false
    this.#toldUpTo = 0
  }

  #takeValue(name: string, isThere: boolean, revision: number): void {
    if (revision <= this.#toldUpTo) return
    if (!isThere) this.#values.delete(name)
    else if (this.#hasKeys || this.#isWatched) this.#values.set(name, revision)
    this.#tell('value', name)
  }

  #takeLock(name: string, value: Uint8Array | undefined, revision: number): void {
    if (value === undefined) {
      if (this.locks.delete(name)) this.#tell('lock', name)
      return
    }
    const { ttlMs = 0, fence } = readLock(value) ?? {}
    this.#note(name, { revision, ttlMs, fence: fence ?? revision })
    // With a fence, it was only renewed.
    if (fence === undefined) this.#tell('lock', name)
  }

  #takeDecision(id: string, value: Uint8Array | undefined, revision: number): void {
    const known = this.decisions.get(id)
    const read = readDecision(value)
    if (read === undefined) this.decisions.delete(id)
    if (read === undefined || (known?.revision ?? 0) >= revision) return
    const { clock, changed } = this.#parts
    const { ttlMs, ...open } = read
    const decision = { ...open, untilMs: known?.decision.untilMs ?? clock.wallMs() + ttlMs }
    const sinceMs = known?.sinceMs ?? clock.monotonicMs()
    this.decisions.set(id, { revision, ttlMs, sinceMs, decision })
    changed({ kind: 'decision', id, decision })
  }

  *#keys(): Iterable<string> {
    for (const name of [...this.locks.keys()]) yield `locks/${name}`
    for (const id of [...this.decisions.keys()]) yield `decisions/${id}`
  }
}
