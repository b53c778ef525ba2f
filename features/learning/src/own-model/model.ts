// A model of any kind, as named tensors. Files and messages have the safetensors format, which PyTorch and JAX read
// without copies.

import { err, ok, type Result } from '@myelin/base'
import { modelWeightsMax } from '../limits.ts'
import {
  decodeSafetensors,
  encodeSafetensors,
  type SafetensorsFault,
  type Tensor,
} from '../tensors/safetensors.ts'
import { sizeOf, valuesOf, withValues } from './tensor-values.ts'

export type Tensors = ReadonlyMap<string, Tensor>

/** The weights of a model. */
export interface Model {
  /** The shape of each tensor by its name, in the order of their values. */
  readonly shapes: ReadonlyMap<string, readonly number[]>
  /** The values of all tensors, one after the other. */
  readonly weights: Float32Array
  /**
   * The tensors of other types than F32. They keep their type, and their precision wherever `weights` still has the
   * nearest 32-bit float.
   */
  readonly exact?: ReadonlyMap<string, Tensor>
}

/** Why a model, or an update for one, is refused. */
export type ModelFault =
  | SafetensorsFault
  | 'model_not_finite'
  | 'model_size_wrong'
  /** A value of an update does not fit the type of its tensor. */
  | 'model_type_wrong'
  /** The tensors have other names or shapes than those of the training. */
  | 'model_tensors_differ'

/** Reads a safetensors file. Its tensors may have any type, and infinities, as masks do, but no NaN. */
export function modelFromFile(bytes: Uint8Array): Result<Model, ModelFault> {
  const read = tensorsFromFile(bytes)
  return read.ok ? ok(modelOf(read.value)) : read
}

/** The same without a copy: the tensors share the memory of the file. */
export function tensorsFromFile(bytes: Uint8Array): Result<Tensors, ModelFault> {
  const read = decodeSafetensors(bytes)
  if (!read.ok) return read
  const count = countOf(read.value)
  if (count === 0 || count > modelWeightsMax) return err('model_size_wrong')
  const hasNaN = (tensor: Tensor) => (valuesOf(tensor) as Float32Array).includes(Number.NaN)
  return read.value.values().some(hasNaN) ? err('model_not_finite') : read
}

/** Returns the model as a safetensors file. */
export function modelToFile(
  model: Model,
  metadata: Readonly<Record<string, string>> = {},
): Uint8Array {
  // Unlike an assignment, this makes an ordinary property of every name.
  return encodeSafetensors(Object.fromEntries(tensorsOf(model)), metadata)
}

export function countOf(tensors: Tensors): number {
  return tensors.values().reduce((sum, tensor) => sum + sizeOf(tensor), 0)
}

/** The result has memory of its own. */
export function modelOf(tensors: Tensors): Model {
  const weights = new Float32Array(countOf(tensors))
  let at = 0
  for (const tensor of tensors.values()) {
    weights.set(valuesOf(tensor), at)
    at += sizeOf(tensor)
  }
  const shapes = new Map([...tensors].map(([name, { shape }]) => [name, shape]))
  const others = [...tensors].filter(([, { type }]) => type !== 'F32')
  const exact = new Map(
    others.map(([name, one]) => [name, { ...one, data: new Uint8Array(one.data) }]),
  )
  return { shapes, weights, ...(exact.size > 0 && { exact }) }
}

/** The result shares the memory of the model. */
export function tensorsOf({ shapes, weights, exact }: Model): Tensors {
  let end = 0
  return new Map(
    [...shapes].map(([name, shape]): [string, Tensor] => {
      const part = weights.subarray(end, end + sizeOf({ shape }))
      end += part.length
      const like = exact?.get(name)
      const data = new Uint8Array(part.buffer, part.byteOffset, part.byteLength)
      if (like === undefined) return [name, { type: 'F32', shape, data }]
      const values = new Float64Array(valuesOf(like))
      for (let at = 0; at < values.length; at += 1)
        if (Math.fround(values[at]!) !== part[at]) values[at] = part[at]!
      return [name, withValues(like, values)]
    }),
  )
}

/** Says how the names or shapes of tensors differ from those of the model, if they do. `spare` ones may be there too. */
export function differenceOf(
  tensors: ReadonlyMap<string, Pick<Tensor, 'shape'>>,
  model: Tensors,
  spare?: ReadonlySet<string>,
): string | undefined {
  for (const [name, { shape }] of model) {
    const found = tensors.get(name)?.shape
    if (found === undefined) return `${theTensor(name)} is missing`
    if (found.join() !== shape.join())
      return `${theTensor(name)} has the shape [${found.slice(0, 16).join(', ')}] instead of [${shape.join(', ')}]`
  }
  const other = tensors.keys().find((name) => !model.has(name) && !spare?.has(name))
  return other === undefined ? undefined : `${theTensor(other)} is not in the model`
}

/** The name may be the choice of a peer. */
export function theTensor(name: string): string {
  return `the tensor ${JSON.stringify(name.slice(0, 200))}`
}
