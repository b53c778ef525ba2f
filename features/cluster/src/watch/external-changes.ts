// The changes of a cluster in a store that others run. Each reader has a watch of its own there, and
// can go back as far as the store keeps its history.
//
//   cursor   id of the data "." revision "." count
//
// The reader has all changes up to the revision, and `count` of the next: one transaction of other
// software changes several keys with one revision.

import { type Clock, sleep, withDeadline } from '@myelin/base'
import type { KeyValues, SharedStore } from '@myelin/consensus'
import type { ChangeFeed, FeedState, PlacedChange } from './change-feed.ts'

export interface ExternalChangesParts {
  readonly values: KeyValues
  readonly clock: Clock
  /** Empty for a store that an early version has set up. */
  readonly storeId: string
  readonly store: Pick<SharedStore, 'latest'>
}

const folder = 'values/'
const retryMs = 500

export class ExternalChanges implements ChangeFeed {
  readonly #parts: ExternalChangesParts

  constructor(parts: ExternalChangesParts) {
    this.#parts = parts
  }

  /** Before the store has answered, only a reset loses nothing. */
  now(): string {
    const { latest } = this.#parts.store
    return latest === undefined ? '' : this.#cursorOf(latest, 0)
  }

  async *after(cursor: string, signal: AbortSignal): AsyncIterable<PlacedChange> {
    const { values } = this.#parts
    let [whole = 0, count = 0] = cursor.split('.').slice(1).map(Number)
    if (!(whole >= 0 && count >= 0) || cursor !== this.#cursorOf(whole, count)) return
    // A watch that fails twice at one place, although the store answers, has lost changes.
    for (let failures = 0; failures < 2; failures += 1) {
      const head = await this.#whenAnswered(() => values.list('cluster/'), signal)
      if (head === undefined || head.revision < whole + Math.min(count, 1)) return
      let [revision, seen] = [whole + 1, 0]
      try {
        for await (const change of values.changes(whole, signal)) {
          seen = change.revision === revision ? seen + 1 : 1
          revision = change.revision
          if (revision === whole + 1 && seen <= count) continue
          ;[whole, count, failures] = [revision - 1, seen, 0]
          if (!change.key.startsWith(folder)) continue
          const placed = this.#cursorOf(whole, count)
          yield { ...change, key: change.key.slice(folder.length), cursor: () => placed }
        }
      } catch {
        await sleep(this.#parts.clock, retryMs / 10, signal).catch(() => {})
      }
    }
  }

  async state(prefix: string, signal: AbortSignal): Promise<FeedState | undefined> {
    const list = () => this.#parts.values.list(`${folder}${prefix}`, { withValues: true })
    const found = await this.#whenAnswered(list, signal)
    if (found === undefined) return undefined
    const entries = found.entries
      .map((entry) => ({ ...entry, key: entry.key.slice(folder.length) }))
      .sort((a, b) => (a.key < b.key ? -1 : 1))
    return { entries, cursor: this.#cursorOf(found.revision, 0) }
  }

  #cursorOf(whole: number, count: number): string {
    return `${this.#parts.storeId}.${whole}.${count}`
  }

  /** Waits out an outage. What waiting cannot mend, such as a refused login, is thrown. */
  async #whenAnswered<Value>(
    ask: () => Promise<Value>,
    signal: AbortSignal,
  ): Promise<Value | undefined> {
    const { clock } = this.#parts
    while (!signal.aborted) {
      try {
        return await withDeadline(ask(), { clock, signal, what: 'the store' })
      } catch (error) {
        if (!signal.aborted && (error as { kind?: string }).kind !== 'recoverable') throw error
        await sleep(clock, retryMs, signal).catch(() => {})
      }
    }
    return undefined
  }
}
