// No way to start an agent loses a requirement of its home, and no way is forgotten.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import {
  expectedOf,
  noRequirement,
  requirements,
  tryStart,
} from '@myelin/fixtures/rights/start-matrix'
import { starts } from '@myelin/fixtures/rights/starts'

const root = resolve(import.meta.dirname, '../../..')

for (const [at, start] of starts.entries())
  test(`each requirement holds or is refused by name: ${start.name}`, {
    tags: at < 2 ? [] : ['slow'],
  }, async () => {
    for (const one of [noRequirement, ...requirements])
      assert.equal(
        `${one.name}: ${await tryStart(one, start)}`,
        `${one.name}: ${expectedOf(one, start)}`,
      )
  })

test('whatever creates an agent belongs to a way to start that is tried', () => {
  const creation = /await (?:\w+\.)?(?:createAgent\w*|startDaemon)\(/
  const found = globSync('{apps,features,integrations,packages}/*/src/**/*.ts', {
    cwd: root,
  }).filter((path) =>
    readFileSync(join(root, path), 'utf8')
      .split('\n')
      .some((line) => creation.test(line) && !line.trimStart().startsWith('*')),
  )
  // A dark domain is an agent of its own, with its own options.
  const known = [
    'features/dark/src/feature/dark-domain.ts',
    ...starts.flatMap(({ sources }) => sources),
  ]
  assert.deepEqual(found.toSorted(), known.toSorted())
})
