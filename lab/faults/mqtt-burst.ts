// A device publishes with QoS 1 through Mosquitto and `myelin bridge mqtt` to a slow peer, during ten
// outages. Fails if a message is lost or first arrives before an earlier one, or if the memory
// of the bridge grows.
//
//   npm run lab -- mqtt-burst
//     --messages N   100,000 by default

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { answers } from '@myelin/fixtures/servers/servers'
import { createAgent } from '@myelin/node'
import { eventually, freePort } from '@myelin/testkit'
import { connectAsync } from 'mqtt'
import { proxyTo } from '../networks/wire.ts'

const { values } = parseArgs({ options: { messages: { type: 'string', default: '100000' } } })
const total = Number(values.messages)
if (!Number.isInteger(total) || total < 1000) {
  console.error('--messages takes a whole number from 1000')
  process.exit(2)
}
/** How far the device runs ahead of the peer. Mosquitto would drop what exceeds 1,000 by default. */
const aheadMax = 10_000
const messageBytes = 1000
/** A bridge that kept 200 bytes for each message would grow by more. */
const growthMibMax = 8
const standstillMsMax = 180_000
/** Runs in the bridge: prints what is left after a collection, and the resident memory. */
const meter = `setInterval(() => {
  gc()
  const { heapUsed, external, rss } = process.memoryUsage()
  console.error('memory', (heapUsed + external) >> 20, rss >> 20)
}, 3000).unref()`

const folder = mkdtempSync(join(tmpdir(), 'myelin-mqtt-burst-'))
const children = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL')
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
})
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130))

const samples: { live: number; resident: number }[] = []
const restingMib: number[] = []
const [devicePort, bridgePort, peerPort] = [await freePort(), await freePort(), await freePort()]
let broker = await startBroker()
const link = await proxyTo(bridgePort)
const seen = new Uint8Array(total)
const counts = { arrived: 0, repeated: 0, overtaking: 0 }
let turn: Promise<unknown> = Promise.resolve()
let peer = await startPeer()
await once(myelin('init', '--name', 'sensors', '--listen', '/ip4/127.0.0.1/tcp/0'), 'exit')
let bridge = await startBridge()
await once(myelin('join', '--role', 'member', await peer.invite({ roles: ['member'] })), 'exit')

const outages: readonly (readonly [string, () => Promise<unknown>])[] = [
  // These come first, so that one process lives through the rest, and its memory can be compared.
  ['the bridge is killed', () => restartBridge('SIGKILL')],
  ['the bridge is stopped', () => restartBridge('SIGTERM')],
  ['the peer is away for 8 s', restartPeer],
  ['the connection breaks', async () => link.cut()],
  ['the broker restarts', () => restartBroker()],
  ['the broker is frozen for 20 s', () => freeze(broker, 20_000)],
  ['the broker refuses the login for 7 s', refuseLogins],
  ['the bridge is frozen for 5 s', () => freeze(bridge, 5000)],
  ['the connection breaks', async () => link.cut()],
  ['the broker restarts', () => restartBroker()],
]

const beganMs = performance.now()
let moved = { arrived: 0, atMs: beganMs }
setInterval(() => {
  if (counts.arrived > moved.arrived) {
    moved = { arrived: counts.arrived, atMs: performance.now() }
  } else if (performance.now() - moved.atMs > standstillMsMax) finish()
}, 100)
void publishAll()
for (const [index, [name, play]] of outages.entries()) {
  while (counts.arrived < (total * (index + 1)) / (outages.length + 2)) await sleep(10)
  console.log(
    `after ${counts.arrived} messages (${counts.repeated} repeated, ${counts.overtaking} early, ${samples.at(-1)?.live} MiB), ${name}`,
  )
  await play()
}
await measureAtRest(total)
finish()

function finish(): never {
  const [middle = Number.NaN, end = Number.NaN] = restingMib
  const peakMib = Math.max(...samples.map(({ resident }) => resident))
  const seconds = Math.round((performance.now() - beganMs) / 1000)
  const lost = total - counts.arrived
  console.log(`${counts.arrived} of ${total} arrived in ${seconds} s: ${lost} lost`)
  console.log(`${counts.repeated} repeated, ${counts.overtaking} before an earlier one`)
  console.log(
    `at rest the bridge keeps ${middle} MiB midway, ${end} at the end; resident at most ${peakMib}`,
  )
  process.exit(lost === 0 && counts.overtaking === 0 && end - middle <= growthMibMax ? 0 : 1)
}

