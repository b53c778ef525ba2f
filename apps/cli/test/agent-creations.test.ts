// ways-to-start.e2e.test.ts forgets no way to start an agent.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { starts } from '@myelin/fixtures/rights/starts'

const root = resolve(import.meta.dirname, '../../..')

test('whatever creates an agent belongs to a way to start that is tried', () => {
  const creation = /await (?:\w+\.)?(?:createAgent\w*|startDaemon)\(/
  const found = globSync('{apps,features,integrations,runtime,packages}/*/src/**/*.ts', {
    cwd: root,
  }).filter((path) =>
    readFileSync(join(root, path), 'utf8')
      .split('\n')
      .some((line) => creation.test(line) && !line.trimStart().startsWith('*')),
  )
  const known = [
    // It has a new, temporary home, and no peer can reach it.
    'apps/cli/src/agent/dashboard-agent.ts',
    // A dark domain is an agent of its own, with its own options.
    'features/dark/src/feature/dark-domain.ts',
    ...starts.flatMap(({ sources }) => sources),
  ]
  assert.deepEqual(found.toSorted(), known.toSorted())
})
