// Files for the tests of tables, in a folder that goes with the tests.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'
import { escapeMarkup } from '@myelin/command'
import { strToU8, zipSync } from 'fflate'
import type { Cell, Table } from '../../../src/tables/table.ts'

/** Returns a function that saves a file and gives its path. */
export function tableFolder(): (content: string | Uint8Array) => string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-tables-'))
  after(() => rmSync(folder, { recursive: true, force: true }))
  let count = 0
  return (content) => {
    count += 1
    const path = join(folder, `${count}.csv`)
    writeFileSync(path, content)
    return path
  }
}

/** The names of the columns, and then the rows. */
export async function contentOf(opened: Table | Promise<Table>): Promise<(readonly Cell[])[]> {
  const table = await opened
  const batches = await Array.fromAsync(table.batches())
  return [table.columns, ...batches.flatMap(({ rows }) => rows)]
}

/** The XML of rows of texts, in up to 26 columns. */
export function sheetOf(rows: readonly (readonly string[])[]): string {
  const cellOf = (text: string, column: number, row: number) =>
    `<c r="${String.fromCharCode(65 + column)}${row}" t="inlineStr"><is><t>${escapeMarkup(text)}</t></is></c>`
  return rows
    .map(
      (cells, at) =>
        `<row r="${at + 1}">${cells.map((text, column) => cellOf(text, column, at + 1)).join('')}</row>`,
    )
    .join('')
}

/** The least that makes a workbook of one sheet. */
export function workbookOf(sheet: string, paddingBytes = 0): Uint8Array {
  const kinds = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships'
  return zipSync(
    {
      'xl/workbook.xml': strToU8(
        `<workbook xmlns:r="${kinds}"><sheets><sheet name="a" sheetId="1" r:id="a"/></sheets></workbook>`,
      ),
      'xl/_rels/workbook.xml.rels': strToU8(
        `<Relationships><Relationship Id="a" Type="${kinds}/worksheet" Target="a.xml"/><Relationship Id="s" Type="${kinds}/styles" Target="s.xml"/></Relationships>`,
      ),
      // The format of durations, [h]:mm:ss.
      'xl/s.xml': strToU8('<styleSheet><cellXfs><xf numFmtId="46"/></cellXfs></styleSheet>'),
      'xl/padding.xml': new Uint8Array(paddingBytes),
      'xl/a.xml': strToU8(`<worksheet><sheetData>${sheet}</sheetData></worksheet>`),
    },
    { level: 1 },
  )
}
