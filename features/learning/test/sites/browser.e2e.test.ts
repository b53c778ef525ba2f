// The approval of a program in Chromium.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  goTo,
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { sites } from '@myelin/learning/sites'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

test('a new program waits under "Needs you" with its source, until it is approved', {
  skip: withoutChromium,
  tags: ['slow'],
}, async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-site-'))
  const machine = await openMachine(t, { home })
  t.after(() => rmSync(home, { recursive: true }))
  await using lab = await createAgent({ name: 'lab', listen: ['/ip4/127.0.0.1/tcp/0'] })
  const page = await openDashboard(await openBrowser(t), machine)
  const { site } = await machine.agent.features.open(sites)
  const terms = { data: home, isPrivate: false, fellows: [] }
  const launch = { python: 'python3', environment: {}, command: [] }
  await site.join(await lab.invite(), { terms, launch }, t.signal)
  const files = [{ path: 'train.py', text: 'print("<b>first</b>")\n' }]
  await site.programs.receive({ name: 'train.py', files }, lab.id, [])
  await goTo(page, 'Needs you')
  await page.getByText('print("<b>first</b>")').waitFor()
  await page.getByRole('button', { name: 'Approve' }).click()
  const stateOf = async () => (await site.store.programs())[0]?.state
  assert.equal(await stateOf(), 'waiting')
  await page.getByRole('button', { name: 'Run it with the rights of this agent' }).click()
  await eventually(async () => (await stateOf()) === 'approved')
  await goTo(page, 'Site')
  await page.getByRole('link', { name: 'train.py' }).click()
  await page.getByText('print("<b>first</b>")').waitFor()
})
