// The table of anonymous visitors in spec/access-by-path.md.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tryVisit, visitRows } from '@myelin/fixtures/rights/visit-matrix'

for (const row of visitRows)
  test(`${row.name}: a visitor ${row.says}`, async () => {
    assert.match(await tryVisit(row), row.outcome)
  })
