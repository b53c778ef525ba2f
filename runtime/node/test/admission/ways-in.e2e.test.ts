// No way lets a peer do what a session would refuse it.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { runMatrix } from '@myelin/fixtures/rights/matrix'
import { pageOf, pagePath } from '@myelin/fixtures/rights/page'
import { states } from '@myelin/fixtures/rights/states'
import { skipWithoutTool, verifies } from '@myelin/testkit'

const root = resolve(import.meta.dirname, '../../../..')

test('a peer is heard by every way or by none, as what it is to us demands', {
  tags: ['slow'],
  skip: skipWithoutTool('redis-server'),
}, async () => {
  verifies('R003', 'R071')
  const matrix = await runMatrix()
  const wrong = [...matrix.cells, ...matrix.sending, ...matrix.receiving].filter(
    ({ outcome, isExpected }) => outcome !== '-' && (outcome === 'heard') !== isExpected,
  )
  assert.deepEqual(wrong, [])
  assert.deepEqual(
    matrix.cells.filter(({ isMistaken }) => isMistaken),
    [],
    'nobody is taken for somebody else',
  )
  assert.deepEqual(
    Object.fromEntries(matrix.reasons),
    Object.fromEntries(states.map(({ name, expected }) => [name, expected])),
  )
  assert.deepEqual(matrix.audited, ['every requirement met'])
  const page = readFileSync(join(root, pagePath), 'utf8')
  assert.equal(page, pageOf(matrix), 'write it anew with: npm run -s lab -- rights matrix --write')
})
