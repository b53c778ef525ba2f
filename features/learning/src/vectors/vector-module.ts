// The inner loops of a network as a WebAssembly module, with vectors of four 32-bit floats. It does the same
// as layer-kernels.ts, several times as fast. Sums are made in the same order on every machine.
//
// A list of entries is { offset (i32), value (f32) } for each number that is not zero, where `offset` is the
// place of a row in a dense matrix. `starts` are the addresses at which the entries of each row begin, with
// the end of the last one. Rows of dense matrices are padded to whole blocks. All sizes are in bytes.

import {
  type Code,
  doWhile,
  type FunctionScope,
  f32,
  f32x4,
  i32,
  type Local,
  ModuleWriter,
  repeat,
  sequence,
  v128,
  when,
  whileLoop,
} from '@myelin/crypto/wasm'

const vectorBytes = 16
/** So many sums are in progress at once, which hides the time that an addition takes. */
const vectorsPerBlock = 8
/** Rows of dense matrices have a multiple of this. */
export const blockBytes = vectorsPerBlock * vectorBytes
export const entryBytes = 8

/** The exports of the module. */
export interface VectorModule {
  readonly memory: { readonly buffer: ArrayBuffer }
  /** output = entries x matrix + biases, for `rows` rows. */
  forward(
    rows: number,
    starts: number,
    matrix: number,
    biases: number,
    output: number,
    width: number,
  ): void
  /** For each entry, the product of its row in the matrix and the row of `delta`, written to `target`. */
  backward(
    rows: number,
    starts: number,
    matrix: number,
    delta: number,
    width: number,
    target: number,
    targetWidth: number,
  ): void
  /** matrix -= rate x entries x delta. `rate` is an address. Rows without entries stay as they are. */
  step(
    rows: number,
    starts: number,
    delta: number,
    matrix: number,
    width: number,
    rate: number,
  ): void
  /** velocity = momentum x velocity + entries x delta; matrix -= rate x velocity. */
  stepWithMomentum(
    rows: number,
    starts: number,
    delta: number,
    matrix: number,
    width: number,
    rate: number,
    velocity: number,
  ): void
}

/** Returns the module, with so much memory. */
export function encodeVectorModule(pages: number): Uint8Array<ArrayBuffer> {
  const writer = new ModuleWriter(pages)
  const numbers = (count: number) => Array.from({ length: count }, () => 'i32' as const)
  const define = (name: string, count: number, write: (scope: FunctionScope) => Code) =>
    writer.define({ parameters: numbers(count), results: [] }, write, name)
  define('forward', 6, forward)
  define('backward', 7, backward)
  define('step', 6, (scope) => step(scope))
  define('stepWithMomentum', 7, (scope) => step(scope, scope.parameter(6)))
  return writer.encode()
}

const advance = (pointer: Local, by: Code): Code => pointer.set(i32.add(pointer.get, by))

/** Runs `body` for each row, of which `first` and `last` are the ends of the entries. */
function forEachRow(
  scope: FunctionScope,
  { rows, starts }: { readonly rows: Local; readonly starts: Local },
  body: (first: Local, last: Local) => Code,
): Code {
  const [first, last] = [scope.local('i32'), scope.local('i32')]
  return whileLoop(
    rows.get,
    sequence(
      first.set(i32.load(starts.get)),
      last.set(i32.load(starts.get, 4)),
      body(first, last),
      advance(starts, i32.const(4)),
      rows.set(i32.sub(rows.get, i32.const(1))),
    ),
  )
}

/** Adds the products of all entries and their rows to `sums`, for one block of columns. */
function addProducts(
  scope: FunctionScope,
  sums: readonly Local[],
  { first, last, base }: { readonly first: Local; readonly last: Local; readonly base: Code },
): Code {
  const [entry, row, value] = [scope.local('i32'), scope.local('i32'), scope.local('v128')]
  return sequence(
    entry.set(first.get),
    whileLoop(
      i32.ltU(entry.get, last.get),
      sequence(
        value.set(v128.load32Splat(entry.get, 4)),
        row.set(i32.add(base, i32.load(entry.get))),
        repeat(sums.length, (at) => {
          const product = f32x4.mul(value.get, v128.load(row.get, at * vectorBytes))
          return sums[at]!.set(f32x4.add(sums[at]!.get, product))
        }),
        advance(entry, i32.const(entryBytes)),
      ),
    ),
  )
}

function forward(scope: FunctionScope): Code {
  const of = parametersOf(scope, 'rows', 'starts', 'matrix', 'biases', 'output', 'width')
  const sums = sumsOf(scope)
  return forEachRow(scope, of, (first, last) =>
    sequence(
      forEachBlock(scope, of.width, (block) =>
        sequence(
          repeat(sums.length, (at) =>
            sums[at]!.set(v128.load(i32.add(of.biases.get, block), at * vectorBytes)),
          ),
          addProducts(scope, sums, { first, last, base: i32.add(of.matrix.get, block) }),
          repeat(sums.length, (at) =>
            v128.store(i32.add(of.output.get, block), sums[at]!.get, at * vectorBytes),
          ),
        ),
      ),
      advance(of.output, of.width.get),
    ),
  )
}

