// No path and no feature is missing from the tables of rights, which ways-in.e2e.test.ts tries.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { coverage, visitColumn } from '@myelin/fixtures/rights/coverage'
import { receiving, sending } from '@myelin/fixtures/rights/features'
import { pagePath } from '@myelin/fixtures/rights/page'
import { ways } from '@myelin/fixtures/rights/ways'
import { libraryFolders, packagePath } from '../../../../scripts/layers/workspaces.ts'
import * as features from '../../../agent/src/features.ts'

const root = resolve(import.meta.dirname, '../../../..')

test('every built-in feature has a column, or a reason why it has none', () => {
  const names = Object.values(features).map(({ name }) => name)
  assert.deepEqual(Object.keys(coverage), names.toSorted())
  const tried = [visitColumn, ...[...ways, ...sending, ...receiving].map(({ name }) => name)]
  const page = readFileSync(join(root, pagePath), 'utf8')
  for (const [name, entry] of Object.entries(coverage)) {
    const texts = 'reason' in entry ? [entry.reason] : entry
    assert.ok(texts[0], `${name} has an empty entry in lab/fixtures/rights/coverage.ts`)
    for (const text of texts) {
      assert.ok('reason' in entry || tried.includes(text), `no table has the column "${text}"`)
      assert.ok(page.includes(text), `${pagePath} lacks "${text}"`)
    }
  }
})

/** What hands a message to the program, or asks whether it may be. */
const door = /\.dispatch(?:To|Stream)?\(|\b(?:agent|fabric)\.receive\(|\.incoming\(|\bguard\.gate\(/

/** Where the judge and the gates are made, and the dispatcher behind all ways. */
const common = [
  'browser/src/admission.ts',
  'connections/src/links.ts',
  'fabric/src/fabric.ts',
  // It asks only what may leave.
  'fabric/src/messages/early.ts',
  'admission/src/decision-cache.ts',
  // It asks only whether what an agent has signed earlier still counts in a job.
  'admission/src/past-rights.ts',
  'admission/src/peer-authorizer.ts',
  // It asks only which topics a peer may be told of.
  'agent/src/parts/services.ts',
]

/** It takes bundles, whose mail then comes by the way of all bundles. bitchat.e2e.test.ts tries who may bring them. */
const radio = 'dtn/src/feature/radios/agent-radio.ts'

/** Side sessions, in the column of calls between the members of an authority. */
const side = 'admission/src/certificates/lapse-calls.ts'

/** A visitor has no id that a state could belong to. It has a table of its own, in visit-matrix.ts. */
const visits = ['credentials/src/feature/visit.ts', 'credentials/src/feature/visitor.ts']

/** Only the agent's own programs send this way, so no peer's rights apply. Their limits are checked at the door. */
const local = 'fabric/src/local/local-routes.ts'

test('whatever hands messages to the program belongs to a way that is tried', () => {
  const found = libraryFolders
    .flatMap((folder) => globSync('*/src/**/*.ts', { cwd: join(root, folder) }))
    .filter(
      (path) =>
        !path.startsWith('guard/') &&
        door.test(readFileSync(join(root, packagePath(path)), 'utf8')),
    )
  const tried = ways.flatMap(({ doors }) => doors)
  const known = new Set([...common, radio, side, local, ...visits, ...tried])
  assert.deepEqual(found.toSorted(), [...known].toSorted())
})
