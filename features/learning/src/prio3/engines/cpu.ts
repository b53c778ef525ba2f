// Runs programs on the processor: in WebAssembly, whose memory is wiped before a call returns, and with BigInt where
// that is missing.

import { startModule } from '@myelin/crypto/wasm'
import { programBytesKeptMax } from '../../limits.ts'
import { encodeNumbers, inverse, numbersIn, type PrimeField } from '../prime-field.ts'
import { encodeFieldModule, type FieldModule } from './field-module.ts'
import { kernels, type Operations } from './kernels.ts'
import { type FieldProgram, forEachLine } from './program.ts'

const pageBytes = 65_536
const modules = new Map<PrimeField, FieldModule | undefined>()

/** Returns the output of the program, which the caller owns. */
export function runOnCpu(program: FieldProgram): Uint8Array {
  const module = fieldModule(program.field)
  if (module === undefined || !makeRoom(module, program.memoryBytes)) return runWithBigInt(program)
  const { bytes } = program.field
  const memory = new Uint8Array(module.memory.buffer, 0, program.memoryBytes)
  try {
    for (const input of program.inputs) memory.set(input.bytes, input.at * bytes)
    for (const step of program.steps) {
      const line = module[step.kernel]
      const [count] = step.grid
      const [targetBy = 0, aBy = 0, bBy = 0] = step.operands.map(([, x = 0]) => x * bytes)
      forEachLine(step, (target, a, b) =>
        line(count, target * bytes, targetBy, a * bytes, aBy, b * bytes, bBy),
      )
    }
    return memory.slice(0, program.outputBytes)
  } finally {
    // The next program relies on these zeros, too.
    memory.fill(0)
    if (memory.length > programBytesKeptMax) modules.delete(program.field)
  }
}

/** The instance for a field, or undefined where WebAssembly cannot run. */
export function fieldModule(field: PrimeField): FieldModule | undefined {
  if (!modules.has(field))
    modules.set(
      field,
      startModule(() => encodeFieldModule(field)),
    )
  return modules.get(field)
}

function makeRoom({ memory }: FieldModule, bytes: number): boolean {
  const missing = bytes - memory.buffer.byteLength
  try {
    if (missing > 0) memory.grow(Math.ceil(missing / pageBytes))
    return true
  } catch {
    return false
  }
}

/** Its time depends on the numbers, and they cannot be wiped. */
export function runWithBigInt(program: FieldProgram): Uint8Array {
  const { field } = program
  const { bytes, modulus } = field
  const unscale = inverse(field, 1n << BigInt(8 * bytes))
  const reduced = (sum: bigint) => (sum >= modulus ? sum - modulus : sum)
  const operations: Operations<bigint> = {
    add: (a, b) => reduced(a + b),
    subtract: (a, b) => (a < b ? a - b + modulus : a - b),
    multiply: (a, b) => (a * b * unscale) % modulus,
  }
  const memory = new Array<bigint>(program.memoryBytes / bytes).fill(0n)
  for (const input of program.inputs)
    for (const [at, number] of numbersIn(bytes, input.bytes).entries())
      memory[input.at + at] = number
  for (const step of program.steps) {
    const kernel = kernels[step.kernel]
    const [targetBy = 0, aBy = 0, bBy = 0] = step.operands.map(([, x]) => x)
    forEachLine(step, (target, a, b) => {
      for (let x = 0; x < step.grid[0]; x += 1) {
        const [first, second] = [target + x * targetBy, a + x * aBy]
        const results = kernel(operations, memory[first]!, memory[second]!, memory[b + x * bBy]!)
        memory[first] = results[0]!
        if (results.length > 1) memory[second] = results[1]!
      }
    })
  }
  return encodeNumbers(field, memory.slice(0, program.outputBytes / bytes))
}
