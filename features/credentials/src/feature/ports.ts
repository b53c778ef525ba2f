// What anonymous credentials need of an agent, and what programs get.

import type { AnswerOf, DeliveryOptions, PayloadOf, PeerTarget, Received } from '@myelin/fabric'
import type { HostOf } from '@myelin/feature'
import type { PeerDecision } from '@myelin/guard'
import type { AgentId, CapabilityName } from '@myelin/identity'
import type { RequestOptions, SessionEnvironment, SessionStream } from '@myelin/session'
import type { HttpRules } from '@myelin/transport/http'
import type { credentialSettings } from './settings.ts'

export interface CredentialCore {
  readonly environment: SessionEnvironment
  readonly http?: HttpRules
  /** Whether the post-quantum key of an agent is known here. */
  isPinned(agent: AgentId): boolean
  /** Decides on a visitor whose proof is valid, and records its admission. */
  authorizeVisitor(
    agent: AgentId,
    grant: {
      readonly roles: readonly string[]
      readonly capabilities: number
      readonly expiresMs: number
    },
  ): Promise<PeerDecision>
  readonly configuration: {
    readonly session: { readonly postQuantumPeers: string }
    readonly crypto?: { readonly isFips: boolean }
    readonly mesh: { readonly isOn: boolean }
    readonly certificates: {
      readonly organizations: readonly string[]
      readonly trustDomain?: string | undefined
    }
  }
}

export type CredentialSettings = { credentials: typeof credentialSettings }
export type CredentialHost = HostOf<CredentialSettings, { readonly core: CredentialCore }>

/** A session over an onion route, in which the other agent knows only the shown capabilities. It is never opened again. */
export interface Visit extends AsyncDisposable {
  /** The agent that is visited. */
  readonly peer: AgentId
  readonly isOpen: boolean
  /** Sends a request and resolves with the answer. */
  request<Type extends string>(
    type: Type,
    payload: PayloadOf<Type>,
    options?: Omit<DeliveryOptions, 'trace'> & RequestOptions,
  ): Promise<Received<AnswerOf<Type>>>
  /** Sends a request and gives you each value that its handler yields. */
  requestStream<Type extends string>(
    type: Type,
    payload: PayloadOf<Type>,
    options?: Omit<DeliveryOptions, 'trace'> & RequestOptions,
  ): AsyncIterableIterator<Received<AnswerOf<Type>>>
  /** Opens a stream to the handler of a type. */
  stream(type: string): SessionStream
  close(): Promise<void>
}

export interface VisitOptions {
  /** The capabilities to prove. The others stay hidden. */
  readonly show: readonly CapabilityName[]
  /** Ends the attempt to begin the visit. */
  readonly signal?: AbortSignal | undefined
}

/** What is public about the credential of a day. */
export interface HeldCredential {
  /** In UTC, such as `2030-01-31`. */
  readonly day: string
  /** The key of the authority in hexadecimal, as in its audit log. All members have to have the same. */
  readonly key: string
  readonly capabilities: readonly CapabilityName[]
}

export interface AgentCredentials {
  /** Gets the credential of today from the authority. From then on, the agent fetches each day's by itself. */
  fetch(): Promise<HeldCredential>
  /** Begins an anonymous visit. Without a credential from `fetch` or an onion route, it rejects, and nothing is sent. */
  visit(to: PeerTarget, options: VisitOptions): Promise<Visit>
  /** What the sender of a message has shown, if it is an anonymous visitor whose visit lasts. */
  shownBy(from: AgentId): readonly CapabilityName[] | undefined
}
