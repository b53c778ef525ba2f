// Prepares the ZIP archive of a workbook for read-excel-file. That package has no bounds of its own, and
// turns errors and formulas without a result into empty cells.

import { mib } from '@myelin/base'
import { unzipSync, zipSync } from 'fflate'
import { workbookBytesMax, workbookCellsMax } from './limits.ts'
import { refusal } from './refusal.ts'
import type { TableFile } from './table-file.ts'

/** The text of a formula that no spreadsheet has computed, as libraries such as openpyxl save it. */
export const uncomputed = '#UNCOMPUTED!'

const saveAsCsv = 'Save the table as CSV, which has no such limit.'
const bareFormula =
  /<c (r="\w+")(?: s="\d+")?(?: t="n")?><f\b[^<>]*>[^<]*<\/f>(?:<v ?\/>|<v><\/v>)?<\/c>/g
/** The start of a row or a cell, and the rest of its tag if that is well formed. */
const rowOrCell = /<(?:[^\s<>:]+:)?(?:c|row)\s(?:(?:"[^"<]*"|'[^'<]*'|[^<>"'])*>)?/g
const address = /[\s"':]r\s*=\s*(?:["']([A-Z]*)(\d+)["'])?/g

/** Returns an archive without compression that has only the XML. */
export async function checkedArchive(file: TableFile): Promise<Uint8Array<ArrayBuffer>> {
  const demandSize = (bytes: number): void => {
    if (bytes <= workbookBytesMax) return
    const fault = `the workbook is too large: unpacked, it has over ${workbookBytesMax / mib} MiB.`
    throw refusal(file, `${fault} ${saveAsCsv}`)
  }
  demandSize(file.size)
  let bytes = 0
  // No entry is unpacked beyond the size that it declares.
  const parts = unzipSync(await file.slice(0, file.size), {
    filter: ({ name, size, originalSize }) => {
      if (!/^xl\/(?!pivotCache|calcChain).*\.xml(?:\.rels)?$/.test(name)) return false
      bytes += Math.max(size, originalSize)
      demandSize(bytes)
      return true
    },
  })
  if (parts['xl/workbook.xml'] === undefined) throw new Error('it is another kind of ZIP archive')
  let cells = 0
  for (const [name, part] of Object.entries(parts)) {
    const xml = Buffer.from(part.buffer, part.byteOffset, part.length).toString('latin1')
    cells += cellsIn(xml)
    if (cells > workbookCellsMax) {
      const fault = `the sheets span ${cells} cells, and the limit is ${workbookCellsMax}.`
      throw refusal(file, `${fault} ${saveAsCsv}`)
    }
    const plain = xml
      .replace(bareFormula, `<c $1 t="str"><v>${uncomputed}</v></c>`)
      .replace(/(<c [^<>]*)t="e"/g, '$1t="str"')
      .replace(/(<workbookPr [^<>]*date1904=)"true"/, '$1"1"')
    if (plain !== xml) parts[name] = Buffer.from(plain, 'latin1')
  }
  return zipSync(parts, { level: 0 })
}

/** Empty rows below the last value count as one cell each. */
function cellsIn(xml: string): number {
  let [rows, filledRows, columns] = [0, 0, 0]
  for (const [tag] of xml.matchAll(rowOrCell)) {
    const [first, second] = tag.matchAll(address)
    const [, letters = '', digits] = first ?? ['', '', '0']
    // The package would take 4e9 for the number of a row.
    if (digits === undefined || second || !tag.endsWith('>'))
      throw new Error('a row or a cell has a wrong address')
    rows = Math.max(rows, Number(digits))
    if (letters === '' || tag.endsWith('/>')) continue
    filledRows = rows
    const column = [...letters].reduce((sum, letter) => 26 * sum + letter.charCodeAt(0) - 64, 0)
    columns = Math.max(columns, column)
  }
  return filledRows * columns + rows - filledRows
}
