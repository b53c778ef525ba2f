// The rows of the link matrix on the virtual clock, on the slowest link. `npm run lab -- links` runs all links.

import { suite, test } from 'node:test'
import { reasonToSkip, runVirtualCell } from '@myelin/fixtures/transfers/cell'
import { links } from '@myelin/fixtures/transfers/links'
import { findTransfers } from '@myelin/fixtures/transfers/transfer'

const rows = (await findTransfers()).filter((row) => 'run' in row)

suite('the link matrix', { concurrency: 4, timeout: 300_000 }, () => {
  for (const row of rows) {
    if (reasonToSkip(row, links.narrow, true) !== undefined) continue
    test(`${row.name} arrives whole and is sent once on the narrow link`, async () => {
      await runVirtualCell(row, links.narrow)
    })
  }
})
