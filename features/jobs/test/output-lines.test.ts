import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Output } from '@myelin/command'
import * as fc from 'fast-check'
import { bytesOf, ValueWriter } from '../src/feature/commands/job-output.ts'
import { lineBytesMax, OutputLines } from '../src/feature/commands/output-lines.ts'

function partsOf(whole: Buffer, chunkBytes: number) {
  const lines = new OutputLines()
  const parts = []
  for (let at = 0; at < whole.length; at += chunkBytes)
    parts.push(...lines.push(whole.subarray(at, at + chunkBytes)))
  return { parts: [...parts, ...lines.rest()], result: lines.result() }
}

test('the parts and the result of an output are its bytes, however they arrive', async () => {
  const piece = fc.constantFrom('0a', '00', 'ff', '61', 'e282ac', 'efbbbf', '0d0a')
  await fc.assert(
    fc.property(fc.array(piece), fc.integer({ min: 1, max: 9 }), (pieces, chunkBytes) => {
      const whole = Buffer.from(pieces.join(''), 'hex')
      const { parts, result } = partsOf(whole, chunkBytes)
      assert.deepEqual(parts, partsOf(whole, 1000).parts)
      assert.deepEqual(Buffer.concat(parts.map(bytesOf)), whole)
      assert.deepEqual(Buffer.from(bytesOf(result)), whole)
    }),
  )
})

test('a long line is cut between two characters', () => {
  const line = '€'.repeat(lineBytesMax)
  const { parts } = partsOf(Buffer.from(line), 50_000)
  assert.deepEqual([parts.length, parts.join('')], [4, line])
})

test('a terminal gets no control characters of a worker, and a pipe gets them all', () => {
  const written = (isTTY: boolean) => {
    let text = ''
    const stream = { isTTY, write: (some: string | Uint8Array) => (text += Buffer.from(some)) }
    const writer = new ValueWriter(new Output({ stdout: stream, stderr: stream, isJson: false }))
    for (const value of ['a\u001b[2J', '\tb', { id: 2n ** 63n }]) writer.write(value)
    return text
  }
  assert.equal(written(true), 'a\\u001b[2J\tb\n{"id":9223372036854775808}\n')
  assert.equal(written(false), 'a\u001b[2J\tb\n{"id":9223372036854775808}\n')
})
