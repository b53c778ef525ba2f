// Columns that a model does not use arrive as they were written, from each kind of file and in each output.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import type { Output } from '@myelin/command'
import { tableFolder } from '@myelin/fixtures/tables/saved-table'
import { sheetOf, workbookOf } from '@myelin/fixtures/tables/workbook'
import * as fc from 'fast-check'
import { parquetWriteBuffer } from 'hyparquet-writer'
import Papa from 'papaparse'
import { printPredictions } from '../../../src/feature/predict/prediction-output.ts'
import { openTable, predict, predictRows } from '../../../src/tables/index.ts'
import { daysModel } from './samples.ts'

const save = tableFolder()
const header = ['first', 'age', 'ward', 'dose', 'smokes', 'last']
const awkward = fc.oneof(
  fc.constantFrom(
    '+49 151 234 567',
    '101,102',
    '1,5',
    '2.50',
    '1.234',
    '007',
    '1e5',
    '-0',
    'NA',
    '#N/A',
    'Total',
    '(1.5)',
    '9007199254740993',
    '=1+1',
    ' a ',
    'e\u0301',
    'a\u00a0b',
  ),
  fc.string({ unit: fc.constantFrom(...'01.,-+ ;|\t\n"=é<&'), maxLength: 6 }),
)
const formats: Readonly<Record<string, (rows: string[][]) => string | Uint8Array>> = {
  CSV: (rows) => Papa.unparse(rows),
  TSV: (rows) => Papa.unparse(rows, { delimiter: '\t' }),
  gzip: (rows) => gzipSync(Papa.unparse(rows, { delimiter: ';' })),
  Excel: (rows) => workbookOf(sheetOf(rows)),
  Parquet: ([names = [], ...rows]) => {
    const columnData = names.map((name, at) => ({ name, data: rows.map((row) => row[at]) }))
    return new Uint8Array(parquetWriteBuffer({ columnData }))
  },
}

async function printed(path: string, isJson: boolean): Promise<Record<string, unknown>[]> {
  const parts: string[] = []
  const write = (text: string) => parts.push(text)
  const output = {
    isJson,
    piece: write,
    text: write,
    progress() {},
    note() {},
  } as unknown as Output
  const table = await openTable(path)
  const options = { column: undefined, probabilities: false }
  await printPredictions({ schema: daysModel.schema, table, options, output }, (how) =>
    predict(daysModel, table, how),
  )
  const text = parts.join('').trimEnd()
  return isJson
    ? JSON.parse(text)
    : Papa.parse<Record<string, unknown>>(text, { header: true, delimiter: ',' }).data
}

for (const [format, encode] of Object.entries(formats))
  test(`unused columns of ${format} survive in CSV and JSON`, { tags: ['slow'] }, async () => {
    const property = fc.property(
      fc.array(fc.tuple(awkward, awkward), { minLength: 1 }),
      async (pairs) => {
        const path = save(
          encode([header, ...pairs.map(([first, last]) => [first, '60.5', '3', '1', '1', last])]),
        )
        for (const isJson of [false, true]) {
          const rows = await printed(path, isJson)
          const cells = rows.flatMap(({ first, last }) => [`${first ?? ''}`, `${last ?? ''}`])
          assert.deepEqual(
            isJson ? cells : cells.map((cell) => cell.replace(/^'(?=\s*[-+=\t])/, '')),
            pairs.flat(),
          )
          assert.ok(isJson || !cells.some((cell) => cell.startsWith('=')))
          assert.ok(rows.every(({ prediction }) => Number(prediction) === 121))
        }
      },
    )
    await fc.assert(property, { seed: 1, numRuns: 100 })
  })

test('an unused field of an object may hold anything', { tags: ['slow'] }, async () => {
  const row = { age: 60, ward: 3, dose: 1, smokes: true, visits: [{}] }
  assert.deepEqual(await predictRows(daysModel, [row]), [{ prediction: 120 }])
})
