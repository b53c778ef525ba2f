// How a gradient changes the weights. Both rules make the same steps as those of PyTorch with the same names.

import type { StepRates } from '../layer-kernels.ts'

export const optimisers = ['sgd', 'adamw'] as const

/** The name of an optimiser. */
export type OptimiserName = (typeof optimisers)[number]

/** Changes the weights by a gradient. It remembers earlier ones. */
export type Optimiser = (weights: Float32Array, gradient: Float32Array) => void

/** Loshchilov and Hutter 2019, "Decoupled Weight Decay Regularization", with the values of PyTorch. */
const adam = { momentum: 0.9, squaresMomentum: 0.999, epsilon: 1e-8, decay: 0.01 } as const

/** `momentum` counts only for SGD. */
export function openOptimiser(name: OptimiserName, rates: StepRates, length: number): Optimiser {
  return name === 'sgd' ? sgd(rates, length) : adamw(rates.learningRate, length)
}

function sgd({ learningRate, momentum }: StepRates, length: number): Optimiser {
  const velocity = new Float32Array(momentum === 0 ? 0 : length)
  if (momentum === 0)
    return (weights, gradient) => {
      for (let at = 0; at < length; at += 1) weights[at]! -= learningRate * gradient[at]!
    }
  return (weights, gradient) => {
    for (let at = 0; at < length; at += 1) {
      const now = momentum * velocity[at]! + gradient[at]!
      velocity[at] = now
      weights[at]! -= learningRate * now
    }
  }
}

function adamw(learningRate: number, length: number): Optimiser {
  const { momentum, squaresMomentum, epsilon, decay } = adam
  const means = new Float32Array(length)
  const squares = new Float32Array(length)
  let steps = 0
  return (weights, gradient) => {
    steps += 1
    // The first means begin at zero, and would be too small.
    const rate = learningRate / (1 - momentum ** steps)
    const scale = 1 / Math.sqrt(1 - squaresMomentum ** steps)
    for (let at = 0; at < length; at += 1) {
      const now = gradient[at]!
      const mean = momentum * means[at]! + (1 - momentum) * now
      const square = squaresMomentum * squares[at]! + (1 - squaresMomentum) * now * now
      means[at] = mean
      squares[at] = square
      const kept = weights[at]! * (1 - learningRate * decay)
      weights[at] = kept - (rate * mean) / (Math.sqrt(square) * scale + epsilon)
    }
  }
}
