import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Prio3SumVec } from '@myelin/learning'
import { fieldModule, runOnCpu, runWithBigInt } from '../../src/prio3/engines/cpu.ts'
import { FieldProgram } from '../../src/prio3/engines/program.ts'
import { encodeNumbers, field64, field128, numbersIn } from '../../src/prio3/prime-field.ts'
import { readNumbers } from '../../src/prio3/seed-stream.ts'
import { edgeCases, uploadDigest } from './samples.ts'

for (const field of [field64, field128]) {
  const name = `the field of ${8 * field.bytes} bits`

  test(`WebAssembly carries between the limbs of ${name} as BigInt does`, () => {
    const { program, expected } = edgeCases(field)
    assert.ok(fieldModule(field) !== undefined)
    assert.ok(Buffer.from(runOnCpu(program)).equals(expected))
  })

  test(`no share in ${name} stays in the memory of WebAssembly, or in what an engine was given`, async () => {
    const given: Uint8Array[] = []
    const run = async (program: FieldProgram) => {
      const output = runOnCpu(program)
      // All longer inputs are bits or shares of them.
      given.push(
        output,
        ...program.inputs
          .map(({ bytes }) => bytes)
          .filter(({ length }) => length >= 600 * field.bytes),
      )
      return output
    }
    await uploadDigest({ run }, 300, field === field64)
    assert.equal(given.length, 6)
    for (const bytes of [...given, new Uint8Array(fieldModule(field)!.memory.buffer)])
      assert.ok(Buffer.alloc(bytes.length).equals(bytes))
  })

  test(`a stream leaves out bytes that are no number of ${name}`, () => {
    const { modulus, bytes } = field
    const largest = 2n ** BigInt(8 * bytes) - 1n
    const all = encodeNumbers(field, [
      1n,
      modulus,
      modulus - 1n,
      largest,
      modulus + 1n,
      2n,
      3n,
      4n,
      5n,
    ])
    const read = readNumbers(field, (length) => all.slice(0, length), 4)
    assert.deepEqual(numbersIn(bytes, read), [1n, modulus - 1n, 2n, 3n])
  })
}

test('BigInt gives the same uploads and checks, from one value on', async () => {
  const engine = { run: async (program: FieldProgram) => runWithBigInt(program) }
  for (const length of [1, 2, 5, 25, 32])
    for (const isShort of [true, false])
      assert.equal(
        await uploadDigest(engine, length, isShort),
        await uploadDigest(undefined, length, isShort),
      )
})

test('the memory of a large program is given back', () => {
  const before = fieldModule(field64)
  const program = new FieldProgram(field64, 1)
  program.reserve(2 ** 21)
  runOnCpu(program)
  assert.ok(fieldModule(field64) !== before)
})

test('the largest and the smallest numbers of odd ranges add up', () => {
  for (const numberMax of [1, 2, 5, 2 ** 31, 2 ** 32 - 1]) {
    const sums = new Prio3SumVec({ servers: 3, length: 3, numberMax, context: new Uint8Array(0) })
    const list = [0, numberMax - 1, numberMax]
    const report = sums.split(list, {
      nonce: new Uint8Array(16),
      random: new Uint8Array(192).map((_, at) => at),
    })
    const checks = report.inputShares.map((inputShare, server) => {
      const check = sums.check(server, new Uint8Array(32), { ...report, inputShare })
      assert.ok(check.ok)
      return check.value
    })
    assert.ok(sums.combine(checks.map(({ verifier }) => verifier)).ok)
    const total = sums.total(checks.map(({ state }) => sums.sum([state.numbers])))
    assert.deepEqual(total.ok && total.value, list)
  }
})

test('sizes that are no whole numbers above 0 are refused', () => {
  const options = { servers: 2, length: 4, numberMax: 3, context: new Uint8Array(0) }
  for (const wrong of [{ chunk: 0 }, { chunk: 1.5 }, { length: 2.5 }, { numberMax: 0.5 }])
    assert.throws(() => new Prio3SumVec({ ...options, ...wrong }), {
      code: 'LEARNING_OPTION_INVALID',
    })
})
