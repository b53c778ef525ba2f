// The interfaces between the neural network protocol's gateway and the agent behind it.

import type { Clock, Logger, Result } from '@myelin/base'
import type { Deliverable } from '@myelin/fabric'
import type { Gate, SecurityLog } from '@myelin/guard'
import type { AgentId, CapabilityMask } from '@myelin/identity'
import type { NnpHandshake } from '@myelin/wire'

/** What a certificate proves about its holder, and what the agent lets that holder do. */
export interface NnpGrant {
  /** The agent that the certificate names. */
  readonly agent: AgentId
  /** The UUID of the agent's network. The peer must introduce itself with the same one. */
  readonly network: string
  /** The capabilities that the certificate grants. */
  readonly capabilities: CapabilityMask
  /** The rules for the peer's messages, given the capabilities that it uses. */
  gate(capabilities: CapabilityMask): Gate
}

/** A peer that asks to be admitted. */
export interface NnpCandidate {
  /** The peer's certificate chain in DER, its own certificate first; empty if it showed none. */
  readonly chain: readonly Uint8Array[]
  /** The role of the peer in TLS: `server` if this side dialled it. */
  readonly role: 'client' | 'server'
  /** The peer's address; undefined during the TLS handshake, before there is a connection. */
  readonly remoteAddress?: string
}

/** Decides which peers are admitted. */
export interface NnpAdmission {
  /** Admits a candidate, or returns the reason for the refusal as a fixed word for the log. */
  admit(candidate: NnpCandidate): Result<NnpGrant, string>
  /**
   * Calls `changed` when an answer of `admit` may have changed. Each open connection is then
   * checked again.
   */
  watch(changed: () => void): Disposable
}

/** What the gateway needs from the agent behind it. */
export interface NnpParts {
  readonly clock: Clock
  readonly logger: Logger
  /** The log for security events, such as refused peers. */
  readonly log: SecurityLog
  /** How this agent introduces itself. Its certificate must say the same. */
  readonly own: NnpHandshake
  /** Decides which peers are admitted. */
  readonly admission: NnpAdmission
  /** Passes a message to the agent's handlers and readers. */
  receive(message: Deliverable, from: AgentId, gate: Gate): void
}

/** A connected peer. */
export interface NnpPeer {
  /** The agent id from the peer's certificate. */
  readonly agent: AgentId
  /** The UUID of the peer's network. */
  readonly network: string
  /**
   * The name that the peer gives itself, which is not verified. It is empty for a peer that you
   * dialled, since such a peer only acknowledges.
   */
  readonly name: string
  /** The number of neurons in each layer, as the peer states it. */
  readonly layers: readonly number[]
  /** The capabilities that the peer claims and its certificate grants. */
  readonly capabilities: CapabilityMask
  /** The address at the other end of the connection. */
  readonly remoteAddress: string
}
