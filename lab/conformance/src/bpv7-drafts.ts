// Bundles of programs that follow a draft of RFC 9171: their payload is not the last block (§4.1), or the data
// of a block is no byte string (§4.3.2).

import { concatBytes } from '@myelin/base'
import { type CborValue, decodeCbor, encodeCbor } from '@myelin/dtn'

const payloadType = 1

/** Returns the bundle with its blocks as the RFC has them, or undefined if they are so already. */
export function withStandardBlocks(bytes: Uint8Array): Uint8Array | undefined {
  const decoded = decodeCbor(bytes)
  if (!decoded.ok || !Array.isArray(decoded.value) || !decoded.value.every(Array.isArray))
    return undefined
  const [primary = [], ...blocks] = decoded.value as CborValue[][]
  const isPayload = ([type]: readonly CborValue[]) => type === payloadType
  const isWrapped = (block: readonly CborValue[]) => block[4] instanceof Uint8Array
  if (blocks.every(isWrapped) && !blocks.slice(0, -1).some(isPayload)) return undefined
  const standard = blocks
    .toSorted((one, other) => Number(isPayload(one)) - Number(isPayload(other)))
    // A block that changes loses its checksum.
    .map((block) => (isWrapped(block) ? block : [...block.slice(0, 3), 0, encodeCbor(block[4])]))
  const items = [primary, ...standard].map((block) => encodeCbor(block))
  return concatBytes(Uint8Array.of(0x9f), ...items, Uint8Array.of(0xff))
}
