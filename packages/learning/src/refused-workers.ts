// Workers that have sent an update which cannot be used. They are removed, and their task goes to another worker at once.

import { type ReportVerdict, reply } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { RoundParts, SwarmEvent } from './swarm-events.ts'

interface RefusedWorkersParts extends Pick<RoundParts, 'coordinator'> {
  readonly tell: (event: Extract<SwarmEvent, { readonly kind: 'update-rejected' }>) => void
}

export class RefusedWorkers {
  readonly #parts: RefusedWorkersParts
  readonly #workers = new Set<AgentId>()
  /** How many updates were refused. */
  updates = 0

  constructor(parts: RefusedWorkersParts) {
    this.#parts = parts
  }

  has(worker: AgentId): boolean {
    return this.#workers.has(worker)
  }

  /** What would become of a usable update. Agents that are no workers of the training cannot even be refused. */
  standing(worker: AgentId, taskId: string): ReportVerdict | 'rejected' {
    const { coordinator } = this.#parts
    if (this.#workers.has(worker)) return 'rejected'
    const verdict = coordinator.verdictOn(worker, taskId)
    return verdict === 'not-assigned' && !coordinator.has(worker) ? 'rejected' : verdict
  }

  /** Returns the answer for the worker. */
  refuse(worker: AgentId, taskId: string, reason: string): unknown {
    this.updates += 1
    this.#workers.add(worker)
    this.#parts.tell({ kind: 'update-rejected', worker, taskId, reason })
    this.#parts.coordinator.reject(worker, taskId, reason)
    return updateAnswer('rejected')
  }
}

/** Says that a round has failed. `round` counts from 0. */
export function noUpdate(round: number): string {
  return `round ${round + 1} gave no usable update; check the workers' logs`
}

/** Answers an update with what has become of it. */
export function updateAnswer(action: string): unknown {
  return reply('coordination', { action, body: new Uint8Array(0) })
}
