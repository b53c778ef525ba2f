// An invitation for a colleague: a join token, with the key of the owner who invites. Its own prefix
// keeps it from `myelin join`, which would give the inviter the rights of a full member. The text is
// `myelin-team-` and base64url of
//
//   version(1) · owner(32) · the bytes of the join token · checksum(4)

import { ByteWriter, base64urlDecode, base64urlEncode, hexEncode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import {
  type AgentId,
  agentIdOf,
  decodeJoinToken,
  decodeTokenText,
  encodeTokenText,
  type JoinToken,
  publicKeyOf,
} from '@myelin/identity'
import { AssistantError } from '../../errors.ts'

export interface Invitation {
  readonly owner: AgentId
  readonly joinToken: JoinToken
  readonly joinText: string
}

const prefix = 'myelin-team-'
const joinPrefix = 'myelin-join-'
const version = 1

export function encodeInvitation(owner: AgentId, joinText: string): string {
  const inner = base64urlDecode(joinText.slice(joinPrefix.length)) ?? new Uint8Array()
  const writer = new ByteWriter(512).u8(version).put(publicKeyOf(owner))
  return encodeTokenText(prefix, writer.bytes16(inner).finish())
}

/** Throws `ASSISTANT_TEAM`, without any part of the text. */
export function readInvitation(text: string, nowMs: number): Invitation {
  const body = decodeTokenText(prefix, text.trim())
  if (!body.ok) throw teamError(unreadable(text))
  if (body.value.u8() !== version)
    throw teamError('the invitation is of a newer version of Myelin; update this one')
  const owner = body.value.take(32)
  const joinText = joinPrefix + base64urlEncode(body.value.bytes16(0xffff))
  const joinToken = decodeJoinToken(joinText)
  // With the token of a swarm, the inviter could introduce others.
  if (!body.value.isComplete || !joinToken.ok || joinToken.value.isSwarm)
    throw teamError('the invitation is malformed; ask for a new one')
  const { expiresMs } = joinToken.value
  if (nowMs >= expiresMs)
    throw teamError(
      `the invitation has expired at ${new Date(expiresMs).toISOString()}; ask for a new one`,
    )
  return { owner: agentIdOf(owner), joinToken: joinToken.value, joinText }
}

/** The inviter stores only this. */
export function invitationIdOf(secret: Uint8Array): string {
  return hexEncode(sha256(sha256(secret)))
}

export function teamError(message: string, cause?: unknown): AssistantError {
  return new AssistantError('ASSISTANT_TEAM', message, { kind: 'usage', cause })
}

function unreadable(text: string): string {
  if (text.includes(prefix))
    return 'the invitation is damaged: a letter is missing or changed; copy it whole'
  const mend = 'ask your colleague for the output of: myelin connect --invite'
  if (text.includes(joinPrefix))
    return `this is a token for "myelin join", not an invitation; ${mend}`
  if (text.includes('myelin-mesh-'))
    return `this is a mesh key, which is only for the machines of one person; ${mend}`
  return `this is no invitation, which begins with "${prefix}"; ${mend}`
}
