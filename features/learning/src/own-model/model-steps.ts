// The two steps of a round, in plain sight or as masked sums.

import { err, ok, type Result, withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { LearningError } from '../errors.ts'
import { areEnoughSums, groupsOf, maskedWorkersMin } from '../robust/groups.ts'
import type { SentUpdate } from '../rounds/events.ts'
import type { Member } from '../rounds/roster.ts'
import type { CollectedSum } from '../secure-aggregation/collect-sum.ts'
import { fromFixedPoint } from '../secure-aggregation/fixed-point.ts'
import { inTurns } from '../secure-aggregation/long-work.ts'
import { UnnamedFiles } from '../transfer/unnamed-file.ts'
import { changeWidth, metricWidth } from './hiding.ts'
import { HeldResults } from './masked-sum.ts'
import { MetricMeans } from './metric-means.ts'
import { countOf, type Tensors, theTensor } from './model.ts'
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
  /** The updates that went into the model. */
  readonly sent?: readonly SentUpdate[]
  readonly loss?: number | undefined
  readonly sites?: Sites
}

export interface Measured {
  readonly step?: ModelStep
  readonly metrics: Readonly<Record<string, number>>
  readonly sites?: Sites
}

/** The mean weights of the workers in one masked sum, in the memory of that sum. */
interface GroupMean extends CollectedSum {
  readonly update: Tensors
  readonly examples: number
}

const tooFew = 'has too few updates for a masked sum'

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
    const { sent, loss } = updates
    return { step, sent, loss, ...(!isSilent && { sites: updates.sites }) }
  }

  async measure(input: RoundInput): Promise<Measured> {
    if (this.#plan.isPrivate === true) return await this.#measureMasked(input)
    const step = await this.#workers.step(input, this.#means)
    return { step, sites: this.#means.sites, metrics: this.#means.finish() }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#disk[Symbol.asyncDispose]()
  }

  async #combine(input: RoundInput, updates: readonly WorkerUpdate[], memory?: ArrayBuffer[]) {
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
    const { rule } = this.#plan
    const lack = step.counted.size < maskedWorkersMin(rule) ? tooFew : this.#lackOf(step)
    if (lack !== undefined) return { step, fault: lack }
    const weights = countOf(model)
    const [length, width] = sumUnit ? [narrowLength(model), 1] : [weights + 1, changeWidth(weights)]
    const groups = groupsOf([...step.counted], rule)
    const sums = await this.#workers.sums(step, groups, { length, width, pay })
    const [means, faults] = [[] as GroupMean[], [] as string[]]
    for (const [at, sum] of sums.entries()) {
      const mean = sum.ok ? await this.#meanOf(model, sum.value, sumUnit) : sum
      if (mean.ok) {
        means.push(mean.value)
        continue
      }
      faults.push(mean.fault === 'members_too_few' ? tooFew : `gave a spoiled sum (${mean.fault})`)
      for (const worker of rule ? groups[at]! : [])
        step.leaveOut(worker, `was in a group that ${faults.at(-1)}`)
    }
    const spoiled = sums.filter((sum) => sum.ok).length - means.length
    const isEnough = areEnoughSums({ groups: groups.length, usable: means.length, spoiled }, rule)
    const fault = isEnough ? this.#lackOf(step) : faults[0]
    if (fault !== undefined) return { step, fault }
    const updates = means.map(({ update, examples }) => ({ update, examples }))
    await this.#combine(
      input,
      updates,
      means.map(({ sum }) => sum.buffer as ArrayBuffer),
    )
    if (this.#plan.sumBits === 32)
      this.lastSum = { unit: unitFor(means[0]!.examples), workers: [...step.counted] }
    return { step, sent: means.flatMap(({ sent }) => sent) }
  }

  async #meanOf(
    model: Tensors,
    collected: CollectedSum,
    sumUnit: number | undefined,
  ): Promise<Result<GroupMean, string>> {
    const { sum, sent } = collected
    const isNoisy = hidesWorkers(this.#plan.privacy)
    const { examples, changed } = sumUnit
      ? readNarrowSum(model, sum, sumUnit)
      : { examples: examplesOfSum(sum, model), changed: withSum(model, sum) }
    const most = isNoisy ? sent.length : Number.MAX_SAFE_INTEGER
    if (!(Number.isInteger(examples) && examples >= sent.length && examples <= most))
      return err('its number of examples is impossible')
    const { tensors: update, beyond } = await inTurns(changed, this.#options)
    // Only noise can carry an honest mean beyond the range of its type.
    if (beyond !== undefined && !isNoisy) return err(`${theTensor(beyond)} is beyond its type`)
    return ok({ ...collected, update, examples })
  }

  async #measureMasked(input: RoundInput): Promise<Measured> {
    const held = new HeldResults('evaluate')
    const step = await this.#workers.step(input, held)
    const { names } = held
    if (names.length === 0) return { step, metrics: {} }
    const terms = { length: 2 * names.length, width: metricWidth, names }
    const [sum] = await this.#workers.sums(step, [[...step.counted]], terms)
    if (sum?.ok !== true) {
      for (const worker of step.counted) step.leaveOut(worker, 'was in a sum that has failed')
      return { step, metrics: {} }
    }
    const numbers = fromFixedPoint(sum.value.sum, metricWidth)
    const means = names.map((name, at) => [name, numbers[2 * at]! / numbers[2 * at + 1]!] as const)
    // The bounds on names hold for the sum as for one worker.
    this.#means.add('sum' as AgentId, { ...Object.fromEntries(means), examples: 1 })
    return { step, metrics: this.#means.finish() }
  }
}
