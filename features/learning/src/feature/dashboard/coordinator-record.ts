// The record of `myelin swarm coordinate`. Coordinators that stand by for each other may share its folder: only the one
// that leads writes, and it goes on from what the one before has left.

import { mkdir } from 'node:fs/promises'
import { PoisoningMutex } from '@myelin/base'
import type { SwarmPlan } from '../../digits/plan.ts'
import type { SwarmOutcome } from '../../digits/swarm-coordinator.ts'
import type { Turn } from '../../rounds/events.ts'
import { givenOptions } from '../learn/learn-options.ts'
import { Recorder } from '../learn/recorder.ts'
import {
  enter,
  enterFailure,
  newRecord,
  readRecord,
  type TrainingRecord,
} from '../learn/training-record.ts'
import { progressFile } from '../names.ts'
import type { TrainingCoordinatorOptions } from '../swarm/coordinate-training.ts'
import type { CoordinatorLine } from '../swarm/events.ts'

export class CoordinatorRecord implements AsyncDisposable {
  readonly #folder: string
  readonly #options: TrainingCoordinatorOptions
  /** Workers may have connected before this coordinator leads. */
  readonly #connected = new Map<string, CoordinatorLine>()
  #plan: SwarmPlan | undefined
  #recorder: Recorder | undefined
  /** What is heard while the earlier record is being read waits here. */
  readonly #mutex = new PoisoningMutex()

  constructor(folder: string, options: TrainingCoordinatorOptions) {
    this.#folder = folder
    this.#options = options
  }

  async open(plan: SwarmPlan): Promise<void> {
    this.#plan = plan
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    if ((this.#options.standbys ?? this.#options.join) === undefined) await this.#lead()
  }

  hear(line: CoordinatorLine): void {
    void this.#mutex.run(() => this.#enter(line))
  }

  fail(error: unknown): void {
    void this.#mutex.run(() => this.#recorder && enterFailure(this.#recorder.record, error))
  }

  onTurn(turn: Turn): void {
    void this.#mutex.run(() => this.#recorder?.onTurn(turn))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mutex.settled()
    await this.#recorder?.[Symbol.asyncDispose]()
  }

  async #enter(line: CoordinatorLine): Promise<void> {
    const event = line.event === 'swarm' ? line.swarm : undefined
    if (line.event === 'connected') this.#connected.set(line.agent, line)
    if (event?.kind === 'leading') await this.#lead()
    if (event?.kind === 'standing-by') {
      this.#recorder?.abandon()
      this.#recorder = undefined
    }
    if (this.#recorder === undefined) return
    const { record } = this.#recorder
    // Without a checkpoint, the training begins anew.
    if (event?.kind === 'round-started')
      record.results = record.results.filter(({ round }) => round < event.round)
    if (line.event === 'finished') enterOutcome(record, line.outcome)
    this.#recorder.hear(line)
  }

  async #lead(): Promise<void> {
    const { rounds, workers: wanted } = this.#plan as SwarmPlan
    const stored = await readRecord(this.#folder, progressFile).catch(() => undefined)
    const before = stored?.site === undefined && stored?.rounds === rounds ? stored : undefined
    const terms = { options: givenOptions(this.#options), rounds, wanted }
    const record = newRecord(terms, before)
    this.#recorder = new Recorder(record, this.#folder, progressFile)
    // This gives them their names. Each is there again when it registers.
    for (const line of this.#connected.values()) enter(record, line)
  }
}

/** It has the rounds that other coordinators have led, too. */
export function enterOutcome(record: TrainingRecord, { rounds }: SwarmOutcome): void {
  const known = new Map(record.results.map((result) => [result.round, result]))
  record.state = 'ended'
  record.results = rounds.map(({ round, accuracy, bytes }) => ({
    endedMs: Date.now(),
    ...known.get(round),
    round,
    bytes,
    metrics: { accuracy },
  }))
}
