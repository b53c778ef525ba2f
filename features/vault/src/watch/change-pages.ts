// Reads the changes of a vault page by page. All state of a reader is in its bookmark, so a slow one
// costs nothing.

import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { withSource } from '../batches/foreign-values.ts'
import type { VaultChange } from '../changes.ts'
import { decodeValue, entryValue } from '../entry-value.ts'
import { pageBytesMax, pageChangesMax, pageStepsMax } from '../limits.ts'
import type { VaultStore } from '../ports.ts'
import { byAge, isUpdate } from '../replica/effects.ts'
import type { PlacedChange } from '../replica/entries.ts'
import type { Effect } from '../replica/journal.ts'
import type { Replica } from '../replica/replica.ts'
import { wallMsOf } from '../stamp.ts'
import { decodeCursor, encodeCursor, type Position } from './cursor.ts'
import { JournalReader, type OpenEffect } from './journal-reader.ts'

/** A change as `changes` yields it. */
export interface WatchedVaultChange extends Omit<VaultChange, 'kind' | 'value'> {
  /** `reset`: forget what you know below `key`. All entries there follow as `set`. */
  readonly kind: VaultChange['kind'] | 'reset'
  /** What `get` gave right after the change. For `append`, the update. */
  readonly value: unknown
  /** For `add`, what its writer has added so far. */
  readonly amount?: number
  /** Pass it as `after` to go on behind this change. Empty until a reset has given all entries. */
  readonly cursor: string
}

export interface Bookmark {
  /** Undefined if the reader has to begin with a reset. */
  readonly position: Position | undefined
  /** During a reset, the last key that the reader has got. */
  readonly afterKey?: string | undefined
  /** Up to this place, what is gone is left out: a reader from the start has nothing to forget. */
  readonly lenientTo?: number | undefined
}

export interface ChangePage {
  readonly changes: readonly WatchedVaultChange[]
  readonly next: Bookmark
  /** Whether there is nothing more to read at present. */
  readonly isLast: boolean
}

export interface ChangePagesParts {
  readonly replica: Replica
  readonly store: VaultStore
  readonly self: AgentId
  readonly clock: Pick<Clock, 'wallMs'>
  /** The first keys with a prefix that sort behind `after`. */
  keysIn(range: { prefix: string; after: string | undefined; limit: number }): readonly string[]
}

export class ChangePages {
  readonly #parts: ChangePagesParts
  readonly #reader: JournalReader

  constructor(parts: ChangePagesParts) {
    this.#parts = parts
    this.#reader = new JournalReader(parts.replica, parts.store)
  }

  /** Behind a cursor, or behind all changes so far. */
  bookmark(after?: string): Bookmark {
    const { journal } = this.#parts.replica
    return { position: after === undefined ? journal.end : decodeCursor(after, journal) }
  }

  /** The cursor behind all changes so far. */
  now(): string {
    return this.#cursorAt(this.#parts.replica.journal.endWithEra())
  }

  /** Before the first change that the copy still has. */
  first(): Bookmark {
    const lenientTo = this.#parts.replica.journal.endWithEra().place
    return { position: { place: 0, step: 0 }, lenientTo }
  }

