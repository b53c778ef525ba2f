// What the tests give to every engine.

import { createHash } from 'node:crypto'
import { type Prio3Engine, Prio3SumVec } from '@myelin/learning'
import { FieldProgram } from '../../src/prio3/engines/program.ts'
import { encodeNumbers, inverse, type PrimeField } from '../../src/prio3/prime-field.ts'

/** A hash of an upload of so many values and of both its checks, computed by the engine or by default. */
export async function uploadDigest(
  engine?: Prio3Engine,
  length = 300,
  isShort = true,
): Promise<string> {
  const sums = new Prio3SumVec({
    servers: 2,
    length,
    numberMax: 3,
    context: new Uint8Array(3),
    isShort,
  })
  const numbers = Array.from({ length }, (_, at) => at % 4)
  const how = { nonce: new Uint8Array(16), random: new Uint8Array(128).fill(7) }
  const report = engine ? await sums.splitOn(engine, numbers, how) : sums.split(numbers, how)
  const hash = createHash('sha256').update(report.inputShares[0]!)
  for (const [server, inputShare] of report.inputShares.entries()) {
    const given = [server, new Uint8Array(32), { ...report, inputShare }] as const
    const check = engine ? await sums.checkOn(engine, ...given) : sums.check(...given)
    hash.update(check.ok ? check.value.verifier : check.fault)
  }
  return hash.digest('hex')
}

/** Sums, differences and products of all pairs of numbers whose limbs carry, with what BigInt makes of them. */
export function edgeCases(field: PrimeField): { program: FieldProgram; expected: Uint8Array } {
  const { modulus, bytes } = field
  let numbers = [0n]
  for (let limb = 0; limb < bytes / 4; limb += 1)
    numbers = numbers.flatMap((high) => [0n, 1n, 0xff_ff_ff_ffn].map((low) => (high << 32n) | low))
  numbers.push(modulus - 1n, modulus - 2n, modulus / 2n, modulus / 2n + 1n, modulus / 7n)
  numbers = numbers.filter((number) => number < modulus)
  const unscale = inverse(field, 1n << BigInt(8 * bytes))
  const operations = [
    ['add', (a: bigint, b: bigint) => a + b],
    ['subtract', (a: bigint, b: bigint) => a - b + modulus],
    ['multiply', (a: bigint, b: bigint) => a * b * unscale],
  ] as const
  const { length } = numbers
  const program = new FieldProgram(field, 3 * length ** 2)
  const at = program.put(encodeNumbers(field, numbers))
  const expected = operations.flatMap(([kernel, plain], index) => {
    program.step(kernel, [length, length], [index * length ** 2, 1, length], [at, 0, 1], [at, 1])
    return numbers.flatMap((a) => numbers.map((b) => plain(a, b) % modulus))
  })
  return { program, expected: encodeNumbers(field, expected) }
}
