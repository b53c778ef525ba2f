// The results of the methods in own-methods.ts that have names of their own.

import type { Received, Traffic } from '@myelin/fabric'
import type { PostQuantumPin } from '@myelin/home'
import type { AgentId, TrustEntry } from '@myelin/identity'

export interface ReloadOutcome {
  /** Settings that have taken effect, by path. */
  readonly changed: readonly string[]
  /** Settings that take effect at the next start. */
  readonly waiting: readonly string[]
}

/** Another agent that this one trusts, has found, or is connected to. */
export interface ControlMachine {
  readonly agent: AgentId
  /** Empty if it is not known. */
  readonly name: string
  readonly isConnected: boolean
  /** Set if it has a session, in which a ping is overdue. */
  readonly isSilent?: true
  /** That of its session, or else a known one: if possible, one that works from other machines. */
  readonly address?: string | undefined
  /** Its release of Myelin, if it has said so. */
  readonly version?: string | undefined
  /** When its last record arrived, as Unix time in ms. Missing if it has had no session since the start. */
  readonly lastContactMs?: number | undefined
}

/** Programs get none of the members from `version` on. */
export interface ControlStatus {
  readonly agent: AgentId
  readonly name: string
  readonly pid: number
  readonly addresses: readonly string[]
  readonly peers: number
  readonly traffic: Traffic
  /** Security events by kind since the start. */
  readonly security: Readonly<Record<string, number>>
  readonly version?: string
  /** The setting `announce`, without secrets. Missing if it is empty. */
  readonly announced?: readonly string[] | undefined
  /** Unix time in ms. */
  readonly startedMs?: number
  /** Missing if the log goes to no file. */
  readonly logFile?: string | undefined
  readonly mail?: { readonly unread: number; readonly outbox: number; readonly deadLetters: number }
  /** At most 1,024, the connected ones first. */
  readonly machines?: readonly ControlMachine[]
}

/** A trusted agent, with its own name if that is known. */
export interface ControlTrust extends Omit<TrustEntry, 'source'> {
  readonly source: TrustEntry['source'] | 'introduction'
  readonly ownName?: string
  /** The key that it has to prove, and where that came from. */
  readonly postQuantum?: Omit<PostQuantumPin, 'agent'>
}

export interface ControlInvitation {
  readonly token: string
  readonly roles: readonly string[]
  readonly addresses: readonly string[]
  /** True if the addresses work only on this machine, so that agents elsewhere cannot use the token. */
  readonly isLocal: boolean
  readonly expiresMs: number
}

/** A certificate that the agent shows from now on. */
export interface ControlCertificate {
  readonly subject: string
  readonly issuer: string
  readonly capabilities: readonly string[]
  readonly expiresMs: number
}

export interface ControlMail {
  /** The position in the inbox. */
  readonly cursor: number
  readonly id: string
  readonly from: AgentId
  /** The name in the trust store, or the agent's own. */
  readonly name: string
  readonly type: string
  readonly priority: string
  readonly createdMs: number
  readonly isRead: boolean
  readonly payload: Uint8Array
}

/** Mail for one agent that has not arrived yet. */
export interface ControlOutbox {
  readonly agent: AgentId
  readonly name: string
  readonly messages: number
  readonly bytes: number
  readonly reason: string
}

/** A message in the form in which a command gets it. */
export interface ControlReceived {
  readonly from: AgentId
  readonly name: string
  readonly type: string
  readonly kind: Received['kind']
  readonly timestampMs: number
  /** The payload as its type encodes it. */
  readonly payload: Uint8Array
}
