// A Parquet file as a table, by the optional package hyparquet. One row group is in memory at a time. The
// line of a row is its number from 1.

import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from 'node:zlib'
import { importOptional } from '@myelin/base/optional'
import { lz4Decompress } from '@myelin/wire'
import type { AsyncBuffer, Compressors, FileMetaData } from 'hyparquet'
import { LearningError } from '../../errors.ts'
import type { BatchOptions, Cell, RowBatch, Table } from '../table.ts'
import { columnName, markersOf } from './cell-text.ts'
import { demandDistinct, refusal } from './refusal.ts'
import type { TableFile } from './table-file.ts'
import { batchesOf } from './table-of-rows.ts'
import type { TableOptions } from './table-options.ts'
import { cellOfValue } from './value-cell.ts'

/** The package has Snappy itself. */
const compressors: Compressors = {
  BROTLI: (input, length) => brotliDecompressSync(input, { maxOutputLength: length || 1 }),
  GZIP: (input, length) => gunzipSync(input, { maxOutputLength: length || 1 }),
  ZSTD: (input, length) => zstdDecompressSync(input, { maxOutputLength: length || 1 }),
  LZ4_RAW(input, length) {
    const output = new Uint8Array(length)
    if (lz4Decompress(input, output) !== length) throw new Error('a page of LZ4 is damaged')
    return output
  },
}

type Parquet = typeof import('hyparquet')

interface Source {
  readonly parquet: Parquet
  readonly file: AsyncBuffer
  readonly metadata: FileMetaData
}

export async function openParquetTable(
  stored: TableFile,
  options: TableOptions,
  load = (): Promise<Parquet> => import('hyparquet'),
): Promise<Table> {
  const { name, size } = stored
  const parquet = await importOptional('parquet', load, (message, { cause }) =>
    refusal(stored, `unless you save the table as CSV, ${message}`, cause),
  )
  const fail = (cause: unknown): never => {
    if (cause instanceof LearningError) throw cause
    const fault = `the Parquet file cannot be read (${(cause as Error).message}).`
    throw refusal(stored, `${fault} Copy it again, or save the table as CSV.`, cause)
  }
  const file: AsyncBuffer = {
    byteLength: size,
    slice: async (start, end = size) => (await stored.slice(start, end)).buffer,
  }
  const metadata = await parquet.parquetMetadataAsync(file).catch(fail)
  const fields = parquet.parquetSchema(metadata).children.map(({ element }) => element.name)
  // Of the indexes that pandas has left in a table, the first one is kept.
  const index = fields.find((field) => columnName(field) === '')
  const kept = fields.filter((field) => field === index || columnName(field) !== '')
  const columns = kept.map(columnName)
  demandDistinct(columns, stored)
  const markers = markersOf(options.missing)
  const total = Number(metadata.num_rows)

  async function* batches(batchOptions: BatchOptions = {}): AsyncGenerator<RowBatch> {
    let first = 0
    for (const group of metadata.row_groups) {
      const count = Number(group.num_rows)
      const values: ArrayLike<unknown>[] = []
      for (const field of kept) {
        batchOptions.signal?.throwIfAborted()
        values.push(await readColumn({ parquet, file, metadata }, field, first, count).catch(fail))
      }
      const rowAt = (row: number): Cell[] =>
        values.map((ofColumn, at) => {
          const cell = cellOfValue(ofColumn[row], markers)
          if (cell !== undefined) return cell
          const place = { name, line: first + row + 1, column: columns[at] }
          throw refusal(place, 'the cell is a list, a structure or bytes. Remove the column.')
        })
      yield* batchesOf({ first, count, total, width: columns.length }, rowAt, batchOptions)
      first += count
    }
  }
  return { name, columns, batches }
}

/** The values of a column in one row group. */
async function readColumn(
  { parquet, ...source }: Source,
  field: string,
  rowStart: number,
  count: number,
): Promise<ArrayLike<unknown>> {
  if (count === 0) return []
  const chunks: ArrayLike<unknown>[] = []
  await parquet.parquetRead({
    ...source,
    compressors,
    columns: [field],
    rowStart,
    rowEnd: rowStart + count,
    onChunk: ({ columnData }) => chunks.push(columnData),
  })
  const found = chunks.reduce((sum, { length }) => sum + length, 0)
  if (found !== count) throw new Error(`a column has ${found} of ${count} values`)
  if (chunks.length === 1) return chunks[0]!
  const values = new Array<unknown>(count)
  let row = 0
  for (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += 1, row += 1) values[row] = chunk[at]
  }
  return values
}
