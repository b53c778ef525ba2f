// The paths to a peer that a session can take, with their cost: first the one in use, then those that would be tried.

import type { NodeAgent } from '@myelin/agent'
import { holeTransportName, isIndirect, type PeerInfo } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { NatReport, PunchOutcome } from '@myelin/nat'
import { tunnelTarget } from '@myelin/transport'

export interface PeerWay {
  readonly address: string
  readonly isUsed: boolean
  /** The round-trip time, or that to the first agent of a path through others. Undefined if it was not measured. */
  readonly roundTripMs: number | undefined
  readonly reason: string
}

/** Why a session leads through a hole, or through others. Empty for any other session. */
export interface PeerHole {
  /** The NAT in front of this agent. */
  readonly nat?: NatReport
  /** The latest attempt to punch a hole. */
  readonly hole?: PunchOutcome
}

export function waysTo(agent: NodeAgent, id: AgentId): PeerWay[] {
  const session = agent.peers().find((peer) => peer.agent === id)
  const used = session && {
    address: session.remoteAddress,
    isUsed: true,
    roundTripMs: session.stats.roundTripMs,
    reason: reasonOf(session),
  }
  const known = (agent.sessions.known(id)?.addresses ?? []).filter(
    (one) => one !== session?.remoteAddress,
  )
  const [direct, tunnels] = [false, true].map((is) =>
    known.filter((address) => tunnelTarget(address).ok === is),
  ) as [string[], string[]]
  return [
    ...(used === undefined ? [] : [used]),
    ...direct.map((address) => ({
      address,
      isUsed: false,
      roundTripMs: undefined,
      reason:
        session !== undefined && isDetoured(session) ? 'does not answer' : 'an address of the peer',
    })),
    ...tunnels.map((address) => throughOthers(agent, id, address)),
  ]
}

export async function holeTo(agent: NodeAgent, id: AgentId): Promise<PeerHole> {
  const { nat } = agent.network
  const session = agent.peers().find((peer) => peer.agent === id)
  if (nat === undefined || session === undefined || !isDetoured(session)) return {}
  const hole = nat.outcome(id)
  return { nat: await nat.report(), ...(hole === undefined ? {} : { hole }) }
}

/** Whether none of the peer's own addresses has led to this session. */
function isDetoured(session: PeerInfo): boolean {
  return isIndirect(session) || session.transport === holeTransportName
}

function reasonOf({ direction, transport }: PeerInfo): string {
  if (transport === holeTransportName) return 'a hole through the routers, over UDP'
  return `${direction === 'in' ? 'the peer connected' : 'the first address that answered'}, by ${transport}`
}

function throughOthers(agent: NodeAgent, id: AgentId, address: string): PeerWay {
  const route = agent.mesh?.topology.route(id, id)
  const way = { address, isUsed: false }
  if (route === undefined)
    return { ...way, roundTripMs: undefined, reason: 'no neighbour leads there' }
  const name = agent.sessions.known(route.by)?.name ?? route.by
  const roundTripMs = agent.mesh?.member(route.by)?.roundTripMs
  return { ...way, roundTripMs, reason: `through ${name}, in ${route.steps} steps` }
}
