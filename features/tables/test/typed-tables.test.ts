import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { contentOf, tableFolder } from '@myelin/fixtures/tables/saved-table'
import { sheetOf, workbookOf } from '@myelin/fixtures/tables/workbook'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { csvLine } from '../src/csv-line.ts'
import { openTable } from '../src/open-table.ts'
import { boundedSnappy, compressors } from '../src/parquet-codecs.ts'
import { openParquetTable } from '../src/parquet-table.ts'
import type { BatchOptions } from '../src/table.ts'
import { TableFile } from '../src/table-file.ts'
import { tableOfRows } from '../src/table-of-rows.ts'

const save = tableFolder()
/** Written by pyarrow from `objects`, in two row groups and with another compression for each column. */
const parquet = join(import.meta.dirname, 'pyarrow.parquet')
const objects = [
  { age: 52, weight: 70.5, city: ' Köln', ok: true, day: new Date('2024-01-02'), id: 2n ** 60n },
  { weight: Number.NaN, city: 'NA', ok: false, day: null, id: 1n },
  { id: 2n, age: 3, weight: -1.25, city: '007', day: new Date(0) },
]
const expected = [
  ['age', 'weight', 'city', 'ok', 'day', 'id'],
  [52, 70.5, 'Köln', 'True', '2024-01-02', '1152921504606846976'],
  [null, null, null, 'False', null, 1],
  [3, -1.25, '007', null, '1970-01-01', 2],
]

test('Parquet, objects and CSV give the same cells', async () => {
  assert.deepEqual(await contentOf(openTable(parquet)), expected)
  assert.deepEqual(await contentOf(tableOfRows('rows', objects)), expected)
  assert.deepEqual(await contentOf(openTable(save(expected.map(csvLine).join('\n')))), expected)
})

test('Parquet is read by row groups', async () => {
  const batches = await Array.fromAsync((await openTable(parquet)).batches())
  assert.deepEqual(
    batches.map(({ lines }) => lines),
    [[1, 2], [3]],
  )
})

test('a Parquet file that is cut off is refused', async () => {
  const path = save(readFileSync(parquet).subarray(0, 900))
  await assert.rejects(openTable(path), { code: 'LEARNING_DATASET_INVALID', message: /Parquet/ })
})

test('without its package, Parquet is refused with the command that installs it', async () => {
  const absent = Object.assign(new Error('absent'), { code: 'ERR_MODULE_NOT_FOUND' })
  const opened = openParquetTable(await TableFile.at(parquet), {}, () => Promise.reject(absent))
  await assert.rejects(opened, /myelin install parquet/)
})

test('a value that is no cell is refused with its row and column', () => {
  assert.throws(() => tableOfRows('rows', [{ a: 1 }, { a: [1] }]), /rows, line 2, column "a"/)
  assert.throws(() => tableOfRows('rows', [[1]]), /rows, line 1: a row is an object/)
})

test('a line of CSV neutralises formulas and leaves numbers alone', () => {
  const formulas = ['=1+1', '+A1', '-2+3', '@SUM(A1)', ' =1']
  assert.equal(csvLine(formulas), "'=1+1,'+A1,'-2+3,'@SUM(A1),' =1")
  assert.equal(csvLine(['=A("x")', '\tx']), `"'=A(""x"")","'\tx"`)
  assert.equal(csvLine([-3.5, '-3.5', '-3,5', '-1e-7', '-', null]), '-3.5,-3.5,"-3,5",-1e-7,-,')
  assert.equal(csvLine([null]), '""')
})

test('the codec LZ4 is read with and without the frames of Hadoop', () => {
  // A block of three literals.
  const block = [0x30, 7, 8, 9]
  const frame = [0, 0, 0, 3, 0, 0, 0, 4, ...block]
  assert.deepEqual([...compressors.LZ4!(Uint8Array.from(block), 3)], [7, 8, 9])
  assert.deepEqual([...compressors.LZ4!(Uint8Array.of(...frame, ...frame), 6)], [7, 8, 9, 7, 8, 9])
})

