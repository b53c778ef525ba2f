// How an update differs from the model, as one vector. Its tensors are in the order of their names, so that all who
// have the same weights have the same order.

import { LearningError } from '../errors.ts'
import type { GaussianNoise } from '../privacy/gaussian-noise.ts'
import { fixedPointMax, fromFixedPoint, toFixedPoint } from '../secure-aggregation/fixed-point.ts'
import type { Tensor } from '../tensors/safetensors.ts'
import { changeWidth } from './hiding.ts'
import { countOf, type Tensors, theTensor } from './model.ts'
import { isFloat, rangeOf, sizeOf, valuesOf } from './tensor-values.ts'

/** The mean of values within a range leaves it only by its rounding. */
const roundingShare = 1e-6
/** The binary digits of a noisy value below its deviation. */
const noiseBits = 16

/** The vector has one more place, for the weight of the update in the mean. A value that stays, even an infinity, is 0. */
export function changeOf(update: Tensors, model: Tensors): Float64Array {
  const change = new Float64Array(countOf(model) + 1)
  for (const { name, tensor, part } of partsOf(change, model)) {
    const [now, old] = [valuesOf(update.get(name)!), valuesOf(tensor)]
    for (let at = 0; at < part.length; at += 1)
      if (now[at] !== old[at]) part[at] = now[at]! - old[at]!
  }
  return change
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

/**
 * The result is rounded to a grid far coarser than the noise's own digits. Not every float can be drawn as noise, so
 * the last digits of a sum would tell which changes are possible (Mironov 2012).
 */
export function addNoise(
  change: Float64Array,
  model: Tensors,
  deviation: number,
  normal: GaussianNoise,
): void {
  const step = 2 ** (Math.floor(Math.log2(deviation)) - noiseBits)
  for (const { tensor, part } of partsOf(change, model)) {
    if (!isFloat(tensor.type)) continue
    for (let at = 0; at < part.length; at += 1)
      part[at] = step * Math.round((part[at]! + deviation * normal.next()) / step)
  }
}

/** The change times its examples, and then these. Overwrites `change`. Throws for a value that would wrap around. */
export function changeToWords(
  change: Float64Array,
  model: Tensors,
  { examples, members }: { readonly examples: number; readonly members: number },
): Uint32Array {
  const width = changeWidth(change.length - 1)
  const most = fixedPointMax(width, members)
  for (const { name, tensor, part } of partsOf(change, model)) {
    const factor = examples * scaleOf(tensor, width)
    for (let at = 0; at < part.length; at += 1) {
      part[at]! *= factor
      if (Math.abs(part[at]!) <= most) continue
      const bound = (most / scaleOf(tensor, width)).toExponential(1)
      const why = `its change times the examples must stay below ${bound}; scale the data, or lower the learning rate`
      throw unfit(`${theTensor(name)} does not fit a masked sum: ${why}`)
    }
  }
  if (examples > most) throw unfit('the number of examples does not fit a masked sum')
  change[change.length - 1] = examples
  return toFixedPoint(change, width)
}

/** The mean change in a sum of what `changeToWords` gives. Its last place has the sum of the examples. */
export function changeFromWords(sum: Uint32Array, model: Tensors): Float64Array {
  const width = changeWidth(countOf(model))
  const change = fromFixedPoint(sum, width)
  for (const { tensor, part } of partsOf(change, model)) {
    const divisor = change.at(-1)! * scaleOf(tensor, width)
    for (let at = 0; at < part.length; at += 1) part[at]! /= divisor
  }
  return change
}

/**
 * The changed model as 64-bit floats, in the memory of `change`. Values stay within the range of their type, and
 * `beyond` names a tensor that would have left it.
 */
export function withChange(model: Tensors, change: Float64Array) {
  const tensors = new Map<string, Tensor>()
  let beyond: string | undefined
  for (const { name, tensor, part } of partsOf(change, model)) {
    const [least, most] = rangeOf(tensor.type)
    const old = valuesOf(tensor)
    for (let at = 0; at < part.length; at += 1) {
      const value = old[at]! + part[at]!
      part[at] = Number.isFinite(old[at]) ? Math.min(most, Math.max(least, value)) : old[at]!
      if (Math.abs(value - part[at]!) > roundingShare * most) beyond = name
    }
    const data = new Uint8Array(part.buffer, part.byteOffset, part.byteLength)
    tensors.set(name, { type: 'F64', shape: tensor.shape, data })
  }
  return { tensors, beyond }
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
