// What an agent knows about connected peers, and the events of their sessions.

import type { AgentId, CapabilityMask } from '@myelin/identity'
import type { SessionStats } from '@myelin/session'
import type { HealthFault } from './health.ts'

/** Information about a connected peer. */
export interface PeerInfo {
  readonly agent: AgentId
  /** The name that the peer gives itself. */
  readonly name: string
  /** The roles that this agent has given the peer. */
  readonly roles: readonly string[]
  /**
   * The permissions that its certificate allows at most; undefined if no certificate was required.
   */
  readonly capabilities: CapabilityMask | undefined
  /** When its certificate expires, as Unix time in ms. */
  readonly expiresMs: number | undefined
  /** The name of the transport, such as `tcp`. */
  readonly transport: string
  /** The multiaddr at the other end of the connection. */
  readonly remoteAddress: string
  /** `out` if this agent opened the session, `in` if the peer did. */
  readonly direction: 'out' | 'in'
  /** Noise pattern, cipher suite and compression, such as `XKhfs aes-256-gcm zstd`. */
  readonly security: string
  /**
   * Size of the largest message that the peer accepts; undefined until the peer has announced it.
   */
  readonly messageBytesMax: number | undefined
  /** Counters of the session. */
  readonly stats: SessionStats
}

/** Messages, and bytes on the wire, of all sessions of an agent. */
export interface Traffic {
  readonly messagesSent: number
  readonly messagesReceived: number
  readonly bytesSent: number
  readonly bytesReceived: number
}

/** The events of sessions with peers, in the order in which they happen. */
export type PeerEvent =
  /** An attempt to open a session begins. */
  | { readonly kind: 'connecting'; readonly agent: AgentId }
  /** One of the peer's addresses does not answer, or the peer refuses the session. */
  | {
      readonly kind: 'dial-failed'
      readonly agent: AgentId
      readonly address: string
      readonly code: string
      readonly reason: string
    }
  | {
      readonly kind: 'connected'
      readonly peer: PeerInfo
      readonly handshakeMs: number
      /** True if the session resumed an earlier one without a full handshake. */
      readonly isResumed: boolean
      /** Failures since the last stable session if the peer is kept connected; otherwise 0. */
      readonly attempt: number
    }
  /** A kept peer has no session. The next attempt follows in `retryMs`. */
  | {
      readonly kind: 'reconnecting'
      readonly agent: AgentId
      readonly attempt: number
      readonly retryMs: number
      /** True if a session has ended, false if an attempt to open one has failed. */
      readonly wasConnected: boolean
      readonly code: string
      readonly reason: string
    }
  /**
   * The peer is not kept connected any more, because `attemptsMax` attempts in a row have failed.
   */
  | {
      readonly kind: 'given-up'
      readonly agent: AgentId
      readonly attempt: number
      readonly code: string
      readonly reason: string
    }
  /** A session does not work well. It gets no new messages if another can be opened. */
  | {
      readonly kind: 'unhealthy'
      readonly agent: AgentId
      readonly fault: HealthFault
      readonly roundTripMs: number | undefined
    }
  /** Attempts have failed repeatedly, so messages cause no further ones for a while. */
  | { readonly kind: 'circuit-open'; readonly agent: AgentId; readonly forMs: number }
  | { readonly kind: 'circuit-closed'; readonly agent: AgentId }
  | {
      readonly kind: 'disconnected'
      readonly agent: AgentId
      readonly durationMs: number
      /** For how long nothing had arrived from the peer, in ms. */
      readonly silentMs: number
      readonly stats: SessionStats
      readonly code: string
      readonly reason: string
      /** The `reason` of the session's error, such as `evicted` or `peer_stopped`. */
      readonly errorReason?: string
    }
