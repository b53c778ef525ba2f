// How an update differs from the model, as one vector. Its tensors are in the order of their names, so that all who
// have the same weights have the same order.

import { LearningError } from '../errors.ts'
import type { GaussianNoise } from '../privacy/gaussian-noise.ts'
import {
  fixedPointMax,
  fromFixedPoint,
  toFixedPoint,
  toFixedPointInPlace,
} from '../secure-aggregation/fixed-point.ts'
import { type LongWork, sliceLength } from '../secure-aggregation/long-work.ts'
import { type Tensor, tensorTypes } from '../tensors/safetensors.ts'
import { changeWidth } from './hiding.ts'
import { countOf, type Tensors, theTensor } from './model.ts'
import { isFloat, rangeOf, sizeOf, type Values, valuesOf } from './tensor-values.ts'

/** The mean of values within a range leaves it only by its rounding. */
const roundingShare = 1e-6
/** The binary digits of a noisy value below its deviation. */
const noiseBits = 16
/** A sum is read in pieces of so many numbers, which stay in the cache of the processor. */
const pieceLength = 4_096

export interface ChangedModel {
  /** Their values are within the range of the types that they have in the model. */
  readonly tensors: Tensors
  /** Names a tensor that would have left that range. */
  readonly beyond: string | undefined
}

/**
 * The vector has one more place, for the weight of the update in the mean. A value that stays, even an infinity, is 0.
 * It overwrites `spare` if that has its length.
 */
export function changeOf(update: Tensors, model: Tensors, spare?: Float64Array): Float64Array {
  const length = countOf(model) + 1
  const change = spare?.length === length ? spare : new Float64Array(length)
  change[length - 1] = 0
  for (const { name, tensor, part } of partsOf(change, model))
    subtract(valuesOf(update.get(name)!), valuesOf(tensor), part)
  return change
}

function subtract(now: Values, old: Values, into: Float64Array): void {
  for (let at = 0; at < into.length; at += 1)
    into[at] = now[at] === old[at] ? 0 : now[at]! - old[at]!
}

/**
 * Leaves integers out, and cuts the rest off at a norm. Returns false if the change is not finite: it then counts as
 * zero, since a refusal would tell something about the data.
 */
export function clipChange(change: Float64Array, model: Tensors, clip: number): boolean {
  for (const { tensor, part } of partsOf(change, model)) if (!isFloat(tensor.type)) part.fill(0)
  let squares = 0
  for (let at = 0; at < change.length; at += 1) squares += change[at]! * change[at]!
  const isUsable = Number.isFinite(squares)
  const factor = Math.min(1, clip / Math.sqrt(squares))
  for (let at = 0; at < change.length; at += 1) change[at] = isUsable ? change[at]! * factor : 0
  return isUsable
}

export function addNoise(
  change: Float64Array,
  model: Tensors,
  deviation: number,
  normal: GaussianNoise,
): void {
  const withNoise = noiseAdder(deviation, normal)
  for (const { tensor, part } of partsOf(change, model)) {
    if (!isFloat(tensor.type)) continue
    for (let at = 0; at < part.length; at += 1) part[at] = withNoise(part[at]!)
  }
}

/**
 * The result is rounded to a grid far coarser than the noise's own digits. Not every float can be drawn as noise, so
 * the last digits of a sum would tell which values are possible (Mironov 2012).
 */
export function noiseAdder(deviation: number, normal: GaussianNoise): (value: number) => number {
  const step = 2 ** (Math.floor(Math.log2(deviation)) - noiseBits)
  return (value) => step * Math.round((value + deviation * normal.next()) / step)
}

/** The change times its examples, and then these. Overwrites `change`. Throws for a value that would wrap around. */
export function changeToWords(
  change: Float64Array,
  model: Tensors,
  { examples, members }: { readonly examples: number; readonly members: number },
): Uint32Array {
  const width = changeWidth(change.length - 1)
  const most = fixedPointMax(width, members)
  const write = width === 2 ? toFixedPointInPlace : scaleWithin
  for (const { name, tensor, part } of partsOf(change, model)) {
    if (write(part, examples * scaleOf(tensor, width), most)) continue
    const bound = (most / scaleOf(tensor, width)).toExponential(1)
    const why = `its change times the examples must stay below ${bound}; scale the data, or lower the learning rate`
    throw unfit(`${theTensor(name)} does not fit a masked sum: ${why}`)
  }
  if (!write(change.fill(examples, -1).subarray(-1), 1, most))
    throw unfit('the number of examples does not fit a masked sum')
  if (width !== 2) return toFixedPoint(change, width)
  return new Uint32Array(change.buffer, change.byteOffset, 2 * change.length)
}

