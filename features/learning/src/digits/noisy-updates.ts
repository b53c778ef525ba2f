// Rounds in which the coordinator sees the gradients of the workers and adds all of the noise. The network and
// everything that is computed with it then hide the examples from all others.

import { err, ok, type Random } from '@myelin/base'
import { GaussianNoise } from '../privacy/gaussian-noise.ts'
import { NoisyDescent } from '../privacy/noisy-descent.ts'
import type { ClippedGradient } from '../privacy/summed-gradients.ts'
import { countedGradient, exampleReach, readCounted } from '../privacy/summed-gradients.ts'
import { TreeNoise } from '../privacy/tree-noise.ts'
import { roundsOfTree, type SwarmPlan, swarmModel } from './plan.ts'
import type { UpdateCollector } from './update-collector.ts'

/** How an update holds the 64-bit sums of its gradients. */
export const sumEncoding = 'float64'

/** Writes a gradient for a coordinator. */
export function encodeSum(gradient: ClippedGradient, examples: number, clip: number): Uint8Array {
  const values = countedGradient(gradient, examples, clip)
  const view = new DataView(new ArrayBuffer(8 * values.length))
  for (const [at, value] of values.entries()) view.setFloat64(8 * at, value, true)
  return new Uint8Array(view.buffer)
}

/** Keeps what the rounds of one training have in common. */
export class NoisyUpdates {
  readonly #plan: SwarmPlan
  readonly #random: Random
  readonly #descent: NoisyDescent
  #tree: TreeNoise | undefined

  constructor(plan: SwarmPlan, random: Random) {
    this.#plan = plan
    this.#random = random
    this.#descent = new NoisyDescent(plan)
  }

  /** The norm at which the gradients of the next round are cut off. */
  get clip(): number {
    return this.#descent.clip
  }

  /** Collects the gradients of a round. No worker may count for more than `examplesMax`. */
  open(round: number, before: Float32Array, examplesMax: number): UpdateCollector {
    const sum = new Float64Array(before.length + 1)
    let all = 0
    return {
      parameters: {},
      read: ({ model, kind, encoding, data, examples }) => {
        if (model !== swarmModel || kind !== 'gradients' || encoding !== sumEncoding)
          return err('the update is of another kind or for another model')
        if (data.length !== 8 * sum.length) return err('update_length_mismatch')
        if (examples < 1 || examples > examplesMax) return err('update_examples_invalid')
        const view = new DataView(data.buffer, data.byteOffset, data.byteLength)
        const values = sum.map((_, at) => view.getFloat64(8 * at, true))
        const squares = values.reduce((total, value) => total + value * value, 0)
        if (!Number.isFinite(squares)) return err('update_not_finite')
        // No example may reach further, but the sum is rounded.
        if (Math.sqrt(squares) > 1.000001 * exampleReach * examples)
          return err('update_norm_excessive')
        const count = () => {
          all += examples
          for (let at = 0; at < sum.length; at += 1) sum[at]! += values[at]!
        }
        return ok({ count })
      },
      finish: () => {
        const noise = this.#noise(round, sum.length)
        const noisy = sum.map((value, at) => value + noise[at]!)
        return this.#descent.step(round, before, readCounted(noisy, all, this.clip))
      },
    }
  }

  /** The noise in units of the limit for one example. */
  #noise(round: number, length: number): Float64Array {
    const { privacy, rounds, epochs } = this.#plan
    const deviation = (privacy?.noise ?? 0) * exampleReach
    if (privacy?.noiseBy !== 'tree') {
      const normal = new GaussianNoise(this.#random)
      return Float64Array.from({ length }, () => deviation * normal.next())
    }
    // Each epoch has a tree of its own, since all examples count in it again.
    if (this.#tree === undefined || round % roundsOfTree(rounds, epochs) === 0)
      this.#tree = new TreeNoise(this.#random, length)
    return this.#tree.next().map((value) => deviation * value)
  }
}