function step(scope: FunctionScope, velocity?: Local): Code {
  const of = parametersOf(scope, 'rows', 'starts', 'delta', 'matrix', 'width', 'rate')
  const sums = sumsOf(scope)
  const rate = scope.local('v128')
  const momentum = scope.local('v128')
  const change = (block: Code, at: number) => {
    const place = i32.add(of.matrix.get, block)
    const offset = at * vectorBytes
    const next = f32x4.sub(v128.load(place, offset), f32x4.mul(rate.get, sums[at]!.get))
    if (velocity === undefined) return v128.store(place, next, offset)
    const before = i32.add(velocity.get, block)
    const kept = f32x4.mul(momentum.get, v128.load(before, offset))
    return sequence(
      sums[at]!.set(f32x4.add(kept, sums[at]!.get)),
      v128.store(before, sums[at]!.get, offset),
      v128.store(place, next, offset),
    )
  }
  const update = (first: Local, last: Local) =>
    forEachBlock(scope, of.width, (block) =>
      sequence(
        repeat(sums.length, (at) => sums[at]!.set(noNumbers)),
        addProducts(scope, sums, { first, last, base: i32.add(of.delta.get, block) }),
        repeat(sums.length, (at) => change(block, at)),
      ),
    )
  return sequence(
    rate.set(v128.load32Splat(of.rate.get)),
    momentum.set(v128.load32Splat(of.rate.get, 4)),
    forEachRow(scope, of, (first, last) =>
      sequence(
        velocity === undefined
          ? when(i32.ltU(first.get, last.get), update(first, last))
          : update(first, last),
        advance(of.matrix, of.width.get),
        velocity === undefined ? [] : advance(velocity, of.width.get),
      ),
    ),
  )
}

function backward(scope: FunctionScope): Code {
  const names = ['rows', 'starts', 'matrix', 'delta', 'width', 'target', 'targetWidth'] as const
  const of = parametersOf(scope, ...names)
  const sums = sumsOf(scope)
  const [entry, place] = [scope.local('i32'), scope.local('i32')]
  // Sums in pairs until one vector is left, whose four numbers are added up.
  const total = sums.slice(1).reduce((code, sum) => f32x4.add(code, sum.get), sums[0]!.get)
  const all = scope.local('v128')
  const lane = (at: 0 | 1 | 2 | 3) => f32x4.extract(all.get, at)
  return forEachRow(scope, of, (first, last) =>
    sequence(
      entry.set(first.get),
      whileLoop(
        i32.ltU(entry.get, last.get),
        sequence(
          place.set(i32.load(entry.get)),
          repeat(sums.length, (at) => sums[at]!.set(noNumbers)),
          forEachBlock(scope, of.width, (block) =>
            repeat(sums.length, (at) => {
              const weights = v128.load(i32.add(i32.add(of.matrix.get, place.get), block), at * 16)
              const delta = v128.load(i32.add(of.delta.get, block), at * vectorBytes)
              return sums[at]!.set(f32x4.add(sums[at]!.get, f32x4.mul(weights, delta)))
            }),
          ),
          all.set(total),
          // The number of the column is that of the row in the matrix.
          f32.store(
            i32.add(of.target.get, i32.mul(i32.divU(place.get, of.width.get), i32.const(4))),
            f32.add(f32.add(lane(0), lane(1)), f32.add(lane(2), lane(3))),
          ),
          advance(entry, i32.const(entryBytes)),
        ),
      ),
      advance(of.delta, of.width.get),
      advance(of.target, of.targetWidth.get),
    ),
  )
}

const noNumbers = v128.const(Array.from({ length: vectorBytes }, () => 0))

function parametersOf<Name extends string>(
  scope: FunctionScope,
  ...names: readonly Name[]
): Readonly<Record<Name, Local>> {
  const entries = names.map((name, at) => [name, scope.parameter(at)] as const)
  return Object.fromEntries(entries) as Record<Name, Local>
}

function sumsOf(scope: FunctionScope): readonly Local[] {
  return Array.from({ length: vectorsPerBlock }, () => scope.local('v128'))
}

function forEachBlock(scope: FunctionScope, width: Local, body: (block: Code) => Code): Code {
  const block = scope.local('i32')
  return sequence(
    block.set(i32.const(0)),
    doWhile(
      sequence(body(block.get), advance(block, i32.const(blockBytes))),
      i32.ltU(block.get, width.get),
    ),
  )
}
