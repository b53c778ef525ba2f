import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LineReader, utf8Decode, utf8Encode } from '@myelin/base'
import * as fc from 'fast-check'

const texts: fc.Arbitrary<string> = fc.string({
  unit: fc.constantFrom('a', 'é', '€', '𝄞', '\r', '\n', '\r\n'),
  maxLength: 60,
  size: 'max',
})

test('the lines and the verdict on their length are the same wherever the chunks end', async () => {
  const sizes = fc.array(fc.nat(6), { maxLength: 60, size: 'max' })
  await fc.assert(
    fc.property(texts, sizes, fc.nat(40), fc.boolean(), (text, list, bytesMax, keepsNewline) => {
      const stream = utf8Encode(text)
      const reader = new LineReader(bytesMax, { keepsNewline })
      const lines: Uint8Array[] = []
      let start = 0
      const isWithinLimit = [...list, stream.length].every((size) => {
        start += size
        return reader.push(stream.subarray(start - size, start), (line) => lines.push(line))
      })

      const parts = text.split('\n')
      const tooLong = parts.findIndex((part) => Buffer.byteLength(part) > bytesMax)
      // Without a line that is too long, the index -1 leaves out the incomplete line.
      const expected = parts.slice(0, tooLong).map((part) => (keepsNewline ? `${part}\n` : part))
      assert.deepEqual(
        [lines.map((line) => utf8Decode(line)), isWithinLimit],
        [expected, tooLong < 0],
      )
      assert.ok(reader.pendingBytes <= bytesMax)
      if (isWithinLimit) assert.equal(utf8Decode(reader.takePending()), parts.at(-1))
    }),
  )
})
