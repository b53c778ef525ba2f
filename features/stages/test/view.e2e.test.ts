// The view "Stages" and `myelin stage list`, with agents that answer as stages do.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerBytes } from '@myelin/feature'
import { machinesScene, readerOf } from '@myelin/fixtures/agents/machines-scene'
import {
  openBrowser,
  openDashboard,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { standInEnvironment } from '@myelin/fixtures/stages/stand-in'
import { attachAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { reportOf } from './reports.ts'

const scene = { peers: 2, away: 0, hasShares: false }

function serve(agent: Pick<NodeAgent, 'types' | 'handle'>, first: number, last: number, more = {}) {
  const type = `module-forward-layers-0a1b2c3d-${first}-${last}`
  const stage = { questions: [] as string[] }
  registerBytes(agent, type)
  agent.handle<Uint8Array>(type, ({ payload }) => {
    stage.questions.push(Buffer.from(payload).toString())
    return Buffer.from(JSON.stringify({ ...reportOf(first, last), ...more }))
  })
  return stage
}

test('the view is listed only with stages, and asks them only for its page', async (t) => {
  const empty = await machinesScene(t, scene)
  const unused = (await readerOf(empty.machine.agent, 'stages')) ?? assert.fail()
  assert.match(`${(await unused.page()).summary}`, /No stage has answered/)
  assert.equal(await unused.view.isUsed(), false)

  const { machine, peers } = await machinesScene(t, scene)
  const [one, other] = peers as [NodeAgent, NodeAgent]
  const stage = serve(one, 0, 9)
  serve(other, 10, 19, { load: 7 })
  const { view, rows, page } = (await readerOf(machine.agent, 'stages')) ?? assert.fail()
  await eventually(() => view.isUsed())
  assert.deepEqual(stage.questions, [])
  assert.deepEqual(await rows(), {
    '0-9': [
      'machine-1',
      'float32 on cpu',
      '0123abcd',
      '25 %',
      '12.3',
      '2',
      '5000000 of 1000000000',
    ],
    'machine-2': ['10-19', 'Its answer cannot be read.'],
  })
  assert.match(JSON.stringify(await page()), /No stage serves these of its 30 layers: 10-29\./)
  assert.deepEqual(stage.questions, ['{}'])
})

test("the command lists the agent's own stages too, and bounds those of a peer", async (t) => {
  const { machine, peers } = await machinesScene(t, { ...scene, options: { control: true } })
  const [one, other] = peers as [NodeAgent, NodeAgent]
  const home = machine.agent.configuration.home as string
  await using program = await attachAgent({ home })
  serve(program as never, 0, 9)
  serve(one, 10, 29, { device: '\u001b[2J' })
  const list = (...words: string[]) => runMyelin(['stage', 'list', '--home', home, ...words])
  await eventually(() => machine.agent.types.get('module-forward-layers-0a1b2c3d-0-9'))
  const { stdout } = await list()
  assert.match(
    stdout,
    /^org\/tiny: All 30 layers are served\.\nLAYERS.*\n0-9 .*25 % +12\.3 +2 +5 of 1000 MB\n/,
  )
  assert.match(stdout, /^10-29 +machine-1 +float32 on \\u001b/m)

  for (let first = 0; first < 40; first += 1) serve(other, first, 49, { layerCount: 50 })
  const { models, isPartial } = JSON.parse((await list('--json')).stdout)
  assert.deepEqual([models[0].missingLayers, models[1].stages.length, isPartial], [[], 32, true])
})

test('the page shows the stages in Chromium', {
  skip: withoutChromium,
  tags: ['slow'],
}, async (t) => {
  const { machine, peers } = await machinesScene(t, scene)
  serve(peers[0] as NodeAgent, 0, 9)
  const page = await openDashboard(await openBrowser(t), machine)
  await page.getByRole('link', { name: 'Stages', exact: true }).click()
  await page.getByText('No stage serves these of its 30 layers: 10-29.').waitFor()
  assert.match(await page.locator('tbody tr').innerText(), /0-9\s+machine-1\s+float32 on cpu/)
})

test('the page chats with a served model, and shows who has used it', {
  skip: withoutChromium,
  tags: ['slow'],
}, async (t) => {
  const { machine } = await machinesScene(t, { ...scene, options: { control: true } })
  const home = machine.agent.configuration.home as string
  const words = ['stage', 'chat', 'tiny', '--port', '0', '--store', '--home', home]
  const started = await runMyelin(words, { cwd: home, environment: standInEnvironment(home) })
  assert.equal(started.code, 0, started.stderr)
  const page = await openDashboard(await openBrowser(t), machine)
  await page.getByRole('link', { name: 'Stages', exact: true }).click()
  await page.getByRole('link', { name: 'Open the chat' }).click()
  const say = async (text: string, answer: string) => {
    await page.getByLabel('Your message').fill(text)
    await page.keyboard.press('Enter')
    await page.getByText(answer, { exact: true }).waitFor()
  }
  await say('Hello', '<b>1</b>')
  await say('And then?', '<b>3</b>')
  await page.getByRole('button', { name: /^New conversation/ }).click()
  await page.getByText('<b>3</b>').waitFor({ state: 'detached' })
  await say('Again', '<b>1</b>')
  await page.getByRole('link', { name: 'Stages', exact: true }).first().click()
  await page.getByRole('row', { name: 'owner tiny 3 15 6' }).waitFor()
})
