import type { NodeAgent } from '@myelin/agent'
import type { AgentId } from '@myelin/identity'

/** The name of an agent in output for people: the name in the trust store, or its own. Empty if neither is known. */
export function knownName(agent: Pick<NodeAgent, 'trust' | 'sessions'>, id: AgentId): string {
  return agent.trust.get(id)?.name ?? agent.sessions.known(id)?.name ?? ''
}
