// Tells the watchers and judges of a program what has happened, after the state machine has returned.

import { describeError, isPromise, type Logger } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import type { StoredDecision, StoreEvent } from '@myelin/consensus'
import type { AgentId } from '@myelin/identity'
import { ownCopy } from '../own-copy.ts'
import type { ClusterListeners } from './listeners.ts'

export interface ClusterNewsParts {
  readonly id: string
  readonly listeners: ClusterListeners
  readonly logger: Logger
}

export class ClusterNews {
  readonly #parts: ClusterNewsParts
  readonly #events: StoreEvent[] = []

  constructor(parts: ClusterNewsParts) {
    this.#parts = parts
  }

  tell(event: StoreEvent): void {
    if (this.#parts.listeners.watchers.size === 0) return
    if (this.#events.push(event) === 1) queueMicrotask(() => this.#deliver())
  }

  /** `cast` is bound to this very proposal, since its id is the choice of its proposer. */
  judge(decision: StoredDecision, cast: (isFor: boolean) => Promise<unknown>): void {
    const { id, listeners, logger } = this.#parts
    const judge = listeners.judges.get(decision.topic)
    const isDue = decision.outcome === 'open' && decision.voters.includes(id)
    if (judge === undefined || !isDue || id in decision.votes) return
    Promise.resolve()
      .then(() => judge(ownCopy(decision.value), decision.by as AgentId))
      .catch((error: unknown) => {
        logger.log('error', 'cluster-judge-failed', exceptionFields(error))
        throw error
      })
      .then((isFor) => cast(isFor === true))
      .catch((error) => {
        const reason = describeError(error)
        logger.log('warn', 'cluster-vote-missing', { topic: decision.topic, reason })
      })
  }

  #deliver(): void {
    const { listeners, logger } = this.#parts
    const failed = (error: unknown) =>
      logger.log('warn', 'cluster-watcher-failed', exceptionFields(error))
    for (const event of this.#events.splice(0))
      for (const watcher of listeners.watchers) {
        try {
          const returned: unknown = watcher(copyOfEvent(event))
          if (isPromise(returned)) returned.catch(failed)
        } catch (error) {
          failed(error)
        }
      }
  }
}

export function copyOfDecision(decision: StoredDecision): StoredDecision {
  const { value, voters, votes } = decision
  return { ...decision, value: ownCopy(value), voters: [...voters], votes: { ...votes } }
}

function copyOfEvent(event: StoreEvent): StoreEvent {
  if (event.kind !== 'decision') return { ...event }
  return { ...event, decision: copyOfDecision(event.decision) }
}
