// Makes the next weights from the updates of a round, with 64-bit floats. Each tensor gets the type that it has in the
// model, so integers are rounded. A value on which all workers agree stays exactly as they sent it.

import { combineRobustly, type RobustRule } from '../robust/rules.ts'
import type { ServerOptimiser } from '../sessions/server-optimiser.ts'
import type { Tensor } from '../tensors/safetensors.ts'
import { vectorMean } from '../vectors/vector-sum.ts'
import { countOf, type Tensors } from './model.ts'
import { isStatistic } from './model-statistics.ts'
import { isFloat, rangeOf, sizeOf, type Values, valuesOf, withValues } from './tensor-values.ts'

/** Updates are kept up to this size, since their mean is made several times as fast at once. */
const keptBytesMax = 2 ** 28

/** Beyond that size, the plain mean needs the memory of one model. A robust rule keeps all updates. */
export class ModelAverage {
  readonly #model: Tensors
  readonly #rule: RobustRule | undefined
  /** Where each tensor begins in a vector. Floats come first, because rules and strategies are only for them. */
  readonly #places = new Map<string, number>()
  readonly #floats: number
  readonly #vectors: Float64Array[] = []
  /** The integers of an update, which have digits that a float lacks. */
  readonly #integers = new Map<string, Tensor>()
  readonly #kept: { readonly update: Tensors; readonly examples: number }[] = []
  #bytes = 0
  #examples = 0
  updates = 0

  constructor(model: Tensors, rule: RobustRule | undefined) {
    this.#model = model
    this.#rule = rule
    const floats = new Map([...model].filter(([, { type }]) => isFloat(type)))
    this.#floats = countOf(floats)
    let end = 0
    for (const [name, tensor] of new Map([...floats, ...model])) {
      this.#places.set(name, end)
      end += sizeOf(tensor)
    }
  }

  /** Takes an update that was checked. Do not change it afterwards. */
  add(update: Tensors, examples: number): void {
    this.updates += 1
    this.#kept.push({ update, examples })
    for (const { data } of update.values()) this.#bytes += data.length
    if (this.#rule !== undefined || this.#bytes > keptBytesMax) this.#foldKept()
  }

  /** Call it once, after one update or more. */
  finish(optimiser: ServerOptimiser | undefined): Tensors {
    if (optimiser !== undefined || this.#kept.length < this.updates) {
      this.#foldKept()
      return this.#result(optimiser)
    }
    const means = new Map([...this.#model].map(([name, one]) => [name, this.#keptMean(name, one)]))
    const others = (tensors: Tensors) => new Map([...tensors].filter(([name]) => !means.get(name)))
    const rest = new ModelAverage(others(this.#model), undefined)
    for (const { update, examples } of this.#kept) rest.#fold(others(update), examples)
    for (const [name, tensor] of rest.#result(undefined)) means.set(name, tensor)
    return means as Tensors
  }

  /** Undefined unless all values are finite floats of 32 bits. */
  #keptMean(name: string, before: Tensor): Tensor | undefined {
    const tensors = this.#kept.map(({ update }) => update.get(name)!)
    if ([before, ...tensors].some(({ type }) => type !== 'F32')) return undefined
    const shares = this.#kept.map(({ examples }) => examples)
    const mean = vectorMean(tensors.map(valuesOf) as Float32Array[], shares)
    return mean && { ...before, data: new Uint8Array(mean.buffer) }
  }

  #foldKept(): void {
    for (const { update, examples } of this.#kept.splice(0)) this.#fold(update, examples)
  }

  #fold(update: Tensors, examples: number): void {
    this.#examples += examples
    const [mean] = this.#vectors
    if (mean === undefined || this.#rule !== undefined) this.#vectors.push(this.#vectorOf(update))
    else
      for (const [name, tensor] of update)
        moveTowards(this.#part(mean, name), valuesOf(tensor), examples / this.#examples)
    for (const [name, tensor] of update)
      if (!isFloat(tensor.type) && tensor.type === this.#model.get(name)?.type)
        this.#integers.set(name, { ...tensor, data: new Uint8Array(tensor.data) })
  }

  #result(optimiser: ServerOptimiser | undefined): Tensors {
    const mean = this.#rule === undefined ? this.#vectors[0]! : this.#combined(this.#rule)
    const floats = (vector: Float64Array) => vector.subarray(0, this.#floats)
    const moved = optimiser?.step(floats(this.#vectorOf(this.#model)), floats(mean))
    return new Map(
      [...this.#model].map(([name, before]) => {
        const values = this.#part(mean, name)
        if (moved !== undefined && isFloat(before.type) && !isStatistic(name))
          takeWhatFits(values, this.#part(moved, name), before)
        return [name, withValues(this.#integers.get(name) ?? before, values)]
      }),
    )
  }

  #combined(rule: RobustRule): Float64Array {
    const vectors = this.#vectors
    const result = new Float64Array(vectors[0]!.length)
    // The infinities of a mask would make every distance NaN.
    const infinities = new Map<number, number>()
    for (const vector of vectors)
      for (let at = 0; at < vector.length; at += 1)
        if (!Number.isFinite(vector[at])) infinities.set(at, vector[at]!)
    for (const vector of vectors) for (const at of infinities.keys()) vector[at] = 0
    const parts = (from: number, to?: number) => vectors.map((one) => one.subarray(from, to))
    result.set(combineRobustly(rule, parts(0, this.#floats)))
    result.set(combineRobustly('median', parts(this.#floats)), this.#floats)
    // Sums of the largest doubles overflow.
    for (let at = 0; at < result.length; at += 1)
      if (!Number.isFinite(result[at])) result[at] = vectors[0]![at]!
    for (const [at, infinity] of infinities) result[at] = infinity
    return result
  }

  #vectorOf(tensors: Tensors): Float64Array {
    const vector = new Float64Array(countOf(this.#model))
    for (const [name, tensor] of tensors) this.#part(vector, name).set(valuesOf(tensor))
    return vector
  }

  #part(vector: Float64Array, name: string): Float64Array {
    const from = this.#places.get(name)!
    return vector.subarray(from, from + sizeOf(this.#model.get(name)!))
  }
}

function moveTowards(mean: Float64Array, values: Values, share: number): void {
  for (let at = 0; at < mean.length; at += 1) {
    const next = mean[at]! + share * (values[at]! - mean[at]!)
    if (Number.isFinite(next)) mean[at] = next
    else if (share < 1) mean[at] = (1 - share) * mean[at]! + share * values[at]!
  }
}

/**
 * Where the step of a strategy overflows, the mean stays. So it does where the step would bring the first negative value
 * into a tensor, which may be a variance under any name.
 */
function takeWhatFits(mean: Float64Array, moved: Float64Array, before: Tensor): void {
  const [, most] = rangeOf(before.type)
  const old = valuesOf(before)
  const least = mean.every((value, at) => value >= 0 && old[at]! >= 0) ? 0 : -most
  for (let at = 0; at < mean.length; at += 1)
    if (moved[at]! >= least && moved[at]! <= most) mean[at] = moved[at]!
}
