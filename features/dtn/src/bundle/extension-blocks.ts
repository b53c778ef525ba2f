// The extension blocks that every node reads (RFC 9171 §4.4): the previous node, the age of the
// bundle and the number of hops. Each may occur once, and contains what the creator or the last
// node claims.

import { ByteWriter } from '@myelin/base'
import { CborReader, writeArray, writeUint } from '@myelin/wire/cbor'
import { bundleCopiesMax } from '../limits.ts'
import { type Block, blockFlags, blockTypes, crcTypes } from './block.ts'
import { type Bundle, freeNumber } from './bundle.ts'
import { type Endpoint, readEndpoint, writeEndpoint } from './endpoint.ts'

/** The number of nodes that a bundle has passed. */
export interface HopCount {
  /** From 1 to 255. */
  readonly limit: number
  readonly count: number
}

/** The content of the extension blocks. */
export interface Extensions {
  readonly previousNode?: Endpoint | undefined
  readonly ageMs?: number | undefined
  readonly hops?: HopCount | undefined
  /** How many copies the receiving node may create, for spray and wait. */
  readonly copies?: number | undefined
}

/** Why the extension blocks were not accepted. */
export type ExtensionFault = 'extension_twice' | 'extension_form'

/** §4.4.3: the highest hop limit. */
export const hopLimitMax = 255

/**
 * Returns the content of the extension blocks, or why it is not valid. Encrypted ones are skipped.
 */
export function readExtensions(
  { blocks }: Bundle,
  encrypted: ReadonlySet<number> = new Set(),
): Extensions | ExtensionFault {
  const found: { -readonly [Name in keyof Extensions]: Extensions[Name] } = {}
  for (const { type, number, data } of blocks) {
    if (encrypted.has(number)) continue
    const reader = new CborReader(data)
    if (type === blockTypes.previousNode) {
      if (found.previousNode !== undefined) return 'extension_twice'
      const node = readEndpoint(reader)
      if (node === undefined) return 'extension_form'
      found.previousNode = node
    } else if (type === blockTypes.bundleAge) {
      if (found.ageMs !== undefined) return 'extension_twice'
      found.ageMs = reader.number()
    } else if (type === blockTypes.hopCount) {
      if (found.hops !== undefined) return 'extension_twice'
      const items = reader.array(2)
      found.hops = { limit: reader.number(hopLimitMax), count: reader.number() }
      if (items !== 2 || found.hops.limit === 0) return 'extension_form'
    } else if (type === blockTypes.copies) {
      if (found.copies !== undefined) return 'extension_twice'
      found.copies = reader.number(bundleCopiesMax)
    } else continue
    if (reader.fault !== undefined || reader.remaining > 0) return 'extension_form'
  }
  return found
}

/**
 * Returns the bundle with these extensions instead of the present ones. Those that are not named
 * stay.
 */
export function withExtensions(bundle: Bundle, extensions: Extensions): Bundle {
  let changed = bundle
  const { previousNode, ageMs, hops, copies } = extensions
  if (previousNode !== undefined) {
    changed = withBlock(changed, blockTypes.previousNode, (w) => writeEndpoint(w, previousNode))
  }
  if (ageMs !== undefined) {
    changed = withBlock(changed, blockTypes.bundleAge, (w) => writeUint(w, ageMs))
  }
  if (hops !== undefined) {
    changed = withBlock(changed, blockTypes.hopCount, (writer) => {
      writeArray(writer, 2)
      writeUint(writer, hops.limit)
      writeUint(writer, hops.count)
    })
  }
  if (copies !== undefined) {
    changed = withBlock(changed, blockTypes.copies, (writer) => writeUint(writer, copies))
  }
  return changed
}

function withBlock(bundle: Bundle, type: number, write: (writer: ByteWriter) => void): Bundle {
  const writer = new ByteWriter(32)
  write(writer)
  const data = writer.finish()
  const at = bundle.blocks.findIndex((block) => block.type === type)
  if (at >= 0) {
    const blocks = bundle.blocks.with(at, { ...(bundle.blocks[at] as Block), data })
    return { ...bundle, blocks }
  }
  const block = {
    type,
    number: freeNumber(bundle),
    // Fragments have the same age as the whole bundle. A node that does not know Myelin's own block
    // drops it and continues.
    flags: blockFlags.replicate | (type === blockTypes.copies ? blockFlags.discard : 0),
    crc: crcTypes.none,
    data,
  }
  return { ...bundle, blocks: [block, ...bundle.blocks] }
}
