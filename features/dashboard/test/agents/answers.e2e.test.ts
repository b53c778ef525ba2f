// The questions of coding agents in Chromium: one answer for each, and what has become of it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sleep } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import {
  type Machine,
  openBrowser,
  openDashboard,
  openMachine,
  openTwoWindows,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { MeshKey } from '@myelin/identity'
import { eventually } from '@myelin/testkit'

const inChromium = { skip: withoutChromium, tags: ['slow'] }

function join({ agent }: Machine, isGuest = false) {
  return agent.assistants.join({ name: 'author', client: 'test', project: 'shop', isGuest })
}

test('of two windows that answer one question, the first counts', inChromium, async (t) => {
  const machine = await openMachine(t)
  const author = await join(machine)
  await author.ask({ text: 'Deploy now?', choices: ['Deploy', 'Wait'] })
  const [one, other] = await openTwoWindows(t, machine)
  // Both calls wait until both are made, as at an agent that has stalled.
  const both = Promise.withResolvers<void>()
  let calls = 0
  for (const page of [one, other])
    await page.route('**/page/call', async (route) => {
      calls += 1
      if (calls === 2) both.resolve()
      await both.promise
      await route.continue()
    })
  await one.getByRole('button', { name: 'Deploy', exact: true }).click()
  await other.getByRole('button', { name: 'Wait', exact: true }).click()
  const outcomes = await Promise.all(
    [one, other].map((page) => page.locator('.notice', { hasText: /answer/i }).innerText()),
  )
  const { letters } = await author.inbox()
  const [first, second] = letters[0]?.subject === 'Deploy' ? outcomes : outcomes.toReversed()
  assert.equal(letters.length, 1)
  assert.match(first ?? '', /is in the inbox of author@laptop/)
  assert.match(second ?? '', /has been answered or dismissed already/)
})

test('the author of a dismissed question gets a letter', inChromium, async (t) => {
  const machine = await openMachine(t)
  const author = await join(machine)
  const { id } = await author.ask({ text: 'Deploy now?' })
  const page = await openDashboard(await openBrowser(t), machine)
  await page.getByRole('button', { name: 'Dismiss' }).click()
  const [letter] = (await author.wait({ waitMs: 5000 })).letters
  assert.deepEqual(
    [letter?.replyTo, letter?.subject],
    [id, 'I have dismissed your question without an answer.'],
  )
})

test('a coding agent that makes calls is shown as active', inChromium, async (t) => {
  const machine = await openMachine(t)
  const author = await join(machine)
  const page = await openDashboard(await openBrowser(t), machine, { view: '/assistants' })
  await sleep(systemClock, 20)
  const beforeMs = Date.now()
  await author.who()
  const { assistants } = await (await machine.agent.assistants.human()).overview()
  assert.ok((assistants[0]?.seenMs ?? 0) >= beforeMs)
  await page.locator('.working').getByText('active', { exact: true }).waitFor()
})

test('an answer that its recipient refuses is shown as not delivered', inChromium, async (t) => {
  const key = MeshKey.generate(systemRandom).toText()
  const open = (name: string) =>
    openMachine(t, {
      name,
      listen: ['/ip4/127.0.0.1/tcp/0'],
      mesh: { isOn: true, admission: 'accept', key },
      discovery: { use: ['static', 'gossip'] },
    })
  const [laptop, server] = [await open('laptop'), await open('server')]
  const author = await join(server, true)
  await laptop.agent.assistants.human()
  await laptop.agent.join(await server.agent.invite({ roles: ['member'] }), { roles: ['member'] })
  await eventually(async () =>
    (await author.who()).some(({ address }) => address === 'human@laptop'),
  )
  await author.send({ to: 'human@laptop', text: 'May I deploy?' })
  const page = await openDashboard(await openBrowser(t), laptop, { view: '/assistants' })
  const field = page.getByRole('textbox', { name: /^Answer to author@server/ })
  await field.fill('Yes.')
  await author[Symbol.asyncDispose]()
  await field.press('Enter')
  await page.getByText('1 not delivered').click()
  await page.getByText(/^Not delivered: .*the assistant is gone/).waitFor()
})
