// A masked sum with one word for each 32-bit float. A worker scales its change by its share of `unit`, which is near the
// examples of all workers, so the words need no room for those. Other tensors, the statistics of normalisation layers
// and the examples follow in the exact form of model-change.ts. Each of those words is sent as two halves, whose sums
// cannot overflow.

import type { AgentId } from '@myelin/identity'
import { LearningError } from '../errors.ts'
import { type LongWork, sliceLength } from '../secure-aggregation/long-work.ts'
import type { Tensor } from '../tensors/safetensors.ts'
import { changeWidth } from './hiding.ts'
import { countOf, type Tensors, theTensor } from './model.ts'
import {
  type ChangedModel,
  changeOf,
  changeToWords,
  examplesOfSum,
  withSum,
} from './model-change.ts'
import { isStatistic } from './model-statistics.ts'
import { type Values, valuesOf } from './tensor-values.ts'

const step = 2 ** -26
const wordMax = 2 ** 31 - 1

interface Terms {
  readonly unit: number
  readonly examples: number
  readonly members: number
}

export interface LastSum {
  readonly unit: number
  readonly workers: readonly AgentId[]
}

/** A power of two tells the workers little about the examples of the others. */
export function unitFor(examples: number): number {
  return 2 ** Math.ceil(Math.log2(examples))
}

export function narrowLength(model: Tensors): number {
  const { narrow, exact } = split(model)
  return countOf(narrow) + 2 * (countOf(exact) + 1) * changeWidth(countOf(exact))
}

/** Overwrites `spare` if that has the length. Throws for a value that would wrap around. */
export function toNarrowWords(
  update: Tensors,
  model: Tensors,
  terms: Terms,
  spare?: Uint32Array,
): Uint32Array {
  const { narrow, exact } = split(model)
  const length = narrowLength(model)
  const words = spare?.length === length ? spare : new Uint32Array(length)
  const [factor, most] = [terms.examples / terms.unit / step, Math.floor(wordMax / terms.members)]
  let at = 0
  for (const [name, tensor] of narrow) {
    const old = valuesOf(tensor)
    const into = new Int32Array(words.buffer, words.byteOffset + 4 * at, old.length)
    at += old.length
    if (writeChange(valuesOf(update.get(name)!), old, into, factor, most)) continue
    const why = `its change must stay below ${(most / factor).toPrecision(2)}; lower the learning rate, or leave out --sum-bits`
    const message = `${theTensor(name)} does not fit a masked sum of 32 bits: ${why}`
    throw new LearningError('LEARNING_WEIGHTS_INVALID', message)
  }
  for (const word of changeToWords(changeOf(update, exact), exact, terms)) {
    words[at] = word & 0xffff
    words[at + 1] = word >>> 16
    at += 2
  }
  return words
}

function writeChange(now: Values, old: Values, into: Int32Array, factor: number, most: number) {
  for (let at = 0; at < into.length; at += 1) {
    const value = (now[at]! - old[at]!) * factor
    if (Math.abs(value) <= most) into[at] = Math.floor(value + 0.5)
    // A mask keeps its infinities.
    else if (now[at] === old[at]) into[at] = 0
    else return false
  }
  return true
}

/** The examples of all members, and the work that gives the changed model in the memory of the sum. */
export function readNarrowSum(
  model: Tensors,
  sum: Uint32Array,
  unit: number,
): { readonly examples: number; readonly changed: LongWork<ChangedModel> } {
  const { narrow, exact } = split(model)
  const words = joined(sum.subarray(countOf(narrow)), changeWidth(countOf(exact)))
  const examples = examplesOfSum(words, exact)
  function* changed(): LongWork<ChangedModel> {
    const rest = yield* withSum(exact, words)
    const tensors = new Map<string, Tensor>(rest.tensors)
    let byte = sum.byteOffset
    for (const [name, tensor] of narrow) {
      const old = valuesOf(tensor) as Float32Array
      const values = new Float32Array(sum.buffer, byte, old.length)
      for (let at = 0; at < old.length; at += sliceLength) {
        const [from, into] = [old, values].map((all) => all.subarray(at, at + sliceLength))
        addChange(from!, into!, (unit * step) / examples)
        if (into!.length === sliceLength) yield
      }
      tensors.set(name, { ...tensor, data: new Uint8Array(sum.buffer, byte, values.byteLength) })
      byte += values.byteLength
    }
    return { tensors, beyond: rest.beyond }
  }
  return { examples, changed: changed() }
}

/** `values` has the words of the sum at first. */
function addChange(old: Float32Array, values: Float32Array, factor: number): void {
  const words = new Int32Array(values.buffer, values.byteOffset, values.length)
  for (let at = 0; at < values.length; at += 1) values[at] = old[at]! + words[at]! * factor
}

/** Carries the sums of halves into numbers of `width` words. */
function joined(halves: Uint32Array, width: number): Uint32Array {
  const words = new Uint32Array(halves.length / 2)
  for (let at = 0, carry = 0; at < words.length; at += 1) {
    const whole = (at % width === 0 ? 0 : carry) + halves[2 * at]! + halves[2 * at + 1]! * 2 ** 16
    words[at] = whole
    carry = Math.floor(whole / 2 ** 32)
  }
  return words
}

function split(model: Tensors): { readonly narrow: Tensors; readonly exact: Tensors } {
  const all = [...model.keys()].sort().map((name) => [name, model.get(name)!] as const)
  const { narrow = [], exact = [] } = Object.groupBy(all, ([name, { type }]) =>
    type === 'F32' && !isStatistic(name) ? 'narrow' : 'exact',
  )
  return { narrow: new Map(narrow), exact: new Map(exact) }
}