  read(from: Bookmark, prefix: string): ChangePage {
    const { position, afterKey, lenientTo } = from
    if (position === undefined) return this.#reset(prefix)
    if (afterKey !== undefined) return this.#entries(position, prefix, afterKey)
    const { journal } = this.#parts.replica
    const changes: WatchedVaultChange[] = []
    const page = (at: Position, isLast = false) => {
      return { changes, next: { position: at, lenientTo }, isLast }
    }
    const lost = () => ({ changes, next: { position: undefined }, isLast: false })
    let [at, bytes, work] = [position, 0, 0]
    for (let steps = 0; steps < pageStepsMax && work < pageChangesMax; steps += 1) {
      const next = at.count === undefined ? journal.after(at) : at
      if (next === undefined) return page(at, true)
      const step = { place: next.place, step: next.step }
      const isLenient = step.place <= (lenientTo ?? -1)
      const effects = this.#effectsAt(step, isLenient)
      if (effects === undefined) return lost()
      const era = journal.eraAt(step)
      for (let count = at.count ?? 0; count < effects.length; work += 1) {
        const effect = this.#reader.open(effects[count] as Effect, step)
        count += 1
        if (effect === undefined && !isLenient) return lost()
        if (effect === undefined || !effect.change.key.startsWith(prefix)) continue
        at = count < effects.length ? { ...step, count } : step
        changes.push(this.#describe(effect, encodeCursor(era, at)))
        bytes += bytesOf(effect.parts)
        if (bytes >= pageBytesMax) return page(at)
      }
      at = step
    }
    return page(at)
  }

  #effectsAt(step: Position, isLenient: boolean): readonly Effect[] | undefined {
    const { journal } = this.#parts.replica
    if (isLenient && step.step === 0 && !journal.covers(step.place))
      return this.#reader.guessedEffectsAt(step.place)
    const effects = this.#reader.effectsAt(step)
    if (effects === 'gone' && isLenient) return []
    if (typeof effects === 'string') return undefined
    return effects.length === 0 && this.#reader.hidesEntries(step) ? undefined : effects
  }

  #reset(prefix: string): ChangePage {
    const { replica, self: by, clock } = this.#parts
    const position = replica.journal.endWithEra()
    const page = this.#entries(position, prefix, undefined)
    const isAll = page.changes.length === 0 && page.next.afterKey === undefined
    const reset = {
      ...({ key: prefix, kind: 'reset', value: undefined } as const),
      by,
      atMs: Math.floor(clock.wallMs()),
      place: position.place,
      cursor: isAll ? this.#cursorAt(position) : '',
    }
    return { ...page, changes: [reset, ...page.changes] }
  }

  /** Entries as they are now. The changes since `position` follow them, so none is missed. */
  #entries(position: Position, prefix: string, after: string | undefined): ChangePage {
    const keys = this.#parts.keysIn({ prefix, after, limit: pageChangesMax + 1 })
    const changes: WatchedVaultChange[] = []
    let [count, bytes] = [0, 0]
    for (; count < Math.min(keys.length, pageChangesMax) && bytes < pageBytesMax; count += 1) {
      const all = this.#parts.replica.entries.wholeChangesOf(keys[count] as string)
      const parts = all.filter(({ cell }) => !isUpdate(cell))
      const [change] = parts.toSorted((a, b) => b.cell.stamp - a.cell.stamp)
      if (parts.some(({ kind }) => kind !== 'delete') && change !== undefined)
        changes.push(this.#describe({ kind: 'set', change, parts }, ''))
      const updates = all.filter(({ cell }) => isUpdate(cell) && cell.place <= position.place)
      for (const update of updates.sort((a, b) => byAge(a.cell, b.cell)))
        changes.push(this.#describe({ kind: 'append', change: update, parts: [update] }, ''))
      bytes += bytesOf(all)
    }
    if (count < keys.length)
      return { changes, next: { position, afterKey: keys[count - 1] }, isLast: false }
    const last = changes.pop()
    if (last !== undefined) changes.push(Object.assign(last, { cursor: this.#cursorAt(position) }))
    return { changes, next: { position }, isLast: false }
  }

  #cursorAt(position: Position): string {
    return encodeCursor(this.#parts.replica.journal.eraAt(position), position)
  }

  #describe({ kind, change, parts }: OpenEffect, cursor: string): WatchedVaultChange {
    const { entries, logs } = this.#parts.replica
    const { key, cell } = change
    const entry = kind === 'append' ? [] : entries.counters.afterReset(parts)
    const value = kind === 'append' ? decodeValue(change) : entryValue(entry)
    const by = logs.agentOf(logs.byNumber(entries.logOf(cell.place)).writer)
    const described = {
      key,
      kind,
      value,
      by,
      atMs: wallMsOf(cell.stamp),
      place: cell.place,
      cursor,
    }
    if (kind === 'add') return { ...described, amount: decodeValue(change) as number }
    return withSource(described, entry)
  }
}

function bytesOf(changes: readonly PlacedChange[]): number {
  return changes.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
}
