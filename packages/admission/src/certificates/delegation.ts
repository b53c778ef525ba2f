// A delegation lets an agent without a certificate, such as that of a training, show the certificate of
// another agent, the delegator (spec/session-protocol.md §3.12). It is the only entry of a chain. Pure.
//
//   version(1) · delegator(32) · expiresMs(u64) · signature(64) · the delegator's credentials
//
// The delegator signs the statement `delegation` with: delegate(32) · expiresMs(u64)

import { ByteReader, ByteWriter } from '@myelin/base'
import {
  type AgentId,
  agentIdOf,
  publicKeyOf,
  statementBytes,
  verifyStatement,
} from '@myelin/identity'
import { type Credentials, decodeCredentials } from '@myelin/session'

/** No certificate begins with this byte. */
const version = 1
const purpose = 'delegation'

export interface Delegation {
  readonly delegator: AgentId
  /** Unix time in ms. */
  readonly expiresMs: number
  readonly signature: Uint8Array
  /** Those of the delegator. */
  readonly credentials: Credentials
}

/** Returns the bytes that the delegator signs. */
export function delegationBytes(delegate: AgentId, expiresMs: number): Uint8Array {
  return statementBytes(purpose, statementOf(delegate, expiresMs))
}

export function encodeDelegation(delegation: Delegation): Uint8Array {
  const { delegator, expiresMs, signature, credentials } = delegation
  const writer = new ByteWriter(2048).u8(version).put(publicKeyOf(delegator)).u53(expiresMs)
  return writer.put(signature).put(credentials.encoded).finish()
}

/** Undefined if the chain is anything else. Nothing is verified. */
export function delegationIn({ chain }: Pick<Credentials, 'chain'>): Delegation | undefined {
  const [bytes] = chain
  if (chain.length !== 1 || bytes?.[0] !== version) return undefined
  const reader = new ByteReader(bytes.subarray(1))
  const [key, expiresMs, signature] = [reader.take(32), reader.u53(), reader.take(64)]
  const credentials = decodeCredentials(reader.take(reader.remaining))
  if (!reader.isComplete || !credentials.ok || credentials.value === undefined) return undefined
  return { delegator: agentIdOf(key), expiresMs, signature, credentials: credentials.value }
}

/** Whether the delegator has signed it for this agent. */
export function isDelegatedTo(delegate: AgentId, delegation: Delegation): boolean {
  const { delegator, expiresMs, signature } = delegation
  const statement = statementOf(delegate, expiresMs)
  return verifyStatement(publicKeyOf(delegator), { purpose, statement }, signature)
}

function statementOf(delegate: AgentId, expiresMs: number): Uint8Array {
  return new ByteWriter(40).put(publicKeyOf(delegate)).u53(expiresMs).finish()
}
