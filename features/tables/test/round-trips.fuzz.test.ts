import assert from 'node:assert/strict'
import { test } from 'node:test'
import { contentOf, tableFolder } from '@myelin/fixtures/tables/saved-table'
import * as fc from 'fast-check'
import { numberOf, plainNumber } from '../src/cell-text.ts'
import { csvLine } from '../src/csv-line.ts'
import { openTable } from '../src/open-table.ts'
import type { Cell } from '../src/table.ts'

const save = tableFolder()
const number = fc.oneof(
  fc.integer(),
  fc.integer().map((value) => value / 1000),
  fc.double({ min: -1e15, max: 1e15, noNaN: true }).map((value) => value + 0),
)
const text = fc
  .string({ unit: fc.constantFrom(...'ab1 ,;|\t\n"é'), maxLength: 6 })
  .map((inner) => `x${inner}y`)
const tables = fc.integer({ min: 2, max: 5 }).chain((width) => {
  const row = fc.array(fc.oneof(number, text, fc.constant(null)), {
    minLength: width - 1,
    maxLength: width - 1,
  })
  return fc.array(row, { minLength: 1, maxLength: 6 }).map((rows): Cell[][] => [
    Array.from({ length: width }, (_, at) => `c${at}`),
    // The first column shows the decimal mark.
    ...rows.map((cells) => [0.5, ...cells]),
  ])
})
const forms = fc.record({
  delimiter: fc.constantFrom(...',;\t|'),
  mark: fc.constantFrom('.', ','),
  lineEnd: fc.constantFrom('\n', '\r\n', '\r'),
  encoding: fc.constantFrom('utf8', 'utf16le', 'latin1'),
  title: fc.constantFrom('', 'Title\n', 'Title\n\n'),
})

test('a table comes back from any form in which it is saved', async () => {
  const property = fc.property(tables, forms, async (table, form) => {
    const written = (cell: Cell): string => {
      const plain = typeof cell === 'number' ? `${cell}`.replace('.', form.mark) : (cell ?? '')
      const needsQuotes = /["\n]/.test(plain) || plain.includes(form.delimiter)
      return needsQuotes ? `"${plain.replaceAll('"', '""')}"` : plain
    }
    const lines = table.map((row) => `${row.map(written).join(form.delimiter)}\n`)
    const content = (form.title + lines.join('')).replaceAll('\n', form.lineEnd)
    const encoding = form.encoding === 'utf16le' ? 'utf-16le' : form.encoding
    const path = save(Buffer.from(content, form.encoding))
    assert.deepEqual(await contentOf(openTable(path, { encoding })), table)
  })
  await fc.assert(property, { numRuns: 60 })
})

test('a table comes back from its lines of CSV', async () => {
  const property = fc.property(tables, async (table) => {
    assert.deepEqual(await contentOf(openTable(save(table.map(csvLine).join('\n')))), table)
  })
  await fc.assert(property, { numRuns: 30 })
})

test('the fast path for numbers agrees with the general one', async () => {
  const digits = fc.string({ unit: fc.constantFrom(...'-.0123456789'), maxLength: 20 })
  const property = fc.property(fc.oneof(digits, number.map(String)), (written) => {
    const plain = plainNumber(written, 0x2e)
    if (!Number.isNaN(plain)) assert.equal(plain, numberOf(written, '.'))
  })
  await fc.assert(property, { numRuns: 1000 })
})
