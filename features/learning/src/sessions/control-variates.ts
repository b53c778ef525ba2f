// SCAFFOLD (Karimireddy et al. 2020, "Stochastic Controlled Averaging for Federated Learning", option II). Workers with
// different data pull the weights in different directions. So each one corrects its gradients by the difference
// between the mean direction of all and its own.
//
// In the paper, workers remember their directions. Here the coordinator does, since it can compute them from what a
// worker gets and sends. So any worker can take over the task of another one.

import { demand } from '../errors.ts'
import { networkParametersMax } from '../limits.ts'

/** How a worker has changed the weights. */
export interface LocalSteps {
  readonly before: Float32Array
  readonly after: Float32Array
  /** The number of steps times their learning rate. */
  readonly pace: number
}

/** Follows the directions in which the parts of a training pull. */
export class ControlVariates {
  /** The number of all parts, whether they take part in a round or not. */
  count: number
  readonly #sum: Float32Array
  readonly #own = new Map<string, Float32Array>()
  readonly #corrections = new Map<string, Float32Array>()

  constructor(count: number, length: number) {
    const isPossible = 2 * length <= networkParametersMax
    const mend = `scaffold sends the weights twice; use a network of at most ${networkParametersMax / 2}`
    demand(isPossible, 'LEARNING_OPTION_INVALID', mend)
    this.count = count
    this.#sum = new Float32Array(length)
  }

  /** Returns what a part has to add to each of its gradients in this round. */
  correctionFor(part: string): Float32Array {
    const own = this.#own.get(part)
    const correction = this.#sum.map((sum, at) => sum / this.count - (own?.[at] ?? 0))
    this.#corrections.set(part, correction)
    return correction
  }

  /** Learns from an update for which `correctionFor` has been called. Others change nothing. */
  learn(part: string, { before, after, pace }: LocalSteps): void {
    const correction = this.#corrections.get(part)
    if (correction === undefined) return
    this.#corrections.delete(part)
    const old = this.#own.get(part)
    const now = correction.map((one, at) => (before[at]! - after[at]!) / pace - one)
    for (let at = 0; at < now.length; at += 1) this.#sum[at]! += now[at]! - (old?.[at] ?? 0)
    this.#own.set(part, now)
  }
}
