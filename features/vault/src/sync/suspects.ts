// Who has sent or signed something wrong, and how often. An agent that keeps sending what no sound copy
// would send is not heard for a while.

import { type Clock, RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { ignoredMs, suspectsMax, wrongSendingsMax } from '../limits.ts'
import type { TakeFault } from '../replica/replica.ts'
import type { ParcelFault } from './parcel.ts'

/**
 * What a writer has signed, or a member has left out. An honest agent gets there, too: by an old backup,
 * a wrong clock, a revocation that it has not heard of, or by passing on what it got that way.
 */
export type DoubtfulSending =
  | 'log_forked'
  | 'batch_early'
  | 'batch_unpermitted'
  | 'batch_valueless'
  | 'too_many_logs'

/** What no sound copy sends, because it would not have taken it. */
export type WrongSending =
  | ParcelFault
  | 'batch_signature'
  | 'gaps_signature'
  | Exclude<TakeFault, 'batch_gone' | 'batch_known' | 'batch_missing' | 'batch_early'>

/** An agent that has sent or signed something wrong. */
export interface VaultSuspect {
  readonly agent: AgentId
  /** How often each fault was seen since the vault was opened. */
  readonly faults: Readonly<Partial<Record<DoubtfulSending | WrongSending, number>>>
  /** Whether what it sends is dropped at present. */
  readonly isIgnored: boolean
}

interface Tally {
  readonly agent: AgentId
  readonly faults: Partial<Record<DoubtfulSending | WrongSending, number>>
  /** Since it was last ignored. */
  wrong: number
  ignoredUntilMs: number
}

export class Suspects {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #tallies = new RecentMap<AgentId, Tally>(suspectsMax)

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** Names an agent, and holds nothing against it. */
  note(agent: AgentId, fault: DoubtfulSending | WrongSending): void {
    const { faults } = this.#tallyOf(agent)
    faults[fault] = (faults[fault] ?? 0) + 1
  }

  blame(agent: AgentId, fault: WrongSending): void {
    this.note(agent, fault)
    const tally = this.#tallyOf(agent)
    tally.wrong = (tally.wrong + 1) % wrongSendingsMax
    if (tally.wrong === 0) tally.ignoredUntilMs = this.#clock.monotonicMs() + ignoredMs
  }

  isIgnored(agent: AgentId): boolean {
    const tally = this.#tallies.peek(agent)
    return tally !== undefined && this.#clock.monotonicMs() < tally.ignoredUntilMs
  }

  all(): readonly VaultSuspect[] {
    return [...this.#tallies.values()].map(({ agent, faults }) => {
      return { agent, faults: { ...faults }, isIgnored: this.isIgnored(agent) }
    })
  }

  #tallyOf(agent: AgentId): Tally {
    const ignoredUntilMs = Number.NEGATIVE_INFINITY
    return this.#tallies.take(agent, () => ({ agent, faults: {}, wrong: 0, ignoredUntilMs }))
  }
}
