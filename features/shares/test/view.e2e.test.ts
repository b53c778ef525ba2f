// The view "Shares" against real agents, and in Chromium.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import {
  type MachinesTerms,
  machinesScene,
  readerOf,
  shareSecret,
} from '@myelin/fixtures/agents/machines-scene'
import {
  goTo,
  openBrowser,
  openDashboard,
  tabTo,
  withoutChromium,
} from '@myelin/fixtures/assistants/dashboard-scene'
import { coreOf, localControl, type NodeAgent } from '@myelin/node'
import { eventually, freePort } from '@myelin/testkit'

const notes = ['stored', 'mcp', 'notes']

async function scene(t: TestContext, terms?: MachinesTerms) {
  const { machine, ...rest } = await machinesScene(t, terms)
  const reader = async () => (await readerOf(machine.agent, 'shares')) ?? assert.fail()
  return { ...rest, agent: machine.agent, reader }
}

async function mayConnect(peer: NodeAgent, owner: NodeAgent, name: string): Promise<boolean> {
  await using control = localControl({ agent: peer, clock })
  const calling = control.call('share-connect', { peer: owner.id, name })
  return await calling.then(
    ({ link }) => {
      link?.abort()
      return true
    },
    () => false,
  )
}

test('each kind of share is listed with its rule, and with the machines that this means', async (t) => {
  const { reader } = await scene(t)
  const rows = Object.entries(await (await reader()).rows())
  const plain = (text: string) =>
    text.replace(/forward\/\d+/, 'forward').replace(/ \/\S*inbox/, ' DIR')
  assert.deepEqual(
    rows.map(([title, cells]) => [title, ...cells.slice(0, 4)].map(plain).join(' | ')),
    [
      'files/inbox | running stored | Folder: DIR, up to 1000000000 | the role member | machine-1, machine-2, machine-4, machine-5',
      'forward | running temporary | Forward to the port postgres of machine-1 | every program on this machine | this machine',
      'mcp/notes | running stored | Tool server: node in DIR | the role worker, machine-1 | machine-1, machine-3, machine-6',
      'port/ollama | running temporary | Port: 127.0.0.1:11434 | machine-1 | machine-1',
    ],
  )
})

test('those that the page allows are those that get in, also after their rights have changed', async (t) => {
  const { agent, peers, reader } = await scene(t, { peers: 6, away: 0 })
  const [named, promoted, blocked] = peers as [NodeAgent, NodeAgent, NodeAgent]
  const { rows } = await reader()
  const agree = async (expected: readonly number[]) => {
    const shown = await rows(notes)
    const isIn = await Promise.all(peers.map((peer) => mayConnect(peer, agent, 'notes')))
    const wanted = peers.map((_, at) => expected.includes(at + 1))
    assert.deepEqual([peers.map(({ name }) => shown[name]?.[0] === 'yes'), isIn], [wanted, wanted])
  }
  await agree([1, 3, 6])
  await agent.trust.add({ agent: promoted.id, roles: ['worker'], source: 'manual', addedMs: 0 })
  await agent.trust.add({ agent: named.id, roles: [], source: 'manual', addedMs: 0 })
  await coreOf(agent).security.access.shutOut(blocked.id)
  await eventually(async () => (await rows(notes))['machine-2']?.[2] === 'connected')
  await eventually(async () => (await rows(notes))['machine-1']?.[2] === 'connected')
  await agree([2, 6])
  const shown = await rows(notes)
  assert.match(shown['machine-1']?.[1] ?? '', /^It is named, but its rights do not include/)
  assert.match(shown['machine-3']?.[1] ?? '', /^It has the role worker, but this agent refuses it/)
})

test('a paused share is for nobody, and a temporary one goes with its command', async (t) => {
  const { agent, peers, share, reader } = await scene(t, { peers: 1, away: 0, hasShares: false })
  assert.equal(await readerOf(agent, 'shares'), undefined)
  const terms = { name: 'db', peers: [peers[0]?.id], host: '127.0.0.1', port: await freePort() }
  const commands = [
    await share('share-port', terms),
    await share('share-forward', { peer: peers[0]?.id, name: 'db', port: 0 }),
  ]
  const { view, rows } = await reader()
  assert.equal(Object.keys(await rows()).length, 2)
  for (const command of commands) await command[Symbol.asyncDispose]()
  await eventually(async () => !(await view.isUsed()))

  await share('share-port', { ...terms, store: true })
  await using control = localControl({ agent, clock })
  const lists = { addedPeers: [], droppedPeers: [], addedRoles: [], droppedRoles: [] }
  await control.call('share-change', { share: 'db', ...lists, isPaused: true })
  const [state, , rule, users] = (await rows())['port/db'] ?? []
  assert.deepEqual(
    [await view.isUsed(), state, rule, users],
    [true, 'paused stored', 'machine-1', 'nobody'],
  )
})

