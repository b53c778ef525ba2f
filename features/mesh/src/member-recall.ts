// Greets members that count as failed although they have a session, or new rights. Both sides may have
// given each other up, as after a refusal, and would otherwise meet again only in the periodic exchange.

import type { Clock, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'

/** For so many probe periods, a member with new rights is greeted without a session. They end its old one. */
const dialPeriodsMax = 4

export interface MemberRecallParts {
  readonly clock: Clock
  readonly probeMs: number
  hasFailed(agent: AgentId): boolean
  isConnected(agent: AgentId): boolean
  /** Whether this agent's own rules keep the member out at present. */
  isRefused(agent: AgentId): boolean
  /** `isFirst` is true when the reason for its earlier silence may have ended. */
  greet(agent: AgentId, isFirst: boolean): void
}

interface Recall {
  /** The probe periods in which the member could have answered. */
  periods: number
  dialPeriodsLeft: number
}

export class MemberRecall implements Disposable {
  readonly #parts: MemberRecallParts
  readonly #recalls = new Map<AgentId, Recall>()
  #timer: Timer | undefined

  constructor(parts: MemberRecallParts) {
    this.#parts = parts
  }

  /** Call this when a member has failed, has a new session, or has new rights. */
  add(agent: AgentId, { mayDial = false } = {}): void {
    const dialPeriodsLeft = mayDial ? dialPeriodsMax : 0
    this.#recalls.set(agent, { periods: 0, dialPeriodsLeft })
    this.#call(agent)
    this.#plan()
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
  }

  #plan(): void {
    if (this.#recalls.size === 0) return
    this.#timer ??= this.#parts.clock.setTimer(this.#parts.probeMs, () => {
      this.#timer = undefined
      for (const agent of this.#recalls.keys()) this.#call(agent)
      this.#plan()
    })
  }

  /** The pauses double, because the member may be the one that refuses, and counts each message. */
  #call(agent: AgentId): void {
    const { hasFailed, isConnected, isRefused, greet } = this.#parts
    const recall = this.#recalls.get(agent) as Recall
    const mayDial = recall.dialPeriodsLeft-- > 0
    if (!hasFailed(agent) || !(mayDial || isConnected(agent))) this.#recalls.delete(agent)
    else if (isRefused(agent)) recall.periods = 0
    else if (Number.isInteger(Math.log2(++recall.periods))) greet(agent, recall.periods === 1)
  }
}
