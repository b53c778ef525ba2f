// Reads the weights that a worker has sent. They may have other types than the model, since an ordinary step in NumPy
// widens them. Their number of examples and their size have no bound unless the plan sets one.

import { isTypedArray } from '@myelin/base'
import type { NeuralUpdate } from '@myelin/wire'
import { decodeSafetensors, type Tensor } from '../tensors/safetensors.ts'
import { vectorSquares } from '../vectors/vector-sum.ts'
import { differenceOf, type Tensors, theTensor } from './model.ts'
import type { ModelPlan } from './model-events.ts'
import { isFloat, rangeOf, valuesOf } from './tensor-values.ts'

/** The name of any model that only the workers know, in the updates that they send. */
const ownModel = 'own'
/** How updates of such a model are encoded. */
const modelEncoding = 'safetensors'

/** The square of a smaller value may be zero as a 32-bit float. */
const tinyMax = 1e-18

/** What every update of such a model says about itself. */
export const ownUpdate = { model: ownModel, kind: 'weights', encoding: modelEncoding } as const

export interface UpdateRefusal {
  readonly reason: string
  /** What the worker and the user are told. */
  readonly detail: string
}

export type UpdateHead = Pick<NeuralUpdate, 'model' | 'kind' | 'encoding' | 'examples'>

export function readUpdate(
  { data, ...head }: UpdateHead & Pick<NeuralUpdate, 'data'>,
  model: Tensors,
  plan: Partial<ModelPlan>,
): { readonly tensors: Tensors } | UpdateRefusal {
  const refusal = faultOfHead(head, plan)
  if (refusal !== undefined) return refusal
  const read = decodeSafetensors(data)
  if (!read.ok) return unreadable(read.fault)
  const difference = differenceOf(read.value, model, new Set(plan.frozen))
  if (difference !== undefined) return { reason: 'model_tensors_differ', detail: difference }
  // The mean of no rows is NaN, and such an update does not count anyway.
  if (head.examples === 0) return { tensors: read.value }
  for (const [name, before] of model) {
    const fault = faultOfValues(name, read.value.get(name)!, before, plan)
    if (fault !== undefined) return fault
  }
  return { tensors: read.value }
}

export function faultOfHead(
  { model: name, kind, encoding, examples }: UpdateHead,
  { examplesMax = Number.MAX_SAFE_INTEGER }: Partial<ModelPlan>,
): UpdateRefusal | undefined {
  if (name !== ownModel || kind !== 'weights' || encoding !== modelEncoding) {
    const reason = 'the update is of another kind or for another model'
    return { reason, detail: `${reason}; send the tensors by their names` }
  }
  if (Number.isInteger(examples) && examples >= 0 && examples <= examplesMax) return undefined
  const detail = `the update claims ${examples} examples, and the most is ${examplesMax}`
  return { reason: 'update_examples_invalid', detail }
}

export function unreadable(fault: string): UpdateRefusal {
  return { reason: fault, detail: `the update cannot be read (${fault})` }
}

/** Looks at a tensor, or at a piece of one, beside the same values of the model. */
export function faultOfValues(
  name: string,
  tensor: Tensor,
  before: Tensor,
  { weightMax = Number.POSITIVE_INFINITY }: Partial<ModelPlan>,
): UpdateRefusal | undefined {
  const fault = faultOf(tensor, before, weightMax)
  return fault && { ...fault, detail: `${theTensor(name)} ${fault.detail}` }
}

function faultOf(tensor: Tensor, before: Tensor, weightMax: number): UpdateRefusal | undefined {
  const [lowest, highest] = rangeOf(before.type)
  const bound = isFloat(before.type) ? weightMax : Number.POSITIVE_INFINITY
  const [least, most] = [Math.max(lowest, -bound), Math.min(highest, bound)]
  const values = valuesOf(tensor)
  // No value is larger than the norm of all, which takes a small part of the time to compute.
  const squares = isTypedArray(values, 'Float32Array') ? vectorSquares(values) : undefined
  if (2 * Math.sqrt(squares ?? Number.NaN) + tinyMax < Math.min(most, -least)) return undefined
  let old: ArrayLike<number> | undefined
  for (let at = 0; at < values.length; at += 1) {
    const value = values[at]!
    if (value >= least && value <= most) continue
    old ??= valuesOf(before)
    // A mask keeps its infinities.
    if (value === old[at]) continue
    if (!Number.isFinite(value)) {
      const detail = `contains ${value}; look for empty cells, or lower the learning rate`
      return { reason: 'model_not_finite', detail }
    }
    return Math.abs(value) > bound
      ? { reason: 'update_norm_excessive', detail: `has a weight beyond the bound of ${bound}` }
      : { reason: 'model_type_wrong', detail: `has a value that ${before.type} cannot hold` }
  }
  return undefined
}
