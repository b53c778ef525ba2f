// A site and its researcher in Chromium: the approval of a program, and experiments that fail.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import {
  dashboardLink,
  goTo,
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { training } from '@myelin/learning/feature'
import { sites } from '@myelin/learning/sites'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import type { Program } from '../../src/feature/sites/program.ts'
import { federation } from './federation.ts'

const inChromium = { skip: withoutChromium, tags: ['slow'] }
const listen = ['/ip4/127.0.0.1/tcp/0']
const programOf = (text: string): Program => ({
  name: 'train.py',
  files: [{ path: 'train.py', text }],
})

/** The site's Python is a script that reports a failure. */
async function scene(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'myelin-site-'))
  const machine = await openMachine(t, { home })
  t.after(() => rmSync(home, { recursive: true }))
  const lab = await createAgent({ name: 'lab', listen })
  const trainer = await createAgent({ listen })
  t.after(() => Promise.all([lab, trainer].map((one) => one.close({ drainMs: 0 }))))
  const page = await openDashboard(await openBrowser(t), machine)
  const { site } = await machine.agent.features.open(sites)
  const { board } = await lab.features.open(sites)
  const python = join(home, 'python')
  const outcome = JSON.stringify({ outcome: 'failed', detail: 'the program has raised ValueError' })
  writeFileSync(python, `#!/bin/sh\necho '${outcome}'\n`, { mode: 0o700 })
  const terms = { data: home, isPrivate: false, fellows: [] }
  await site.join(
    await lab.invite({ roles: ['worker'] }),
    { terms, launch: { python, environment: {}, command: [] } },
    t.signal,
  )
  await site.start()
  /** Resolves with the function that withdraws it. With a `sitesMin` of 2, it never begins. */
  const offer = async (program: Program, sitesMin = 2) => {
    const named = [{ agent: machine.agent.id, token: await trainer.invite({ roles: ['worker'] }) }]
    const offered = { trainer: trainer.id, run: 'ab'.repeat(16), program, sites: named, sitesMin }
    const stop = new AbortController()
    void Array.fromAsync(
      board.offer({ ...offered, hasBegun: false }, AbortSignal.any([t.signal, stop.signal])),
    )
    return () => stop.abort()
  }
  return { page, site, offer }
}

test(
  'a new program waits under "Needs you" with its source, until it is approved',
  inChromium,
  async (t) => {
    const { page, site, offer } = await scene(t)
    await offer(programOf('print("<b>first</b>")\n'))
    await page.getByText('print("<b>first</b>")').waitFor()
    await page.getByRole('button', { name: 'Approve' }).click()
    const stateOf = async () => (await site.store.programs())[0]?.state
    assert.equal(await stateOf(), 'waiting')
    await page.getByRole('button', { name: 'Run it with the rights of this agent' }).click()
    await eventually(async () => (await stateOf()) === 'approved')
    await goTo(page, 'Site')
    await page
      .getByRole('region', { name: 'Programs' })
      .getByRole('link', { name: 'train.py' })
      .click()
    await page.getByText('print("<b>first</b>")').waitFor()
  },
)

test('a changed program shows its difference and its rights', inChromium, async (t) => {
  const { page, site, offer } = await scene(t)
  await site.allow(programOf('import os\nrate = 1\n'))
  await offer(programOf('import os\nrate = 2\n'))
  const card = page.getByRole('article', { name: /Changed program/i })
  await card.getByText('There is no sandbox.').waitFor()
  assert.deepEqual(await card.locator('del, ins').allInnerTexts(), ['-rate = 1', '+rate = 2'])
  const font = "getComputedStyle([...document.querySelectorAll('article pre')].at(-1)).fontFamily"
  assert.match(String(await page.evaluate(font)), /monospace/)
})

test(
  'an experiment counts once, and asks for no approval when it is withdrawn',
  inChromium,
  async (t) => {
    const { page, offer } = await scene(t)
    const withdraw = await offer(programOf('rate = 1\n'))
    await page.getByRole('button', { name: 'Approve' }).waitFor()
    // The health report, which warns of the same program, is read every two seconds.
    await page.waitForTimeout(3000)
    assert.equal(await page.getByRole('heading', { level: 1 }).innerText(), 'Needs you (1)')
    withdraw()
    await page.getByText('Nothing needs you').waitFor({ timeout: 10_000 })
    await goTo(page, 'Site')
    await page.getByText('not on offer').waitFor()
  },
)

test('a site says why its program has failed, also after the experiment', inChromium, async (t) => {
  const { page, site, offer } = await scene(t)
  const program = programOf('rate = 1\n')
  await site.allow(program)
  const withdraw = await offer(program, 1)
  await eventually(() => site.runner?.experiments[0]?.state === 'failed')
  withdraw()
  await eventually(() => site.runner?.experiments.length === 0)
  const reason = 'has failed: the program has raised ValueError'
  await page.getByRole('article').getByText(reason).waitFor({ timeout: 10_000 })
  await goTo(page, 'Site')
  const past = page.getByRole('region', { name: 'Past experiments' })
  const row = await past.getByRole('row', { name: /^train.py/ }).innerText()
  assert.match(row, new RegExp(`lab[^]*${reason}[^]*nothing on the account`))
})

test('the researcher reads that a site has rejected the program', inChromium, async (t) => {
  await using all = await federation({ north: 1 })
  const {
    lab,
    sites: [north],
  } = all
  await north.ok('site', 'allow', 'train.py')
  const [program] = (await north.call('site-status', {})).programs
  await north.ok('site', 'reject', 'train.py', program?.digest ?? '')
  await assert.rejects(lab.ok(...all.words('first')), /rejected/)
  const machine = await openMachine(t)
  const shown = (await machine.agent.features.open(training)).shown.add(join(lab.folder, 'first'))
  const page = await (await openBrowser(t)).newPage()
  await page.goto(`${await dashboardLink(machine)}/training/${shown?.id}`)
  await page
    .getByText(/It has failed: .*north has rejected the program/)
    .waitFor({ timeout: 10_000 })
  assert.match(
    String(await lab.ok('learn', 'status', '--home', 'first')),
    /failed: .*north has rejected/,
  )
})
