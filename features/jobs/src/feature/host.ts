// What jobs need of their agent.

import type { Tracer } from '@myelin/base'
import type { CommandHost, ServiceHost } from '@myelin/command'
import type { FeatureHost, Group, ValueOf } from '@myelin/feature'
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
  /** Whether an agent that the program names meets every requirement but trust. */
  admitsNamed(agent: AgentId): boolean
  openTracer(): Promise<{ readonly tracer: Tracer } & AsyncDisposable>
}

/** What `myelin work` needs of its program. */
export type WorkHost = CommandHost &
  ServiceHost<{ readonly configuration: { readonly home: string | undefined } }>

export type JobsHost = FeatureHost<ValueOf<Group<typeof settings>>, JobsCore>
