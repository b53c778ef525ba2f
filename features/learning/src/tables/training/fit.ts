// Trains by steps of Adam (Kingma and Ba 2015) on the summed gradients of all sites. That is the same as
// training on the pooled rows, however unevenly they are spread. A linear model and small networks train side
// by side; the held-out rows choose one, which is then fitted on all rows.

import { createNetwork, layersOf } from '../../network.ts'
import { SeededRandom } from '../../seeded-random.ts'
import { shifted } from '../class-weights.ts'
import { inputsMax, noisyInputsMax, partsMax, weightsMax } from '../limits.ts'
import type { Layout, Sum } from '../questions.ts'
import { inputCount, withoutBins } from '../schema.ts'
import { type Activation, denseNetwork, type TableModel } from '../table-model.ts'
import type { Quality } from '../table-report.ts'
import { shapeOf } from './learner.ts'
import { clearGain, commonFigures, qualityOf, scoreLength } from './scores.ts'
import { isUnbiased } from './site-examples.ts'

/** The rows of all sites in one step. */
const stepRows = 4_096
/** Smaller tables take fewer, since each row still gets many passes. */
const fewStepRows = 1_024
/** Squares are for encrypted inference, where each unit costs much more. */
const hiddenUnits: Readonly<Record<Activation, number>> = { relu: 64, square: 16 }
const heldOutRowsMax = 20_000

/** How the rows of a training of this size are divided. */
export function divisionOf(rows: number, hasBudget: boolean): Omit<Layout, 'schema'> {
  // Noise weighs less beside more rows.
  const parts = Math.ceil(
    hasBudget ? rows / (16 * stepRows) : Math.max(rows / stepRows, Math.min(8, rows / fewStepRows)),
  )
  const heldOutShare = Math.min(hasBudget ? 0.1 : 0.2, heldOutRowsMax / rows)
  return { parts: Math.max(1, Math.min(partsMax, parts)), heldOutShare }
}

export interface FitPlan {
  readonly layout: Layout
  readonly rows: number
  readonly rounds: number
  readonly seed: number
  /** The noise with which one pass over all rows would use the rest of the budget. 0 without one. */
  readonly noise: number
  /** With `none`, only the linear model is trained. */
  readonly activation?: Activation | 'none' | undefined
}

/** A model in training, as JSON can hold it. */
export interface Candidate {
  readonly hidden: number
  /** ReLU if it is missing. */
  readonly activation?: Activation
  /** Whether it gets the bins of the schema as inputs. */
  readonly hasBins?: boolean
  /** An L1 penalty: the loss of all rows together grows by this times the sizes of the first layer's weights. */
  readonly sparsity?: number
  /** The loss of all rows together grows by half of this times the squares of the weights. */
  readonly decay: number
  readonly weights: number[]
  readonly means: number[]
  readonly squares: number[]
}

type CandidateKind = Omit<Candidate, 'means' | 'squares' | 'weights'>

/**
 * The models that train side by side. Bins are used only if they fit the limits, and not with the activations that
 * are meant for proofs and for encrypted inference.
 */
export function candidateKinds({
  layout,
  rows,
  noise,
  activation = 'relu',
}: FitPlan): CandidateKind[] {
  const linear = { hidden: 0, decay: 1 }
  if (activation === 'none') return [linear]
  if (noise > 0)
    return [
      { ...linear, hasBins: activation === 'relu' && inputCount(layout.schema) <= noisyInputsMax },
    ]
  const network = { hidden: hiddenUnits[activation], activation }
  const plain = [
    linear,
    ...(rows > 5 * stepRows ? [1] : [1, 0.03]).map((decay) => ({ ...network, decay })),
  ]
  const all = [
    linear,
    // For smooth relations, for sharp ones, and for noisy tables in which few inputs matter.
    { ...network, decay: 0.3, sparsity: 0.3 },
    { ...network, decay: 0.1, sparsity: 0.3, hasBins: true },
    { ...network, decay: 1, sparsity: 4, hasBins: true },
  ]
  const fits = inputCount(layout.schema) <= inputsMax && weightCount(layout, all) <= weightsMax
  return activation === 'relu' && fits ? all : plain
}

/** Unlike `parameterCount`, it also counts models beyond the limits. */
export function weightCount({ schema }: Layout, kinds: readonly CandidateKind[]): number {
  return kinds
    .map((kind) => shapeOf(schema, kind))
    .flatMap((shape) => shape.slice(1).map((units, at) => (shape[at]! + 1) * units))
    .reduce((sum, count) => sum + count, 0)
}

export function firstCandidates(plan: FitPlan): Candidate[] {
  return candidateKinds(plan).map((kind, at) => {
    const { weights } = createNetwork(
      shapeOf(plan.layout.schema, kind),
      new SeededRandom(plan.seed, at),
    )
    const zeros = () => Array.from(weights, () => 0)
    const first = kind.hidden === 0 ? zeros() : Array.from(weights, (weight) => weight / 2)
    return { ...kind, weights: first, means: zeros(), squares: zeros() }
  })
}

export class Fit {
  readonly #plan: FitPlan
  readonly #sum: Sum
  readonly #roundSteps: number
  readonly candidates: readonly Candidate[]

