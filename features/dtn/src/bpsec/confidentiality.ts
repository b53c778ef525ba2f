// Blocks that encrypt other blocks: BCB-AES-GCM (RFC 9173 §4). The ciphertext replaces the data,
// and the tag is in the security block.
//
// RFC 9173 allows several targets in one security block, but only one initialization vector for
// all. Two texts encrypted with the same vector reveal each other. So this writes one security
// block for each target, and reads both forms.

import { createCipheriv, createDecipheriv } from 'node:crypto'
import { err, ok, type Random, type Result } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { type Block, blockFlags, blockTypes, crcTypes, payloadNumber } from '../bundle/block.ts'
import { type Bundle, freeNumber } from '../bundle/bundle.ts'
import type { Endpoint } from '../bundle/endpoint.ts'
import { DtnError } from '../errors.ts'
import { unwrapKey, wrapKey } from './key-wrap.ts'
import { type BlockHead, scopeAll, scopeBytes } from './scope.ts'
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

const parameterIds = { vector: 1, variant: 2, wrappedKey: 3, scope: 4 } as const
const resultId = 1
const vectorBytes = 12
const tagBytes = 16

/** AES variants by the length of the key in bytes (§4.3.2). */
const variants: Readonly<Record<number, number>> = { 16: 1, 32: 3 }

/** Options for encrypting a block. */
export interface ConfidentialityOptions {
  readonly source: Endpoint
  /** 16 or 32 bytes. */
  readonly key: Uint8Array
  readonly random: Random
  /** The number of the block to encrypt. The default is the payload. */
  readonly target?: number
  readonly scope?: number
  readonly wrapWith?: Uint8Array | undefined
  readonly number?: number
}

const confidentialityRules: OptionRules<ConfidentialityOptions> = {
  source: is.text,
  key: is.bytes,
  random: is.object,
  target: is.number,
  scope: is.number,
  wrapWith: is.bytes,
  number: is.number,
}

/**
 * Encrypts one block. If an integrity block covers it, encrypt that too (RFC 9172 §3.9), because
 * its hash could be used to test guesses. Throws `DTN_SECURITY` if the target or the key is not
 * valid.
 */
export function addConfidentiality(bundle: Bundle, options: ConfidentialityOptions): Bundle {
  checkOptions('addConfidentiality', options, confidentialityRules)
  const { source, key, random, target: number = payloadNumber, scope = scopeAll } = options
  const encrypted = encryptedBlocks(bundle)
  const target = bundle.blocks.find((block) => block.number === number)
  const isFree = encrypted.ok && !encrypted.value.has(number)
  const variant = variants[key.length]
  if (target === undefined || target.type === blockTypes.confidentiality || !isFree) {
    throw refusal(`block ${number} does not exist, or is encrypted already`)
  }
  if (variant === undefined) throw refusal('AES-GCM needs a key of 16 or 32 bytes')
  const flags = number === payloadNumber ? blockFlags.replicate : 0
  const { number: own = freeNumber(bundle) } = options
  const security = { type: blockTypes.confidentiality, number: own, flags }
  const vector = random.fill(new Uint8Array(vectorBytes))
  const sealed = sealTarget(bundle, { target, security, scope, key, vector })
  const parameters: SecurityItem[] = [
    [parameterIds.vector, vector],
    [parameterIds.variant, variant],
  ]
  if (options.wrapWith !== undefined) {
    parameters.push([parameterIds.wrappedKey, wrapKey(options.wrapWith, key)])
  }
  parameters.push([parameterIds.scope, scope])
  const data = encodeSecurityBlock({
    targets: [number],
    context: securityContexts.aesGcm,
    source,
    parameters,
    results: [[[resultId, sealed.tag]]],
  })
  const hidden = withData(bundle, number, sealed.ciphertext)
  return withBlockBeforePayload(hidden, { ...security, crc: crcTypes.none, data })
}

export interface SealedTarget {
  readonly target: BlockHead & { readonly data: Uint8Array }
  readonly security: BlockHead
  readonly scope: number
  readonly key: Uint8Array
  readonly vector: Uint8Array
}

