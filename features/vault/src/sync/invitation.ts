// The invitation to a vault: what an agent needs for a copy of its own. It travels as encrypted mail.

import { err, ok, type Result } from '@myelin/base'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import { vaultIdBytes } from '../batches/batch.ts'
import { dataKeyBytes } from '../batches/data-keys.ts'
import { dataKeysMax, vaultNameLengthMax } from '../limits.ts'
import type { DataKey } from './parcel.ts'

export interface VaultInvitation {
  readonly vault: Uint8Array
  readonly name: string
  /** Empty for an agent that only carries the vault. */
  readonly keys: readonly DataKey[]
}

export function encodeInvitation({ vault, name, keys }: VaultInvitation): Uint8Array {
  return encodeMsgpack({ vault, name, keys })
}

export function decodeInvitation(
  bytes: Uint8Array,
): Result<VaultInvitation, 'invitation_malformed'> {
  const decoded = decodeMsgpack(bytes)
  if (!decoded.ok || typeof decoded.value !== 'object' || decoded.value === null)
    return err('invitation_malformed')
  const { vault, name, keys } = decoded.value as Record<string, unknown>
  const isSound =
    vault instanceof Uint8Array &&
    vault.length === vaultIdBytes &&
    isVaultName(name) &&
    Array.isArray(keys) &&
    keys.length <= dataKeysMax &&
    keys.every(isKey)
  return isSound ? ok({ vault, name, keys }) : err('invitation_malformed')
}

/** Names are words of a command. Some letters are invisible, and would make two names look the same. */
export function isVaultName(name: unknown): name is string {
  return (
    typeof name === 'string' &&
    name.length <= vaultNameLengthMax &&
    /^[\p{L}\p{N}][\p{L}\p{N}._-]*$/u.test(name) &&
    !/\p{Default_Ignorable_Code_Point}/u.test(name)
  )
}

function isKey(key: unknown): key is DataKey {
  if (!Array.isArray(key)) return false
  const [epoch, bytes] = key
  return (
    Number.isSafeInteger(epoch) &&
    epoch > 0 &&
    epoch <= dataKeysMax &&
    bytes instanceof Uint8Array &&
    bytes.length === dataKeyBytes
  )
}
