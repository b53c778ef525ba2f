// Trains by steps of Adam (Kingma and Ba 2015) on the summed gradients of all sites. That is the same as
// training on the pooled rows, however unevenly they are spread. A linear model and small networks train side
// by side; the held-out rows choose one, which is then fitted on all rows.

import { createNetwork, layersOf, type Network } from '../../network.ts'
import { SeededRandom } from '../../seeded-random.ts'
import { type Activation, denseNetwork } from '../table-model.ts'
import type { Quality } from '../table-report.ts'
import { shapeOf } from './learner.ts'
import { type Layout, partsMax, type Sum } from './questions.ts'
import { clearGain, qualityOf, scoreLength } from './scores.ts'

/** The rows of all sites in one step. */
const stepRows = 4_096
/** Squares are for encrypted inference, where each unit costs much more. */
const hiddenUnits: Readonly<Record<Activation, number>> = { relu: 64, square: 16 }
const heldOutRowsMax = 20_000

/** How the rows of a training of this size are divided. */
export function divisionOf(rows: number, hasBudget: boolean): Omit<Layout, 'schema'> {
  // Noise weighs less beside more rows.
  const parts = Math.ceil(rows / (hasBudget ? 16 * stepRows : stepRows))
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
  /** The loss of all rows together grows by half of this times the squares of the weights. */
  readonly decay: number
  readonly weights: number[]
  readonly means: number[]
  readonly squares: number[]
}

export function firstCandidates(plan: FitPlan): Candidate[] {
  const { layout, rows, seed, noise, activation = 'relu' } = plan
  const decays = noise > 0 ? [] : rows > 5 * stepRows ? [1] : [1, 0.03]
  const kinds = [
    { hidden: 0, decay: 1 },
    ...(activation === 'none'
      ? []
      : decays.map((decay) => ({ hidden: hiddenUnits[activation], activation, decay }))),
  ]
  return kinds.map((kind, at) => {
    const { weights } = createNetwork(
      shapeOf(layout.schema, kind.hidden),
      new SeededRandom(seed, at),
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
        ? layout.parts * Math.ceil(4 / layout.parts)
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
    const scores = candidates.map((_, at) => sums.subarray(at * length, (at + 1) * length))
    const gains = scores.map((score, at) => (at === 0 ? 0 : clearGain(score) || 0))
    const best = gains.indexOf(Math.max(...gains))
    return { chosen: candidates[best]!, quality: qualityOf(scores[best]!, layout.schema.target) }
  }

  /** Lets a copy learn from the held-out rows too, unless there is a budget. */
  async finish(chosen: Candidate): Promise<Network> {
    const { layout, noise, rounds } = this.#plan
    const copy = structuredClone(chosen)
    const steps = noise > 0 ? 0 : 100
    for (let at = 0; at < steps; at += 1) {
      const step = rounds * this.#roundSteps + at
      await this.#step([copy], { step, pace: falling(at / steps) / 2, isAll: true })
    }
    const { hidden, activation = 'relu', weights } = copy
    return denseNetwork(
      { shape: shapeOf(layout.schema, hidden), activation },
      Float32Array.from(weights),
    )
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
    for (const { hidden, decay, weights, means, squares } of candidates) {
      const rate = pace * (hidden === 0 ? 0.1 : 0.03)
      for (const { matrixAt, biasAt, outputs } of layersOf(shapeOf(layout.schema, hidden)))
        for (let at = matrixAt; at < biasAt + outputs; at += 1) {
          const gradient =
            sum[from + at]! / count + (at < biasAt ? (decay * weights[at]!) / rows : 0)
          means[at] = 0.9 * means[at]! + 0.1 * gradient
          squares[at] = 0.99 * squares[at]! + 0.01 * gradient * gradient
          weights[at]! -=
            (rate * means[at]!) / young / (Math.sqrt(squares[at]! / youngSquares) + 1e-6)
        }
      from += weights.length
    }
  }
}

/** The part of a question that names networks. */
export function asked(
  candidates: readonly Pick<Candidate, 'activation' | 'hidden' | 'weights'>[],
): {
  readonly hidden: string
  readonly numbers: Float64Array
} {
  return {
    hidden: candidates
      .map(({ hidden, activation }) => `${hidden}${activation === 'square' ? 's' : ''}`)
      .join(),
    numbers: Float64Array.from(candidates.flatMap(({ weights }) => weights)),
  }
}

function falling(share: number): number {
  return (1 + Math.cos(Math.PI * share)) / 2
}
