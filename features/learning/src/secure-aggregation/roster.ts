// The members of one aggregation with their signed keys. The server sends the list, and each member
// checks it. The name of the session is a hash of the terms and all keys, so members who were shown
// different lists have nothing in common, and their masks would not cancel out.

import { compareBytes, concatBytes, err, ok, type Result } from '@myelin/base'
import { isAcceptableX25519, sha256 } from '@myelin/crypto'
import { verifyStatement } from '@myelin/identity'
import { aggregationMembersMax, aggregationMembersMin } from '../limits.ts'
import {
  type AggregationTerms,
  decodeMemberKeys,
  type MemberKeys,
  termsMessage,
} from './messages.ts'
import { formNeighbourhoods, type Neighbourhoods } from './neighbourhood.ts'

/** A checked list of members. Their places in it are their numbers. */
export interface Roster {
  readonly members: readonly MemberKeys[]
  /** 32 bytes that name this session. */
  readonly session: Uint8Array
  readonly neighbourhoods: Neighbourhoods
}

/** Why a list of members is refused. */
export type RosterFault =
  | 'keys_malformed'
  | 'keys_unsigned'
  | 'members_out_of_order'
  | 'members_too_few'
  | 'members_too_many'

const keysPurpose = 'secure aggregation keys'

/** Returns what an agent signs for its keys. */
export function keysStatement(
  terms: AggregationTerms,
  { channelKey, maskKey }: Pick<MemberKeys, 'channelKey' | 'maskKey'>,
): { readonly purpose: string; readonly statement: Uint8Array } {
  const statement = concatBytes(sha256(termsMessage.encode(terms)), channelKey, maskKey)
  return { purpose: keysPurpose, statement }
}

/** Whether the keys can be used, and the agent has signed them for these terms. */
export function areKeysGenuine(terms: AggregationTerms, keys: MemberKeys): boolean {
  const areKeys = isAcceptableX25519(keys.channelKey) && isAcceptableX25519(keys.maskKey)
  return areKeys && verifyStatement(keys.publicKey, keysStatement(terms, keys), keys.signature)
}

/**
 * Reads a list of encoded keys. Each agent is in it once, since their ids have to rise. Check the keys of
 * those members to whom you will send something with `areKeysGenuine`.
 */
export function readRoster(
  terms: AggregationTerms,
  encoded: readonly Uint8Array[],
): Result<Roster, RosterFault> {
  if (encoded.length < aggregationMembersMin) return err('members_too_few')
  if (encoded.length > aggregationMembersMax) return err('members_too_many')
  const members: MemberKeys[] = []
  for (const bytes of encoded) {
    const keys = decodeMemberKeys(bytes)
    if (!keys.ok) return keys
    const last = members.at(-1)
    if (last !== undefined && compareBytes(last.publicKey, keys.value.publicKey) >= 0)
      return err('members_out_of_order')
    members.push(keys.value)
  }
  const session = sha256(termsMessage.encode(terms), concatBytes(...encoded))
  return ok({ members, session, neighbourhoods: formNeighbourhoods(members.length, session) })
}
