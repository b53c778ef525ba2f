// A Parquet file as a table, by the optional package hyparquet. A piece of a row group is in memory at a
// time. The line of a row is its number from 1.

import { hexEncode, mib, utf8Decode } from '@myelin/base'
import { importOptional } from '@myelin/base/optional'
import type { AsyncBuffer, FileMetaData, RowGroup, SchemaElement } from 'hyparquet'
import { columnName, copiedCell, markersOf } from './cell-text.ts'
import { LearningError } from './errors.ts'
import {
  parquetColumnBytesMax,
  parquetGroupRowsMax,
  parquetPieceBytes,
  parquetPieceCells,
} from './limits.ts'
import { importParquet } from './optional-packages.ts'
import { boundedSnappy, compressors } from './parquet-codecs.ts'
import { demandDistinct, refusal } from './refusal.ts'
import {
  type BatchOptions,
  checkedBatchOptions,
  columnsRead,
  type RowBatch,
  type Table,
} from './table.ts'
import type { TableFile } from './table-file.ts'
import { batchesOf } from './table-of-rows.ts'
import type { TableOptions } from './table-options.ts'
import { textOfValue } from './value-cell.ts'

/** A `Date` would lose what is finer than a millisecond. */
const parsers = {
  timestampFromMicroseconds: (count: bigint) => timeText(count, 6),
  timestampFromNanoseconds: (count: bigint) => timeText(count, 9),
}

type Parquet = typeof import('hyparquet')

interface Source {
  readonly parquet: Parquet
  readonly file: AsyncBuffer
  readonly metadata: FileMetaData
  /** Whether bytes without a type are taken for text. */
  readonly utf8: boolean
}

export async function openParquetTable(
  stored: TableFile,
  options: TableOptions,
  load: () => Promise<Parquet> = importParquet,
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
  const fields = parquet.parquetSchema(metadata).children.map(({ element }) => element)
  // Of the indexes that pandas has left in a table, the first one is kept.
  const index = fields.find((field) => columnName(field.name) === '')
  const kept = fields.filter((field) => field === index || columnName(field.name) !== '')
  const columns = kept.map((field) => columnName(field.name))
  demandDistinct(columns, stored)
  const markers = markersOf(options.missing)
  const total = Number(metadata.num_rows)
  // The package makes doubles of decimals. Without their types, it gives their whole numbers.
  const decimals = new Set(fields.filter((field) => scaleOf(field) !== undefined))
  const schema = metadata.schema.map((field) => {
    const { converted_type: _old, logical_type: _new, ...bare } = field
    return decimals.has(field) ? bare : field
  })
  const unscaled = { ...metadata, schema }

  async function* batches(wanted: BatchOptions = {}): AsyncGenerator<RowBatch> {
    const { signal, copiesOthers } = checkedBatchOptions(wanted)
    const isRead = columnsRead(columns, wanted)
    const needed = new Set(
      kept.filter((_, at) => isRead[at] || copiesOthers).map((field) => field.name),
    )
    const steps = metadata.row_groups.map((group) => pieceRowsOf(name, group, needed))
    let first = 0
    for (const [at, group] of metadata.row_groups.entries())
      for (const end = first + Number(group.num_rows); first < end; ) {
        const count = Math.min(steps[at]!, end - first)
        const values: unknown[][] = []
        for (const field of kept) {
          signal?.throwIfAborted()
          const utf8 = isRead[values.length]!
          const source = { parquet, file, metadata: utf8 ? metadata : unscaled, utf8 }
          const read = needed.has(field.name)
            ? await readColumn(source, field.name, first, count).catch(fail)
            : []
          values.push(isRead[values.length] ? read : asWritten(read, field))
        }
        const range = { name, columns, markers, first, count, total }
        yield* batchesOf(range, (row) => values.map((column) => column[row]), wanted)
        first += count
      }
  }
  return { name, columns, batches }
}

