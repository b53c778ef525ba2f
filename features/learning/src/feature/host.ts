// What the commands of training need of the program that runs them.

import type { Logger } from '@myelin/base'
import type { CommandHost } from '@myelin/command'
import type { Agent } from '@myelin/fabric'
import type { SecurityLog } from '@myelin/guard'
import type { AuditRecord } from '@myelin/guard/audit'
import type { AgentId, TrustStore } from '@myelin/identity'
import type { StatusUpdate } from '@myelin/wire'
import type { TrainingCluster } from '../standby/training-cluster.ts'

export interface TrainingHost extends CommandHost {
  /**
   * The new agent shows the certificate of the user's agent, which `agentHome` can name. It does not bypass the
   * requirements of the folder's agent, unless it `isLocal`: it meets no peer of others.
   */
  createAgent(
    options: TrainingAgentOptions,
    use?: { readonly isLocal?: boolean; readonly agentHome?: string | undefined },
  ): Promise<TrainingAgent>
  /** Serves the door of an agent from `createAgent` at a socket, to one program with the rights of its owner. */
  listenForOwner(agent: TrainingAgent, path: string, logger: Logger): Promise<AsyncDisposable>
  /** Writes warnings and errors to the standard error. */
  stderrLogger(): Promise<Logger>
  /** Lets garbage take a part of the memory below this limit, so that large transfers cause fewer full collections. */
  keepHeapRoomy(memoryBytesMax: number): Promise<Disposable>
  /** Runs an agent in this folder that has no peers, and only serves its dashboard. */
  serveDashboard(home: string): Promise<AsyncDisposable & { link(): Promise<string> }>
  /** Tells the dashboards of the mesh. Never rejects. */
  shareProgress(agent: Pick<Agent, 'topics'>, status: StatusUpdate): Promise<void>
}

export interface MeshSettings {
  readonly discovery?: { readonly use: readonly ('mdns' | 'dht')[] }
  readonly mesh?: {
    readonly admission: 'accept'
    readonly keyFile: string | undefined
    readonly roles: readonly string[]
  }
  readonly libp2p?: {
    readonly isOn: boolean
    readonly mdns: boolean
    readonly bootstrap: readonly string[]
  }
}

interface TrainingAgentOptions extends MeshSettings {
  readonly name: string
  readonly logger: Logger
  readonly home?: string
  readonly listen?: readonly string[]
  readonly session?: { readonly sharedMemory: boolean }
  readonly audit?: { readonly mode: 'required' }
}

/** The cluster of coordinators that stand by for each other. */
interface CoordinatorCluster extends TrainingCluster {
  readonly isMember: boolean
  start(founders: readonly AgentId[]): Promise<unknown>
  change(changes: readonly { readonly kind: 'voter'; readonly node: AgentId }[]): Promise<unknown>
}

export interface TrainingAgent extends Agent {
  readonly trust: TrustStore
  readonly cluster: CoordinatorCluster
  readonly security: {
    readonly log: Pick<SecurityLog, 'counts'>
    readonly auditLog: { append(record: AuditRecord): Promise<unknown> } | undefined
    sign(purpose: string, statement: Uint8Array): Promise<Uint8Array>
  }
  invite(options: {
    readonly roles: readonly string[]
    readonly isSwarm?: boolean
    readonly addresses?: readonly string[]
    readonly lifetimeMs?: number
  }): Promise<string>
  join(
    token: string,
    options: { readonly roles: readonly string[]; readonly signal?: AbortSignal },
  ): Promise<AgentId>
}
