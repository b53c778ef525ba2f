// Sessions between two agents that cannot call each other: through tunnels of the agents between, and through a relay of
// libp2p. All are in this process; each session has its full handshake, from end to end.

import { silentLogger, sleep } from '@myelin/base'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { Tunnels } from '@myelin/fabric'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { openP2PNode, type P2PConfig } from '@myelin/libp2p'
import { createAgent, type NodeAgent } from '@myelin/node'
import { type StreamTransport, tunnelAddress } from '@myelin/transport'
import { relayDefaults } from '../../../integrations/libp2p/src/p2p-config.ts'
import { sessionAddress } from '../../../integrations/libp2p/src/session-transport.ts'
import type { Arena, Contest } from '../harness.ts'
import type { Link } from '../peers/link.ts'
import { myelin, type Way } from '../peers/myelin.ts'
import { closePairs, floodPairs, type Pair } from '../peers/pair.ts'
import { payloadsOf } from '../peers/payloads.ts'
import { type Dialler, dialing } from './dialing.ts'

export interface CircuitAmounts {
  readonly circuits: number
  readonly messages: number
}

/** R281: of one through three others. */
const circuitMsMax = 200
const messagesPerSecond = 10_000
const loopback = ['/ip4/127.0.0.1/tcp/0']

export async function circuitArena({ circuits, messages }: CircuitAmounts): Promise<Arena> {
  await using opened = new AsyncDisposableStack()
  const one = await circuitOver('myelin', await row(opened, 1))
  const three = await circuitOver('myelin', await row(opened, 3))
  const relay = await circuitOver('libp2p relay', await relayed(opened))
  const goals = [{ atMost: circuitMsMax }]
  const stack = opened.move()
  return {
    contests: [
      dialing('circuit build: a session through one agent between', [one, relay], {
        count: circuits,
        goals,
      }),
      dialing('circuit build: a session through three agents between', [three], {
        count: circuits,
        goals,
      }),
      messagesThrough([one, relay], messages),
    ],
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

interface Circuit extends Dialler {
  /** A new session, with both of its ends. */
  pair(): Promise<Pair>
}

async function circuitOver(name: string, way: Way): Promise<Circuit> {
  const { listen, dial } = myelin('XKhfs', { over: way })
  let arrival = Promise.withResolvers<Link>()
  const address = await listen((link) => arrival.resolve(link))
  const pair = async () => {
    arrival = Promise.withResolvers()
    return { near: await dial(address), far: await arrival.promise }
  }
  return { name, pair, dial: () => dial(address) }
}

function messagesThrough(circuits: readonly Circuit[], messages: number): Contest {
  const title = 'throughput: 1 KiB messages through one agent between'
  const payloads = payloadsOf(1024)
  const sample = async ({ pair }: Circuit) => {
    const pairs = [await pair()]
    const seconds = await floodPairs(pairs, payloads, messages)
    closePairs(pairs)
    return [messages / seconds]
  }
  return {
    title,
    metrics: [{ metric: title, unit: 'messages/s', goals: [{ atLeast: messagesPerSecond }] }],
    contenders: circuits.map((circuit) => ({
      name: circuit.name,
      sample: () => sample(circuit),
    })),
  }
}

/** Agents in a row, each with sessions to those beside it alone. The first calls the last through `between` others. */
async function row(opened: AsyncDisposableStack, between: number): Promise<Way> {
  const agents: NodeAgent[] = []
  for (let i = 0; i < between + 2; i += 1) {
    const agent = await createAgent({ name: `${i}`, listen: [...loopback] })
    opened.defer(() => agent.close({ drainMs: 0 }))
    const before = agents.at(-1)
    if (before !== undefined)
      await agent.join(await before.invite({ roles: ['member'] }), { roles: ['member'] })
    agents.push(agent)
  }
  const ids = agents.map(({ id }) => id)
  const tunnels = agents.map((agent, i) => {
    const route = (to: AgentId) => ids[i + Math.sign(ids.indexOf(to) - i)]
    return new Tunnels({ clock, logger: silentLogger, agent: () => agent, route })
  })
  for (const [i, id] of ids.slice(0, -1).entries())
    await tunnels[i]?.listen(tunnelAddress(id), (stream) => stream.destroy())
  const [first, last] = [tunnels[0], tunnels.at(-1)] as [Tunnels, Tunnels]
  return wayOf(first, last, tunnelAddress(ids.at(-1) as AgentId))
}

/** A node that is reached through a relay of libp2p alone. Each session has a circuit of its own. */
async function relayed(opened: AsyncDisposableStack): Promise<Way> {
  const open = async (config: Partial<P2PConfig>) =>
    opened.use(await openP2PNode({ keys: AgentKeys.generate(random), clock, random }, config))
  const relayServer = { ...relayDefaults, maxCircuitBytes: Number.MAX_SAFE_INTEGER }
  const relay = await open({ listenAddresses: loopback, relay: false, relayServer })
  const guest = { listenAddresses: [], bootstrap: relay.addresses }
  const [caller, hidden] = [await open(guest), await open(guest)]
  while (hidden.addresses.length === 0) await sleep(clock, 10)
  const dial = async () => {
    await caller.disconnect(hidden.agent)
    return await caller.sessions.dial(`/libp2p${hidden.addresses[0]}`)
  }
  return wayOf({ dial }, hidden.sessions, sessionAddress(hidden))
}

function wayOf(
  near: Pick<StreamTransport, 'dial'>,
  far: Pick<StreamTransport, 'listen'>,
  door: string,
): Way {
  const dial = (address: string) => near.dial(address)
  return { transport: { dial, listen: (...place) => far.listen(...place) }, door }
}
