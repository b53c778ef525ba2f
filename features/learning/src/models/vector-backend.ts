// Products of matrices as a WebAssembly module, with vectors of four 32-bit floats. It makes the same steps in the
// same order as the plain backend, so both give the same bits.

import {
  type Code,
  doWhile,
  type FunctionScope,
  f32x4,
  i32,
  type Local,
  ModuleWriter,
  repeat,
  sequence,
  startModule,
  v128,
  whileLoop,
} from '@myelin/crypto/wasm'
import { type Backend, type Product, plainBackend } from './backend.ts'

/** The loops compute tiles of so many rows and vectors, whose sums fit the registers. */
const tileRows = 4
const tileVectors = 2
const vectorBytes = 16
const tileBytes = tileVectors * vectorBytes
const pageBytes = 65_536

interface ProductModule {
  readonly memory: { readonly buffer: ArrayBuffer }
  /** Rows of `b` and `out` have `width` bytes. `rowStep` and `innerStep` say where the numbers of `a` are. */
  multiply(
    rows: number,
    inner: number,
    width: number,
    a: number,
    rowStep: number,
    innerStep: number,
    b: number,
    out: number,
  ): void
}

interface Memory {
  readonly module: ProductModule
  readonly floats: Float32Array
}

/** The module with the largest memory that was needed so far. */
let latest: Memory | undefined

/** The fastest backend that gives the same bits on every machine. */
export const vectorBackend: Backend = {
  name: 'vectors',
  multiply(product) {
    const { rows, inner, columns } = product
    const width = Math.ceil((4 * columns) / tileBytes) * tileBytes
    const rowsPadded = Math.ceil(rows / tileRows) * tileRows
    const places = placesOf({ rows: rowsPadded, inner, width })
    if (latest === undefined || latest.floats.byteLength < places.end) {
      const more = openMemory(places.end)
      if (more === undefined) return plainBackend.multiply(product)
      latest = more
    }
    multiplyIn(latest, product, { ...places, width, rowsPadded })
  },
}

function placesOf({ rows, inner, width }: Record<'rows' | 'inner' | 'width', number>) {
  const b = 0
  const out = b + inner * width
  const a = out + rows * width
  return { a, b, out, end: a + 4 * rows * inner }
}

function openMemory(bytes: number): Memory | undefined {
  // Some room to spare keeps a training from making a module for each layer.
  const pages = Math.ceil((2 * bytes) / pageBytes)
  const module = startModule<ProductModule>(() => encodeProductModule(pages))
  return module && { module, floats: new Float32Array(module.memory.buffer) }
}

function multiplyIn(
  { module, floats }: Memory,
  { a, b, out, rows, inner, columns, isTurned = false, adds = false }: Product,
  places: Readonly<Record<'a' | 'b' | 'out' | 'width' | 'rowsPadded', number>>,
): void {
  const { width, rowsPadded } = places
  const [atA, atB, atOut, padded] = [places.a >> 2, places.b >> 2, places.out >> 2, width >> 2]
  floats.set(a.subarray(0, rows * inner), atA)
  copyRows({ from: b, step: columns }, { to: floats, at: atB, step: padded }, inner, columns)
  if (adds)
    copyRows({ from: out, step: columns }, { to: floats, at: atOut, step: padded }, rows, columns)
  else floats.fill(0, atOut, atOut + rows * padded)
  const [rowStep, innerStep] = isTurned ? [4, 4 * rows] : [4 * inner, 4]
  module.multiply(rowsPadded, inner, width, places.a, rowStep, innerStep, places.b, places.out)
  const result = { from: floats.subarray(atOut), step: padded }
  copyRows(result, { to: out, at: 0, step: columns }, rows, columns)
}

function copyRows(
  { from, step: fromStep }: { readonly from: Float32Array; readonly step: number },
  { to, at, step }: { readonly to: Float32Array; readonly at: number; readonly step: number },
  rows: number,
  columns: number,
): void {
  if (fromStep === step) {
    to.set(from.subarray(0, rows * step), at)
    return
  }
  for (let row = 0; row < rows; row += 1) {
    const [source, target] = [row * fromStep, at + row * step]
    for (let column = 0; column < columns; column += 1) to[target + column] = from[source + column]!
  }
}

function encodeProductModule(pages: number): Uint8Array<ArrayBuffer> {
  const writer = new ModuleWriter(pages)
  const parameters = Array.from({ length: 8 }, () => 'i32' as const)
  writer.define({ parameters, results: [] }, multiply, 'multiply')
  return writer.encode()
}

const advance = (pointer: Local, by: Code): Code => pointer.set(i32.add(pointer.get, by))

function multiply(scope: FunctionScope): Code {
  const [rows, inner, width, a, rowStep, innerStep, b, out] = scope.parameters as Eight<Local>
  const [column, left, place] = [scope.local('i32'), scope.local('i32'), scope.local('i32')]
  const factor = scope.local('v128')
  const factors = localsOf(scope, tileRows, 'i32')
  const rowsOut = localsOf(scope, tileRows, 'i32')
  const vectors = localsOf(scope, tileVectors, 'v128')
  const sums = localsOf(scope, tileRows * tileVectors, 'v128')
  const sumAt = (row: number, at: number) => sums[row * tileVectors + at]!
  const eachSum = (body: (sum: Local, row: Code, offset: number) => Code) =>
    repeat(tileRows, (row) =>
      repeat(tileVectors, (at) => body(sumAt(row, at), rowsOut[row]!.get, at * vectorBytes)),
    )
  const addProducts = sequence(
    repeat(tileVectors, (at) => vectors[at]!.set(v128.load(place.get, at * vectorBytes))),
    repeat(tileRows, (row) =>
      sequence(
        factor.set(v128.load32Splat(factors[row]!.get)),
        repeat(tileVectors, (at) => {
          const product = f32x4.mul(factor.get, vectors[at]!.get)
          return sumAt(row, at).set(f32x4.add(sumAt(row, at).get, product))
        }),
        advance(factors[row]!, innerStep.get),
      ),
    ),
    advance(place, width.get),
    left.set(i32.sub(left.get, i32.const(1))),
  )
  const tile = sequence(
    repeat(tileRows, (row) => {
      const [factorsBefore, outBefore] = [factors[row - 1], rowsOut[row - 1]]
      return sequence(
        factors[row]!.set(factorsBefore ? i32.add(factorsBefore.get, rowStep.get) : a.get),
        rowsOut[row]!.set(
          outBefore ? i32.add(outBefore.get, width.get) : i32.add(out.get, column.get),
        ),
      )
    }),
    eachSum((sum, row, offset) => sum.set(v128.load(row, offset))),
    place.set(i32.add(b.get, column.get)),
    left.set(inner.get),
    whileLoop(left.get, addProducts),
    eachSum((sum, row, offset) => v128.store(row, sum.get, offset)),
    advance(column, i32.const(tileBytes)),
  )
  return whileLoop(
    rows.get,
    sequence(
      column.set(i32.const(0)),
      doWhile(tile, i32.ltU(column.get, width.get)),
      advance(a, i32.mul(rowStep.get, i32.const(tileRows))),
      advance(out, i32.mul(width.get, i32.const(tileRows))),
      rows.set(i32.sub(rows.get, i32.const(tileRows))),
    ),
  )
}

type Eight<Item> = readonly [Item, Item, Item, Item, Item, Item, Item, Item]

function localsOf(scope: FunctionScope, count: number, type: 'i32' | 'v128'): readonly Local[] {
  return Array.from({ length: count }, () => scope.local(type))
}
