// One agent of a storm, or its relay. It sends numbers as mail to the others in turn and writes down which were confirmed as
// stored, reads what comes and writes that down too, and after a kill it goes on where it was. Beside that it has a chore for
// each feature. This program also runs on the released version, so it uses only what that has.

import { join } from 'node:path'
import { writeHeapSnapshot } from 'node:v8'
import { createAgent, createLogger, streamSink } from '@myelin/node'
import { actorClock, linesOf, say, setActorClock } from '../../outage/scene.ts'
import { memorySample } from '../../soak/memory.ts'
import { Ledger } from '../ledger.ts'
import { addressOf, readStorm, recipientOf, roles } from '../scene.ts'
import { keepItems } from './kept.ts'
import { sendItems } from './sent.ts'
import { welcomeMembers } from './welcome.ts'
import { Worker } from './worker.ts'

const [folder = '', name = ''] = process.argv.slice(2)
const scene = readStorm(folder)
const { agents, relay, engine } = scene
const isRelay = name === relay.name
const ledger = new Ledger(folder)
const spares = ledger.rows('spares').map((spare) => ({ ...spare, port: 0 }))
const self = [relay, ...agents, ...spares].find((one) => one.name === name)
if (self === undefined) throw new Error(`nobody is called ${name}`)
const isSpare = spares.some((spare) => spare.name === name)
const isWatched = globalThis.gc !== undefined
const flyingMax = 200
const lookMs = 200
const againMs = 500
const sampleMs = 5000

const level = process.env.STORM_LOG === 'debug' ? 'debug' : 'warn'
const logger = createLogger({ level, format: 'json', sink: streamSink(process.stderr) })
const networks = {
  // Each hop is a process that may be killed. With one, a caller would always wait at the same agent.
  onion: { isOn: !isSpare, hops: 2 },
  dtn: { isOn: !isRelay },
}
const agent = await createAgent({
  clock: actorClock,
  logger,
  name,
  home: self.home,
  control: true,
  listen: [`/ip4/127.0.0.1/tcp/${self.port}`],
  // A relay keeps the mail of those that it trusts.
  trust: [relay, ...agents]
    .filter((one) => one !== self)
    .map((one) => ({ agent: one.agent, name: one.name, roles: ['member'] })),
  certificates: { admission: 'require', revocation: 'hard', roles: ['member'] },
  audit: { mode: 'required' },
  mesh: { isOn: true },
  discovery: { use: ['static', 'gossip'] },
  ...(scene.isMailOnly ? {} : networks),
  peers: isRelay ? [] : [addressOf(relay)],
  relay: isRelay ? { isOn: true } : { use: [addressOf(relay)], engine },
})
process.on('message', setActorClock)
process.on('disconnect', () => process.exit())
say('ready')

const worker = new Worker({ agent, name, scene, ledger, logger })
if (!scene.isMailOnly) {
  keepItems(worker)
  sendItems(worker)
  if (name === roles.elder) welcomeMembers(worker)
}

const stored = linesOf(folder, `${name}-stored`)
const known = new Set(stored.lines.map((line) => Number.parseInt(line, 10)))
/** Who has a mail once it is stored. A broker signs nothing: that it has it is our own word. */
const keepers = new Map<string | undefined, string>([
  ...agents.map((one) => [one.agent, 'recipient'] as const),
  [relay.agent, 'relay'],
  [self.agent, 'broker'],
])
let next = 1
let flying = 0
let snapshots = 0
setInterval(() => Object.assign(scene, readStorm(folder)), lookMs)
if (!isRelay && !isSpare) setInterval(sendDue, lookMs)
if (isWatched) setInterval(() => void sample(), sampleMs)
await read()

function sendDue(): void {
  const due = scene.mailsDue
  for (; flying < flyingMax && next <= due; next += 1) if (!known.has(next)) void send(next)
}

async function send(number: number): Promise<void> {
  flying += 1
  const to = recipientOf(scene, name, number).agent
  const payload = new TextEncoder().encode(String(number))
  // Keys are remembered for weeks. The one whose memory is watched lives through it all, and sends nothing twice.
  const idempotencyKey = isWatched ? undefined : String(number)
  const options = { receipt: 'stored', idempotencyKey } as const
  const receipt = await agent
    .send(to, 'data', payload, options)
    .catch(({ code }) => console.error(`mail ${number}: ${code}`))
  flying -= 1
  if (receipt) stored.add(`${number} ${keepers.get(receipt.signer)}`)
  // On a full disk nothing can be kept: a program that wants it kept tries again.
  else setTimeout(() => void send(number), againMs)
}

async function read(): Promise<void> {
  const handled = linesOf(folder, `${name}-read`)
  const seen = new Set(handled.lines.map((line) => line.split(' ', 2).join(' ')))
  const reader = agent.mail.inbox({ types: ['data'] })
  for (let mail = await reader.next(); mail !== undefined; mail = await reader.next()) {
    const { id, from, payload } = mail
    const mark = `${id} ${agents.find((one) => one.agent === from)?.name ?? from}`
    if (!seen.has(mark)) {
      handled.add(`${mark} ${new TextDecoder().decode(payload as Uint8Array)}`)
      seen.add(mark)
    }
    mail.ack().catch((error: unknown) => console.error(`ack: ${error}`))
  }
}

async function sample(): Promise<void> {
  const thirds = (3 * (Date.now() - scene.startMs)) / (scene.calmMs - scene.startMs)
  if (scene.hasSnapshots && snapshots < 3 && thirds >= snapshots + 1) {
    snapshots += 1
    writeHeapSnapshot(join(folder, `third-${snapshots}.heapsnapshot`))
  }
  if (thirds < 0 || thirds > 3) return
  const { heapBytes, codeBytes, externalBytes } = await memorySample()
  linesOf(folder, `${name}-memory`).add(`${heapBytes + codeBytes + externalBytes}`)
}
