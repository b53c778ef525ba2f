// The two steps of a round, in plain sight or as masked sums.

import { withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { LearningError } from '../errors.ts'
import { aggregationMembersMin } from '../limits.ts'
import type { Member } from '../rounds/roster.ts'
import { fromFixedPoint } from '../secure-aggregation/fixed-point.ts'
import { inTurns } from '../secure-aggregation/long-work.ts'
import { UnnamedFiles } from '../transfer/unnamed-file.ts'
import { changeWidth, metricWidth } from './hiding.ts'
import { HeldResults } from './masked-sum.ts'
import { MetricMeans } from './metric-means.ts'
import { countOf, theTensor } from './model.ts'
import { hidesWorkers } from './model-budget.ts'
import { examplesOfSum, withSum } from './model-change.ts'
import type { ModelCoordinatorOptions, ModelPlan } from './model-events.ts'
import type { ModelStep } from './model-step.ts'
import type { ModelWorkers, RoundInput } from './model-workers.ts'
import { type LastSum, narrowLength, readNarrowSum, unitFor } from './narrow-sum.ts'
import { RoundUpdates, type WorkerUpdate } from './round-updates.ts'
import type { Figures } from './site-figures.ts'

type StepsOptions = Pick<ModelCoordinatorOptions, 'plan' | 'folder' | 'clock' | 'signal'> & {
  readonly aggregate?: Aggregate
}

/** Makes the next weights in place of the mean. `updates` are good until it resolves. */
export type Aggregate = (
  input: Pick<RoundInput, 'round' | 'model'>,
  updates: readonly (WorkerUpdate & { readonly name?: string | undefined })[],
) => Promise<Uint8Array>

type Sites = ReadonlyMap<AgentId, Figures>

export interface Trained {
  readonly step: ModelStep
  /** Why the model has stayed as it was. It completes "round 3 …". */
  readonly fault?: string
  readonly loss?: number | undefined
  readonly sites?: Sites
}

export interface Measured {
  readonly step?: ModelStep
  readonly metrics: Readonly<Record<string, number>>
  readonly sites?: Sites
}

export class ModelSteps implements AsyncDisposable {
  readonly #workers: ModelWorkers
  readonly #plan: ModelPlan
  readonly #options: StepsOptions
  readonly #disk: UnnamedFiles
  readonly #means = new MetricMeans()
  /** A sum of 32 bits is scaled by the examples of the round before, so it needs the workers of that round. */
  lastSum: LastSum | undefined

  constructor(workers: ModelWorkers, options: StepsOptions) {
    this.#workers = workers
    this.#plan = options.plan
    this.#options = options
    this.#disk = new UnnamedFiles(options.folder)
  }

  /** Moves the model on, unless the result has a fault. With masks, it calls `pay` before a result can leave a worker. */
  async train(input: RoundInput, pay: () => Promise<void>): Promise<Trained> {
    if (this.#plan.isPrivate === true) return await this.#trainMasked(input, pay)
    await using updates = new RoundUpdates(this.#disk)
    const step = await this.#workers.step(input, updates)
    const fault = step.counted.size === 0 ? 'gave no usable update' : this.#lackOf(step)
    if (fault !== undefined) return { step, fault }
    await this.#combine(input, updates.counted)
    const isSilent = hidesWorkers(this.#plan.privacy)
    return { step, loss: updates.loss, ...(!isSilent && { sites: updates.sites }) }
  }

  async measure(input: RoundInput): Promise<Measured> {
    if (this.#plan.isPrivate === true) return await this.#measureMasked(input)
    const step = await this.#workers.step(input, this.#means)
    return { step, sites: this.#means.sites, metrics: this.#means.finish() }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#disk[Symbol.asyncDispose]()
  }

  async #combine(input: RoundInput, updates: readonly WorkerUpdate[], memory?: ArrayBuffer) {
    const { aggregate, clock, signal } = this.#options
    if (aggregate === undefined) return await input.model.combine(updates, memory)
    const { roster } = this.#workers
    const named = updates.map((one) => ({
      ...one,
      name: one.worker && roster.find(one.worker)?.name,
    }))
    const update = await withDeadline(aggregate(input, named), {
      clock,
      signal,
      what: 'the aggregation',
    })
    const own = { update, examples: 1 }
    const verdict = await input.model.check(own)
    if ('reason' in verdict) {
      const message = `the aggregation of round ${input.round} gave no usable weights: ${verdict.detail}`
      throw new LearningError('LEARNING_WEIGHTS_INVALID', message)
    }
    await input.model.combine([own])
  }

  #lackOf({ counted: { size } }: ModelStep): string | undefined {
    const { quorum = 1 } = this.#plan
    return size < quorum ? `has only ${size} of the ${quorum} updates of its quorum` : undefined
  }

  async #trainMasked(input: RoundInput, pay: () => Promise<void>): Promise<Trained> {
    const model = input.model.trained
    const isKnown = ({ agent }: Member) => this.lastSum?.workers.includes(agent)
    const sumUnit = this.#workers.roster.present.every(isKnown) ? this.lastSum?.unit : undefined
    const values = { ...input.values, ...(sumUnit && { sumUnit }) }
    const step = await this.#workers.step({ ...input, values }, new HeldResults('train'))
    const tooFew = { step, fault: 'has too few updates for a masked sum' }
    const lack = step.counted.size < aggregationMembersMin ? tooFew.fault : this.#lackOf(step)
    if (lack !== undefined) return { step, fault: lack }
    const isNoisy = hidesWorkers(this.#plan.privacy)
    const weights = countOf(model)
    const [length, width] = sumUnit ? [narrowLength(model), 1] : [weights + 1, changeWidth(weights)]
    const sum = await this.#workers.sum(input.model, step, length, width, { pay })
    const spoiled = (how: string) => ({ step, fault: `gave a spoiled sum (${how})` })
    if (!sum.ok) return sum.fault === 'members_too_few' ? tooFew : spoiled(sum.fault)
    const { examples, changed } = sumUnit
      ? readNarrowSum(model, sum.value, sumUnit)
      : { examples: examplesOfSum(sum.value, model), changed: withSum(model, sum.value) }
    const most = isNoisy ? step.counted.size : Number.MAX_SAFE_INTEGER
    if (!(Number.isInteger(examples) && examples >= step.counted.size && examples <= most))
      return spoiled('its number of examples is impossible')
    const { tensors, beyond } = await inTurns(changed, this.#options)
    // Only noise can carry an honest mean beyond the range of its type.
    if (beyond !== undefined && !isNoisy) return spoiled(`${theTensor(beyond)} is beyond its type`)
    const fault = this.#lackOf(step)
    if (fault !== undefined) return { step, fault }
    await this.#combine(input, [{ update: tensors, examples }], sum.value.buffer as ArrayBuffer)
    if (this.#plan.sumBits === 32)
      this.lastSum = { unit: unitFor(examples), workers: [...step.counted] }
    return { step }
  }

  async #measureMasked(input: RoundInput): Promise<Measured> {
    const held = new HeldResults('evaluate')
    const step = await this.#workers.step(input, held)
    const { names } = held
    if (names.length === 0) return { step, metrics: {} }
    const sum = await this.#workers.sum(input.model, step, 2 * names.length, metricWidth, { names })
    if (!sum.ok) {
      for (const worker of step.counted) step.reasons.set(worker, 'was in a sum that has failed')
      step.counted.clear()
      return { step, metrics: {} }
    }
    const numbers = fromFixedPoint(sum.value, metricWidth)
    const means = names.map((name, at) => [name, numbers[2 * at]! / numbers[2 * at + 1]!] as const)
    // The bounds on names hold for the sum as for one worker.
    this.#means.add('sum' as AgentId, { ...Object.fromEntries(means), examples: 1 })
    return { step, metrics: this.#means.finish() }
  }
}