async function publishAll(): Promise<void> {
  const options = { protocolVersion: 5, reconnectOnConnackError: true } as const
  const device = await connectAsync(`mqtt://127.0.0.1:${devicePort}`, options)
  device.on('error', () => {})
  // Mosquitto accepts 20 unconfirmed messages.
  for (let first = 0; first < total; first += 20) {
    if (first >= total * 0.45 && restingMib.length === 0) await measureAtRest(first)
    while (first - counts.arrived > aheadMax) await sleep(10)
    const numbers = Array.from({ length: Math.min(20, total - first) }, (_, at) => first + at)
    const texts = numbers.map((number) => `${number}`.padEnd(messageBytes))
    await Promise.all(
      texts.map((text) => device.publishAsync('myelin/to/bob/data', text, { qos: 1 })),
    )
  }
}

/** It handles one message at a time, and pauses for 10 ms after every tenth. */
async function startPeer() {
  const listen = [`/ip4/127.0.0.1/tcp/${peerPort}`]
  const agent = await createAgent({ name: 'bob', home: join(folder, 'bob'), listen })
  agent.handle('data', ({ payload }) => {
    const number = Number(Buffer.from(payload).toString())
    turn = turn.then(async () => {
      if (number % 10 === 0) await sleep(10)
      if (number > 0 && seen[number - 1] === 0) counts.overtaking += 1
      counts[seen[number] === 0 ? 'arrived' : 'repeated'] += 1
      seen[number] = 1
    })
    return turn
  })
  return agent
}

async function restartPeer(): Promise<void> {
  await peer.close({ drainMs: 0 })
  await sleep(8000)
  peer = await startPeer()
}

async function startBroker(admitsBridge = true): Promise<ChildProcess> {
  const file = join(folder, 'mosquitto.conf')
  const settings = [
    ...['per_listener_settings true', `user ${userInfo().username}`, 'max_queued_messages 100000'],
    ...['persistence true', `persistence_location ${folder}/`],
    ...[`listener ${devicePort} 127.0.0.1`, 'allow_anonymous true'],
    ...[`listener ${bridgePort} 127.0.0.1`, `allow_anonymous ${admitsBridge}`],
  ]
  writeFileSync(file, `${settings.join('\n')}\n`)
  const child = own(spawn('mosquitto', ['-c', file], { stdio: 'ignore' }))
  await eventually(() => answers(bridgePort), { what: 'Mosquitto to listen' })
  return child
}

async function restartBroker(admitsBridge = true): Promise<void> {
  broker.kill('SIGTERM')
  await once(broker, 'exit')
  broker = await startBroker(admitsBridge)
}

async function refuseLogins(): Promise<void> {
  await restartBroker(false)
  await sleep(7000)
  await restartBroker()
}

async function startBridge(): Promise<ChildProcess> {
  const child = myelin('bridge', 'mqtt', `mqtt://127.0.0.1:${link.port}`)
  let said = ''
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (text) => {
      said += text
      for (const [, live, resident] of `${text}`.matchAll(/^memory (\d+) (\d+)/gm))
        samples.push({
          live: Number(live),
          resident: Number(resident),
        })
      for (const [line] of `${text}`.matchAll(/bridge-.*/g)) console.log(`  ${line}`)
    })
  const isReady = () => /^bridge to/m.test(said) && /^address/m.test(said)
  await eventually(isReady, { what: 'the bridge to start', withinMs: standstillMsMax })
  return child
}

async function restartBridge(signal: NodeJS.Signals): Promise<void> {
  bridge.kill(signal)
  await once(bridge, 'exit')
  bridge = await startBridge()
}

async function freeze(child: ChildProcess, ms: number): Promise<void> {
  child.kill('SIGSTOP')
  await sleep(ms)
  child.kill('SIGCONT')
}

function myelin(...words: string[]): ChildProcess {
  const place = ['--home', join(folder, 'sensors'), '--config', join(folder, 'sensors.toml')]
  const NODE_OPTIONS = `--expose-gc --import data:text/javascript,${encodeURIComponent(meter)}`
  const env = { PATH: process.env.PATH, HOME: folder, NODE_OPTIONS }
  const all = [...commandWords, ...words, ...place]
  return own(spawn(commandProgram, all, { env, stdio: ['ignore', 'pipe', 'pipe'] }))
}

function own(child: ChildProcess): ChildProcess {
  children.add(child)
  return child.once('exit', () => children.delete(child))
}

/** What the bridge holds for a while is no growth, so it is measured when all that was sent has arrived. */
async function measureAtRest(sent: number): Promise<void> {
  while (counts.arrived < sent) await sleep(100)
  const known = samples.length
  while (samples.length < known + 2) await sleep(100)
  restingMib.push(samples.at(-1)?.live ?? Number.NaN)
}