/** How many rows of a group are read at once. Refuses a group of which even one column is too large. */
export function pieceRowsOf(name: string, group: RowGroup, fields: ReadonlySet<string>): number {
  const mend = 'Save the file with smaller row groups.'
  const rows = Number(group.num_rows)
  let bytes = 1
  for (const { meta_data: chunk } of group.columns) {
    const column = chunk?.path_in_schema[0] ?? ''
    if (chunk === undefined || !fields.has(column)) continue
    const count = Math.max(rows, Number(chunk.num_values))
    const size = Math.max(
      Number(chunk.total_uncompressed_size),
      Number(chunk.total_compressed_size),
    )
    if (count > parquetGroupRowsMax)
      throw refusal(
        { name, column },
        `a row group has ${count} values, and the limit is ${parquetGroupRowsMax}. ${mend}`,
      )
    if (size > parquetColumnBytesMax)
      throw refusal(
        { name, column },
        `a row group has ${Math.ceil(size / mib)} MiB, and the limit is ${parquetColumnBytesMax / mib}. ${mend}`,
      )
    bytes += size
  }
  return Math.max(
    1,
    Math.floor(Math.min(parquetPieceCells / fields.size, (rows * parquetPieceBytes) / bytes)),
  )
}

/** The values of a column in some rows of one group. Whole pages are decoded, so there may be more. */
async function readColumn(
  { parquet, ...source }: Source,
  field: string,
  first: number,
  count: number,
): Promise<unknown[]> {
  const values = new Array<unknown>(count)
  let found = 0
  await parquet.parquetRead({
    ...source,
    compressors: { ...compressors, SNAPPY: boundedSnappy(parquet.snappyUncompress) },
    parsers,
    columns: [field],
    rowStart: first,
    rowEnd: first + count,
    onChunk: ({ columnData, rowStart }) => {
      const end = Math.min(first + count, rowStart + columnData.length)
      for (let row = Math.max(first, rowStart); row < end; row += 1, found += 1)
        values[row - first] = columnData[row - rowStart]
    },
  })
  if (found !== count) throw new Error(`a column has ${found} of ${count} values`)
  return values
}

/** Times of day come as counts. As doubles, 32-bit floats would get digits that they never had. */
function asWritten(values: unknown[], field: SchemaElement): unknown[] {
  const [{ type, logical_type: meaning }, scale] = [field, scaleOf(field)]
  return values.map((value) => {
    if (scale !== undefined && value !== null && value !== undefined)
      return copiedCell(decimalText(value, scale))
    if (value instanceof Uint8Array) return utf8Decode(value) ?? value
    if (meaning?.type === 'TIME' && (typeof value === 'number' || typeof value === 'bigint'))
      return (
        timeText(BigInt(value), { MILLIS: 3, MICROS: 6, NANOS: 9 }[meaning.unit]).slice(11) ||
        '00:00:00'
      )
    if (typeof value !== 'number' || type !== 'FLOAT') return value
    const rounded = [6, 7, 8, 9].map((digits) => Number(value.toPrecision(digits)))
    return rounded.find((one) => Math.fround(one) === value) ?? value
  })
}

/** The digits after the point, for a column of decimals. Arrow's widest ones have 76 digits. */
function scaleOf({
  converted_type,
  repetition_type,
  scale = 0,
}: SchemaElement): number | undefined {
  return converted_type === 'DECIMAL' && repetition_type !== 'REPEATED' && scale >= 0 && scale <= 76
    ? scale
    : undefined
}

function decimalText(value: unknown, scale: number): string {
  const whole =
    value instanceof Uint8Array
      ? BigInt.asIntN(8 * value.length, BigInt(`0x0${hexEncode(value)}`))
      : value
  const [, sign, digits = ''] = /^(-?)(.*)/.exec(`${whole}`)!
  const padded = digits.padStart(scale + 1, '0')
  return scale === 0 ? `${whole}` : `${sign}${padded.slice(0, -scale)}.${padded.slice(-scale)}`
}

function timeText(count: bigint, digits: number): string {
  const perMs = 10n ** BigInt(digits - 3)
  const rest = ((count % perMs) + perMs) % perMs
  const date = new Date(Number((count - rest) / perMs))
  if (rest === 0n || Number.isNaN(date.getTime())) return textOfValue(date)
  return date.toISOString().slice(0, -1).replace('T', ' ') + `${rest}`.padStart(digits - 3, '0')
}
