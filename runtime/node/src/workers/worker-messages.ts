// The messages between an agent's main thread and its workers. Both belong to this package, so they
// are not validated again.

import type { PartialConfiguration } from '@myelin/agent'
import type { PeerInfo, Traffic } from '@myelin/fabric'
import type { Policy } from '@myelin/guard'
import type { PostQuantumPin } from '@myelin/home'
import type { AgentId, TrustEntry } from '@myelin/identity'

/** The data with which a worker starts. */
export interface WorkerStart {
  readonly index: number
  readonly count: number
  /** The URL of the user's module. */
  readonly module: string
  readonly configuration: Omit<PartialConfiguration, 'tls'>
  readonly policy: Policy | undefined
  readonly passphrase: string | undefined
  /** Documents of the home: keys and the trust store, but no join tokens. */
  readonly documents: ReadonlyMap<string, Uint8Array>
}

export interface TrustChange {
  readonly kind: 'trust'
  readonly agent: AgentId
  /** Undefined if the agent is no longer trusted. */
  readonly entry: TrustEntry | undefined
}

export interface PinChange {
  readonly kind: 'pin'
  readonly agent: AgentId
  readonly pin: PostQuantumPin | undefined
}

export type ToWorker =
  | PinChange
  | TrustChange
  | { readonly kind: 'status'; readonly number: number }
  | { readonly kind: 'close'; readonly drainMs: number | undefined }

export interface WorkerStatus {
  readonly traffic: Traffic
  readonly peers: readonly PeerInfo[]
}

export type FromWorker =
  | { readonly kind: 'sending' }
  | PinChange
  | TrustChange
  | { readonly kind: 'ready'; readonly addresses: readonly string[] }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string }
  | { readonly kind: 'status'; readonly number: number; readonly status: WorkerStatus }
