// Tells clusters with the same members apart. One that was recovered, or founded under a name, has a
// lineage, and takes only frames that carry it.
//
//   frame   f2 · lineage(8 bytes) · the frame of the protocol

import { concatBytes, emptyBytes, hexDecode, hexEncode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'

export const lineageBytes = 8
const frameKind = 0xf2

export function lineageOfName(name: string): string {
  return hexEncode(sha256(utf8Encode(`myelin cluster ${name}`)).subarray(0, lineageBytes))
}

/** The lineage is in hex, and empty for a cluster that has none. */
export function withLineage(lineage: string, frame: Uint8Array): Uint8Array {
  if (lineage === '') return frame
  return concatBytes(Uint8Array.of(frameKind), hexDecode(lineage) ?? emptyBytes, frame)
}

export function readLineage(bytes: Uint8Array): readonly [lineage: string, frame: Uint8Array] {
  if (bytes[0] !== frameKind || bytes.length <= lineageBytes) return ['', bytes]
  return [hexEncode(bytes.subarray(1, 1 + lineageBytes)), bytes.subarray(1 + lineageBytes)]
}
