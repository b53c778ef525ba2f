// Verifies a log offline, from its entries and signed checkpoints. It tells whether the log is
// unchanged since they were signed, and otherwise which entry is the first wrong one. Other data of
// the log is not trusted: its hashes only help to locate the damage.

import { equalBytes, utf8Encode } from '@myelin/base'
import {
  MerkleFrontier,
  merkleHashBytes,
  merkleLeafHash,
  type TreeHead,
  tileWidth,
} from '@myelin/crypto'
import type { Checkpoint } from './checkpoint.ts'
import type { AuditReader } from './ports.ts'
import { type CheckpointRefusal, openCheckpoint, type TrustPolicy } from './trust-policy.ts'

/** What is wrong with a log. */
export type LogFault =
  /** An entry was changed after it was appended. */
  | 'entry_changed'
  | 'entry_missing'
  /** An entry was deleted, and the following ones have moved up. */
  | 'entry_deleted'
  /** The entry is in another place of the log. */
  | 'entry_moved'
  /** A checkpoint covers more entries than there are. */
  | 'log_truncated'
  /** Entries and their hashes were changed together, so only a checkpoint reveals it. */
  | 'log_rewritten'
  /** The log's own key has signed two different histories. */
  | 'split_view'

/** The first damage in a log. */
export interface LogDamage {
  readonly fault: LogFault
  /** The index of the first wrong entry. */
  readonly index: number
  /**
   * Set if the place is only known between two checkpoints: the first wrong entry is before this
   * index.
   */
  readonly before?: number | undefined
}

/** The result of `checkLog`. */
export interface LogCheck {
  /** Entries before `entriesFrom` that the archive lacks, if any. Only their hashes were checked. */
  readonly absent?: number
  readonly size: number
  /** The newest valid checkpoint. */
  readonly checkpoint: Checkpoint | undefined
  /** Entries after the newest checkpoint, which no signature covers yet. */
  readonly unsigned: number
  readonly damage: LogDamage | undefined
  /** Checkpoints that were not accepted, with the reason. */
  readonly refused: readonly CheckpointRefusal[]
}

/** Options of `checkLog`. */
export interface LogCheckOptions {
  readonly policy: TrustPolicy
  /** Signed checkpoints from other sources, such as a witness, a proof or a printed copy. */
  readonly checkpoints?: readonly string[] | undefined
  /** Called with the number of entries that were read. */
  readonly progress?: ((read: number) => void) | undefined
}

/** Verifies a log. */
export function checkLog(reader: AuditReader, options: LogCheckOptions): LogCheck {
  const refused: CheckpointRefusal[] = []
  const opened = (notes: readonly string[]) =>
    notes.flatMap((note) => {
      const result = openCheckpoint(utf8Encode(note), options.policy)
      if (!result.ok) refused.push(result.fault)
      return result.ok ? [result.value.checkpoint] : []
    })
  const all = opened([...reader.checkpoints(), ...(options.checkpoints ?? [])])
  all.sort((a, b) => a.size - b.size)
  const read = readEntries(reader, all, options.progress)
  const holds = ({ size, root }: TreeHead) => equalBytes(read.roots.get(size) ?? noRoot, root)
  const wrong = all.find((checkpoint) => !holds(checkpoint))
  const holding = all.filter(holds)
  return {
    size: reader.size,
    checkpoint: holding.at(-1),
    unsigned: reader.size - (holding.at(-1)?.size ?? 0),
    damage: wrong === undefined ? read.damage : locate(reader.size, read.damage, wrong, holding),
    refused,
    ...(read.absent > 0 && { absent: read.absent }),
  }
}

const noRoot = new Uint8Array(0)

interface ReadLog {
  readonly absent: number
  /** The roots at the sizes of the checkpoints. */
  readonly roots: ReadonlyMap<number, Uint8Array>
  /** The first entry that does not match its hash. */
  readonly damage: LogDamage | undefined
}

function readEntries(
  reader: AuditReader,
  checkpoints: readonly TreeHead[],
  progress: ((read: number) => void) | undefined,
): ReadLog {
  const tree = new MerkleFrontier()
  const sizes = new Set(checkpoints.map(({ size }) => size))
  const roots = new Map<number, Uint8Array>()
  let damage: LogDamage | undefined
  let absent = 0
  if (sizes.has(0)) roots.set(0, tree.head().root)
  for (let from = 0; from < reader.size; from += tileWidth) {
    const count = Math.min(tileWidth, reader.size - from)
    const kept = reader.hashes(0, from, count)
    const keptAt = (i: number) => kept.subarray(i * merkleHashBytes, (i + 1) * merkleHashBytes)
    const entries = reader.entries(from, count)
    for (let i = 0; i < count; i += 1) {
      const entry = entries[i]
      // If an entry was moved to another place, its hash is used instead.
      const isMoved = entry === undefined && from + i < reader.entriesFrom
      if (isMoved) absent += 1
      const hash = entry === undefined ? keptAt(i) : merkleLeafHash(entry)
      if (!isMoved && (entry === undefined || !equalBytes(hash, keptAt(i)))) {
        damage ??= { fault: faultOf(reader, from + i, entry && hash), index: from + i }
      }
      tree.append(hash)
      if (sizes.has(from + i + 1)) roots.set(from + i + 1, tree.head().root)
    }
    progress?.(from + count)
  }
  return { roots, damage, absent }
}

/** Returns what has happened to the first entry that does not match its hash. */
function faultOf(reader: AuditReader, index: number, found: Uint8Array | undefined): LogFault {
  if (found === undefined) return 'entry_missing'
  const count = Math.min(tileWidth - (index % tileWidth), reader.size - index)
  const kept = reader.hashes(0, index, count)
  for (let i = 1; i < count; i += 1) {
    if (!equalBytes(found, kept.subarray(i * merkleHashBytes, (i + 1) * merkleHashBytes))) continue
    const [next] = reader.entries(index + 1, 1)
    const afterNext = kept.subarray((i + 1) * merkleHashBytes, (i + 2) * merkleHashBytes)
    const isShifted = next !== undefined && equalBytes(merkleLeafHash(next), afterNext)
    return i === 1 && (isShifted || next === undefined) ? 'entry_deleted' : 'entry_moved'
  }
  return 'entry_changed'
}

/** Finds the place where the signed history and the present log begin to differ. */
function locate(
  size: number,
  damage: LogDamage | undefined,
  wrong: Checkpoint,
  holding: readonly Checkpoint[],
): LogDamage {
  const index = holding.findLast((checkpoint) => checkpoint.size < wrong.size)?.size ?? 0
  // Another signed checkpoint covers the same entries and matches the log. Changing files could not
  // cause this, so the key has signed both.
  if (holding.some((checkpoint) => checkpoint.size >= wrong.size)) {
    return { fault: 'split_view', index, before: wrong.size }
  }
  if (damage !== undefined && damage.index < wrong.size) return damage
  if (wrong.size > size) return { fault: 'log_truncated', index: size }
  return { fault: 'log_rewritten', index, before: wrong.size }
}
