// A swarm in one process for questions of rights: alice, who is asked to hear others; carol, who carries what they say; and
// peers that come to alice by every way there is.

import { utf8Decode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import type { Policy } from '@myelin/guard'
import { type AgentId, MeshKey } from '@myelin/identity'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { udp } from '@myelin/transport'
import { type CertifiedAgent, CertifiedSwarm } from '../certified-swarm.ts'

/** What alice lets whom do. The message type of all questions is `data`, which `guest` may not send. */
export const policy: Policy = {
  member: {
    sends: ['*'],
    receives: ['*'],
    capabilities: ['forward-propagation', 'backpropagation'],
  },
  owner: { sends: ['*'], receives: ['*'], lends: true },
  guest: { sends: ['echo', 'mesh-*', 'relay-*', 'group-frame'], receives: ['*'] },
}

export const topic = 'news/rights'
export const groupName = 'all-hands'
export const multicastName = 'telemetry'
const multicast = '/ip4/239.77.3.2/udp/0'

/** One that hears: who said what, by the word that was said. A multicast group knows its members by number alone. */
export interface Listener {
  readonly agent: NodeAgent
  readonly heard: Map<string, AgentId | 'a member'>
}

export interface Scene extends AsyncDisposable {
  readonly swarm: CertifiedSwarm
  /** What three agents and their group took to begin: how slow this machine is now. */
  readonly openedMs: number
  readonly meshKey: string
  readonly alice: Listener
  /** As alice, but nobody gets in without a certificate. */
  readonly strict: Listener
  readonly carol: NodeAgent
  /** A peer that knows alice, strict and carol, and that carol trusts. `certificate`: it shows one. */
  peer(name: string, options?: PeerOptions): Promise<Peer>
}

export interface PeerOptions extends CreateAgentOptions {
  /** It is in no mesh, and knows none of the other peers: there may be hundreds of those. */
  readonly isAlone?: boolean
  readonly certificate?: { readonly lifetimeMs?: number; readonly capabilities?: number }
}

export interface Peer {
  readonly agent: NodeAgent
  readonly certified: CertifiedAgent | undefined
}

const common = {
  mesh: { isOn: true },
  dtn: { isOn: true, routing: 'epidemic' },
  response: { isWatching: false },
  datagramTransport: udp({ multicast: { interface: '127.0.0.1', ttl: 0 } }),
} as const

let scenes = 0

export async function openScene(): Promise<Scene> {
  scenes += 1
  const number = scenes
  const beganMs = performance.now()
  const swarm = await CertifiedSwarm.open()
  const meshKey = MeshKey.generate(systemRandom).toText()
  const all: NodeAgent[] = []
  const peers: NodeAgent[] = []
  const { agent: carol } = await swarm.agent('carol', {
    ...common,
    listen: [`/memory/rights-carol-${number}`],
    relay: { isOn: true },
    certificates: { admission: 'ignore' },
  })
  const use = [carol.addresses[0] as string]
  const hearer = (name: string, admission: 'accept' | 'require') =>
    swarm.agent(name, {
      ...common,
      policy,
      hasKey: true,
      listen: [`/memory/rights-${name}-${number}`, '/ip4/127.0.0.1/udp/0'],
      nnp: { listen: ['/ip4/127.0.0.1/tcp/0/tls'] },
      mesh: { ...common.mesh, key: meshKey, admission: 'accept' },
      relay: { use },
      certificates: { admission },
    })
  const [alice, strict] = [await hearer('alice', 'accept'), await hearer('strict', 'require')]
  for (const { agent } of [alice, strict]) {
    await trust(agent, carol.id)
    await trust(carol, agent.id)
  }
  const group = await carol.group.create(groupName, {})
  for (const { agent } of [alice, strict]) {
    await group.invite(agent.id)
    await eventually(async () => (await agent.group.invitations()).length > 0)
    await agent.group.join(groupName)
  }
  const hearers = [await hearing(alice.agent), await hearing(strict.agent)] as const
  return {
    swarm,
    openedMs: performance.now() - beganMs,
    meshKey,
    alice: hearers[0],
    strict: hearers[1],
    carol,
    peer: async (name, options = {}) => {
      const { certificate, isAlone = false, ...rest } = options
      const mesh = { isOn: !isAlone, ...rest.mesh }
      const own = { ...common, ...rest, relay: { use }, mesh }
      const listen = [`/memory/rights-${name}-${number}`, '/ip4/127.0.0.1/udp/0']
      const shown = { ...own, ...certificate, hasKey: true, listen }
      const certified = certificate && (await swarm.agent(`${name}-${number}`, shown))
      const agent = certified?.agent ?? (await createAgent({ name, ...own, listen }))
      // The peers are members of one mesh, and trust each other: who passes on what is no question here. Many begin at once,
      // and each has to find all that began before it.
      const others = isAlone ? [carol] : [...peers, carol]
      if (!isAlone) peers.push(agent)
      for (const other of others) {
        await trust(agent, other.id)
        await trust(other, agent.id)
      }
      all.push(agent)
      for (const other of [alice.agent, strict.agent, carol]) {
        if (other !== carol) await trust(agent, other.id)
        agent.learn({ agent: other.id, addresses: [other.addresses[0] as string] })
        agent.relay?.records.learn(other.record())
      }
      return { agent, certified }
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all(all.map((agent) => agent.close({ drainMs: 0 })))
      await swarm[Symbol.asyncDispose]()
    },
  }
}

export async function trust(
  { trust: store }: NodeAgent,
  agent: AgentId,
  roles: readonly string[] = ['member'],
): Promise<void> {
  await store.add({ agent, roles, source: 'manual', addedMs: Date.now() })
}

/** Notes everything that reaches the program, by whatever way. */
async function hearing(agent: NodeAgent): Promise<Listener> {
  const heard: Listener['heard'] = new Map()
  const note = (payload: Uint8Array, from: AgentId | 'a member') =>
    void heard.set(utf8Decode(payload) ?? '', from)
  agent.handle<Uint8Array>('data', ({ payload, from }) => note(payload, from))
  void hearGroup(agent, note)
  const members = await agent.multicastGroup<Uint8Array>({
    name: multicastName,
    address: multicast,
  })
  members.handle(({ payload }) => note(payload, 'a member'))
  agent.handle<{ layer: number }>('forward-data', ({ payload, from }) => {
    heard.set(`nnp ${payload.layer}`, from)
  })
  agent.subscribe(topic, ({ payload, from }) => note(payload as Uint8Array, from))
  agent.mesh?.subscribe(topic, ({ payload, from }) => note(payload as Uint8Array, from))
  agent.handleStream('data', async (stream, from) => {
    for await (const chunk of stream) note(chunk, from)
  })
  agent.handleDatagrams('data', (channel) => {
    channel.handle(({ payload }: { payload: Uint8Array }) => note(payload, channel.peer))
  })
  return { agent, heard }
}

async function hearGroup(
  agent: NodeAgent,
  note: (payload: Uint8Array, from: AgentId) => void,
): Promise<void> {
  const group = await agent.group.open(groupName)
  for await (const { payload, from } of group.messages()) note(payload, from)
}