test('use and failures are shown, and secrets are not', async (t) => {
  const { agent, peers, share, reader } = await scene(t, { peers: 1, away: 0 })
  const url = `http://127.0.0.1:${await freePort()}/${shareSecret}?key=${shareSecret}`
  const headers = { authorization: shareSecret }
  await share('share-url', { name: 'web', peers: [peers[0]?.id], url, headers })
  const { rows, page } = await reader()
  await using control = localControl({ agent: peers[0] as NodeAgent, clock })
  const { link } = await control.call('share-connect', { peer: agent.id, name: 'notes' })
  assert.equal((await rows())['mcp/notes']?.[4], '1 open connection')
  assert.equal((await rows(notes))['machine-1']?.[2], 'using it')
  link?.abort()
  await eventually(async () => (await rows())['mcp/notes']?.[4] === 'last opened TIME')

  const forward = Object.keys(await rows()).find((title) => title.startsWith('forward/')) ?? ''
  const socket = connect(Number(forward.split('/')[1]), '127.0.0.1').on('error', () => {})
  await new Promise((resolve) => socket.resume().on('close', resolve))
  assert.match((await rows())[forward]?.at(-1) ?? '', /has failed: .*offers you no port "postgres"/)
  const paths = [[], notes, ['temporary', 'mcp', 'web']]
  const shown = JSON.stringify(await Promise.all(paths.map((path) => page(path))))
  assert.ok(!shown.includes(shareSecret))
})

test('the keyboard alone leads to who may use a share, in two steps', {
  skip: withoutChromium,
  tags: ['slow'],
}, async (t) => {
  const { machine } = await machinesScene(t)
  const page = await openDashboard(await openBrowser(t), machine)
  for (const name of ['Shares', 'mcp/notes']) {
    await tabTo(page, page.getByRole('link', { name, exact: true }))
    await page.keyboard.press('Enter')
  }
  await page.getByRole('heading', { name: 'Who may use it' }).waitFor()
  const rows = await page.locator('tbody tr').allInnerTexts()
  assert.deepEqual(
    rows.map((row) => row.replaceAll(/\s+/g, ' ')),
    [
      'machine-1 Yes It is named. connected',
      'machine-3 Yes It has the role worker. connected',
      'machine-6 Yes It has the role worker. not connected',
    ],
  )
})

test('a share that fails or has lost its folder does not count as running', async (t) => {
  const { agent, peers, share, reader } = await scene(t, { peers: 1, away: 0, hasShares: false })
  const [peer] = peers as [NodeAgent]
  const folder = mkdtempSync(join(tmpdir(), 'myelin-'))
  await share('share-folder', {
    name: 'inbox',
    peers: [peer.id],
    folder,
    quotaBytes: 1,
    store: true,
  })
  await share('share-command', {
    name: 'gone',
    peers: [peer.id],
    command: ['true'],
    environment: {},
    folder,
  })
  const { page } = await reader()
  assert.equal((await page()).summary, '2 of 2 running.')
  rmSync(folder, { recursive: true })
  await using control = localControl({ agent: peer, clock })
  const { link } = await control.call('share-connect', { peer: agent.id, name: 'gone' })
  t.after(() => link?.abort())
  await link?.write(Buffer.from('{"jsonrpc":"2.0","id":1,"method":"ping"}\n')).catch(() => {})
  await eventually(async () => (await page()).summary === '0 of 2 running.')
  assert.match(JSON.stringify(await page()), /its folder is missing/)
})

test('a folder over its quota and a failing forward need the person', {
  skip: withoutChromium,
  tags: ['slow'],
}, async (t) => {
  const { machine, peers, share } = await machinesScene(t, { peers: 1, away: 0, hasShares: false })
  const [peer] = peers as [NodeAgent]
  const folder = mkdtempSync(join(tmpdir(), 'myelin-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'large')
  writeFileSync(file, new Uint8Array(100_000))
  await share('share-folder', { name: 'inbox', peers: [peer.id], folder, quotaBytes: 1000 })
  await share('share-forward', { peer: peer.id, name: 'postgres', port: 0 })
  await using control = localControl({ agent: peer, clock })
  const sending = control.follow('share-send', {
    peer: machine.agent.id,
    name: 'inbox',
    path: file,
  })
  await assert.rejects(
    sending.then((events) => Array.fromAsync(events)),
    /quota/,
  )
  const titles = Object.keys(
    await ((await readerOf(machine.agent, 'shares')) ?? assert.fail()).rows(),
  )
  const port = Number(titles.find((title) => title.startsWith('forward/'))?.split('/')[1])
  const socket = connect(port, '127.0.0.1').on('error', () => {})
  await new Promise((resolve) => socket.resume().on('close', resolve))

  const page = await openDashboard(await openBrowser(t), machine)
  const trouble = (says: RegExp) =>
    page.getByRole('article').getByText(says).waitFor({ timeout: 10_000 })
  await trouble(/files\/inbox has failed: the transfer needs \d+ bytes/)
  await trouble(/through forward\/\d+ has failed: .*offers you no port "postgres"/)
  await goTo(page, 'Shares')
  await page.getByText('0 of 2 running.').waitFor()
  assert.doesNotMatch(await page.getByRole('main').innerText(), /SHARE_|12D3KooW/)
})