/**
 * Returns ciphertext and tag of one block in the form that the bundle contains. The vector must not
 * have been used with the key before.
 */
export function sealTarget(
  bundle: Bundle,
  { target, security, scope, key, vector }: SealedTarget,
): { readonly ciphertext: Uint8Array; readonly tag: Uint8Array } {
  const cipher = createCipheriv(key.length === 16 ? 'aes-128-gcm' : 'aes-256-gcm', key, vector)
  cipher.setAAD(scopeBytes(bundle, { flags: scope, target, security }))
  const ciphertext = new Uint8Array(cipher.update(target.data))
  cipher.final()
  return { ciphertext, tag: new Uint8Array(cipher.getAuthTag()) }
}

/** Decrypts all encrypted blocks and removes their security blocks. */
export function removeConfidentiality(
  bundle: Bundle,
  keys: SecurityKeys,
): Result<Bundle, SecurityFault> {
  const encrypted = encryptedBlocks(bundle)
  if (!encrypted.ok) return encrypted
  let opened = bundle
  for (const block of bundle.blocks) {
    if (block.type !== blockTypes.confidentiality) continue
    const decoded = decodeSecurityBlock(block.data)
    if (!decoded.ok) return decoded
    const next = openTargets(opened, block, decoded.value, keys)
    if (!next.ok) return next
    opened = next.value
  }
  const blocks = opened.blocks.filter(({ type }) => type !== blockTypes.confidentiality)
  return ok({ ...opened, blocks })
}

function openTargets(
  bundle: Bundle,
  security: Block,
  block: SecurityBlock,
  keys: SecurityKeys,
): Result<Bundle, SecurityFault> {
  const { parameters, targets, results } = block
  if (block.context !== securityContexts.aesGcm) return err('security_unsupported')
  const vector = itemOf(parameters, parameterIds.vector)
  const variant = itemOf(parameters, parameterIds.variant) ?? 3
  const scope = itemOf(parameters, parameterIds.scope) ?? scopeAll
  // §4.3.1: 8 to 16 bytes.
  if (!(vector instanceof Uint8Array) || vector.length < 8 || vector.length > 16) {
    return err('security_form')
  }
  if (typeof scope !== 'number') return err('security_unsupported')
  const wrapped = itemOf(parameters, parameterIds.wrappedKey)
  const shared = keys(block.source, block.context)
  const key = wrapped instanceof Uint8Array && shared ? unwrapKey(shared, wrapped) : shared
  if (key === undefined || variants[key.length] !== variant) return err('security_key')
  let opened = bundle
  for (const [i, number] of targets.entries()) {
    const target = bundle.blocks.find((one) => one.number === number)
    const tag = itemOf(results[i] ?? [], resultId)
    if (target === undefined || !(tag instanceof Uint8Array) || tag.length !== tagBytes) {
      return err('security_form')
    }
    const data = openTarget(bundle, { target, security, scope, key, vector }, tag)
    if (data === undefined) return err('security_mismatch')
    opened = withData(opened, number, data)
  }
  return ok(opened)
}

function openTarget(
  bundle: Bundle,
  { target, security, scope, key, vector }: SealedTarget,
  tag: Uint8Array,
): Uint8Array | undefined {
  const name = key.length === 16 ? 'aes-128-gcm' : 'aes-256-gcm'
  const decipher = createDecipheriv(name, key, vector, { authTagLength: tagBytes })
  decipher.setAAD(scopeBytes(bundle, { flags: scope, target, security }))
  decipher.setAuthTag(tag)
  try {
    const plaintext = new Uint8Array(decipher.update(target.data))
    decipher.final()
    return plaintext
  } catch {
    return undefined
  }
}

function withData(bundle: Bundle, number: number, data: Uint8Array): Bundle {
  const blocks = bundle.blocks.map((block) =>
    block.number === number ? { ...block, data } : block,
  )
  return { ...bundle, blocks }
}

function refusal(text: string): DtnError {
  return new DtnError('DTN_SECURITY', text, { kind: 'usage' })
}
