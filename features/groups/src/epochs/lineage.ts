// The epochs through which a member has come, without their secrets. Two members that have parted
// compare their lineages to find the fork. The lineage of another is a claim: its ranks only count
// if an admin has sent it without a proof, and for members with an earlier version.
//
//   count × ( epoch (16) · bytes16 rank )

import {
  ByteReader,
  ByteWriter,
  compareBytes,
  err,
  hexDecode,
  hexEncode,
  ok,
  type Result,
} from '@myelin/base'
import { lineageLengthMax, rankBytesMax } from '../limits.ts'

export interface Ancestor {
  readonly id: string
  /** The rank of the commit that began it; empty if it is unknown. */
  readonly rank: Uint8Array
}

export function encodeLineage(lineage: readonly Ancestor[]): Uint8Array {
  const writer = new ByteWriter()
  for (const { id, rank } of lineage) writer.put(hexDecode(id) as Uint8Array).bytes16(rank)
  return writer.finish()
}

export function decodeLineage(bytes: Uint8Array): Result<Ancestor[], 'group_lineage_malformed'> {
  const reader = new ByteReader(bytes)
  const lineage: Ancestor[] = []
  while (reader.isValid && reader.remaining > 0 && lineage.length < lineageLengthMax)
    lineage.push({ id: hexEncode(reader.take(16)), rank: reader.bytes16(rankBytesMax).slice() })
  return reader.isComplete ? ok(lineage) : err('group_lineage_malformed')
}

/** Returns which of two lineages is valid, or `apart` if they have no epoch in common. */
export function compareLineages(
  ours: readonly Ancestor[],
  theirs: readonly Ancestor[],
): 'same' | 'ours' | 'theirs' | 'apart' {
  const places = new Map(theirs.map(({ id }, place) => [id, place]))
  const common = ours.findLastIndex(({ id }) => places.has(id))
  if (common < 0) return 'apart'
  const next = ours[common + 1]
  const other = theirs[(places.get(ours[common]?.id ?? '') ?? 0) + 1]
  if (next === undefined) return other === undefined ? 'same' : 'theirs'
  if (other === undefined) return 'ours'
  return compareBytes(next.rank, other.rank) < 0 ? 'ours' : 'theirs'
}
