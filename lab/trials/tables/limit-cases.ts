// Real inputs at each limit of docs/reference/table-limits.md, and just beyond it.

import { mib } from '@myelin/base'
import { sheetOf, workbookOf } from '@myelin/fixtures/tables/workbook'
import { tableModelToFile } from '@myelin/learning/tables'
import { type ColumnSource, parquetWriteBuffer } from 'hyparquet-writer'

export interface LimitCase {
  /** With `training`, the table is trained on with these options. Otherwise the model predicts from it. */
  inputs(more: 0 | 1): { table: string | Uint8Array; model?: Uint8Array; training?: string }
  readonly refusal: RegExp
}

const number = { kind: 'number', mean: 0, scale: 1 } as const
export const smallModel: Uint8Array = tableModelToFile({
  schema: { inputs: [{ ...number, name: 'x', hasGaps: true }], target: { ...number, name: 'y' } },
  network: { shape: [2, 1], weights: Float32Array.of(1, 0, 0) },
})
const sheet = sheetOf([
  ['x', 'note'],
  ['1', 'a'],
])

export const limitCases: Readonly<Record<string, LimitCase>> = {
  rowCharsMax: {
    inputs: (more) => ({
      table: `x,note\n${'1,a\n'.repeat(300)}${'1,'.padEnd(2 ** 24 + more, 'a')}`,
    }),
    refusal: /more than 16777216 characters/,
  },
  workbookBytesMax: {
    inputs: (more) => ({ table: workbookOf(sheet, 128 * mib - 1000 * (1 - more)) }),
    refusal: /over 128 MiB/,
  },
  workbookCellsMax: {
    inputs(more) {
      // XFD is column 16,384.
      const title = '<c r="XFD1" t="inlineStr"><is><t>last</t></is></c></row>'
      const corner = `<row r="${1024 + more}"><c r="XFD${1024 + more}"><v>1</v></c></row>`
      return { table: workbookOf(sheet.replace('</row>', title) + corner) }
    },
    refusal: /cells, and the limit is 16777216/,
  },
  parquetGroupRowsMax: {
    inputs: (more) => parquet(2 ** 24 + more),
    refusal: /a row group has 16777217 values/,
  },
  parquetColumnBytesMax: {
    inputs(more) {
      const data = listOf(4090 + 6 * more, (at) => `${at}`.padEnd(2 ** 16, 'a'))
      return parquet(data.length, { name: 'note', data, encoding: 'PLAIN' })
    },
    refusal: /a row group has 257 MiB/,
  },
  modelBytesMax: {
    // The format ends a header at 100 MB, so no valid model comes closer by padding.
    inputs: (more) => ({ table: 'x\n1\n', model: paddedModel(more ? 128 * mib : 1e8) }),
    refusal: /too large.*128 MiB/,
  },
  columnsMax: {
    inputs: (more) => linear(8, (row) => listOf(4096 + more, (at) => (row + at) % 2)),
    refusal: /4097 columns, and the limit is 4096/,
  },
  inputsMax: { inputs: (more) => wide(4096 + more, 2), refusal: /4097 inputs, and the limit/ },
  weightsMax: { inputs: (more) => wide(2096 + more, 500), refusal: /need 1049000 weights/ },
  classesMax: {
    inputs: (more) => linear(500 + more, (row) => [`k${row}`, row % 2]),
    refusal: /over 500 classes/,
  },
  labelBytesMax: {
    inputs: (more) => linear(8, (row) => [row % 2 ? 'a' : 'b'.repeat(254 + more), row]),
    refusal: /over 254 bytes/,
  },
  numberMax: {
    inputs: (more) => linear(8, (row) => [row % 2, row || 1e30 + 1e16 * more]),
    refusal: /beyond 1e30/,
  },
  classWeightMax: {
    inputs: (more) => ({ ...wide(2, 2), training: `--class-weight k1=${1e6 + more}` }),
    refusal: /to 1000000/,
  },
}

function listOf<Item>(length: number, item: (at: number) => Item): Item[] {
  return Array.from({ length }, (_, at) => item(at))
}

function linear(count: number, rowOf: (row: number) => unknown[]) {
  const header = rowOf(0).map((_, at) => `c${at}`)
  return { table: [header, ...listOf(count, rowOf)].join('\n'), training: '--activation none' }
}

/** Columns of up to 100 categories that make so many inputs. */
function wide(inputs: number, classes: number) {
  return linear(500, (row) => [
    `k${row % classes}`,
    ...listOf(Math.ceil(inputs / 100), (at) => `v${row % Math.min(100, inputs - 100 * at)}`),
  ])
}

function parquet(rows: number, ...others: ColumnSource[]) {
  const columnData = [{ name: 'x', data: new Int32Array(rows), nullable: false }, ...others]
  const options = {
    columnData,
    rowGroupSize: rows,
    codec: 'UNCOMPRESSED',
    statistics: false,
  } as const
  return { table: new Uint8Array(parquetWriteBuffer(options)) }
}

function paddedModel(headerBytes: number): Uint8Array {
  const end = 8 + Buffer.from(smallModel).readUInt32LE()
  const spaces = Buffer.alloc(8 + headerBytes - end, ' ')
  const file = Buffer.concat([smallModel.subarray(0, end), spaces, smallModel.subarray(end)])
  file.writeUInt32LE(headerBytes)
  return file
}
