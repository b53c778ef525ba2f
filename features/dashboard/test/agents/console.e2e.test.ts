import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { defineFeature, type HealthLine } from '@myelin/feature'
import {
  goTo,
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { MeshKey } from '@myelin/identity'
import { createAgent } from '@myelin/node'

const inChromium = { skip: withoutChromium }

test(
  'the page shows the report of an agent, and leaves its home as it is',
  inChromium,
  async (t) => {
    const home = mkdtempSync(join(tmpdir(), 'myelin-console-'))
    let line: HealthLine = { state: 'ok', says: 'the oven is warm' }
    const oven = defineFeature({
      name: 'oven',
      isConfigured: () => true,
      open: () => ({
        health: () => [line],
        forgetPeer: async () => ({ remaining: [], unchecked: [] }),
        end: () => {},
      }),
    })
    const machine = await openMachine(t, { home, features: [oven] })
    t.after(() => rmSync(home, { recursive: true }))
    const before = [readdirSync(home), machine.agent.features.list()]
    const page = await openDashboard(await openBrowser(t), machine)
    await page.setViewportSize({ width: 360, height: 740 })
    await page.getByText('All is well').waitFor()
    await goTo(page, 'Health')
    await page.getByText('the oven is warm').waitFor()
    await goTo(page, 'Needs you')

    const mend = `myelin oven light ${'x'.repeat(80)}`
    line = { state: 'fault', says: '<b>ann</b>\u202e has put it out', mend }
    const card = page.getByRole('region', { name: '1 failing check' }).getByRole('article')
    assert.equal(await card.locator('bdi').textContent(), '<b>ann</b>[U+202E] has put it out')
    assert.equal(await card.locator('code').textContent(), mend)
    assert.equal(await page.getByText(/All is well|Nothing needs you/).count(), 0)
    assert.equal(await page.title(), '(1) laptop · Myelin')
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 360)
    assert.deepEqual([readdirSync(home), machine.agent.features.list()], before)

    const author = await machine.agent.assistants.join({ name: 'author', client: 'test' })
    await author.ask({ text: 'Deploy now?' })
    await page.getByRole('article').getByText('Deploy now?').waitFor()
  },
)

test(
  'the owner retries and deletes dead letters, and is told if one has gone',
  inChromium,
  async (t) => {
    const machine = await openMachine(t)
    const { agent } = machine
    await using away = await createAgent({ name: 'away' })
    await agent.trust.add({
      agent: away.id,
      name: 'away',
      roles: ['peer'],
      source: 'manual',
      addedMs: 0,
    })
    const { box } = agent.mail
    for (let i = 0; i < 3; i += 1)
      await box.send(away.id, 'text', new Uint8Array(1), { receipt: 'none' })
    await box.giveUp(away.id, new Error('given up'))
    const page = await openDashboard(await openBrowser(t), machine)
    const button = (name: string) => page.getByRole('button', { name })
    await button('Delete: dead letter 1').click()
    await button('Delete for good: dead letter 1').waitFor()
    assert.equal(box.stats.deadLetters, 3, 'one click deletes nothing')
    await button('Delete for good: dead letter 1').click()
    await page.getByRole('status').getByText('Dead letter 1 is deleted.').waitFor()
    await button('Retry: dead letter 2').click()
    await goTo(page, 'Health')
    await page.getByText('1 mail waits for away', { exact: true }).waitFor()
    assert.deepEqual(
      box.deadLetters().map(({ number }) => number),
      [3],
    )
    await button('Try now: away').click()
    await page.getByRole('main').getByText('is tried again').waitFor()

    const statusOf = (call: string, given: object, isSignedIn = true) =>
      page.evaluate(`fetch('/page/call', {
      method: 'POST',
      headers: { authorization: 'Bearer ' + (${isSignedIn} ? sessionStorage.getItem('myelin-page-key') : 'x') },
      body: ${JSON.stringify(JSON.stringify({ call, given }))},
    }).then(({ status }) => status)`)
    assert.equal(await statusOf('deleteDeadLetter', { number: 3 }, false), 401)
    for (const number of [2, '3', 2.5, -1, null])
      assert.equal(await statusOf('retryDeadLetter', { number }), 400, `number ${number}`)
    assert.equal(await statusOf('retryOutbox', { to: agent.id }), 400)
    assert.equal(box.stats.deadLetters, 1)
  },
)

test('the owner sees a machine, and ends leases wherever they are kept', inChromium, async (t) => {
  const key = MeshKey.generate(systemRandom).toText()
  const open = (name: string) =>
    openMachine(t, {
      name,
      listen: ['/ip4/127.0.0.1/tcp/0'],
      mesh: { isOn: true, admission: 'accept', key },
      discovery: { use: ['static', 'gossip'] },
    })
  const [laptop, server] = [await open('laptop'), await open('server')]
  const reviewer = await server.agent.assistants.join({
    name: 'reviewer',
    client: 'test',
    project: 'shop',
  })
  const author = await laptop.agent.assistants.join({
    name: 'author',
    client: 'test',
    project: 'site',
  })
  // Each machine is alone, so it keeps the lease of its assistant.
  await reviewer.lease({ pattern: 'src/**', forMs: 600_000 })
  await author.lease({ pattern: 'docs/**', forMs: 600_000 })
  await laptop.agent.join(await server.agent.invite({ roles: ['member'] }), { roles: ['member'] })
  const page = await openDashboard(await openBrowser(t), laptop, { view: '/assistants' })
  const machines = page.getByRole('region', { name: '2 machines' })
  await machines.getByText(/127\.0\.0\.1/).waitFor()
  await machines.getByText(/^version \d+\./).waitFor()
  for (const [holder, pattern] of [
    [reviewer, 'src/**'],
    [author, 'docs/**'],
  ] as const) {
    await page
      .getByRole('button', { name: `End: the lease of ${holder.address} on ${pattern}` })
      .click()
    await page.getByRole('main').getByText(`${holder.address} is told by a letter`).waitFor()
    assert.deepEqual((await holder.leases()).leases, [])
    const { letters } = await holder.wait({ waitMs: 10_000 })
    assert.match(letters[0]?.subject ?? '', /^I have ended your lease/)
  }
  const owner = await laptop.agent.assistants.human()
  const gone = { project: 'site', pattern: 'docs/**', holder: author.id }
  await assert.rejects(owner.endLease(gone), /no such lease/)
})
