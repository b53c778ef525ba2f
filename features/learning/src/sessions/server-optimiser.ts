// What the coordinator makes of the mean of a round. FedAvg takes it as it is. The others treat the change
// as a gradient, and remember earlier ones (Hsu et al. 2019 for FedAvgM; Douillard et al. 2023, "DiLoCo:
// Distributed Low-Communication Training of Language Models"; Reddi et al. 2021, "Adaptive Federated
// Optimization", algorithm 2, for the rest). SCAFFOLD and FedBuff change how workers get there, and take the
// mean as FedAvg does.

import { demand } from '../errors.ts'

export const strategies = [
  'fedavg',
  'fedavgm',
  'fedadagrad',
  'fedadam',
  'fedyogi',
  'scaffold',
  'fedbuff',
  'diloco',
] as const

/** The name of a strategy. */
export type Strategy = (typeof strategies)[number]

interface Rates {
  /** How far a step goes. */
  readonly rate: number
  /** How much of the earlier changes stays. */
  readonly momentum: number
  /** Whether a step looks ahead to where the momentum will lead (Nesterov 1983). */
  readonly looksAhead?: true
}

const rates: Readonly<Record<Strategy, Rates>> = {
  fedavg: { rate: 1, momentum: 0 },
  fedavgm: { rate: 1, momentum: 0.5 },
  fedadagrad: { rate: 0.02, momentum: 0 },
  fedadam: { rate: 0.01, momentum: 0.9 },
  fedyogi: { rate: 0.01, momentum: 0.9 },
  scaffold: { rate: 1, momentum: 0 },
  fedbuff: { rate: 1, momentum: 0 },
  diloco: { rate: 0.7, momentum: 0.9, looksAhead: true },
}
/** How much of the earlier squares stays, and what keeps small ones from dominating. */
const squaresMomentum = 0.99
const adaptivity = 1e-3

type Square = (square: number, change: number) => number

/** How each adaptive strategy follows the squares of the changes. */
const squareOf: Readonly<Partial<Record<Strategy, Square>>> = {
  fedadagrad: (square, change) => square + change * change,
  fedadam: (square, change) => squaresMomentum * square + (1 - squaresMomentum) * change * change,
  fedyogi: (square, change) => {
    const now = change * change
    return square - (1 - squaresMomentum) * now * Math.sign(square - now)
  },
}

/** Options of `ServerOptimiser`. */
export interface ServerOptimiserOptions {
  readonly strategy: Strategy
  /** The learning rate of the server, instead of the one that fits most trainings. */
  readonly rate?: number
}

/** What an optimiser remembers of earlier rounds. Both are empty before the first one. */
export interface OptimiserMemory {
  readonly velocity: Float64Array
  readonly squares: Float64Array
}

/** Moves the global weights after each round. */
export class ServerOptimiser {
  readonly #strategy: Strategy
  readonly #rates: Rates
  #velocity = new Float64Array(0)
  #squares = new Float64Array(0)

  constructor({ strategy, rate = rates[strategy].rate }: ServerOptimiserOptions) {
    demand(rate > 0, 'LEARNING_OPTION_INVALID', `the rate is ${rate}; use a number above 0`)
    this.#strategy = strategy
    this.#rates = { ...rates[strategy], rate }
  }

  /** What the optimiser remembers. The getter lends its arrays, and the setter copies them. */
  get memory(): OptimiserMemory {
    return { velocity: this.#velocity, squares: this.#squares }
  }

  set memory({ velocity, squares }: OptimiserMemory) {
    this.#velocity = velocity.slice()
    this.#squares = squares.slice()
  }

  /** Returns the next global weights, in new memory. `mean` is that of the updated weights. */
  step<Values extends Float32Array | Float64Array>(weights: Values, mean: Values): Values {
    const { rate, momentum, looksAhead = false } = this.#rates
    const square = squareOf[this.#strategy]
    if (this.#velocity.length !== weights.length) {
      this.#velocity = new Float64Array(weights.length)
      this.#squares = new Float64Array(weights.length).fill(adaptivity * adaptivity)
    }
    return weights.map((weight, at) => {
      const change = mean[at]! - weight
      // The adaptive strategies average the changes, and the others add them up.
      const share = square === undefined ? 1 : 1 - momentum
      const velocity = momentum * this.#velocity[at]! + share * change
      this.#velocity[at] = velocity
      if (square === undefined)
        return weight + rate * (looksAhead ? change + momentum * velocity : velocity)
      const squares = square(this.#squares[at]!, change)
      this.#squares[at] = squares
      return weight + (rate * velocity) / (Math.sqrt(squares) + adaptivity)
    }) as Values
  }
}
