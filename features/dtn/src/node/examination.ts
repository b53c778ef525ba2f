// Checks a bundle before it is stored. Pure: bytes and time go in, a decision comes out.

import { err, ok, type Result } from '@myelin/base'
import { encryptedBlocks, type SecurityFault } from '../bpsec/security-block.ts'
import { type Block, blockFlags, blockTypes } from '../bundle/block.ts'
import { type Bundle, type BundleFault, decodeBundle, encodeBundle } from '../bundle/bundle.ts'
import { type ExtensionFault, type Extensions, readExtensions } from '../bundle/extension-blocks.ts'
import { expiryOf, type LifetimeFault, type LifetimeLimits } from './held-bundle.ts'

export type ExaminationFault =
  | BundleFault
  | ExtensionFault
  | SecurityFault
  | LifetimeFault
  | 'hop_limit_exceeded'
  | 'block_unsupported'

export interface ExaminedBundle {
  readonly bundle: Bundle
  /** The bytes to store. */
  readonly bytes: Uint8Array
  readonly extensions: Extensions
  readonly expiresMs: number
}

const knownTypes: ReadonlySet<number> = new Set(Object.values(blockTypes))

export function examineBundle(
  bytes: Uint8Array,
  nowMs: number,
  limits: LifetimeLimits,
): Result<ExaminedBundle, ExaminationFault> {
  const decoded = decodeBundle(bytes)
  if (!decoded.ok) return decoded
  const encrypted = encryptedBlocks(decoded.value)
  if (!encrypted.ok) return encrypted
  const extensions = readExtensions(decoded.value, encrypted.value)
  if (typeof extensions === 'string') return err(extensions)
  const expiresMs = expiryOf(decoded.value.primary, extensions, nowMs, limits)
  if (typeof expiresMs === 'string') return err(expiresMs)
  const { hops } = extensions
  if (hops !== undefined && hops.count > hops.limit) return err('hop_limit_exceeded')
  const { blocks } = decoded.value
  // RFC 9171 §5.6: unknown blocks contain flags that say what to do with them.
  const unknown = blocks.filter(({ type }) => !knownTypes.has(type))
  const has = (flag: number) => (block: Block) => (block.flags & flag) !== 0
  if (unknown.some(has(blockFlags.deleteBundle))) return err('block_unsupported')
  const discarded = unknown.filter(has(blockFlags.discard))
  if (discarded.length === 0) return ok({ bundle: decoded.value, bytes, extensions, expiresMs })
  const kept = { ...decoded.value, blocks: blocks.filter((block) => !discarded.includes(block)) }
  return ok({ bundle: kept, bytes: encodeBundle(kept), extensions, expiresMs })
}
