// Adds up updates with 64-bit sums, as a WebAssembly module. An update is copied in pieces that fit the cache
// of the processor.

import {
  type Code,
  doWhile,
  f32x4,
  f64x2,
  i8x16,
  i32,
  ModuleWriter,
  repeat,
  sequence,
  v128,
} from '@myelin/crypto/wasm'

/** So many numbers are copied at once. */
const pieceLength = 8_192
const pieceBytes = 4 * pieceLength
const vectorsAtOnce = 4
/** Numbers are handled in steps of 16, and the rest of a piece is filled with zeros. */
const sumsAt = pieceBytes + 64
const pageBytes = 65_536
/** The first eight bytes of two vectors. */
const firstHalves = [0, 1, 2, 3, 4, 5, 6, 7, 16, 17, 18, 19, 20, 21, 22, 23]

interface SumModule {
  readonly memory: { readonly buffer: ArrayBuffer }
  /** Writes four partial sums of the squares of the piece behind it. */
  squares(bytes: number): void
  /** Adds the piece, times the number behind the partial sums, to the sums from `to` on. */
  add(bytes: number, to: number): void
  /** Writes the first sums, divided by the number behind the partial sums, to the piece. */
  divide(bytes: number): void
}

interface WebAssemblyHost {
  validate(bytes: Uint8Array): boolean
  readonly Module: new (bytes: Uint8Array) => object
  readonly Instance: new (module: object) => { readonly exports: object }
}

/** Sums of many numbers. */
export interface VectorSum {
  readonly sums: Float64Array
  /** The sum of the squares, with the precision of 32-bit floats. It may be infinite. */
  squares(values: Float32Array): number
  add(values: Float32Array, share: number): void
  /** Returns that many of the first sums, divided by `total`. The next call changes them. */
  meanOfPiece(length: number, total: number): Float32Array
}

/** The module of the last sums. It runs several times as fast once the engine has optimised it. */
let latest: { readonly pages: number; readonly module: object } | undefined
/** Sums that are no longer needed. New memory costs more time than adding an update. */
let spare: VectorSum | undefined

/** Returns undefined where the module cannot run. */
export function vectorSum(length: number): VectorSum | undefined {
  if (spare?.sums.length === length) {
    const reused = spare
    spare = undefined
    reused.sums.fill(0)
    return reused
  }
  return makeSum(length)
}

function makeSum(length: number): VectorSum | undefined {
  const host: WebAssemblyHost | undefined = Reflect.get(globalThis, 'WebAssembly')
  if (host === undefined) return undefined
  const pages = Math.ceil((sumsAt + 8 * (Math.ceil(length / 16) * 16)) / pageBytes)
  try {
    if (latest?.pages !== pages) {
      const bytes = encodeSumModule(pages)
      if (!host.validate(bytes)) return undefined
      latest = { pages, module: new host.Module(bytes) }
    }
    return vectorSumOf(new host.Instance(latest.module).exports as SumModule, length)
  } catch {
    return undefined
  }
}

function vectorSumOf(module: SumModule, length: number): VectorSum {
  const { buffer } = module.memory
  const piece = new Float32Array(buffer, 0, pieceLength)
  const partial = new Float32Array(buffer, pieceBytes, 4)
  const factor = new Float64Array(buffer, pieceBytes + 16, 1)
  const load = (values: Float32Array, at: number): number => {
    const part = values.subarray(at, at + pieceLength)
    piece.set(part)
    const whole = Math.ceil(part.length / 16) * 16
    piece.fill(0, part.length, whole)
    return 4 * whole
  }
  const squaresOfPiece = (bytes: number): number => {
    module.squares(bytes)
    return partial[0]! + partial[1]! + partial[2]! + partial[3]!
  }
  return {
    sums: new Float64Array(buffer, sumsAt, length),
    squares: (values) => {
      let sum = 0
      for (let at = 0; at < values.length; at += pieceLength)
        sum += squaresOfPiece(load(values, at))
      return sum
    },
    meanOfPiece: (length, total) => {
      factor[0] = total
      module.divide(4 * Math.ceil(length / 16) * 16)
      return piece.subarray(0, length)
    },
    add: (values, share) => {
      factor[0] = share
      for (let at = 0; at < values.length; at += pieceLength)
        module.add(load(values, at), sumsAt + 8 * at)
    },
  }
}

let pieceSum: VectorSum | undefined

