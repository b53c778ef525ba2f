// An invitation to a group. It describes the group and does not add the agent. An agent that
// accepts sends the keys for being added:
//
//   u8 version 1 · u16 cipher suite · u32 members · u64 expiry, ms · bytes16 name · bytes16 text

import { ByteReader, ByteWriter, err, ok, type Result, utf8Decode, utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { groupNameBytesMax, invitationTextBytesMax } from '../limits.ts'

export interface InvitationTerms {
  readonly name: string
  readonly suite: number
  /** The present number of members. */
  readonly members: number
  /** Unix time in ms. */
  readonly expiresMs: number
  /** A message from the inviting agent. */
  readonly text: string
}

/** A received invitation. */
export interface Invitation extends InvitationTerms {
  /** 16 bytes in hexadecimal. */
  readonly group: string
  readonly from: AgentId
}

const version = 1

export function encodeInvitation(terms: InvitationTerms): Uint8Array {
  const { name, suite, members, expiresMs, text } = terms
  const writer = new ByteWriter().u8(version).u16(suite).u32(members).u53(expiresMs)
  return writer.bytes16(utf8Encode(name)).bytes16(utf8Encode(text)).finish()
}

export function decodeInvitation(
  bytes: Uint8Array,
): Result<InvitationTerms, 'group_invitation_malformed'> {
  const reader = new ByteReader(bytes)
  const number = reader.u8()
  const [suite, members, expiresMs] = [reader.u16(), reader.u32(), reader.u53()]
  const name = utf8Decode(reader.bytes16(groupNameBytesMax))
  const text = utf8Decode(reader.bytes16(invitationTextBytesMax))
  if (!reader.isComplete || number !== version || name === undefined || text === undefined)
    return err('group_invitation_malformed')
  return ok({ name, suite, members, expiresMs, text })
}
