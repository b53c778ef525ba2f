// Reads the changes of a cluster's values by the contract of docs/reference/state.md#watching, from
// whichever store it has.

import type { ValueChange } from '@myelin/consensus'
import { ownCopy } from '../own-copy.ts'

export interface ClusterChange {
  /** After `reset`, forget all keys below the prefix. Those that exist follow as `set`. */
  readonly kind: 'set' | 'delete' | 'reset'
  /** The prefix, for `reset`. */
  readonly key: string
  /** Undefined except for `set`. */
  readonly value: Uint8Array | undefined
  /** As `get` gives it. 0 for `reset`. */
  readonly revision: number
  /** Store it, and pass it as `after` to go on behind this change. */
  readonly cursor: string
}

export interface ChangesOptions {
  readonly prefix?: string | undefined
  /** The cursor of a change, or `''` to begin with all values. Without it, reading begins now. */
  readonly after?: string | undefined
  /** Ends the loop. */
  readonly signal?: AbortSignal | undefined
}

export interface PlacedChange extends ValueChange {
  /** Computed on demand, because most changes are below other prefixes. */
  cursor(): string
}

/** The values below a prefix at one moment, sorted, and the cursor of that moment. */
export interface FeedState {
  readonly entries: readonly ValueChange[]
  readonly cursor: string
}

export interface ChangeFeed {
  /** The cursor of the latest change that this agent knows. */
  now(): string
  /** Yields each later change. Ends if some are gone or the cursor is not its own, and on `signal`. */
  after(cursor: string, signal: AbortSignal): AsyncIterable<PlacedChange>
  /** Undefined after `signal`. */
  state(prefix: string, signal: AbortSignal): Promise<FeedState | undefined>
}

export interface OpenFeed {
  readonly feed: ChangeFeed
  /** Aborts when its store is closed. */
  readonly closed: AbortSignal
}

/** `open` gives the store of the moment, since `move` and `recover` replace it. */
export async function* readChanges(
  open: () => Promise<OpenFeed>,
  from: { readonly prefix: string; readonly after: string; readonly signal: AbortSignal },
): AsyncGenerator<ClusterChange> {
  const { prefix, signal } = from
  let cursor = from.after
  while (!signal.aborted) {
    const { feed, closed } = await open()
    const ended = AbortSignal.any([signal, closed])
    let last: PlacedChange | undefined
    if (cursor !== '')
      for await (last of feed.after(cursor, ended))
        if (last.key.startsWith(prefix)) yield describe(last, last.cursor())
    cursor = last?.cursor() ?? cursor
    const state = ended.aborted ? undefined : await feed.state(prefix, ended)
    if (state === undefined) continue
    cursor = state.cursor
    // A reader that stops in between has to begin again.
    const cursorAt = (at: number) => (at === state.entries.length ? state.cursor : '')
    yield { kind: 'reset', key: prefix, value: undefined, revision: 0, cursor: cursorAt(0) }
    for (const [at, entry] of state.entries.entries()) {
      if (signal.aborted) return
      yield describe(entry, cursorAt(at + 1))
    }
  }
}

function describe({ key, value, revision }: ValueChange, cursor: string): ClusterChange {
  const kind = value === undefined ? 'delete' : 'set'
  return { kind, key, value: ownCopy(value), revision, cursor }
}
