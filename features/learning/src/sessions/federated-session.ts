// A training over many rounds with devices that come and go. The session decides who takes part in a
// round, how long it lasts and when the training is over. It is a state machine without clock or network:
// call `begin`, send the weights to the participants, pass their updates to the round, and call `end`.

import { demand } from '../errors.ts'
import type { WeightUpdate } from '../federated.ts'
import type { RobustRule } from '../robust/rules.ts'
import { demandDefences } from '../rounds/defences.ts'
import { ControlVariates } from './control-variates.ts'
import { type DeviceFault, type DeviceLimits, type DeviceState, deviceFault } from './device.ts'
import {
  FederatedRound,
  type FederatedRoundOptions,
  type RoundBeginning,
} from './federated-round.ts'
import { type OptimiserMemory, ServerOptimiser, type Strategy } from './server-optimiser.ts'
import { staleRoundsMax } from './staleness.ts'

/** How a session trains. */
export interface FLConfig {
  readonly strategy: Strategy
  /** What a device needs to take part. */
  readonly limits: DeviceLimits
  /** The most examples that one participant may claim. */
  readonly examplesMax?: number
  /** The highest root mean square that the weights of an update may have. */
  readonly rmsMax?: number
  /** How updates are combined, if not by their mean. Each then counts the same. */
  readonly rule?: RobustRule | undefined
}

/**
 * `waiting` for devices, `training` in a round, `converged` when the weights have come to rest, or
 * `finished` after the last round.
 */
export type FLStatus = 'waiting' | 'training' | 'converged' | 'finished'

/** A federated session. */
export interface FLSession {
  readonly sessionId: string
  readonly config: FLConfig
  /** How many devices train at the same time, if there are as many. */
  readonly targetParticipants: number
  /**
   * How many devices a round needs, at its beginning and at its end. With `fedbuff`, a round is over when so
   * many have sent an update.
   */
  readonly minParticipants: number
  readonly maxRounds: number
  /** How long a round lasts at most. Devices that take longer are left out. */
  readonly roundTimeoutSec: number
  /** The session ends when a round changes the weights by less, as a root mean square. */
  readonly convergenceThreshold: number
  readonly status: FLStatus
}

/** A device that could take part. */
export interface Candidate {
  readonly id: string
  readonly device: DeviceState
}

/** What a session has reached between two rounds. It lacks what `scaffold` and `fedbuff` remember. */
export interface SessionProgress extends OptimiserMemory {
  readonly weights: Float32Array
  readonly rounds: number
  readonly hasConverged: boolean
  /** How often each device was chosen. */
  readonly turns: ReadonlyMap<string, number>
}

/** Runs a session. */
export class FederatedSession {
  readonly #terms: Omit<FLSession, 'status'>
  readonly #optimiser: ServerOptimiser
  readonly #turns = new Map<string, number>()
  readonly #declined = new Map<string, DeviceFault>()
  #status: FLStatus = 'waiting'
  #weights: Float32Array
  #rounds = 0
  #open: FederatedRound | undefined
  readonly #variates: ControlVariates | undefined
  /** With `fedbuff`, what the devices that are still busy have begun with. */
  #busy: ReadonlyMap<string, RoundBeginning> = new Map()

  constructor(terms: Omit<FLSession, 'status'>, weights: Float32Array) {
    const { targetParticipants, minParticipants, maxRounds, roundTimeoutSec } = terms
    const areCounts = minParticipants >= 1 && targetParticipants >= minParticipants
    demand(
      areCounts && maxRounds >= 1 && roundTimeoutSec > 0,
      'LEARNING_OPTION_INVALID',
      'a session needs a round, time for it, and a target of at least minParticipants',
    )
    const { rule, strategy } = terms.config
    demandDefences('devices', { workers: minParticipants, rule, strategy })
    this.#terms = terms
    this.#optimiser = new ServerOptimiser(terms.config)
    this.#weights = weights
    if (terms.config.strategy === 'scaffold')
      this.#variates = new ControlVariates(1, weights.length)
  }

