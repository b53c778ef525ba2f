// What the commands make of typed values, and of the lines of an export.

import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { typedValue } from '@myelin/command'
import { MsgpackTimestamp } from '@myelin/wire'
import { changesOfLine, entryLine } from '../../src/feature/commands/entry-line.ts'
import { limitsText } from '../../src/feature/commands/share.ts'
import { textLines } from '../../src/feature/commands/text-lines.ts'
import { showVaultValue, vaultValueLine } from '../../src/feature/commands/vault-value.ts'
import { encodeControlValue } from '../../src/feature/control-value.ts'
import { storeChanges } from '../../src/feature/vault-import.ts'
import { pair } from '../copies.ts'

const typed = (text: string) => typedValue(utf8Encode(text), undefined)

test('what is no JSON, or would be printed as another number, stays as it was typed', () => {
  const numbers = ['3.10', '1234567890123456789', '4e10521', '1e3', '007', '-0', ' 5', 'NaN', '1.0']
  const words = ['', '[x] done', '[WIP]', '{name}', '[1] a note', '"a" and "b"', '\ufeffa\n']
  for (const text of [...numbers, ...words]) assert.equal(typed(text), text)
  for (const text of ['42', '-0.5', 'true', 'null', '"3.10"', '{"a":[1]}\n', '[]'])
    assert.deepEqual(typed(text), JSON.parse(text))
  assert.deepEqual(typedValue(Uint8Array.of(0xff), undefined), Uint8Array.of(0xff))
})

test('broken JSON is refused, unless it is meant as text', () => {
  const broken = ['{"a":1,}', '{"a":NaN}', '{a:1}', "{'a':1}", '[1,2,]', '[1,2', '[NaN]', '[{"a"']
  for (const text of [...broken, '{"n":12345678901234567890}']) {
    assert.throws(() => typed(text), { code: 'CLI_USAGE' }, text)
    assert.equal(typedValue(utf8Encode(text), 'text'), text)
  }
  assert.equal(typedValue(utf8Encode('3.10'), 'json'), 3.1)
  assert.throws(() => typedValue(utf8Encode('word'), 'json'), { code: 'CLI_USAGE' })
})

test('numbers that JSON lacks are printed as they are', () => {
  const shown = showVaultValue(encodeControlValue([2n ** 60n, Number.NaN, -0]))
  assert.equal(vaultValueLine(shown), '[1152921504606846976,NaN,-0]')
})

test('every kind of entry comes back from its line, also in a second import', async () => {
  const { alice } = await pair()
  const values = [
    ...['', '42', null, 2 ** 60, 2n ** 60n, Number.NaN, -0, new MsgpackTimestamp(1), undefined],
    ...[
      new Uint8Array(0),
      utf8Encode('\ufeffa'),
      Uint8Array.of(0xfb, 0),
      { a: [Uint8Array.of(1)] },
    ],
  ]
  const document = { updates: [Uint8Array.of(0xfb, 0), Uint8Array.of(1)], order: [1, 0] }
  const changes = values.flatMap((value, at) => {
    const entry = { ...(value !== undefined && { value: encodeControlValue(value) }), ...document }
    return changesOfLine(JSON.stringify(entryLine(`${at}`, entry)))
  })
  for (let run = 0; run < 2; run += 1) await storeChanges(alice, changes)
  for (const [at, value] of values.entries()) {
    assert.deepEqual(alice.get(`${at}`), value)
    assert.deepEqual(alice.updates(`${at}`), [Uint8Array.of(1), Uint8Array.of(0xfb, 0)])
  }
})

test('a line that would store something else than it says is refused', () => {
  const lines = [
    '{"key":"a","updates":["AQ","Ag"],"order":[1,1]}',
    ...['[]', '{"key":"a"', '{"key":"a"}', '{"key":1,"payload":1}', '{"key":"a","value":1}'],
    '{"key":"a","payload":12345678901234567890}',
    '{"key":"a","payload":"?","encoding":"base64"}',
    '{"key":"a","payload":"a","encoding":"hex"}',
    '{"key":"a","payload":2,"msgpack":"AQ"}',
    '{"key":"\\ud83d","payload":1}',
  ]
  for (const line of lines) assert.throws(() => changesOfLine(line), Error, line)
})

test('lines are read from UTF-8 and UTF-16, however the bytes arrive', async () => {
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const bytes = [...Buffer.from('\ufeffä🔑\nb', encoding)].map((byte) => Uint8Array.of(byte))
    assert.deepEqual(await Readable.from(textLines(Readable.from(bytes))).toArray(), ['ä🔑', 'b'])
  }
})

test('sharing with a prefix says that it does not limit reading', () => {
  assert.equal(limitsText(['read', 'write'], undefined, []), '')
  assert.equal(limitsText(['read'], 'task/', []), ' (read all entries)')
  assert.equal(
    limitsText(['read', 'write'], 'task/', ['task/0']),
    ' (read all entries; write only below task/, not below task/0)',
  )
})
