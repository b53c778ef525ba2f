// Files for the tests of tables, in a folder that goes with the tests.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'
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