/** Returns false at the first product beyond `most`. */
function scaleWithin(values: Float64Array, factor: number, most: number): boolean {
  for (let at = 0; at < values.length; at += 1) {
    const value = values[at]! * factor
    if (!(Math.abs(value) <= most)) return false
    values[at] = value
  }
  return true
}

/** The examples of all members, in a sum of what `changeToWords` gives. */
export function examplesOfSum(sum: Uint32Array, model: Tensors): number {
  const width = changeWidth(countOf(model))
  return fromFixedPoint(sum.subarray(-width), width)[0]!
}

/**
 * The model with the mean change of such a sum, as `withChange` gives it, but in the memory of the sum. Tensors of
 * 32-bit floats keep their type.
 */
export function* withSum(model: Tensors, sum: Uint32Array): LongWork<ChangedModel> {
  const width = changeWidth(countOf(model))
  const examples = examplesOfSum(sum, model)
  const piece = new Float64Array(pieceLength)
  const tensors = new Map<string, Tensor>()
  let beyond: string | undefined
  let read = 0
  for (const name of [...model.keys()].sort()) {
    const tensor = model.get(name)!
    const [size, cellBytes] = [sizeOf(tensor), tensorTypes[tensor.type]]
    const divisor = examples * scaleOf(tensor, width)
    // A value is never longer than its words, so it overwrites only those that have been read.
    const place = [sum.buffer as ArrayBuffer, sum.byteOffset + 4 * width * read, size] as const
    const values = tensor.type === 'F32' ? new Float32Array(...place) : new Float64Array(...place)
    for (let at = 0; at < size; at += pieceLength) {
      const part = piece.subarray(0, Math.min(pieceLength, size - at))
      fromFixedPoint(sum.subarray(width * read, width * (read + part.length)), width, part)
      const data = tensor.data.subarray(cellBytes * at, cellBytes * (at + part.length))
      if (!addWithin(part, { ...tensor, data }, divisor)) beyond = name
      values.set(part, at)
      read += part.length
      if (read % sliceLength < part.length) yield
    }
    const data = new Uint8Array(values.buffer, values.byteOffset, values.byteLength)
    tensors.set(name, { type: tensor.type === 'F32' ? 'F32' : 'F64', shape: tensor.shape, data })
  }
  return { tensors, beyond }
}

/** The changed model as 64-bit floats, in the memory of `change`. */
export function withChange(model: Tensors, change: Float64Array): ChangedModel {
  const tensors = new Map<string, Tensor>()
  let beyond: string | undefined
  for (const { name, tensor, part } of partsOf(change, model)) {
    if (!addWithin(part, tensor, 1)) beyond = name
    const data = new Uint8Array(part.buffer, part.byteOffset, part.byteLength)
    tensors.set(name, { type: 'F64', shape: tensor.shape, data })
  }
  return { tensors, beyond }
}

/** Turns changes, divided by `divisor`, into the values after them. Returns false if one had to be cut off. */
function addWithin(changes: Float64Array, before: Tensor, divisor: number): boolean {
  const [least, most] = rangeOf(before.type)
  const old = valuesOf(before)
  let isWithin = true
  for (let at = 0; at < changes.length; at += 1) {
    const value = old[at]! + changes[at]! / divisor
    changes[at] = value
    if (value >= least && value <= most) continue
    changes[at] = Number.isFinite(old[at]) ? Math.min(most, Math.max(least, value)) : old[at]!
    if (Math.abs(value - changes[at]!) > roundingShare * most) isWithin = false
  }
  return isWithin
}

function* partsOf(vector: Float64Array, model: Tensors) {
  let end = 0
  for (const name of [...model.keys()].sort()) {
    const tensor = model.get(name)!
    const part = vector.subarray(end, end + sizeOf(tensor))
    end += part.length
    yield { name, tensor, part }
  }
}

/** Integers need no fraction, so a counter gets all the bits of its words. */
function scaleOf({ type }: Tensor, width: number): number {
  return isFloat(type) ? 1 : 2 ** (-12 * width)
}

function unfit(message: string): LearningError {
  return new LearningError('LEARNING_WEIGHTS_INVALID', message)
}
