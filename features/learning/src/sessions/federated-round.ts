// One round of a federated session: who takes part, until when, and the mean of what they send. A beacon
// runs one for its phones, and sends the result on as if it were its own update. So a session can have
// any number of tiers.

import { err, ok, type Result } from '@myelin/base'
import type { UpdateFault, WeightAverage, WeightUpdate } from '../federated.ts'
import type { RobustRule } from '../robust/rules.ts'
import { roundAverage } from '../rounds/average.ts'
import type { ControlVariates } from './control-variates.ts'
import { renewWeights } from './staleness.ts'

/** What a round consists of. */
export interface FederatedRoundOptions {
  /** The number of the round, from 1. */
  readonly round: number
  readonly weights: Float32Array
  readonly participants: readonly string[]
  /** With fewer updates, the round has failed. */
  readonly minParticipants: number
  /** When the round ends, even if some updates are missing. */
  readonly deadlineMs: number
  /** The most examples that one participant may claim. */
  readonly examplesMax?: number
  /** The highest root mean square that the weights of an update may have. */
  readonly rmsMax?: number
  /** How updates are combined, if not by their mean. Each then counts the same. */
  readonly rule?: RobustRule | undefined
  /** What the participants that are still busy have begun with (`fedbuff`). */
  readonly busy?: ReadonlyMap<string, RoundBeginning>
  /** The round is over when so many updates have come, instead of all. */
  readonly updatesWanted?: number
  /** Corrects the gradients of each participant (`scaffold`). */
  readonly variates?: ControlVariates
}

/** The weights at the beginning of a round. */
export interface RoundBeginning {
  readonly round: number
  readonly weights: Float32Array
}

/** An update for a round. */
export interface RoundUpdate extends WeightUpdate {
  readonly round: number
  /** The steps of the participant times their learning rate, which `scaffold` needs. */
  readonly pace?: number
}

/** Why an update is refused. */
export type RoundFault =
  | UpdateFault
  | 'participant_unknown'
  | 'update_pace_invalid'
  | 'update_repeated'
  | 'update_round_wrong'
  | 'update_too_late'

/** Collects the updates of one round. */
export class FederatedRound {
  readonly options: FederatedRoundOptions
  readonly #participants: Set<string>
  readonly #waiting: Set<string>
  readonly #average: WeightAverage
  readonly #refusals = new Map<RoundFault, number>()

  constructor(options: FederatedRoundOptions) {
    this.options = options
    this.#waiting = new Set(options.participants)
    this.#participants = new Set(options.participants)
    const { examplesMax, rmsMax } = options
    const bounds = { ...(examplesMax && { examplesMax }), ...(rmsMax && { rmsMax }) }
    this.#average = roundAverage({ length: options.weights.length, ...bounds }, options.rule)
  }

  /** The participants that have sent nothing usable yet. */
  get missing(): readonly string[] {
    return [...this.#waiting]
  }

  /** The participants that need the weights of this round. Others are still busy with earlier ones. */
  get invited(): readonly string[] {
    return [...this.#participants].filter((id) => this.options.busy?.has(id) !== true)
  }

  /** Adds a participant to the running round. One that takes part already gets no second turn. */
  admit(participant: string): void {
    if (this.#participants.has(participant)) return
    this.#participants.add(participant)
    this.#waiting.add(participant)
  }

  /** How many updates were refused for each reason. */
  get refusals(): ReadonlyMap<RoundFault, number> {
    return this.#refusals
  }

  /** What the participant has to add to each of its gradients, with `scaffold`. */
  correctionFor(participant: string): Float32Array | undefined {
    return this.options.variates?.correctionFor(participant)
  }

  /** Takes an update. The round goes on without one that it refuses. */
  take(participant: string, update: RoundUpdate, nowMs: number): Result<void, RoundFault> {
    const fault = this.#judge(participant, update, nowMs)
    if (fault === undefined) {
      this.#waiting.delete(participant)
      return ok(undefined)
    }
    this.#refusals.set(fault, (this.#refusals.get(fault) ?? 0) + 1)
    return err(fault)
  }

  #judge(participant: string, update: RoundUpdate, nowMs: number): RoundFault | undefined {
    const { round, deadlineMs, weights, busy, variates } = this.options
    if (!this.#participants.has(participant)) return 'participant_unknown'
    const began = busy?.get(participant) ?? { round, weights }
    if (update.round !== began.round) return 'update_round_wrong'
    if (nowMs > deadlineMs) return 'update_too_late'
    if (!this.#waiting.has(participant)) return 'update_repeated'
    const { pace = 0 } = update
    if (variates !== undefined && !(pace > 0 && pace < Number.POSITIVE_INFINITY))
      return 'update_pace_invalid'
    const age = { before: began.weights, now: weights, staleness: round - began.round }
    const isFit = update.weights.length === weights.length
    const renewed = isFit ? renewWeights(update.weights, age) : update.weights
    const added = this.#average.add({ ...update, weights: renewed })
    if (!added.ok) return added.fault
    variates?.learn(participant, { before: weights, after: update.weights, pace })
    return undefined
  }

  /** Stops waiting for a participant that has said that it cannot take part. */
  decline(participant: string): void {
    this.#waiting.delete(participant)
  }

  /** Whether there is nothing left to wait for. */
  isOver(nowMs: number): boolean {
    const { updatesWanted = Number.POSITIVE_INFINITY, deadlineMs } = this.options
    const isFull = this.#average.updates >= updatesWanted
    return isFull || this.#waiting.size === 0 || nowMs >= deadlineMs
  }

  /** Returns the mean and the examples behind it; undefined if too few have sent an update. */
  result(): WeightUpdate | undefined {
    const { updates, examples } = this.#average
    if (updates < Math.max(1, this.options.minParticipants)) return undefined
    return { weights: this.#average.finish(), examples }
  }
}
