// A version names all batches that a copy has, by the ends of its logs.
//
// version = base64url of vault(16) · count × [writer(32) · instance(8) · seq(u53) · id(16)]

import { ByteReader, ByteWriter, base64urlDecode, base64urlEncode, equalBytes } from '@myelin/base'
import { readSeen, type SeenBatch, vaultIdBytes, writeSeen } from './batches/batch.ts'
import { VaultError } from './errors.ts'

export function encodeVersion(vault: Uint8Array, heads: readonly SeenBatch[]): string {
  const writer = new ByteWriter().put(vault)
  for (const head of heads) writeSeen(writer, head)
  return base64urlEncode(writer.finish())
}

/** Throws `VAULT_INPUT` for what is no version of this vault. */
export function decodeVersion(vault: Uint8Array, version: string): readonly SeenBatch[] {
  const bytes = typeof version === 'string' ? base64urlDecode(version) : undefined
  const reader = new ByteReader(bytes ?? new Uint8Array(0))
  const isOfVault = equalBytes(reader.take(vaultIdBytes), vault)
  const heads: SeenBatch[] = []
  while (reader.isValid && !reader.isComplete) heads.push(readSeen(reader))
  if (isOfVault && reader.isValid) return heads
  const message = 'this is no version of the vault; pass what "version" of one of its copies gave'
  throw new VaultError('VAULT_INPUT', message, { kind: 'usage' })
}
