// No way lets a peer do what a session would refuse it, and no way is forgotten.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { runMatrix } from '@myelin/fixtures/rights/matrix'
import { pageOf, pagePath } from '@myelin/fixtures/rights/page'
import { states } from '@myelin/fixtures/rights/states'
import { ways } from '@myelin/fixtures/rights/ways'
import { verifies } from '@myelin/testkit'
import { libraryFolders, packagePath } from '../../../../scripts/layers/workspaces.ts'

const root = resolve(import.meta.dirname, '../../../..')

test('a peer is heard by every way or by none, as what it is to us demands', {
  tags: ['slow'],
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
  const page = readFileSync(join(root, pagePath), 'utf8')
  assert.equal(page, pageOf(matrix), 'write it anew with: npm run -s lab -- rights matrix --write')
})

/** What hands a message to the program, or asks whether it may be. */
const door = /\.dispatch(?:To|Stream)?\(|\b(?:agent|fabric)\.receive\(|\.incoming\(|\bguard\.gate\(/

/** Where the judge and the gates are made, and the dispatcher behind all ways. */
const common = [
  'browser/src/admission.ts',
  'fabric/src/connections/connections.ts',
  'fabric/src/fabric.ts',
  // It asks only what may leave.
  'fabric/src/messages/early.ts',
  'node/src/admission/peer-judge.ts',
  // It asks only which topics a peer may be told of.
  'node/src/agent/services.ts',
]

/** It takes bundles, whose mail then comes by the way of all bundles. bitchat.e2e.test.ts tries who may bring them. */
const radio = 'dtn/src/feature/radios/agent-radio.ts'

/** A visitor has no id that a state could belong to. visits.e2e.test.ts tries what its credential, roles and the policy let in. */
const visits = ['credentials/src/feature/visit.ts', 'credentials/src/feature/visitor.ts']

test('whatever hands messages to the program belongs to a way that is tried', () => {
  const found = libraryFolders
    .flatMap((folder) => globSync('*/src/**/*.ts', { cwd: join(root, folder) }))
    .filter(
      (path) =>
        !path.startsWith('guard/') &&
        door.test(readFileSync(join(root, packagePath(path)), 'utf8')),
    )
  const known = new Set([...common, radio, ...visits, ...ways.flatMap(({ doors }) => doors)])
  assert.deepEqual(found.toSorted(), [...known].toSorted())
})
