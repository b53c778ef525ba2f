// What jobs need of their agent.

import type { Tracer } from '@myelin/base'
import type { CommandHost, ServiceHost } from '@myelin/command'
import type { FeatureHost, Group, ValueOf } from '@myelin/feature'
import type { Gate } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { AgentCredentials } from '../brokers/credential-exchange.ts'
import type { settings } from './settings.ts'

export interface JobsMesh {
  publish(topic: string, payload: unknown, type: string): Promise<number>
  subscribe(topic: string, handler: (message: { readonly from: AgentId }) => void): Disposable
}

export interface JobsCore {
  readonly mesh: JobsMesh | undefined
  readonly credentials: AgentCredentials
  record(): { readonly pass: Uint8Array | undefined }
  /** Whether an agent that the program names meets every requirement but trust. */
  admitsNamed(agent: AgentId): boolean
  /** The rights that count for what an agent has signed earlier. */
  readonly past: {
    /** Undefined unless the last certificate of the agent has expired. */
    of(
      agent: AgentId,
    ):
      | { readonly gate: Gate; readonly endMs: number; readonly refusal?: undefined }
      | { readonly gate?: undefined; readonly refusal: string }
      | undefined
    /** The gate of a stranger, if it had these roles. */
    gateWithRoles(agent: AgentId, roles: readonly string[]): Gate | undefined
    /** The gate of a stranger by a mesh pass that was valid at this time. */
    gateByPass(agent: AgentId, pass: Uint8Array, atMs: number): Gate | undefined
    /** Undefined for an agent that would be refused. */
    rolesOf(agent: AgentId): readonly string[] | undefined
  }
  openTracer(): Promise<{ readonly tracer: Tracer } & AsyncDisposable>
}

/** What `myelin work` needs of its program. */
export type WorkHost = CommandHost &
  ServiceHost<{ readonly configuration: { readonly home: string | undefined } }>

export type JobsHost = FeatureHost<ValueOf<Group<typeof settings>>, JobsCore>
