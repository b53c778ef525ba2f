// A signed view: the members that one member knows with their states at one moment, in a form that
// proves it to others. Big-endian:
//
//   version(1) · viewer(32) · takenMs(u64) · count(u32) · {agent(32) · incarnation(u64) · state(1)}, by agent
//   · signature(64) over "myelin view 1" ‖ all before

import {
  ByteReader,
  ByteWriter,
  compareBytes,
  concatBytes,
  err,
  ok,
  type Result,
  utf8Encode,
} from '@myelin/base'
import { verifyEd25519 } from '@myelin/crypto'
import { type AgentId, agentIdOf, type EnvelopeSigner, publicKeyOf } from '@myelin/identity'
import type { MemberState } from '../member-state.ts'
import { membersMax } from './limits.ts'
import type { Member } from './ports.ts'

const version = 1
const signatureBytes = 64
const memberBytes = 41
const headBytes = 45
const domain = utf8Encode('myelin view 1')
const states: readonly MemberState[] = ['alive', 'suspect', 'failed', 'left']

/** A member in a view. */
export type ViewedMember = Pick<Member, 'agent' | 'incarnation' | 'state'>

/** A decoded and verified view. */
export interface MembershipView {
  readonly viewer: AgentId
  /** Unix time in ms. */
  readonly takenMs: number
  /** In the order of their keys, including the viewer. */
  readonly members: readonly ViewedMember[]
}

/** Why a view is not valid. */
export type ViewFault = 'view_malformed' | 'view_signature'

/** Signs a view. */
export async function signView(
  signer: EnvelopeSigner,
  { members, takenMs }: Omit<MembershipView, 'viewer'>,
): Promise<Uint8Array> {
  const rows = members
    .map((member) => ({ ...member, key: publicKeyOf(member.agent) }))
    .sort((a, b) => compareBytes(a.key, b.key))
  const writer = new ByteWriter(headBytes + rows.length * memberBytes)
  writer.u8(version).put(signer.publicKey).u53(takenMs).u32(rows.length)
  for (const { key, incarnation, state } of rows)
    writer.put(key).u53(incarnation).u8(states.indexOf(state))
  const body = writer.finish()
  return concatBytes(body, await signer.sign(concatBytes(domain, body)))
}

/** Decodes and verifies a view. */
export function openView(bytes: Uint8Array): Result<MembershipView, ViewFault> {
  const bytesMax = headBytes + (membersMax + 1) * memberBytes + signatureBytes
  if (bytes.length < headBytes + signatureBytes || bytes.length > bytesMax)
    return err('view_malformed')
  const body = bytes.subarray(0, -signatureBytes)
  const reader = new ByteReader(body)
  const isKnown = reader.u8() === version
  const viewer = reader.take(32)
  const takenMs = reader.u53()
  const count = reader.u32()
  if (!isKnown || reader.remaining !== count * memberBytes) return err('view_malformed')
  if (!verifyEd25519(viewer, concatBytes(domain, body), bytes.subarray(-signatureBytes)))
    return err('view_signature')
  const members: ViewedMember[] = []
  while (reader.remaining > 0) {
    const agent = agentIdOf(reader.take(32))
    const incarnation = reader.u53()
    const state = states[reader.u8()]
    if (state === undefined) return err('view_malformed')
    members.push({ agent, incarnation, state })
  }
  return reader.isComplete
    ? ok({ viewer: agentIdOf(viewer), takenMs, members })
    : err('view_malformed')
}
