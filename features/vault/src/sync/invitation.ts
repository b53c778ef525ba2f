// The invitation to a vault: what an agent needs for a copy of its own. It travels as encrypted mail.

import { err, ok, type Result } from '@myelin/base'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import { vaultIdBytes } from '../batches/batch.ts'
import { dataKeyBytes } from '../batches/data-keys.ts'
import { dataKeysMax, vaultNameLengthMax } from '../limits.ts'
import type { DataKey } from './parcel.ts'

export interface VaultInvitation {
  readonly vault: Uint8Array
  readonly name: string
  /** Only if another owner invites. */
  readonly founder?: AgentId | undefined
  /** Empty for an agent that only carries the vault. */
  readonly keys: readonly DataKey[]
}

/** The invitation of another owner than the founder has the vault in `id`, where 0.4.0 expects it. */
export function encodeInvitation({ vault, name, keys, founder }: VaultInvitation): Uint8Array {
  return encodeMsgpack(
    founder === undefined ? { vault, name, keys } : { id: vault, name, keys, founder },
  )
}

export function decodeInvitation(
  bytes: Uint8Array,
): Result<VaultInvitation, 'invitation_malformed'> {
  const decoded = decodeMsgpack(bytes)
  if (!decoded.ok || typeof decoded.value !== 'object' || decoded.value === null)
    return err('invitation_malformed')
  const {
    id,
    name,
    keys,
    founder,
    vault = founder && id,
  } = decoded.value as Record<string, unknown>
  const isSound =
    (founder === undefined || (typeof founder === 'string' && parseAgentId(founder).ok)) &&
    vault instanceof Uint8Array &&
    vault.length === vaultIdBytes &&
    isVaultName(name) &&
    Array.isArray(keys) &&
    keys.length <= dataKeysMax &&
    keys.every(isKey)
  return isSound
    ? ok({ vault, name, keys, ...(founder && { founder: founder as AgentId }) })
    : err('invitation_malformed')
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
