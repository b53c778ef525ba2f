// Who is asked for the record or the certificate of an agent, and how a member answers.

import { emptyBytes } from '@myelin/base'
import { type AgentId, agentIdOf } from '@myelin/identity'
import type { Membership } from '@myelin/mesh'

export interface SourceParts {
  readonly membership: Pick<Membership, 'neighbours'>
  readonly isBounded: boolean
  canCall(agent: AgentId): boolean
}

/** Returns this agent's own search for the papers of an author, while it is under way. */
export type Fetching = (agent: AgentId) => Promise<unknown> | undefined

const askedMax = 4
const keyBytes = 32

/**
 * The agent itself is asked first. In a large mesh, an author would get a call from every member, so
 * its papers take the path of its message.
 */
export function sourcesOf(parts: SourceParts, id: AgentId, forwarder?: AgentId): AgentId[] {
  const own = parts.canCall(id) ? [id] : []
  const others = parts.membership.neighbours().filter((other) => other !== id)
  if (!parts.isBounded || forwarder === undefined) return [...own, ...others].slice(0, askedMax)
  return [...new Set([...[...new Set([forwarder, ...others])].slice(0, askedMax - 1), ...own])]
}

/** Answers a question that is an agent's key. It waits for papers that are on their way here. */
export function answerAbout(
  question: Uint8Array,
  fetching: Fetching | undefined,
  paperOf: (agent: AgentId) => Uint8Array | undefined,
): Uint8Array | Promise<Uint8Array> {
  if (question.length !== keyBytes) return emptyBytes
  const id = agentIdOf(question)
  const answer = () => paperOf(id) ?? emptyBytes
  return paperOf(id) ?? fetching?.(id)?.then(answer, answer) ?? emptyBytes
}
