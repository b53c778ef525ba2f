// The inner loops of a model for tables: a WebAssembly module for its sizes, with vectors of four 32-bit floats, and
// the same loops in JavaScript for a process that has no WebAssembly.

import {
  type Code,
  type FunctionScope,
  f32,
  f32x4,
  i32,
  type Local,
  ModuleWriter,
  repeat,
  startModule,
  v128,
  whileLoop,
} from '@myelin/crypto/wasm'
import { sliceRows } from './row-store.ts'

/** The sums of so many units fit the registers. */
const blockUnits = 32
const pageBytes = 65_536

interface Sizes {
  /** As `SparseRows` has them. */
  readonly terms: number
  readonly height: number
  /** The units of the first layer. */
  readonly width: number
  /** The units of the second layer, or 0 without one. */
  readonly outputs: number
  readonly isSquare: boolean
}

type Area = keyof ReturnType<typeof lengthsOf>
type Arrays = Record<Exclude<Area, 'places'>, Float32Array> & { readonly places: Int32Array }

/** Each takes the number of rows. On the way back, `outputs` and `units` hold the derivatives of the loss. */
interface Loops {
  /** From `places` and `values` to `units`, and from there to `outputs`, without their biases. */
  firstForward(count: number): void
  secondForward(count: number): void
  /** These add to the gradients. */
  secondBack(count: number): void
  firstBack(count: number): void
}

/** `width` is rounded up to whole vectors. */
export type LayerLoops = Arrays & Loops & { readonly width: number }

export function layerLoops(wanted: Sizes): LayerLoops {
  const step = wanted.width > blockUnits ? blockUnits : 4
  const sizes = { ...wanted, width: Math.ceil(wanted.width / step) * step }
  const lengths = Object.entries(lengthsOf(sizes)) as [Area, number][]
  const at = { end: 0 } as Record<Area | 'end', number>
  for (const [name, length] of lengths) [at[name], at.end] = [at.end, at.end + 4 * length]
  const module = startModule<Loops & { memory: { buffer: ArrayBuffer } }>(() => encode(sizes, at))
  const buffer = module?.memory.buffer ?? new ArrayBuffer(at.end)
  const arrays = Object.fromEntries(
    lengths.map(([name, length]) => [
      name,
      new (name === 'places' ? Int32Array : Float32Array)(buffer, at[name], length),
    ]),
  ) as Arrays
  return { ...arrays, ...(module ?? plainLoops(sizes, arrays)), width: sizes.width }
}

/** The second layer has a row of weights for each output. */
function lengthsOf({ terms, height, width, outputs }: Sizes) {
  return {
    first: height * width,
    firstGradients: height * width,
    second: outputs * width,
    secondGradients: outputs * width,
    places: sliceRows * terms,
    values: sliceRows * terms,
    units: sliceRows * width,
    outputs: sliceRows * outputs,
  }
}

function plainLoops({ terms, width, outputs, isSquare }: Sizes, arrays: Arrays): Loops {
  const { first, firstGradients, second, secondGradients, places, values, units } = arrays
  const active = (value: number) => (isSquare ? value * value : Math.max(0, value))
  const eachUnit = (body: (row: number, unit: number, at: number) => void) => (count: number) => {
    for (let at = 0; at < count * width; at += 1) body(Math.floor(at / width), at % width, at)
  }
  return {
    firstForward: eachUnit((row, unit, at) => {
      units[at] = 0
      for (let term = row * terms; term < (row + 1) * terms; term += 1)
        units[at] += values[term]! * first[places[term]! * width + unit]!
    }),
    secondForward: eachUnit((row, unit, at) => {
      if (unit === 0) arrays.outputs.fill(0, row * outputs, (row + 1) * outputs)
      for (let out = 0; out < outputs; out += 1)
        arrays.outputs[row * outputs + out]! += active(units[at]!) * second[out * width + unit]!
    }),
    secondBack: eachUnit((row, unit, at) => {
      let sum = 0
      for (let out = 0; out < outputs; out += 1) {
        const error = arrays.outputs[row * outputs + out]!
        secondGradients[out * width + unit]! += error * active(units[at]!)
        sum += error * second[out * width + unit]!
      }
      units[at] = sum * (isSquare ? 2 * units[at]! : Number(units[at]! > 0))
    }),
    firstBack: eachUnit((row, unit, at) => {
      for (let term = row * terms; term < (row + 1) * terms; term += 1)
        firstGradients[places[term]! * width + unit]! += values[term]! * units[at]!
    }),
  }
}

