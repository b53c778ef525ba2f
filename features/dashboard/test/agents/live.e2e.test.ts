// The page while things change under it, and what stays of its actions.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { defineFeature } from '@myelin/feature'
import {
  goTo,
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { openShop } from '@myelin/fixtures/jobs/shop-scene'
import { freePort } from '@myelin/testkit'

const inChromium = { skip: withoutChromium }

test(
  'updates keep the focus and a half-typed text, and so does another view',
  inChromium,
  async (t) => {
    const machine = await openMachine(t)
    const { smallRefund, largeRefund } = await openShop(machine.agent)
    const page = await openDashboard(await openBrowser(t), machine)
    const field = page
      .getByRole('article')
      .filter({ hasText: '50000 euros' })
      .getByRole('textbox', { name: 'Answer to' })
    await field.click()
    await page.keyboard.type('ys')
    await page.keyboard.press('ArrowLeft')
    await smallRefund.cancel()
    const author = await machine.agent.assistants.join({ name: 'author', client: 'test' })
    await author.ask({ text: 'Deploy now?' })
    await page.getByText('Deploy now?').waitFor()
    await page.getByText('Refund 5 euros').waitFor({ state: 'detached' })
    await page.keyboard.type('e')
    assert.equal(await field.inputValue(), 'yes')
    await goTo(page, 'Health')
    await page.getByRole('heading', { name: 'Health', level: 1 }).waitFor()
    await page.goBack()
    assert.equal(await field.inputValue(), 'yes')
    await field.press('Enter')
    assert.equal(await largeRefund.result(), 'refunded 50000')
  },
)

test('actions are in the audit log, without what the person has written', inChromium, async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-audited-'))
  const machine = await openMachine(t, { home, audit: { mode: 'required' } })
  t.after(() => rmSync(home, { recursive: true }))
  const { smallRefund, largeRefund } = await openShop(machine.agent)
  const page = await openDashboard(await openBrowser(t), machine)
  const answer = async (amount: string, text: string) => {
    const field = page
      .getByRole('article')
      .filter({ hasText: `Refund ${amount} euros` })
      .getByRole('textbox', { name: 'Answer to' })
    await field.fill(text)
    await field.press('Enter')
  }
  await answer('50000', '{"not": json}')
  await page
    .getByRole('status')
    .getByText(/^Failed/)
    .waitFor()
  await answer('5', 'the code is 0815')
  await page.getByRole('status').getByText('is stored').waitFor()
  const { stdout } = await runMyelin(['audit', 'show', '--json', '--home', home])
  const records = (stdout.match(/\{[^{}]*"action":[^{}]*\}/g) ?? []).map((one) => JSON.parse(one))
  assert.deepEqual(
    records.map(({ event, action, subject }) => [
      event,
      action,
      /id=(\w+)/.exec(String(subject))?.[1],
    ]),
    [
      ['requested', 'jobs.answer', largeRefund.id],
      ['failed', 'jobs.answer', largeRefund.id],
      ['requested', 'jobs.answer', smallRefund.id],
      ['done', 'jobs.answer', smallRefund.id],
    ],
  )
  assert.doesNotMatch(stdout, /code is/)

  await machine.agent.security.auditLog?.close()
  await answer('50000', 'yes')
  await page.getByRole('status').getByText('nothing was done').waitFor()
  assert.equal((await largeRefund.waits()).length, 1)
})

test(
  'the section of a program has a view, asks in the first one, and says when it fails',
  inChromium,
  async (t) => {
    const answers: string[] = []
    let isBroken = false
    const health = defineFeature({
      name: 'health',
      isConfigured: () => true,
      open: () => ({}),
      dashboard: {
        title: 'Clinic',
        tables: async () => {
          if (isBroken) throw new Error('the ward is closed')
          const rows = Array.from({ length: 150 }, (_, at) => ({
            key: `bed ${at}`,
            value: 'free',
            by: 'ann',
          }))
          const asking =
            answers.length === 0 ? [{ key: 'door', value: 'Open it?', by: '', question: 'q1' }] : []
          return [{ id: 'beds', name: 'Beds', rows: [...rows, ...asking] }]
        },
        answer: async (_running, question, text) => {
          if (text !== 'yes') throw new Error('say yes')
          answers.push(question)
        },
      },
    })
    const page = await openDashboard(
      await openBrowser(t),
      await openMachine(t, { features: [health] }),
    )
    const field = page.getByRole('textbox', { name: 'Answer to door' })
    await field.fill('no')
    await field.press('Enter')
    await page.getByRole('article').getByText('say yes').waitFor()
    await field.fill('yes')
    await field.press('Enter')
    await page.getByText('Nothing needs you').waitFor()
    assert.deepEqual(answers, ['q1'])
    await goTo(page, 'Clinic')
    await page.getByRole('link', { name: '101–150' }).click()
    await page.getByRole('row', { name: 'bed 149' }).waitFor()
    isBroken = true
    await page.getByRole('alert').getByText('the ward is closed').waitFor()
    await goTo(page, 'Needs you')
    await page.getByText('Clinic cannot be read').waitFor()
  },
)

test('an agent that is frozen or killed is shown as lost, and an action as unconfirmed', {
  skip: withoutChromium || (process.platform === 'win32' && 'this needs signals'),
}, async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-lost-'))
  t.after(() => rmSync(cwd, { recursive: true }))
  const environment = { HOME: cwd, XDG_DATA_HOME: cwd, MYELIN_HTTP__PORT: `${await freePort()}` }
  const place = { cwd, environment }
  await runMyelin(['init', '--name', 'ann', '--listen', '/ip4/127.0.0.1/tcp/0'], place)
  await using daemon = startMyelin(['up'], place)
  await daemon.line(/^address/)
  const page = await (await openBrowser(t)).newPage()
  await page.goto((await runMyelin(['dashboard', '--no-open'], place)).stdout.trim())
  const [calm, lost] = [
    page.getByText('Nothing needs you'),
    page.getByRole('alert').getByText('does not answer'),
  ]
  await calm.waitFor()
  daemon.kill('SIGSTOP')
  await lost.waitFor()
  assert.equal(await calm.count(), 0)
  assert.match(await page.title(), /lost/)
  daemon.kill('SIGCONT')
  await calm.waitFor()

  await runMyelin(['job', 'submit', 'idle', 'x'], place)
  await goTo(page, 'Jobs')
  const pause = page.getByRole('button', { name: 'Pause: idle' })
  await pause.waitFor()
  daemon.kill('SIGKILL')
  await lost.waitFor()
  await pause.click()
  await page.getByRole('row').getByText('has not confirmed this').waitFor()
})
