// Dead letters in Chromium: what a person needs to decide about one, and what is not sent again.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import {
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { createAgent, localControl, Refusal } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const inChromium = { skip: withoutChromium, tags: ['slow'] }

test(
  'a dead letter shows its content, its size and what the handler said',
  inChromium,
  async (t) => {
    const machine = await openMachine(t, { listen: ['/ip4/127.0.0.1/tcp/0'] })
    await using shop = await createAgent({ name: 'shop' })
    await shop.join(await machine.agent.invite())
    machine.agent.handle('json', () => {
      throw new Refusal(`NO_CREDIT: <b>${shop.id}</b> has no credit`)
    })
    const sending = shop.mail.send(
      machine.agent.id,
      'json',
      { tea: '<i>2</i>' },
      { receipt: 'read' },
    )
    await assert.rejects(sending, ({ message }) => !message.includes('credit'))
    const page = await openDashboard(await openBrowser(t), machine)
    const card = page.getByRole('article', { name: /Dead letter 1 from shop/i })
    await card
      .getByText('the handler has refused it: NO_CREDIT: <b>shop</b> has no credit')
      .waitFor()
    await card.getByText('18 B').waitFor()
    assert.equal(await card.locator('pre').innerText(), "{ tea: '<i>2</i>' }")
  },
)

test('cancelled mail can be deleted, but not sent again', inChromium, async (t) => {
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
  const signal = AbortSignal.timeout(50)
  await assert.rejects(agent.mail.send(away.id, 'json', 'by a signal', { signal }), {
    name: 'TimeoutError',
  })
  await agent.mail.send(away.id, 'json', 'by the command', { receipt: 'none' })
  await using control = localControl({ agent, clock: systemClock })
  await control.call('outbox-cancel', { to: away.id })
  const page = await openDashboard(await openBrowser(t), machine)
  await page.getByRole('button', { name: 'Delete: dead letter 2' }).waitFor()
  assert.equal(await page.getByRole('button', { name: /^Retry/ }).count(), 0)
  const status = await page.evaluate(`fetch('/page/call', {
    method: 'POST',
    headers: { authorization: 'Bearer ' + sessionStorage.getItem('myelin-page-key') },
    body: JSON.stringify({ call: 'retryDeadLetter', given: { number: 1 } }),
  }).then(({ status }) => status)`)
  assert.deepEqual([status, agent.mail.box.stats.outbox], [400, []])
  await page.getByRole('button', { name: 'Delete: dead letter 2' }).click()
  await page.getByRole('button', { name: 'Delete for good: dead letter 2' }).click()
  await eventually(() => agent.mail.box.stats.deadLetters === 1)
})