test('a page of Snappy that claims a gigabyte is refused before it is unpacked', () => {
  const unpack = boundedSnappy(() => assert.fail('unpacked'))
  assert.throws(() => unpack(new Uint8Array(9), 2 ** 30), /a page has more than/)
})

test('a workbook gives the values that a spreadsheet shows', { tags: ['slow'] }, async () => {
  // Written by XlsxWriter: a sheet of notes, and two with a title above a table that begins in column B.
  const path = join(import.meta.dirname, 'xlsxwriter.xlsx')
  await assert.rejects(openTable(path), /Choose one with --sheet: "2023", "2024"/)
  assert.deepEqual(await contentOf(openTable(path, { sheet: '2024' })), [
    ['code', 'seen', 'at', 'price', 'share', 'twice', 'ok'],
    ['007', '2024-01-31 08:00:00', '08:30:00', 1250.5, 0.135, 2501, 'True'],
    ['x', '2024-02-29', '00:00:00', -1.234, 1, null, 'False'],
  ])
  const german = workbookOf(
    sheetOf([
      ['a', 'b'],
      ['1,5', '1.200'],
      ['2,5', '7'],
    ]),
  )
  assert.deepEqual((await contentOf(openTable(save(german))))[1], [1.5, 1200])
  const formula = '<row r="2"><c r="A2"><v>1</v></c><c r="B2"><f>A2*2</f><v /></c></row>'
  const uncomputed = openTable(save(workbookOf(sheetOf([['a', 'b']]) + formula)))
  await assert.rejects(contentOf(uncomputed), /line 2, column "b": the formula has no result/)
})

async function rowsIn(content: string | Uint8Array, options: BatchOptions = {}) {
  const batches = await Array.fromAsync((await openTable(save(content))).batches(options))
  return batches.flatMap(({ rows }) => rows)
}

test('a decimal of Parquet is copied with all its digits', async () => {
  const data = [1234567890123456781n, -110n, 5n, null]
  const decimal = { converted_type: 'DECIMAL', repetition_type: 'OPTIONAL', precision: 19 } as const
  const file = parquetWriteBuffer({
    columnData: [
      { name: 'a', data },
      { name: 'b', data },
    ],
    schema: [
      { name: 'root', num_children: 2 },
      { ...decimal, name: 'a', type: 'INT64', scale: 0 },
      { ...decimal, name: 'b', type: 'FIXED_LEN_BYTE_ARRAY', type_length: 9, scale: 2 },
    ],
  })
  assert.deepEqual(await rowsIn(new Uint8Array(file), { columns: [], copiesOthers: true }), [
    ['1234567890123456781', '12345678901234567.81'],
    [-110, '-1.10'],
    [5, 0.05],
    [null, null],
  ])
})

test('a duration in a workbook keeps its hours', async () => {
  const rows = [0.5, 1.5, 2].map(
    (days, at) => `<row r="${at + 2}"><c r="A${at + 2}" s="0"><v>${days}</v></c></row>`,
  )
  assert.deepEqual(await rowsIn(workbookOf(sheetOf([['took']]) + rows.join(''))), [
    ['12:00:00'],
    ['36:00:00'],
    ['48:00:00'],
  ])
})

test('the decimal mark of a model reads a file that shows none', async () => {
  for (const content of [
    'a,b\n1.250,x\n',
    workbookOf(
      sheetOf([
        ['a', 'b'],
        ['1.250', 'x'],
      ]),
    ),
  ])
    assert.deepEqual(await rowsIn(content, { usualDecimal: ',' }), [[1250, 'x']])
})

test('no spelling of an address passes the size check of a workbook', async () => {
  for (const address of ['r="4e2"', 'r="&#52;0"', 'r="1" r="40"', 'x=">" r="0x40"', 'x="<" r="40"'])
    await assert.rejects(rowsIn(workbookOf(`<row ${address}></row>`)), /wrong address/)
})
