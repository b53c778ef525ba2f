// No way to start an agent loses a requirement of its home.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { callAgent } from '@myelin/daemon/control/call'
import {
  expectedOf,
  noRequirement,
  requirements,
  tryStart,
} from '@myelin/fixtures/rights/start-matrix'
import { starts } from '@myelin/fixtures/rights/starts'
import { serveDashboard } from '../src/agent/dashboard-agent.ts'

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

test('the agent that only serves a dashboard listens for no peer', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-dashboard-'))
  t.after(() => rmSync(home, { recursive: true, force: true }))
  await using _ = await serveDashboard(home)
  const { addresses, machines } = await callAgent(home, 'status', {})
  assert.deepEqual([addresses, machines], [[], []])
})
