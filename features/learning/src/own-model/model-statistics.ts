// The statistics of normalisation layers are measured, not learnt. Momentum would carry them beyond anything that a
// worker has seen, and a variance below zero makes every output NaN. They are known by their names in PyTorch, Keras
// and Flax.

import type { Tensors } from './model.ts'
import { valuesOf, withValues } from './tensor-values.ts'

const statistic = /(running|moving)_(mean|var|variance)(:\d+)?$|batch_stats/
const variance = /((running|moving)_|batch_stats.*[./])(var|variance)(:\d+)?$/

export function isStatistic(name: string): boolean {
  return statistic.test(name)
}

/** Where noise has taken a variance to zero or below, it keeps its value from before the round. */
export function withUsableVariances(noisy: Tensors, before: Tensors): Tensors {
  const usable = new Map(noisy)
  for (const [name, tensor] of noisy) {
    if (!variance.test(name)) continue
    const old = valuesOf(before.get(name)!)
    const values = Float64Array.from(valuesOf(tensor), (value, at) =>
      value > 0 ? value : old[at]!,
    )
    usable.set(name, withValues(tensor, values))
  }
  return usable
}
