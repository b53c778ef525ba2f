// What a program in Python gets: with an agent of its own (sdks/python), and with the clients of NATS, ZeroMQ and SLIM. The
// other end is an agent in TypeScript, or a second program in Python for the others. Processor time is that of one
// message or round trip in all processes, the agents and the broker included.

import { resolve } from 'node:path'
import { createAgent, registerBytes } from '../../runtime/node/src/index.ts'
import { bundlePackage } from '../../scripts/bundle.ts'
import { type Bench, type Contest, defineBench, type Goal } from './harness.ts'
import { floorCommand, openFloorPeer } from './reach/floor.ts'
import { withProcessorTime } from './reach/processor-time.ts'
import { Program, versionOf } from './reach/programs.ts'
import { startServer } from './rivals/nats.ts'
import { findProgram } from './rivals/rivals.ts'

interface Product {
  readonly name: string
  readonly program: Program
  /** The part of the messages that it gets in a turn that measures a rate, if that would take minutes. */
  readonly share?: number
}

interface Task {
  readonly title: string
  /** What program.py is told, and how often it does that in a turn. */
  readonly command: string
  readonly count: number
  readonly name: string
  readonly unit: string
  /** The goal that needs no rival. Beside each rival, the goal is not to be behind. */
  readonly own?: Goal
}

const small = { count: 50_000, unit: 'messages/s', own: { atLeast: 50_000 } }
const tasks: readonly Task[] = [
  // It comes first, while no code is compiled yet. Agents of language models seldom send more.
  {
    title: 'ten a second',
    command: 'seldom',
    count: 20,
    name: 'Python, 1 KiB round trip at ten a second, p50',
    unit: 'ms',
  },
  {
    title: 'round trip',
    command: 'trip',
    count: 2_000,
    name: 'Python, 64 B round trip, p50',
    unit: 'ms',
    own: { atMost: 0.3 },
  },
  {
    title: 'round trip of 1 KiB',
    command: 'trip-1k',
    count: 2_000,
    name: 'Python, 1 KiB round trip, p50',
    unit: 'ms',
  },
  { title: 'send', command: 'send', name: 'Python, 64 B sent', ...small },
  { title: 'receive', command: 'receive', name: 'Python, 64 B received', ...small },
  {
    title: 'large',
    command: 'large',
    count: 200,
    name: 'Python, 1 MiB sent',
    unit: 'MB/s',
    own: { atLeast: 500 },
  },
]

export const bench: Bench = defineBench({
  name: 'reach',
  summary: 'Programs in Python: round trips, small messages and large ones.',
  open: async ({ isQuick = false, note }) => {
    await bundlePackage(resolve(import.meta.dirname, '../../dist/bench'))
    const open = new AsyncDisposableStack()
    const products: Product[] = [{ name: 'myelin', program: await withMyelin(open) }]
    const [nats, zeromq] = [versionOf('nats-py'), versionOf('pyzmq')]
    if (nats !== undefined && findProgram('nats-server') !== undefined)
      products.push({ name: `nats-py ${nats}`, program: await withNats(open) })
    else note?.('nats-py or nats-server is not installed')
    if (zeromq !== undefined) {
      const name = `pyzmq ${zeromq} CURVE`
      products.push({ name: `${name}, asyncio`, program: await withZeromq(open, 'zeromq') })
      products.push({ name: `${name}, blocking`, program: await withZeromq(open, 'blocking') })
    } else note?.('pyzmq is not installed')
    const slim = versionOf('slim-bindings')
    if (slim !== undefined)
      products.push({ name: `SLIM ${slim} with MLS`, program: await withSlim(open), share: 0.05 })
    else note?.('slim-bindings is not installed')
    const floor: Product = { name: 'bare programs', program: await withFloor(open) }
    const contestOf = ({ title, command, count: full, name, unit, own }: Task): Contest => {
      const count = isQuick ? Math.ceil(full / 50) : full
      const level = unit === 'ms' ? { atMost: 1 } : { atLeast: 1 }
      const beside = products.slice(1).map((rival) => ({ peer: rival.name, ...level }))
      const cost = { metric: `${name.replace(', p50', '')}, processor time`, unit: 'µs' }
      const entrants = command === 'large' ? [...products, floor] : products
      return {
        title,
        metrics: [
          { metric: name, unit, goals: own ? [own, ...beside] : beside },
          // During the pauses, the idle programs of all contenders would count.
          ...(command === 'seldom' ? [] : [cost]),
        ],
        contenders: entrants.map(({ name, program, share = 1 }) => ({
          name,
          sample: async () => {
            const sent = unit === 'ms' ? count : Math.ceil(count * share)
            const { value, usedUs } = await withProcessorTime(() => program.measure(command, sent))
            return [value, usedUs / sent]
          },
        })),
      }
    }
    return {
      contests: tasks.map(contestOf),
      [Symbol.asyncDispose]: () => open.disposeAsync(),
    }
  },
})

async function withMyelin(open: AsyncDisposableStack): Promise<Program> {
  const agent = open.use(await createAgent({ name: 'far', listen: ['/ip4/127.0.0.1/tcp/0'] }))
  for (const type of ['sink', 'sunk', 'flood', 'flood-me']) registerBytes(agent, type)
  let seen = 0
  agent.handle('echo', ({ payload }) => payload)
  agent.handle('sink', () => {
    seen += 1
  })
  // Messages arrive in order, so all of them are here.
  agent.handle<Uint8Array>('sunk', ({ payload }) => {
    const count = Number(Buffer.from(payload))
    if (seen !== count) throw new Error(`${seen} of ${count} messages have arrived`)
    seen = 0
  })
  const bytes = new Uint8Array(64)
  agent.handle<Uint8Array>('flood-me', ({ from, payload }) => {
    const all = Array.from({ length: Number(Buffer.from(payload)) }, () => bytes)
    agent.sendMany(from, 'flood', all).catch(console.error)
  })
  const program = open.use(new Program(['myelin', await agent.invite({ roles: ['member'] })]))
  await program.greeting
  return program
}

async function withFloor(open: AsyncDisposableStack): Promise<Program> {
  const program = open.use(new Program(['floor', JSON.stringify(floorCommand)]))
  open.adopt(openFloorPeer(Number(await program.greeting)), (peer) => void peer.destroy())
  await program.next()
  return program
}

async function withNats(open: AsyncDisposableStack): Promise<Program> {
  const server = await startServer()
  open.defer(() => server.stop())
  const url = `nats://${server.address}`
  await open.use(new Program(['nats', 'peer', url])).greeting
  const program = open.use(new Program(['nats', url]))
  await program.greeting
  return program
}

async function withSlim(open: AsyncDisposableStack): Promise<Program> {
  const address = await open.use(new Program(['slim', 'peer'])).greeting
  const program = open.use(new Program(['slim', address]))
  await program.greeting
  return program
}

async function withZeromq(open: AsyncDisposableStack, client: string): Promise<Program> {
  const where = await open.use(new Program(['zeromq', 'peer'])).greeting
  const program = open.use(new Program([client, ...where.split(' ')]))
  await program.greeting
  return program
}
