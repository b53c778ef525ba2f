// The id of a message that is too long, beside what JSON.parse finds.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { Envelope } from '../src/mcp/envelope.ts'
import { MessageBytes } from '../src/mcp/message-bytes.ts'

function fieldsOf(text: string, chunkBytes = 1): unknown {
  const [envelope, bytes] = [new Envelope(), Buffer.from(text)]
  for (let at = 0; at < bytes.length; at += chunkBytes)
    envelope.push(bytes.subarray(at, at + chunkBytes))
  return envelope.fields
}

test('the id and the method are found among any other members, in any chunks', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'"\\{}[],: é', '"id":1') })
  const other = fc.oneof(
    fc.jsonValue(),
    text,
    text.map((id) => [{ id, method: id.repeat(3000) }]),
  )
  const member = fc.oneof(
    fc.tuple(fc.constantFrom('id', 'method'), fc.oneof(fc.integer(), text)),
    fc.tuple(text, other),
  )
  const property = fc.property(fc.array(member), fc.nat(2), fc.nat(99), (members, indent, size) => {
    const whole = Object.fromEntries(members)
    const wanted = Object.entries(whole).filter(([key]) => key === 'id' || key === 'method')
    assert.deepEqual(
      fieldsOf(JSON.stringify(whole, null, indent), size + 1),
      Object.fromEntries(wanted),
    )
  })
  await fc.assert(property, { seed: Number(process.env.TEST_SEED ?? 1) })
})

test('an id keeps its digits, may have an escaped key, and counts only in an object', () => {
  const fields = fieldsOf('{"\\u0069d":12345678901234567891}')
  assert.equal(JSON.stringify(fields), '{"id":12345678901234567891}')
  assert.deepEqual(fieldsOf(`{"id":"${'a'.repeat(9000)}"}`), { id: null })
  for (const text of ['[{"id":1}]', 'got {"id":1}', '{},"id":1}'])
    assert.deepEqual(fieldsOf(text), {})
})

test('a message can have 16 MiB besides its newline', () => {
  const fits = [0, 1].map((more) => {
    const message = new MessageBytes()
    for (const chunk of [Buffer.alloc(2 ** 24 + more, 'a'), Buffer.from('\n')]) message.push(chunk)
    return Buffer.isBuffer(message.end())
  })
  assert.deepEqual(fits, [true, false])
})
