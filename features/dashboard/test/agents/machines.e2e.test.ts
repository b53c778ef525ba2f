// The view "Machines" in Chromium: peers that fall silent or end, invitations and removals.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { loopback } from '@myelin/fixtures/agents/machines-scene'
import {
  type Machine,
  openBrowser,
  openDashboard,
  openMachine,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { createAgent, localControl } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const inChromium = { skip: withoutChromium, tags: ['slow'] }
const view = { view: '/machines' }

/** A program without a home that has joined through a connection which the test can stall and cut. */
async function joinedProgram(t: TestContext, { agent }: Machine) {
  const port = Number(/tcp\/(\d+)/.exec(agent.addresses[0] ?? '')?.[1])
  const sockets: Socket[] = []
  let isStalled = false
  const proxy = createServer((near) => {
    const far = connect(port, '127.0.0.1')
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.push(from.on('error', () => {}))
      from.on('data', (bytes) => isStalled || to.write(bytes))
    }
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const cut = () => {
    for (const socket of sockets.splice(0)) socket.destroy()
  }
  const program = await createAgent({ name: 'sleeper' })
  t.after(async () => {
    proxy.close()
    cut()
    await program.close({ drainMs: 0 })
  })
  const addresses = [`/ip4/127.0.0.1/tcp/${(proxy.address() as AddressInfo).port}`]
  await program.join(await agent.invite({ addresses }))
  const stall = (is = true) => {
    isStalled = is
  }
  return { program, stall, cut }
}

test(
  'a silent peer is not answering, and its last contact is its last record',
  inChromium,
  async (t) => {
    const machine = await openMachine(t, { listen: loopback })
    const { stall, cut } = await joinedProgram(t, machine)
    const page = await openDashboard(await openBrowser(t), machine, view)
    const row = page.getByRole('row', { name: /^sleeper/ })
    await row.getByText('Connected').waitFor()
    stall()
    const stalledMs = Date.now()
    await row.getByText('Not answering').waitFor({ timeout: 15_000 })
    assert.doesNotMatch(await row.innerText(), /\d ms/)
    await page.getByText('0 of 1 connected.').waitFor()
    await using control = localControl({ agent: machine.agent, clock: systemClock })
    const status = async () => (await control.call('status', {})).machines?.[0]
    assert.equal((await status())?.isSilent, true)
    cut()
    await eventually(async () => (await status())?.isConnected === false)
    assert.ok(((await status())?.lastContactMs ?? Infinity) < stalledMs + 500)
  },
)

test('a program whose session is lost has not ended, and comes back', inChromium, async (t) => {
  const machine = await openMachine(t, { listen: loopback })
  const { program, stall, cut } = await joinedProgram(t, machine)
  await using ended = await createAgent({ name: 'script' })
  await ended.join(await machine.agent.invite())
  await ended.close()
  stall()
  cut()
  await eventually(() => machine.agent.peers().length === 0)
  const page = await openDashboard(await openBrowser(t), machine, view)
  await page.getByRole('button', { name: /^Forget .*ended program/ }).click()
  await page.getByRole('button', { name: /^Forget \d programs?/ }).click()
  await eventually(() => machine.agent.trust.get(ended.id) === undefined)
  assert.notEqual(machine.agent.trust.get(program.id), undefined)
  await page
    .getByRole('row', { name: /^sleeper/ })
    .getByText('Not answering')
    .waitFor()
  stall(false)
  cut()
  await eventually(() =>
    program.sessions.ping(machine.agent.id).then(
      () => true,
      () => false,
    ),
  )
})

test(
  'ended programs keep their names, and can be forgotten after a restart',
  inChromium,
  async (t) => {
    const home = mkdtempSync(join(tmpdir(), 'myelin-machines-'))
    await using before = await createAgent({ home, listen: loopback })
    for (let run = 0; run < 2; run += 1) {
      await using program = await createAgent({ name: 'script' })
      await program.join(await before.invite())
      await program.sessions.ping(before.id)
    }
    await eventually(() => before.peers().length === 0)
    await before.close()
    const machine = await openMachine(t, { home, listen: loopback })
    t.after(() => rmSync(home, { recursive: true }))
    const page = await openDashboard(await openBrowser(t), machine, {
      view: '/machines?name=script',
    })
    const listed = page.getByRole('region', { name: 'Ended programs' })
    await listed
      .getByRole('link', { name: /^script …/ })
      .nth(1)
      .waitFor({ timeout: 10_000 })
    await page.getByRole('button', { name: /^Forget 2 ended programs/ }).click()
    await page.getByRole('button', { name: /^Forget 2 programs/ }).click()
    await eventually(() => machine.agent.trust.list().length === 0)
  },
)

test('a machine is invited as a peer, and removed', inChromium, async (t) => {
  const machine = await openMachine(t, { listen: loopback })
  const { agent } = machine
  const page = await openDashboard(await openBrowser(t), machine, view)
  const invite = page.getByRole('button', { name: /^Invite a machine/ })
  await invite.click()
  await page.getByRole('button', { name: /^Withdraw/ }).click()
  const token = page.getByRole('region', { name: 'New join token' })
  await token.waitFor({ state: 'detached' })
  assert.deepEqual(agent.security.invitations(), [])

  await invite.click()
  await using guest = await createAgent({ name: 'guest', listen: loopback })
  await guest.join(await token.locator('pre').innerText())
  assert.deepEqual(agent.trust.get(guest.id)?.roles, ['peer'])
  await token.waitFor({ state: 'detached' })
  const row = page.getByRole('row', { name: /^guest/ })
  assert.match(await row.innerText(), /127\.0\.0\.1.*now.*peer/s)
  await row.getByRole('link', { name: 'guest' }).click()
  await page.getByRole('button', { name: 'Remove: guest' }).click()
  await page.getByRole('button', { name: /^Remove and block guest/ }).click()
  await page.getByRole('heading', { name: 'Removed machine' }).waitFor()
  assert.equal(agent.trust.get(guest.id), undefined)
  await assert.rejects(guest.request(agent.id, 'json', 1, { timeoutMs: 2000 }), /block|trust|refus/)
})
