// A swarm in one process for questions of rights: alice, who is asked to hear others; carol, who carries what they say; and
// peers that come to alice by every way there is.

import { type Store, utf8Decode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { defaultPolicy, type Policy, type RoleRules } from '@myelin/guard'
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
  observer: defaultPolicy.observer as RoleRules,
  service: defaultPolicy.service as RoleRules,
}

export const topic = 'news/rights'
export const groupName = 'all-hands'
export const multicastName = 'telemetry'
export const multicast = '/ip4/239.77.3.2/udp/0'

/** One that hears: who said what, by the word that was said. Multicast groups and requests through mixes name no author. */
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
  /** The only agents that carry onion routes and mix, if the scene was opened with them. */
  readonly hops: readonly NodeAgent[]
  /** The agent of a new dark domain, which one of the hops carries. */
  domain(name: string, store?: Store): Promise<NodeAgent>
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

export const common = {
  mesh: { isOn: true },
  dtn: { isOn: true, routing: 'epidemic' },
  response: { isWatching: false },
  onion: { isOn: false },
  datagramTransport: udp({ multicast: { interface: '127.0.0.1', ttl: 0 } }),
} as const

let scenes = 0

export async function openScene({ hasHops = false } = {}): Promise<Scene> {
  scenes += 1
  const number = scenes
  const beganMs = performance.now()
  const swarm = await CertifiedSwarm.open()
  const meshKey = MeshKey.generate(systemRandom).toText()
  const all: NodeAgent[] = []
  const peers: NodeAgent[] = []
  const hops: NodeAgent[] = []
  for (const name of hasHops ? ['hop-1', 'hop-2', 'hop-3', 'hop-4'] : []) {
    const own = { mesh: common.mesh, response: common.response }
    const certificates = { admission: 'ignore' } as const
    hops.push((await swarm.agent(name, { ...own, certificates })).agent)
  }
  const { agent: carol } = await swarm.agent('carol', {
    ...common,
    mix: { listed: hops.map(({ id }) => id) },
    listen: [`/memory/rights-carol-${number}`],
    relay: { isOn: true },
    certificates: { admission: 'ignore' },
  })
  const use = [carol.addresses[0] as string]
  const mix = { authorities: hasHops ? [carol.id] : [] }
  const hearer = (name: string, admission: 'accept' | 'require') =>
    swarm.agent(name, {
      ...common,
      policy,
      hasKey: true,
      listen: [`/memory/rights-${name}-${number}`, '/ip4/127.0.0.1/udp/0'],
      nnp: { listen: ['/ip4/127.0.0.1/tcp/0/tls'] },
      mesh: { ...common.mesh, key: meshKey, admission: 'accept' },
      relay: { use },
      mix,
      certificates: { admission },
    })
  const [alice, strict] = [await hearer('alice', 'accept'), await hearer('strict', 'require')]
  for (const { agent } of [alice, strict]) {
    await trust(agent, carol.id)
    await trust(carol, agent.id)
  }
  for (const hop of hops) {
    for (const other of [...hops, carol, alice.agent, strict.agent]) await befriend(hop, other)
    hop.mesh?.join(carol.addresses)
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
    hops,
    domain: async (name, store) => {
      const host = hops[0] as NodeAgent
      const isKnown = ({ id }: NodeAgent) => id === host.id || host.mesh?.member(id) !== undefined
      await eventually(() => hops.every(isKnown))
      const options = { name, response: common.response, ...(store && { store }) }
      return (await host.network.dark.open(options)).agent as NodeAgent
    },
    peer: async (name, options = {}) => {
      const { certificate, isAlone = false, ...rest } = options
      const mesh = { isOn: !isAlone, ...rest.mesh }
      const own = { ...common, ...rest, relay: { use }, mesh, mix }
      const listen = [`/memory/rights-${name}-${number}`, '/ip4/127.0.0.1/udp/0']
      const shown = { ...own, ...certificate, hasKey: true, listen }
      const certified = certificate && (await swarm.agent(`${name}-${number}`, shown))
      const agent = certified?.agent ?? (await createAgent({ name, ...own, listen }))
      // The peers are members of one mesh, and trust each other: who passes on what is no question here. Many begin at once,
      // and each has to find all that began before it.
      const others = isAlone ? [carol] : [...peers, carol, ...hops]
      if (!isAlone) peers.push(agent)
      for (const other of others) await befriend(agent, other)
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

export async function befriend(one: NodeAgent, other: NodeAgent): Promise<void> {
  if (one === other) return
  await trust(one, other.id)
  await trust(other, one.id)
}

/** Notes everything that reaches the program, by whatever way. A dark domain has no datagrams and is in no group. */
export async function hearing(agent: NodeAgent, isDomain = false): Promise<Listener> {
  const heard: Listener['heard'] = new Map()
  const note = (payload: Uint8Array, from: AgentId | 'a member') =>
    void heard.set(utf8Decode(payload) ?? '', from)
  agent.handle<Uint8Array>('data', ({ payload, from }) => note(payload, from))
  if (!isDomain) {
    void hearGroup(agent, note)
    const options = { name: multicastName, address: multicast }
    const members = await agent.multicastGroup<Uint8Array>(options)
    members.handle(({ payload }) => note(payload, 'a member'))
  }
  agent.network.mix?.handle('word', (payload) => {
    note(payload, 'a member')
    return payload
  })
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
