// The account that a coordinator keeps of a training with a privacy budget. A round is entered and stored before it
// begins, and does not take place if it would exceed the budget. The same holds each time that a round is repeated,
// as a whole or for some shards.
//
// The stored account has the `steps` that were paid, and the highest `round` among them. It belongs to one plan, and
// stays until that training has ended.

import { hexEncode, Mutex, type Store } from '@myelin/base'
import { positiveCount } from '@myelin/base/check'
import { demand } from '../errors.ts'
import { type LoadedAccount, loadAccount, saveAccount } from '../privacy/account-file.ts'
import { PrivacyLedger } from '../privacy/ledger.ts'
import type { Sampling } from '../receipts/round-receipt.ts'
import { planDigest } from './checkpoint.ts'
import { type PlanPrivacy, privacyUse, type SwarmPlan } from './plan.ts'

const version = 1
/** Two computations of the same ε may differ by their rounding. */
const roundingShare = 1e-6

/** What the account says about one round. */
export interface BudgetEntry {
  /** The number of the round, from 1. */
  readonly round: number
  /** Whether the round takes place. */
  readonly isAllowed: boolean
  /** How much may be known about one example after it, or already, if it does not take place. */
  readonly epsilon: number
  /** The budget of the whole training. */
  readonly epsilonMax: number
  readonly delta: number
  /** The standard deviation of the noise, divided by the most that one example can change. */
  readonly noise: number
  readonly sampling: Sampling
}

/** Says which examples the steps of a training use. */
export function samplingOf({ privacy }: SwarmPlan): Sampling {
  if (privacy === undefined) return 'shuffled'
  if (privacy.noiseBy === undefined) return 'poisson'
  return privacy.noiseBy === 'tree' ? 'once' : 'all'
}

/** Where the account of a training lies in a store. */
export function accountPath(plan: SwarmPlan): string {
  return `swarm-account-${hexEncode(planDigest(plan).subarray(0, 8))}.json`
}

/** Keeps the account of one training. Call `resume` first. */
export class SwarmBudget {
  readonly #plan: SwarmPlan & { readonly privacy: PlanPrivacy }
  readonly #store: Store
  readonly #ledger: PrivacyLedger
  /** The highest round that was paid. */
  #round = 0
  /** Writes follow each other, so that an older account never replaces a newer one. */
  readonly #writeMutex = new Mutex()

  constructor(plan: SwarmPlan & { readonly privacy: PlanPrivacy }, store: Store) {
    this.#plan = plan
    this.#store = store
    this.#ledger = new PrivacyLedger(plan.privacy)
  }

  /** How much may be known about one example. */
  get spent(): number {
    return this.#ledger.spent
  }

  /**
   * Continues the stored account, for a checkpoint with so many rounds. `epsilonMin` is what an earlier run has
   * reported. Throws `LEARNING_OPTION_INVALID` for a damaged account.
   */
  async resume(rounds: number, epsilonMin = 0): Promise<void> {
    const { account: stored, epsilonMin: stated = 0 } = (await this.#load()) ?? {}
    this.#round = stored?.round ?? 0
    this.#charge(stored?.steps ?? 0)
    if (rounds > this.#round) {
      // These rounds are those of a version without an account. It may have had updates for the next one, too.
      this.#charge(this.#stepsOf(rounds) - this.#stepsOf(this.#round))
      if (rounds < this.#plan.rounds) this.#charge(this.#stepsOf(1))
      this.#round = rounds
    } else if (rounds + 1 < this.#round && this.#costOf(rounds + 1) === 0) {
      // The checkpoint has gone back, so examples count in a second tree.
      this.#charge(this.#stepsOf(1))
    }
    // Beyond the budget, no round takes place anyway.
    const least = Math.min(
      (1 - roundingShare) * Math.max(epsilonMin, stated),
      2 * this.#ledger.budget.epsilon,
    )
    while (this.spent < least) this.#charge(this.#stepsOf(1))
  }

  /** Enters a round, from 1, unless it would exceed the budget. Resolves when that is stored. */
  async enter(round: number): Promise<BudgetEntry> {
    const { epsilon: epsilonMax, delta, noise } = this.#plan.privacy
    const isFirst = this.#ledger.uses.length === 0
    const use = { ...privacyUse(this.#plan, round), steps: this.#costOf(round) }
    const isAllowed = this.#ledger.spend(use).ok
    const mend = 'use more noise or a larger epsilon'
    demand(
      isAllowed || !isFirst,
      'LEARNING_OPTION_INVALID',
      `one round exceeds the privacy budget; ${mend}`,
    )
    const epsilon = this.spent
    if (isAllowed) {
      this.#round = Math.max(this.#round, round)
      const account = { version, round: this.#round, steps: this.#ledger.uses[0]?.steps }
      await this.#writeMutex.run(() => saveAccount(this.#store, accountPath(this.#plan), account))
    }
    return { round, isAllowed, epsilon, epsilonMax, delta, noise, sampling: samplingOf(this.#plan) }
  }

  #load(): Promise<LoadedAccount<{ readonly round: number; readonly steps: number }> | undefined> {
    return loadAccount(this.#store, {
      key: accountPath(this.#plan),
      mend: 'restore it, or begin another training in another folder',
      read: ({ version: found, round, steps }, isWhole) =>
        isWhole && found === version && positiveCount.accepts(round) && positiveCount.accepts(steps)
          ? { round, steps }
          : undefined,
    })
  }

  #charge(steps: number): void {
    this.#ledger.charge({ ...privacyUse(this.#plan, 1), steps })
  }

  #stepsOf(rounds: number): number {
    return privacyUse(this.#plan, rounds).steps
  }

  #costOf(round: number): number {
    return this.#stepsOf(round) - this.#stepsOf(round - 1)
  }
}
