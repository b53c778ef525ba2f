// How many examples a second a network with convolutions learns from, on each backend.

import {
  type Backend,
  createNetwork,
  generateDigits,
  jaxBackend,
  models,
  plainBackend,
  SeededRandom,
  train,
  vectorBackend,
} from '@myelin/learning'

const batchSize = 32
const digits = generateDigits({ seed: 1, count: 20 * batchSize })

/** All backends. That of jax-js computes on the processor, as the others do. */
export async function backends(): Promise<readonly Backend[]> {
  const jax = await import('@jax-js/jax')
  await jax.init('wasm')
  jax.defaultDevice('wasm')
  return [vectorBackend, plainBackend, jaxBackend(jax)]
}

/** Trains with as many batches, and returns the examples per second. */
export function convolutionRate(backend: Backend, batches: number): number {
  const network = createNetwork([784, 10], new SeededRandom(1), models.convolution)
  const examples = Uint32Array.from({ length: batches * batchSize }, (_, at) => at)
  const rates = { epochs: 1, batchSize, learningRate: 0.05, momentum: 0.9 }
  const startMs = performance.now()
  train(network, digits, { ...rates, examples, backend, random: new SeededRandom(2) })
  return (examples.length / (performance.now() - startMs)) * 1_000
}
