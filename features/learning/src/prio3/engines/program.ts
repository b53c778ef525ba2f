// A computation in a field as data: inputs, and steps that each run one kernel over a grid. Every engine gets the
// same program and gives the same bytes. The steps depend only on sizes, never on the numbers.

import { encodeNumbers, type PrimeField } from '../prime-field.ts'
import type { KernelName } from './kernels.ts'

/** The place of the first number, and how far it moves along each axis of the grid (by default not at all). */
export type Operand = readonly [at: number, x?: number, y?: number, z?: number]
/** The lengths of the axes (by default 1). */
export type Grid = readonly [x: number, y?: number, z?: number]

/** No cell of the grid reads or writes what another one writes, except along the first axis of `dot`. */
export interface Step {
  readonly kernel: KernelName
  readonly grid: Grid
  readonly operands: readonly [target: Operand, a: Operand, b: Operand]
}

/** Runs programs somewhere else than in this thread. */
export interface Prio3Engine {
  /** Resolves to the output of the program. */
  run(program: FieldProgram): Promise<Uint8Array>
}

/** An adapter of WebGPU that is open. Its `run` rejects if anything fails. */
export interface GpuDevice extends Prio3Engine, Disposable {
  readonly name: string
  /** Whether the processor stands in for a GPU. */
  readonly isSoftware: boolean
}

/** Places count numbers, in a memory that begins as zeros. The output lies at place 0. */
export class FieldProgram {
  readonly field: PrimeField
  readonly outputBytes: number
  /** The bytes stay the caller's, who wipes them. */
  readonly inputs: { readonly at: number; readonly bytes: Uint8Array }[] = []
  readonly steps: Step[] = []
  /** The place of a 0. */
  readonly zero: number
  #size: number

  constructor(field: PrimeField, outputs: number) {
    this.field = field
    this.outputBytes = outputs * field.bytes
    this.#size = outputs
    this.zero = this.reserve(1)
  }

  get memoryBytes(): number {
    return this.#size * this.field.bytes
  }

  /** Returns the place of so many zeros. */
  reserve(count: number): number {
    this.#size += count
    return this.#size - count
  }

  /** Returns the place of encoded numbers, which zeros fill up to `count`. */
  put(bytes: Uint8Array, count = bytes.length / this.field.bytes): number {
    const at = this.reserve(count)
    this.inputs.push({ at, bytes })
    return at
  }

  /** Returns the place of these numbers times R, so that a product with one of them is an ordinary product. */
  factors(...numbers: readonly bigint[]): number {
    const { bytes, modulus } = this.field
    const scaled = numbers.map((number) => (number << BigInt(8 * bytes)) % modulus)
    return this.put(encodeNumbers(this.field, scaled))
  }

  step(kernel: KernelName, grid: Grid, ...operands: Step['operands']): void {
    if (!grid.includes(0)) this.steps.push({ kernel, grid, operands })
  }

  copy(grid: Grid, target: Operand, source: Operand): void {
    this.step('add', grid, target, source, [this.zero])
  }
}

/** Calls `run` with the places at which the operands begin, for each line along the first axis. */
export function forEachLine(
  { grid: [, ys = 1, zs = 1], operands }: Step,
  run: (target: number, a: number, b: number) => void,
): void {
  const [[target, , targetY = 0, targetZ = 0], [a, , aY = 0, aZ = 0], [b, , bY = 0, bZ = 0]] =
    operands
  for (let z = 0; z < zs; z += 1)
    for (let y = 0; y < ys; y += 1)
      run(target + y * targetY + z * targetZ, a + y * aY + z * aZ, b + y * bY + z * bZ)
}