  constructor(plan: FitPlan, sum: Sum, candidates: readonly Candidate[] = firstCandidates(plan)) {
    const { layout, rounds, noise } = plan
    this.#plan = plan
    this.#sum = sum
    this.#roundSteps =
      noise > 0
        ? layout.parts * Math.ceil((isUnbiased(layout.schema) ? 20 : 4) / layout.parts)
        : Math.max(40, Math.ceil(layout.parts / rounds))
    this.candidates = candidates
  }

  /** Rounds count from 1. */
  async round(round: number): Promise<void> {
    const steps = this.#roundSteps
    const all = steps * this.#plan.rounds
    for (let step = (round - 1) * steps; step < round * steps; step += 1)
      await this.#step(this.candidates, { step, pace: falling(step / all), isAll: false })
  }

  /** The best model so far. With a budget, no score leaves a site, and there is only one model. */
  async choose(): Promise<{ readonly chosen: Candidate; readonly quality: Quality | undefined }> {
    const { candidates } = this
    const { layout, noise } = this.#plan
    if (noise > 0) return { chosen: candidates[0]!, quality: undefined }
    const length = scoreLength(layout.schema.target)
    const sums = await this.#sum(
      { kind: 'scores', ...asked(candidates) },
      length * candidates.length,
    )
    const common = <Figures>(at: number, figuresOf: (score: Float64Array) => Figures) => {
      const ofSite = (_: unknown, site: number) =>
        figuresOf(sums.subarray((site * candidates.length + at) * length).subarray(0, length))
      return commonFigures(Array.from({ length: sums.length / length / candidates.length }, ofSite))
    }
    const gains = candidates.map((_, at) => (at === 0 ? 0 : common(at, clearGain) || 0))
    const best = gains.indexOf(Math.max(...gains))
    const quality = common(best, (score) => qualityOf(score, layout.schema.target))
    return { chosen: candidates[best]!, quality }
  }

  /** Lets a copy learn from the held-out rows too, unless there is a budget. */
  async finish(chosen: Candidate): Promise<TableModel> {
    const { layout, noise, rounds } = this.#plan
    const copy = structuredClone(chosen)
    const steps = noise > 0 ? 0 : 100
    for (let at = 0; at < steps; at += 1) {
      const step = rounds * this.#roundSteps + at
      await this.#step([copy], { step, pace: falling(at / steps) / 2, isAll: true })
    }
    const { activation = 'relu', hasBins } = copy
    const schema = hasBins ? layout.schema : withoutBins(layout.schema)
    const weights = shifted(Float32Array.from(copy.weights), schema.target, 1)
    return { schema, network: denseNetwork({ shape: shapeOf(schema, copy), activation }, weights) }
  }

  async #step(
    candidates: readonly Candidate[],
    {
      step,
      pace,
      isAll,
    }: { readonly step: number; readonly pace: number; readonly isAll: boolean },
  ): Promise<void> {
    const { layout, rows, rounds, noise } = this.#plan
    const passes = this.#roundSteps / layout.parts
    const question = {
      kind: 'gradients',
      ...asked(candidates),
      part: step % layout.parts,
      isAll,
      ...(noise > 0 && { noise: noise * Math.sqrt(passes * rounds), passes }),
    } as const
    const sum = await this.#sum({ ...question, kind: 'gradients' }, question.numbers.length + 1)
    const count = Math.max(1, noise > 0 ? rows / layout.parts : sum.at(-1)!)
    const [young, youngSquares] = [1 - 0.9 ** (step + 1), 1 - 0.99 ** (step + 1)]
    let from = 0
    for (const candidate of candidates) {
      const { hidden, decay, sparsity = 0, weights, means, squares } = candidate
      const rate = pace * (hidden === 0 ? 0.1 : candidate.hasBins ? 0.02 : 0.03)
      for (const { matrixAt, biasAt, outputs } of layersOf(shapeOf(layout.schema, candidate)))
        for (let at = matrixAt; at < biasAt + outputs; at += 1) {
          const gradient =
            sum[from + at]! / count + (at < biasAt ? (decay * weights[at]!) / rows : 0)
          means[at] = 0.9 * means[at]! + 0.1 * gradient
          squares[at] = 0.99 * squares[at]! + 0.01 * gradient * gradient
          const size = Math.sqrt(squares[at]! / youngSquares) + 1e-6
          const moved = weights[at]! - (rate * means[at]!) / young / size
          const shrink = matrixAt === 0 && at < biasAt ? (rate * sparsity) / rows / size : 0
          // Subnormal numbers would slow the products down.
          weights[at] = Math.abs(moved) > shrink + 1e-12 ? moved - Math.sign(moved) * shrink : 0
        }
      from += weights.length
    }
  }
}

/** The part of a question that names networks. */
export function asked(
  candidates: readonly Pick<Candidate, 'activation' | 'hasBins' | 'hidden' | 'weights'>[],
): {
  readonly hidden: string
  readonly numbers: Float64Array
} {
  const numbers = new Float64Array(candidates.reduce((sum, { weights }) => sum + weights.length, 0))
  let at = 0
  for (const { weights } of candidates) {
    numbers.set(weights, at)
    at += weights.length
  }
  return {
    hidden: candidates
      .map(
        ({ hidden, activation, hasBins }) =>
          `${hidden}${hasBins ? 'b' : activation === 'square' ? 's' : ''}`,
      )
      .join(),
    numbers,
  }
}

function falling(share: number): number {
  return (1 + Math.cos(Math.PI * share)) / 2
}