const zero = v128.const(Array.from({ length: 16 }, () => 0))
const times = (value: Code, factor: number): Code => i32.mul(value, i32.const(factor))
/** `v128.and` with `f32x4.gt`: the lanes of `value` in which `other` is above 0. */
const wherePositive = (other: Code, value: Code): Code => [
  other,
  zero,
  0xfd,
  0x44,
  value,
  0xfd,
  0x4e,
]

function encode(sizes: Sizes, at: Record<Area | 'end', number>): Uint8Array {
  const writer = new ModuleWriter(Math.ceil(at.end / pageBytes))
  for (const name of ['firstForward', 'secondForward', 'secondBack', 'firstBack'] as const)
    writer.define(
      { parameters: ['i32'], results: [] },
      (scope) => codeOf(scope, sizes, at)[name],
      name,
    )
  return writer.encode()
}

function codeOf(
  scope: FunctionScope,
  sizes: Sizes,
  at: Record<Area, number>,
): Record<keyof Loops, Code> {
  const { terms, width, outputs, isSquare } = sizes
  // All but `row` and `index` are offsets in bytes: `own` in the units, `cell` in the terms or the outputs.
  const [row, block, index] = [scope.local('i32'), scope.local('i32'), scope.local('i32')]
  const [own, cell, weights] = [scope.local('i32'), scope.local('i32'), scope.local('i32')]
  const [factor, total] = [scope.local('v128'), scope.local('v128')]
  const sums = Array.from({ length: Math.min(width, blockUnits) / 4 }, () => scope.local('v128'))
  const each = (body: (sum: Local, by: number) => Code) =>
    repeat(sums.length, (one) => body(sums[one]!, 16 * one))
  const rows = (...body: Code[]) => upTo(row, scope.parameters[0]!.get, body)
  const blocks = (...body: Code[]) =>
    upTo(
      block,
      i32.const(4 * width),
      [own.set(i32.add(times(row.get, 4 * width), block.get)), body],
      4 * blockUnits,
    )
  const cells = (count: number, ...body: Code[]) => [
    cell.set(times(row.get, 4 * count)),
    upTo(index, i32.const(count), [body, cell.set(i32.add(cell.get, i32.const(4)))]),
  ]
  const select = (place: Code) => weights.set(i32.add(times(place, 4 * width), block.get))
  const term = [
    select(i32.load(cell.get, at.places)),
    factor.set(v128.load32Splat(cell.get, at.values)),
  ]
  const error = [select(index.get), factor.set(v128.load32Splat(cell.get, at.outputs))]
  const unit = (by: number) => v128.load(own.get, at.units + by)
  const active = (by: number) => (isSquare ? f32x4.mul : wherePositive)(unit(by), unit(by))
  const derived = (sum: Code, by: number) =>
    isSquare ? f32x4.mul(f32x4.add(sum, sum), unit(by)) : wherePositive(unit(by), sum)
  const gather = (sum: Local, from: number, value = factor.get) =>
    sum.set(f32x4.add(sum.get, f32x4.mul(value, v128.load(weights.get, from))))
  const scatter = (value: Code, to: number) =>
    v128.store(weights.get, f32x4.add(v128.load(weights.get, to), f32x4.mul(factor.get, value)), to)
  const lanes = ([0, 1, 2, 3] as const).map((lane) => f32x4.extract(total.get, lane))
  const clear = each((sum) => sum.set(zero))
  const addTerm = each((sum, by) => gather(sum, at.first + by))
  const keepUnits = each((sum, by) => v128.store(own.get, sum.get, at.units + by))
  const addUnits = [select(index.get), each((_, by) => gather(total, at.second + by, active(by)))]
  const keepOutput = f32.store(cell.get, lanes.reduce(f32.add), at.outputs)
  const addError = each((sum, by) => [
    gather(sum, at.second + by),
    scatter(active(by), at.secondGradients + by),
  ])
  const derive = each((sum, by) => sum.set(derived(sum.get, by)))
  const loadUnits = each((sum, by) => sum.set(unit(by)))
  const addGradient = each((sum, by) => scatter(sum.get, at.firstGradients + by))
  return {
    firstForward: rows(blocks(clear, cells(terms, term, addTerm), keepUnits)),
    secondForward: rows(cells(outputs, total.set(zero), blocks(addUnits), keepOutput)),
    secondBack: rows(blocks(clear, cells(outputs, error, addError), derive, keepUnits)),
    firstBack: rows(blocks(loadUnits, cells(terms, term, addGradient))),
  }
}

function upTo(counter: Local, end: Code, body: Code, step = 1): Code {
  const next = counter.set(i32.add(counter.get, i32.const(step)))
  return [counter.set(i32.const(0)), whileLoop(i32.ltU(counter.get, end), [body, next])]
}
