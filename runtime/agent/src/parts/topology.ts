// Shows which agents are available and which are connected. Each member of a mesh reports its own
// sessions. Of other agents, only the sessions with this agent are known.

import { type Audience, Refusal } from '@myelin/fabric'
import { type AgentId, parseAgentId } from '@myelin/identity'
import type { FoundBy, MemberState } from '@myelin/overlay'
import { darkTransportName } from '@myelin/transport/hidden-address'
import { checks, schemaType } from '@myelin/wire'
import type { DiscoverySnapshot } from '../discovery/agent-discovery.ts'
import { runnerOf } from '../features/agent-features.ts'
import type { NodeAgent } from './node-agent.ts'

export interface KnownAgent {
  readonly agent: AgentId
  /** The agent's own name. Empty if it is not known. */
  readonly name: string
  /** The state in the mesh, or `found` for an agent that is not a member. */
  readonly state: MemberState | 'found'
  readonly ways: readonly FoundBy[]
  readonly isConnected: boolean
}

export interface Topology {
  readonly self: { readonly agent: AgentId; readonly name: string }
  readonly agents: readonly KnownAgent[]
  /** Each pair occurs once. */
  readonly links: readonly (readonly [AgentId, AgentId])[]
  readonly ways: DiscoverySnapshot['ways']
}

const typeName = 'mesh-links'
/** Limits for the number of agents that are asked, and for the length of each answer. */
const askedMax = 256
const linksMax = 1024
const answerMs = 2_000

interface Links {
  agents: string[]
}

const linksType = schemaType<Links>({
  name: typeName,
  schema: { agents: checks.listOf(checks.text(64), linksMax) },
})

/** Reports this agent's sessions to the peers that ask and may receive `mesh-links`. */
export function tellLinks(agent: NodeAgent, audience: Pick<Audience, 'includes'>): void {
  agent.types.register(linksType)
  agent.handle(typeName, ({ from }) => {
    if (audience.includes(from, { type: typeName }) === true) return { agents: linksOf(agent) }
    throw new Refusal(`your roles do not let you receive "${typeName}"`)
  })
}

/** Connected agents, discovered agents and members of the mesh, including failed ones. */
export function knownAgents(agent: NodeAgent): KnownAgent[] {
  const { agents } = agent.network.discovery.snapshot()
  const found = new Map(agents.map((one) => [one.agent, one]))
  const connected = new Set(agent.peers().map(({ agent: id }) => id))
  const members = new Map((agent.mesh?.members() ?? []).map((one) => [one.agent, one]))
  return [...new Set([...found.keys(), ...members.keys()])].map((id) => ({
    agent: id,
    name: members.get(id)?.name ?? agent.sessions.known(id)?.name ?? '',
    state: members.get(id)?.state ?? 'found',
    ways: found.get(id)?.ways ?? [],
    isConnected: connected.has(id),
  }))
}

/** For members that do not answer in time, the links that others report are used. */
export async function topologyOf(agent: NodeAgent): Promise<Topology> {
  const agents = knownAgents(agent)
  const links = new Map<string, readonly [AgentId, AgentId]>()
  const add = (one: AgentId, other: AgentId) => {
    const [first, second] = one < other ? [one, other] : [other, one]
    if (one !== other) links.set(`${first} ${second}`, [first, second])
  }
  for (const other of linksOf(agent)) add(agent.id, other)
  const asked = agents.filter(({ state }) => state === 'alive').slice(0, askedMax)
  await Promise.allSettled(
    asked.map(async ({ agent: id }) => {
      const answer = await agent.request(id, typeName, { agents: [] }, { stallMs: answerMs })
      for (const text of (answer.payload as Links).agents) {
        const other = parseAgentId(text)
        if (other.ok) add(id, other.value)
      }
    }),
  )
  const self = { agent: agent.id, name: agent.name }
  return { self, agents, links: [...links.values()], ways: agent.network.discovery.snapshot().ways }
}

/**
 * A hidden peer is listed if, and only if, the shape of the mesh joins the two, whether they have a
 * session or not. A missing link would point at the pair, and so would its place in the list.
 */
function linksOf(agent: NodeAgent): AgentId[] {
  const features = runnerOf(agent)
  const open = agent
    .peers()
    .filter(({ agent: id, transport }) => !features.hides(id) && transport !== darkTransportName)
  const own = agent.mesh?.topology.members().find(({ agent: id }) => id === agent.id)
  const hidden = own?.joined.filter((id) => features.hides(id)) ?? []
  return [...open.map(({ agent: id }) => id), ...hidden].sort().slice(0, linksMax)
}
