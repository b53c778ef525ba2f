// What a security result covers in addition to its target (RFC 9173 §3.3.3, §4.3.4). By default
// this is the primary block and the heads of the target and of the security block, so that a
// protected block cannot be moved to another bundle.

import { ByteWriter } from '@myelin/base'
import { writeUint } from '@myelin/wire/cbor'
import type { Block } from '../bundle/block.ts'
import type { Bundle } from '../bundle/bundle.ts'
import { writePrimaryBlock } from '../bundle/primary-block.ts'

export const scopeFlags = { primaryBlock: 0x1, targetHead: 0x2, securityHead: 0x4 } as const
export const scopeAll = 0x7

/** Type, number and flags. */
export type BlockHead = Pick<Block, 'type' | 'number' | 'flags'>

export interface Scope {
  readonly flags: number
  /** Undefined for the primary block. */
  readonly target: BlockHead | undefined
  readonly security: BlockHead
}

/**
 * Writes the flags and the parts that they select (RFC 9173 §3.7, §4.7.2), before the target
 * itself.
 */
export function writeScope(writer: ByteWriter, { primary }: Bundle, scope: Scope): void {
  const { flags, target, security } = scope
  writeUint(writer, flags)
  if (target !== undefined && flags & scopeFlags.primaryBlock) writePrimaryBlock(writer, primary)
  if (target !== undefined && flags & scopeFlags.targetHead) writeBlockHead(writer, target)
  if (flags & scopeFlags.securityHead) writeBlockHead(writer, security)
}

function writeBlockHead(writer: ByteWriter, { type, number, flags }: BlockHead): void {
  writeUint(writer, type)
  writeUint(writer, number)
  writeUint(writer, flags)
}

export function scopeBytes(bundle: Bundle, scope: Scope): Uint8Array {
  const writer = new ByteWriter(128)
  writeScope(writer, bundle, scope)
  return writer.finish()
}
