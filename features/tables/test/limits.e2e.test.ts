// Each limit of files: what is just within it works, and what is just beyond it is refused by name.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertLimit } from '@myelin/fixtures/tables/assert-limit'
import { contentOf, tableFolder } from '@myelin/fixtures/tables/saved-table'
import { sheetOf, workbookOf } from '@myelin/fixtures/tables/workbook'
import type { RowGroup } from 'hyparquet'
import { parquetWriteBuffer } from 'hyparquet-writer'
import * as limits from '../src/limits.ts'
import { openTable } from '../src/open-table.ts'
import { pieceRowsOf } from '../src/parquet-table.ts'

const save = tableFolder()

test('a row of text has a size limit', () =>
  assertLimit(
    limits.rowCharsMax,
    (size) => contentOf(openTable(save(`a,b\n${'1,2\n'.repeat(300)}${'1,'.padEnd(size, 'x')}`))),
    /more than 16777216 characters/,
  ))

test('a workbook is measured before it is unpacked', async () => {
  const table = sheetOf([
    ['a', 'b'],
    ['1', '2'],
  ])
  await assertLimit(
    limits.workbookBytesMax - 1000,
    (size) => openTable(save(workbookOf(table, size))),
    /over 128 MiB/,
    1000,
  )
  // XFD is column 16,384.
  const withCorner = (row: number) =>
    openTable(save(workbookOf(`${table}<row r="${row}"><c r="XFD${row}"><v>1</v></c></row>`)))
  await assertLimit(limits.workbookCellsMax / 16_384, withCorner, /span 16793600 cells/)
})

test('a row group of Parquet is measured before it is read', async () => {
  const measure = (rows: number, bytes: number) => {
    const meta_data = {
      path_in_schema: ['a'],
      num_values: rows,
      total_uncompressed_size: bytes,
      total_compressed_size: 1,
    }
    return pieceRowsOf(
      't',
      { num_rows: rows, columns: [{ meta_data }] } as unknown as RowGroup,
      new Set('a'),
    )
  }
  await assertLimit(
    limits.parquetGroupRowsMax,
    (rows) => measure(rows, 1),
    /"a": a row group has 16777217 values/,
  )
  await assertLimit(
    limits.parquetColumnBytesMax,
    (bytes) => measure(1, bytes),
    /"a": a row group has 257 MiB/,
  )
})

test('a row group that is read in pieces gives each row once', async () => {
  const data = Int32Array.from({ length: limits.parquetPieceCells / 8 + 99 }, (_, at) => at)
  const columnData = Array.from({ length: 8 }, (_, at) => ({ name: `c${at}`, data }))
  const table = await openTable(
    save(new Uint8Array(parquetWriteBuffer({ columnData, rowGroupSize: data.length }))),
  )
  let count = 0
  for await (const { rows } of table.batches())
    for (const row of rows) assert.equal(row[7], count++)
  assert.equal(count, data.length)
})
