// Takes the picture of the dashboard in docs/guides/coding-agents.md, with Debian's Chromium:
//
//   node --conditions=@myelin/source scripts/pictures/coding-agents.ts [FILE]

import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { systemRandom } from '@myelin/base/system'
import type { Machine } from '@myelin/fixtures/assistants/dashboard-scene'
import { MeshKey } from '@myelin/identity'
import { eventually } from '@myelin/testkit'

// The owner of a machine is called like the user of the process, who is not to be in the picture.
const user = os.userInfo()
os.userInfo = (() => ({ ...user, username: 'anna' })) as typeof os.userInfo
syncBuiltinESMExports()
const { openBrowser, openDashboard, openMachine } = await import(
  '@myelin/fixtures/assistants/dashboard-scene'
)

const path = process.argv[2] ?? 'docs/dashboard.png'
await using opened = new AsyncDisposableStack()
const scene = { after: (end: () => unknown) => opened.defer(async () => void (await end())) }

const key = MeshKey.generate(systemRandom).toText()
const machines: Machine[] = []
for (const name of ['laptop', 'server']) {
  const machine = await openMachine(scene, {
    name,
    listen: ['/ip4/127.0.0.1/tcp/0'],
    mesh: { isOn: true, admission: 'accept', key },
    discovery: { use: ['static', 'gossip'] },
  })
  for (const other of machines.slice(-2)) await machine.agent.join(await other.agent.invite())
  machines.push(machine)
}
const [laptop, server] = machines as [Machine, Machine]
const join = ({ agent }: Machine, name: string, client: string, project = 'shop') =>
  agent.assistants.join({ name, client, project })

const author = await join(laptop, 'author', 'claude')
const writer = await join(laptop, 'writer', 'gemini', 'website')
const reviewer = await join(server, 'reviewer', 'codex')
await eventually(async () =>
  (await author.who()).some(({ address }) => address === 'reviewer@server'),
)
await author.status({ task: 'Move prices to the new table' })
await reviewer.status({ task: 'Review the parser' })
await author.lease({ pattern: 'src/prices/**', forMs: 45 * 60_000 })
const sent = await author.send({ to: 'reviewer@server', text: 'Please review src/prices.' })
await reviewer.wait({ waitMs: 10_000 })
await reviewer.send({ to: '', replyTo: sent.id, text: 'Two tests are missing, see my notes.' })
await writer.send({ to: 'author', text: 'Which currencies will there be?' })
await writer[Symbol.asyncDispose]()
await author.ask({
  text: 'The migration drops the column legacy_id. Nothing reads it any more.\nShall I run it now?',
  choices: ['Run it', 'Wait until Monday'],
})
await reviewer.ask({ text: 'Which licence should the new package have?' })

const page = await openDashboard(await openBrowser(scene), laptop, { view: '/assistants' })
await page.setViewportSize({ width: 1280, height: 870 })
await page.getByText('2 machines').waitFor()
await page.screenshot({ path })
console.log(`saved ${path}`)
