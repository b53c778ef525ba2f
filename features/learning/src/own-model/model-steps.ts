// The two steps of a round, in plain sight or as masked sums.

import { err, ok, type Result } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { aggregationMembersMin } from '../limits.ts'
import { fromFixedPoint } from '../secure-aggregation/fixed-point.ts'
import { changeWidth, metricWidth } from './hiding.ts'
import { HeldResults } from './masked-sum.ts'
import { MetricMeans } from './metric-means.ts'
import { countOf, type Tensors, theTensor } from './model.ts'
import { ModelAverage } from './model-average.ts'
import { changeFromWords, withChange } from './model-change.ts'
import type { ModelPlan } from './model-events.ts'
import type { ModelStep } from './model-step.ts'
import type { ModelWorkers } from './model-workers.ts'

export interface Trained {
  readonly step: ModelStep
  /** The fault completes "round 3 …". */
  readonly average: Result<ModelAverage, string>
}

export class ModelSteps {
  readonly #workers: ModelWorkers
  readonly #plan: ModelPlan
  readonly #means = new MetricMeans()

  constructor(workers: ModelWorkers, plan: ModelPlan) {
    this.#workers = workers
    this.#plan = plan
  }

  async train(round: number, model: Tensors, keepPayment: () => void): Promise<Trained> {
    if (this.#plan.isPrivate === true) return await this.#trainMasked(round, model, keepPayment)
    const average = new ModelAverage(model, this.#plan.rule)
    const step = await this.#workers.step(round, model, average)
    return { step, average: average.updates === 0 ? err('gave no usable update') : ok(average) }
  }

  /** With a budget there is no step, since a measurement would have no noise. */
  async measure(round: number, model: Tensors) {
    if (this.#plan.privacy !== undefined) return { step: undefined, metrics: {} }
    if (this.#plan.isPrivate === true) return await this.#measureMasked(round, model)
    const step = await this.#workers.step(round, model, this.#means)
    return { step, metrics: this.#means.finish() }
  }

  async #trainMasked(round: number, model: Tensors, keepPayment: () => void) {
    const step = await this.#workers.step(round, model, new HeldResults('train'))
    const tooFew = { step, average: err('has too few updates for a masked sum') }
    if (step.counted.size < aggregationMembersMin) {
      keepPayment()
      return tooFew
    }
    const { privacy: budget } = this.#plan
    const weights = countOf(model)
    const sum = await this.#workers.sum(step, weights + 1, changeWidth(weights))
    const spoiled = (how: string) => ({ step, average: err(`gave a spoiled sum (${how})`) })
    if (!sum.ok) return sum.fault === 'members_too_few' ? tooFew : spoiled(sum.fault)
    const change = changeFromWords(sum.value, model)
    const examples = change.at(-1)!
    const most = budget === undefined ? Number.MAX_SAFE_INTEGER : step.counted.size
    if (!(Number.isInteger(examples) && examples >= step.counted.size && examples <= most))
      return spoiled('its number of examples is impossible')
    const { tensors, beyond } = withChange(model, change)
    // Only noise can carry an honest mean beyond the range of its type.
    if (beyond !== undefined && budget === undefined)
      return spoiled(`${theTensor(beyond)} is beyond its type`)
    const average = new ModelAverage(model, undefined)
    average.add(tensors, 1)
    return { step, average: ok(average) }
  }

  async #measureMasked(round: number, model: Tensors) {
    const held = new HeldResults('evaluate')
    const step = await this.#workers.step(round, model, held)
    const { names } = held
    if (names.length === 0) return { step, metrics: {} }
    const sum = await this.#workers.sum(step, 2 * names.length, metricWidth, names)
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
