// The content of security blocks (RFC 9172 §3.6): which blocks are protected, how and by which
// node, and the results for each, as a sequence of CBOR items.

import { ByteWriter, err, ok, type Result } from '@myelin/base'
import {
  CborReader,
  type CborValue,
  encodeCbor,
  readValue,
  writeArray,
  writeUint,
} from '@myelin/wire/cbor'
import { type Block, blockTypes, payloadNumber } from '../bundle/block.ts'
import type { Bundle } from '../bundle/bundle.ts'
import { type Endpoint, readEndpoint, writeEndpoint } from '../bundle/endpoint.ts'
import { securityItemsMax, securityTargetsMax } from '../limits.ts'

/** The default contexts of RFC 9173. */
export const securityContexts = { hmacSha2: 1, aesGcm: 2 } as const

/** An id and its value, in the order of the ids. */
export type SecurityItem = readonly [id: number, value: CborValue]

/** A decoded security block. */
export interface SecurityBlock {
  /** The numbers of the protected blocks; 0 is the primary block. */
  readonly targets: readonly number[]
  readonly context: number
  /** The node that has added the block. */
  readonly source: Endpoint
  readonly parameters: readonly SecurityItem[]
  /** The results for each target, in the order of `targets`. */
  readonly results: readonly (readonly SecurityItem[])[]
}

/** Why a security block was not accepted. */
export type SecurityFault =
  /** The block is not a security block, or protects what it must not. */
  | 'security_form'
  /** A context, variant or parameter is not supported. */
  | 'security_unsupported'
  /** There is no key for the block's source. */
  | 'security_key'
  /** A protected block was changed. */
  | 'security_mismatch'

/** Returns the key that the receiver shares with a security source; undefined if there is none. */
export type SecurityKeys = (source: Endpoint, context: number) => Uint8Array | undefined

const hasParameters = 1

/** Encodes the content of a security block. */
export function encodeSecurityBlock(block: SecurityBlock): Uint8Array {
  const writer = new ByteWriter()
  writeArray(writer, block.targets.length)
  for (const target of block.targets) writeUint(writer, target)
  writeUint(writer, block.context)
  writeUint(writer, block.parameters.length > 0 ? hasParameters : 0)
  writeEndpoint(writer, block.source)
  if (block.parameters.length > 0) writeItems(writer, block.parameters)
  writeArray(writer, block.results.length)
  for (const results of block.results) writeItems(writer, results)
  return writer.finish()
}

/** Decodes the content of a security block. */
export function decodeSecurityBlock(data: Uint8Array): Result<SecurityBlock, SecurityFault> {
  const reader = new CborReader(data)
  const targets = Array.from({ length: reader.array(securityTargetsMax) }, () => reader.number())
  const context = reader.number()
  const flags = reader.number()
  const source = readEndpoint(reader)
  if (source === undefined || flags > hasParameters) return err('security_form')
  const parameters = flags === hasParameters ? readItems(reader) : []
  const count = reader.array(securityTargetsMax)
  const results = Array.from({ length: count }, () => readItems(reader))
  const isWhole = reader.fault === undefined && reader.remaining === 0
  const isMatched = targets.length > 0 && results.length === targets.length
  const isOnce = new Set(targets).size === targets.length
  if (!isWhole || !isMatched || !isOnce) return err('security_form')
  return ok({ targets, context, source, parameters, results })
}

/** Returns the numbers of encrypted blocks, whose data must not be interpreted by their type. */
export function encryptedBlocks(bundle: Bundle): Result<ReadonlySet<number>, SecurityFault> {
  const encrypted = new Set<number>()
  for (const block of bundle.blocks) {
    if (block.type !== blockTypes.confidentiality) continue
    const decoded = decodeSecurityBlock(block.data)
    if (!decoded.ok) return decoded
    for (const target of decoded.value.targets) {
      const type = bundle.blocks.find(({ number }) => number === target)?.type
      // RFC 9172 §3.8: a target must not be the primary block or another such block, and must not
      // occur twice.
      if (type === undefined || type === blockTypes.confidentiality || encrypted.has(target)) {
        return err('security_form')
      }
      encrypted.add(target)
    }
  }
  return ok(encrypted)
}

/** Returns the bundle with an additional block before the payload. */
export function withBlockBeforePayload(bundle: Bundle, block: Block): Bundle {
  const at = bundle.blocks.findIndex(({ number }) => number === payloadNumber)
  return { ...bundle, blocks: bundle.blocks.toSpliced(at, 0, block) }
}

export function itemOf(items: readonly SecurityItem[], id: number): CborValue {
  return items.find(([found]) => found === id)?.[1]
}

function writeItems(writer: ByteWriter, items: readonly SecurityItem[]): void {
  writeArray(writer, items.length)
  for (const [id, value] of items) writer.put(encodeCbor([id, value]))
}

function readItems(reader: CborReader): SecurityItem[] {
  return Array.from({ length: reader.array(securityItemsMax) }, () => {
    if (reader.array(2) !== 2) reader.fail('cbor_unexpected_item')
    return [reader.number(), readValue(reader, 0)] as const
  })
}
