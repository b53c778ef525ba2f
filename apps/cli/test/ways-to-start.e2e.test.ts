// No way to start an agent loses a requirement of its home, and no way is forgotten.

import assert from 'node:assert/strict'
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import {
  expectedOf,
  noRequirement,
  requirements,
  tryStart,
} from '@myelin/fixtures/rights/start-matrix'
import { starts } from '@myelin/fixtures/rights/starts'
import { callAgent } from '@myelin/node/control/call'
import { serveDashboard } from '../src/agent/dashboard-agent.ts'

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
  const known = [
    // It has a new, temporary home, and no peer can reach it.
    'apps/cli/src/agent/dashboard-agent.ts',
    // A dark domain is an agent of its own, with its own options.
    'features/dark/src/feature/dark-domain.ts',
    ...starts.flatMap(({ sources }) => sources),
  ]
  assert.deepEqual(found.toSorted(), known.toSorted())
})

test('the agent that only serves a dashboard listens for no peer', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-dashboard-'))
  t.after(() => rmSync(home, { recursive: true, force: true }))
  await using _ = await serveDashboard(home)
  const { addresses, machines } = await callAgent(home, 'status', {})
  assert.deepEqual([addresses, machines], [[], []])
})
