// Blocks that prove that other blocks were not changed: BIB-HMAC-SHA2 (RFC 9173 §3).

import { createHmac } from 'node:crypto'
import { ByteWriter, err, ok, type Result } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { equalConstantTime } from '@myelin/crypto'
import { writeByteString } from '@myelin/wire/cbor'
import { type Block, blockTypes, crcTypes } from '../bundle/block.ts'
import { type Bundle, freeNumber } from '../bundle/bundle.ts'
import type { Endpoint } from '../bundle/endpoint.ts'
import { writePrimaryBlock } from '../bundle/primary-block.ts'
import { DtnError } from '../errors.ts'
import { unwrapKey, wrapKey } from './key-wrap.ts'
import { type BlockHead, scopeAll, writeScope } from './scope.ts'
import {
  decodeSecurityBlock,
  encodeSecurityBlock,
  encryptedBlocks,
  itemOf,
  type SecurityBlock,
  type SecurityFault,
  type SecurityItem,
  type SecurityKeys,
  securityContexts,
  withBlockBeforePayload,
} from './security-block.ts'

const parameterIds = { variant: 1, wrappedKey: 2, scope: 3 } as const
const resultId = 1

/** The variants by the length of their hash in bits (§3.3.1). */
const variants = { 256: 5, 384: 6, 512: 7 } as const
/** The length of the hash in bits. */
export type HmacBits = keyof typeof variants

/** Options for an integrity block. */
export interface IntegrityOptions {
  /** The node that guarantees the integrity. Verifiers use its key. */
  readonly source: Endpoint
  readonly key: Uint8Array
  /** Block numbers; 0 is the primary block. The default is the primary block and the payload. */
  readonly targets?: readonly number[]
  readonly bits?: HmacBits
  readonly scope?: number
  /** Includes `key` in the bundle, encrypted with this key. */
  readonly wrapWith?: Uint8Array | undefined
  /** The number of the new block. The default is the lowest free one. */
  readonly number?: number
}

const integrityRules: OptionRules<IntegrityOptions> = {
  source: is.text,
  key: is.bytes,
  targets: is.list,
  bits: is.number,
  scope: is.number,
  wrapWith: is.bytes,
  number: is.number,
}

/** Throws `DTN_SECURITY` for targets that do not exist or cannot be protected. */
export function addIntegrity(bundle: Bundle, options: IntegrityOptions): Bundle {
  checkOptions('addIntegrity', options, integrityRules)
  const { source, key, targets = [0, 1], bits = 384, scope = scopeAll, wrapWith } = options
  const { number = freeNumber(bundle) } = options
  const head = { type: blockTypes.integrity, number, flags: 0 }
  const results = targets.map((target): readonly SecurityItem[] => {
    const covered = coveredBytes(bundle, target, scope, head)
    if (covered === undefined) {
      throw new DtnError('DTN_SECURITY', `block ${target} does not exist, or is a security block`, {
        kind: 'usage',
      })
    }
    return [[resultId, hmac(bits, key, covered)]]
  })
  const parameters: SecurityItem[] = [[parameterIds.variant, variants[bits]]]
  if (wrapWith !== undefined) parameters.push([parameterIds.wrappedKey, wrapKey(wrapWith, key)])
  parameters.push([parameterIds.scope, scope])
  const context = securityContexts.hmacSha2
  const data = encodeSecurityBlock({ targets, context, source, parameters, results })
  return withBlockBeforePayload(bundle, { ...head, crc: crcTypes.none, data })
}

/**
 * Verifies every integrity block that is not encrypted itself. Returns the numbers of the proved
 * blocks, by the source that guarantees them. A bundle without such blocks is not a fault, but
 * proves nothing.
 */
export function checkIntegrity(
  bundle: Bundle,
  keys: SecurityKeys,
): Result<ReadonlyMap<number, Endpoint>, SecurityFault> {
  const proved = new Map<number, Endpoint>()
  const encrypted = encryptedBlocks(bundle)
  if (!encrypted.ok) return encrypted
  for (const block of bundle.blocks) {
    if (block.type !== blockTypes.integrity || encrypted.value.has(block.number)) continue
    const decoded = decodeSecurityBlock(block.data)
    if (!decoded.ok) return decoded
    const fault = faultOf(bundle, block, decoded.value, keys)
    if (fault !== undefined) return err(fault)
    for (const target of decoded.value.targets) {
      if (proved.has(target)) return err('security_form')
      proved.set(target, decoded.value.source)
    }
  }
  return ok(proved)
}

function faultOf(
  bundle: Bundle,
  head: Block,
  block: SecurityBlock,
  keys: SecurityKeys,
): SecurityFault | undefined {
  const { parameters, targets, results } = block
  if (block.context !== securityContexts.hmacSha2) return 'security_unsupported'
  const variant = itemOf(parameters, parameterIds.variant) ?? variants[384]
  const bits = ([256, 384, 512] as const).find((one) => variants[one] === variant)
  const scope = itemOf(parameters, parameterIds.scope) ?? scopeAll
  if (bits === undefined || typeof scope !== 'number') return 'security_unsupported'
  const wrapped = itemOf(parameters, parameterIds.wrappedKey)
  const shared = keys(block.source, block.context)
  const key = wrapped instanceof Uint8Array && shared ? unwrapKey(shared, wrapped) : shared
  if (key === undefined) return 'security_key'
  for (const [i, target] of targets.entries()) {
    const covered = coveredBytes(bundle, target, scope, head)
    const stored = itemOf(results[i] ?? [], resultId)
    if (covered === undefined || !(stored instanceof Uint8Array)) return 'security_form'
    const expected = hmac(bits, key, covered)
    if (!equalConstantTime(stored, expected)) return 'security_mismatch'
  }
  return undefined
}

/** Returns the integrity-protected plaintext (§3.7); undefined for an invalid target. */
function coveredBytes(
  bundle: Bundle,
  number: number,
  flags: number,
  security: BlockHead,
): Uint8Array | undefined {
  const target = bundle.blocks.find((block) => block.number === number)
  // RFC 9172 §3.7: security blocks cannot be targets of an integrity block.
  const type = target?.type
  if (type === blockTypes.integrity || type === blockTypes.confidentiality) return undefined
  if (target === undefined && number !== 0) return undefined
  const writer = new ByteWriter((target?.data.length ?? 0) + 256)
  writeScope(writer, bundle, { flags, target, security })
  // As in appendix A.3, the primary block is a byte string too if it is the target.
  writeByteString(writer, target?.data ?? primaryBytes(bundle))
  return writer.view()
}

function primaryBytes({ primary }: Bundle): Uint8Array {
  const writer = new ByteWriter(128)
  writePrimaryBlock(writer, primary)
  return writer.view()
}

function hmac(bits: HmacBits, key: Uint8Array, bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHmac(`sha${bits}`, key).update(bytes).digest())
}
