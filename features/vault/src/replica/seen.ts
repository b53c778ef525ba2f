// What the head of a new batch names as seen: the ends of the logs that are new to its writer, and the
// updates of documents that its values and deletions end.

import { keyOf, type SeenBatch } from '../batches/batch.ts'
import type { Change } from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import { seenMax } from '../limits.ts'
import type { Cell, LogNumber, StoredBatch, VaultStore } from '../ports.ts'
import type { HybridClock } from '../stamp.ts'
import type { LogEnds, Logs } from './logs.ts'

export interface SeenParts {
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly clock: HybridClock
  readonly logs: Logs
}

export interface Seeing {
  /** What the writer has named before. */
  readonly named: LogEnds
  readonly own: LogNumber | undefined
  readonly changes: readonly Change[]
  /** The program knew the batches up to this position when it made the changes. */
  readonly upTo: number
}

/** The updates of the entries that these changes set or delete, and the values that came after `upTo`. */
export function cellsUnder(
  { store, keys }: Pick<SeenParts, 'store' | 'keys'>,
  changes: readonly Change[],
  upTo: number,
): readonly Cell[] {
  if (upTo >= store.size && store.hasUpdates?.() === false) return []
  const ending = changes.filter(({ kind }) => kind === 'set' || kind === 'delete')
  return ending.flatMap(({ key }) =>
    store
      .cells(keys.nameOf(key))
      .filter((cell) => cell.slot < 0 || (cell.slot === 0 && cell.place > upTo)),
  )
}

/** `ends` is what the writer will have named then. */
export function seenBy(
  parts: SeenParts,
  { named, own, changes, upTo }: Seeing,
): { readonly seen: readonly SeenBatch[]; readonly ends: LogEnds } {
  const { store, clock, logs } = parts
  const isAhead = (stamp: number) => clock.isAhead(stamp)
  const fresh = logs.newSince(named, own, { limit: seenMax, isAhead })
  const updates = cellsUnder(parts, changes, upTo).filter(({ stamp }) => !isAhead(stamp))
  if (updates.length === 0) return fresh
  const last = new Map<LogNumber, SeenBatch>()
  const ends = new Map(fresh.ends)
  const unseen = new Set<string>()
  const positions = [...new Set(updates.map((cell) => cell.place))].sort((a, b) => a - b)
  for (const position of positions) {
    const { log, seq, id } = (store.batch(position) ?? { log: own }) as StoredBatch
    if (log === own) continue
    if (position > upTo) {
      // The writer has all of this log before the first update that it has missed.
      const before = unseen.has(logs.keyOf(log)) ? undefined : store.find(log, seq - 1)[0]
      if (before) last.set(log, { ...logs.byNumber(log), seq: before.seq, id: before.id })
      unseen.add(logs.keyOf(log))
      ends.delete(log)
    } else if (seq > (last.get(log)?.seq ?? 0)) last.set(log, { ...logs.byNumber(log), seq, id })
  }
  const others = fresh.seen.filter((head) => !unseen.has(keyOf(head)))
  return { seen: [...last.values(), ...others].slice(0, seenMax), ends }
}
