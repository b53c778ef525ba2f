// The view "Trainings" in Chromium, against real trainings.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  dashboardLink,
  openBrowser,
  openMachine,
  tabTo,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { startMyelin } from '@myelin/fixtures/command/run-myelin'
import { slowSite, startTraining, trainingLink } from '@myelin/fixtures/learning/training-scene'

const inChromium = { skip: withoutChromium, tags: ['slow'] }

test(
  'the slow site is found by keyboard, and the page follows the training to its end',
  inChromium,
  async (t) => {
    const page = await (await openBrowser(t)).newPage()
    const [machine, training] = [await openMachine(t), await startTraining(t)]
    await trainingLink(machine, training)
    await page.goto(await dashboardLink(machine))
    await tabTo(page, page.getByRole('link', { name: 'Trainings' }))
    await page.keyboard.press('Enter')
    await page
      .getByText(new RegExp(`^${slowSite} is the slow site: .* of work per round`))
      .waitFor()
    const awaited = page.getByRole('row').filter({ hasText: 'the round waits for it' })
    assert.match(await awaited.innerText(), new RegExp(`${slowSite}[^]*Slow[^]*Training`))
    assert.equal(await page.getByRole('row').filter({ hasText: 'slow' }).count(), 1)
    assert.equal(await page.getByRole('row').filter({ hasText: 'waiting' }).count(), 3)
    await page.getByText('3 of 6').waitFor()

    training.release()
    await page.getByText('finished', { exact: true }).waitFor()
    await page.getByText('6 of 6').waitFor()
    assert.equal(await training.coordinator.exit, 0)
  },
)

test('a site that sends no result is overdue, and is not called slow', inChromium, async (t) => {
  const page = await (await openBrowser(t)).newPage()
  const machine = await openMachine(t)
  await page.goto(await trainingLink(machine, await startTraining(t, { heldRound: 1, slowMs: 50 })))
  await page.getByText(`The result of ${slowSite} is overdue`).waitFor({ timeout: 10_000 })
  assert.equal(await page.getByText(/slow site|^slow$/).count(), 0)
})

test('a training whose coordinator is killed is shown as stopped', inChromium, async (t) => {
  const page = await (await openBrowser(t)).newPage()
  const [machine, training] = [await openMachine(t), await startTraining(t, { heldRound: 2 })]
  await page.goto(await trainingLink(machine, training))
  await page.getByText('running', { exact: true }).waitFor()
  training.coordinator.kill('SIGKILL')
  await page.getByText('The coordinator has stopped after 1 of 6 rounds').waitFor()
  await page.getByText('stopped', { exact: true }).waitFor()
  assert.equal(await page.getByText('the round waits for it').count(), 0)
})

test(
  'swarm --dashboard shows the training live, and its result until Ctrl-C',
  inChromium,
  async (t) => {
    const page = await (await openBrowser(t)).newPage()
    const words = 'swarm --dashboard --json --agents 2 --rounds 8 --examples 6000'.split(' ')
    await using swarm = startMyelin(words)
    await page.goto((await swarm.line(/^dashboard: /)).slice('dashboard: '.length))
    await page.getByText('running', { exact: true }).waitFor()
    await page.getByRole('row', { name: /worker-2/ }).waitFor()
    const accuracy = Number(/[\d.]+/.exec(await swarm.line(/^ {2}"accuracy": /)))
    await page.getByText('finished', { exact: true }).waitFor()
    await page.getByText(`${(100 * accuracy).toFixed(1)} %`).waitFor()
    await page.getByRole('heading', { name: 'training loss' }).waitFor()
    swarm.kill('SIGINT')
    assert.equal(await swarm.exit, 0)
  },
)
