// What jobs need of their agent.

import type { Tracer } from '@myelin/base'
import type { FeatureHost, Group, ValueOf } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { settings } from './settings.ts'

export interface JobsMesh {
  publish(topic: string, payload: unknown, type: string): Promise<number>
  subscribe(topic: string, handler: (message: { readonly from: AgentId }) => void): Disposable
}

export interface JobsCore {
  readonly mesh: JobsMesh | undefined
  openTracer(): Promise<{ readonly tracer: Tracer } & AsyncDisposable>
}

export type JobsHost = FeatureHost<ValueOf<Group<typeof settings>>, JobsCore>
