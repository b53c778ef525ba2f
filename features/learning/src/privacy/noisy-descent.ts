// What the coordinator does with noisy gradients: steps with momentum, in which much of the noise cancels out.

import { taskClipMin, taskNoiseMax } from '../limits.ts'

/** How fast the limit for gradients follows, and the share of the examples that should lie below it. */
const clipRate = 0.2
const clipQuantile = 0.5

/** The parts of a plan that matter here. */
export interface DescentPlan {
  readonly learningRate: number
  readonly learningRateDecay: number
  readonly momentum: number
  readonly privacy?: { readonly clip: number; readonly isClipAdaptive?: true }
}

/** The mean gradient of all examples, and the share of them that were not cut off. */
export interface NoisyStep {
  readonly gradient: Float32Array | Float64Array
  readonly shortShare: number
}

/** Moves the global weights after each round. */
export class NoisyDescent {
  readonly #plan: DescentPlan
  #clip: number
  #velocity = new Float64Array(0)

  constructor(plan: DescentPlan) {
    this.#plan = plan
    this.#clip = plan.privacy?.clip ?? 1
  }

  /** The norm at which the gradients of the next round are cut off. */
  get clip(): number {
    return this.#clip
  }

  /** Returns the next global weights, in new memory. Rounds count from 0. */
  step(round: number, weights: Float32Array, noisy: NoisyStep): Float32Array {
    const { gradient, shortShare } = noisy
    const { learningRate, learningRateDecay, momentum, privacy } = this.#plan
    const rate = learningRate * learningRateDecay ** round
    if (this.#velocity.length !== weights.length) this.#velocity = new Float64Array(weights.length)
    const next = weights.map((weight, at) => {
      const velocity = momentum * this.#velocity[at]! + gradient[at]!
      this.#velocity[at] = velocity
      return weight - rate * velocity
    })
    if (privacy?.isClipAdaptive === true) {
      const share = Math.min(1, Math.max(0, shortShare))
      // The share is the word of the workers, which must not lead to a task that all of them refuse.
      const clip = this.#clip * Math.exp(-clipRate * (share - clipQuantile))
      this.#clip = Math.min(taskNoiseMax, Math.max(taskClipMin, clip))
    }
    return next
  }
}