  /** The session as it is at the moment. */
  get session(): FLSession {
    return { ...this.#terms, status: this.#status }
  }

  /** The global weights after the last finished round. */
  get weights(): Float32Array {
    return this.#weights
  }

  /** How many rounds have given a result. */
  get rounds(): number {
    return this.#rounds
  }

  /** Why devices were not asked the last time. */
  get declined(): ReadonlyMap<string, DeviceFault> {
    return this.#declined
  }

  /** What `resume` needs after a restart. It is valid until the next round begins. */
  get progress(): SessionProgress {
    const reached = { weights: this.#weights, rounds: this.#rounds, turns: this.#turns }
    return { ...reached, ...this.#optimiser.memory, hasConverged: this.#status === 'converged' }
  }

  /** Goes on where an earlier run has stopped. Call it before the first round. */
  resume(progress: SessionProgress): void {
    this.#weights = progress.weights
    this.#rounds = progress.rounds
    this.#optimiser.memory = progress
    for (const [id, turns] of progress.turns) this.#turns.set(id, turns)
    if (progress.hasConverged) this.#status = 'converged'
    else if (this.#rounds >= this.#terms.maxRounds) this.#status = 'finished'
  }

  /** Begins a round with the devices that can afford it; undefined if these are too few. */
  begin(candidates: readonly Candidate[], nowMs: number): FederatedRound | undefined {
    const { config, targetParticipants, minParticipants, roundTimeoutSec } = this.#terms
    demand(
      this.#status === 'waiting',
      'LEARNING_OPTION_INVALID',
      `the session is ${this.#status}; begin a round only while it is waiting`,
    )
    this.#declined.clear()
    const busy = [...this.#busy.keys()]
    const able = candidates.filter(({ id, device }) => {
      if (this.#busy.has(id)) return false
      const fault = deviceFault(device, config.limits, this.#weights.byteLength)
      if (fault !== undefined) this.#declined.set(id, fault)
      return fault === undefined
    })
    if (able.length + busy.length < minParticipants) return undefined
    const turns = ({ id }: Candidate) => this.#turns.get(id) ?? 0
    const invited = able
      .sort((a, b) => turns(a) - turns(b) || (a.id < b.id ? -1 : 1))
      .slice(0, targetParticipants - busy.length)
      .map(({ id }) => id)
    for (const id of invited) this.#turns.set(id, (this.#turns.get(id) ?? 0) + 1)
    this.#status = 'training'
    this.#open = new FederatedRound({
      round: this.#rounds + 1,
      weights: this.#weights,
      participants: [...busy, ...invited],
      minParticipants,
      deadlineMs: nowMs + roundTimeoutSec * 1000,
      ...(config.examplesMax && { examplesMax: config.examplesMax }),
      ...(config.rmsMax && { rmsMax: config.rmsMax }),
      ...(config.rule && { rule: config.rule }),
      ...this.#furtherTerms(candidates.length),
    })
    return this.#open
  }

  #furtherTerms(count: number): Partial<FederatedRoundOptions> {
    const { config, minParticipants } = this.#terms
    if (config.strategy === 'fedbuff') return { busy: this.#busy, updatesWanted: minParticipants }
    if (this.#variates === undefined) return {}
    this.#variates.count = Math.max(this.#variates.count, count)
    return { variates: this.#variates }
  }

  /**
   * Ends the round and moves the weights. A round with too few updates changes nothing, and the next one
   * repeats it.
   */
  end(): FLStatus {
    const result = this.#open?.result()
    const isAsynchronous = this.#terms.config.strategy === 'fedbuff'
    if (isAsynchronous && this.#open !== undefined)
      this.#busy = result === undefined ? new Map() : this.#stillBusy(this.#open)
    this.#open = undefined
    if (this.#status === 'training') this.#status = 'waiting'
    if (result !== undefined) this.#advance(result)
    return this.#status
  }

  /** Devices that have not sent an update go on, unless they have been silent for too long. */
  #stillBusy({
    missing,
    options: { round, weights },
  }: FederatedRound): ReadonlyMap<string, RoundBeginning> {
    const began = missing.map((id) => [id, this.#busy.get(id) ?? { round, weights }] as const)
    return new Map(began.filter(([, one]) => round - one.round < staleRoundsMax))
  }

  #advance({ weights: mean }: WeightUpdate): void {
    const next = this.#optimiser.step(this.#weights, mean)
    let squares = 0
    for (const [at, weight] of next.entries()) squares += (weight - this.#weights[at]!) ** 2
    this.#weights = next
    this.#rounds += 1
    const { convergenceThreshold, maxRounds } = this.#terms
    if (Math.sqrt(squares / next.length) < convergenceThreshold) this.#status = 'converged'
    else if (this.#rounds >= maxRounds) this.#status = 'finished'
  }
}