/**
 * Returns the mean of vectors of the same length, each of which counts by its share; undefined where the module
 * cannot run, or if a value is not finite. It goes through all vectors piece by piece, so that the sums stay in
 * the cache.
 */
export function vectorMean(
  vectors: readonly Float32Array[],
  shares: readonly number[],
): Float32Array | undefined {
  const [first] = vectors
  pieceSum ??= makeSum(pieceLength)
  if (first === undefined || pieceSum === undefined) return undefined
  const { sums } = pieceSum
  const total = shares.reduce((sum, share) => sum + share, 0)
  const mean = new Float32Array(first.length)
  let squares = 0
  for (let start = 0; start < mean.length; start += pieceLength) {
    const end = Math.min(mean.length, start + pieceLength)
    sums.fill(0)
    for (let at = 0; at < vectors.length; at += 1)
      pieceSum.add(vectors[at]!.subarray(start, end), shares[at]!)
    mean.set(pieceSum.meanOfPiece(end - start, total), start)
    // A value that is not finite makes its mean so, which saves checking each vector.
    squares += pieceSum.squares(mean.subarray(start, end))
  }
  return Number.isFinite(squares) ? mean : undefined
}

/** The sum of the squares, with the precision of 32-bit floats; undefined where the module cannot run. */
export function vectorSquares(values: Float32Array): number | undefined {
  pieceSum ??= makeSum(pieceLength)
  return pieceSum?.squares(values)
}

/** Lends the memory to the next sums. Do not use these again. */
export function releaseSum(sum: VectorSum): void {
  spare = sum
}

function encodeSumModule(pages: number): Uint8Array<ArrayBuffer> {
  const writer = new ModuleWriter(pages)
  writer.define(
    { parameters: ['i32'], results: [] },
    (scope) => {
      const end = scope.parameter(0)
      const at = scope.local('i32')
      const sums = Array.from({ length: vectorsAtOnce }, () => scope.local('v128'))
      const value = scope.local('v128')
      const total = sums
        .slice(1)
        .reduce((code: Code, sum) => f32x4.add(code, sum.get), sums[0]!.get)
      return sequence(
        doWhile(
          sequence(
            repeat(vectorsAtOnce, (of) =>
              sequence(
                value.set(v128.load(at.get, 16 * of)),
                sums[of]!.set(f32x4.add(sums[of]!.get, f32x4.mul(value.get, value.get))),
              ),
            ),
            at.set(i32.add(at.get, i32.const(16 * vectorsAtOnce))),
          ),
          i32.ltU(at.get, end.get),
        ),
        v128.store(i32.const(pieceBytes), total),
      )
    },
    'squares',
  )
  writer.define(
    { parameters: ['i32', 'i32'], results: [] },
    (scope) => {
      const [end, to] = [scope.parameter(0), scope.parameter(1)]
      const at = scope.local('i32')
      const factor = scope.local('v128')
      return sequence(
        factor.set(v128.load64Splat(i32.const(pieceBytes + 16))),
        doWhile(
          sequence(
            repeat(2 * vectorsAtOnce, (of) => {
              const numbers = f64x2.promoteLow(v128.load64Zero(at.get, 8 * of))
              const sum = f64x2.add(v128.load(to.get, 16 * of), f64x2.mul(factor.get, numbers))
              return v128.store(to.get, sum, 16 * of)
            }),
            at.set(i32.add(at.get, i32.const(16 * vectorsAtOnce))),
            to.set(i32.add(to.get, i32.const(32 * vectorsAtOnce))),
          ),
          i32.ltU(at.get, end.get),
        ),
      )
    },
    'add',
  )
  writer.define(
    { parameters: ['i32'], results: [] },
    (scope) => {
      const end = scope.parameter(0)
      const at = scope.local('i32')
      const total = scope.local('v128')
      const half = (of: number) =>
        f64x2.demote(f64x2.div(v128.load(i32.add(at.get, at.get), sumsAt + 16 * of), total.get))
      return sequence(
        total.set(v128.load64Splat(i32.const(pieceBytes + 16))),
        doWhile(
          sequence(
            v128.store(at.get, i8x16.shuffle(half(0), half(1), firstHalves)),
            at.set(i32.add(at.get, i32.const(16))),
          ),
          i32.ltU(at.get, end.get),
        ),
      )
    },
    'divide',
  )
  return writer.encode()
}
