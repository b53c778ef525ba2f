// Tensors that are one weight under several names. Each name gets its own noise, so the coordinator gives them their
// mean. It cannot find them by itself, since copies of a layer begin equal too, and a worker must not be asked, since
// its answer would have no noise.

import { demand } from '../errors.ts'
import { type Tensors, theTensor } from './model.ts'
import type { ModelPlan } from './model-events.ts'
import { isFloat, valuesOf, withValues } from './tensor-values.ts'

type Ties = NonNullable<ModelPlan['ties']>

export function checkTies(ties: Ties, model: Tensors): void {
  const check = (isRight: boolean, mend: string) => demand(isRight, 'LEARNING_OPTION_INVALID', mend)
  const isNames = (names: unknown) =>
    Array.isArray(names) && names.every((name) => typeof name === 'string')
  check(Array.isArray(ties) && ties.every(isNames), 'ties must be a list of lists of tensor names')
  const seen = new Set<string>()
  for (const names of ties) {
    for (const name of names) {
      const [tensor, first] = [model.get(name), model.get(names[0]!)]
      check(tensor !== undefined, `${theTensor(name)} is tied, but not in the model`)
      check(!seen.has(name), `${theTensor(name)} is tied twice; put its names into one list`)
      const isAlike = tensor!.type === first!.type && tensor!.shape.join() === first!.shape.join()
      check(isAlike, `${theTensor(name)} is tied to one of another type or shape`)
      seen.add(name)
    }
  }
}

/** Integers have no noise, and stay as they are. */
export function withTies(model: Tensors, ties: Ties): Tensors {
  const tied = new Map(model)
  for (const names of ties) {
    const tensors = names.map((name) => model.get(name)!)
    if (tensors.length < 2 || !isFloat(tensors[0]!.type)) continue
    const all = tensors.map(valuesOf)
    const mean = Float64Array.from(all[0]!, (_, at) =>
      all.reduce((sum, values) => sum + values[at]! / all.length, 0),
    )
    for (const name of names) tied.set(name, withValues(tensors[0]!, mean))
  }
  return tied
}
