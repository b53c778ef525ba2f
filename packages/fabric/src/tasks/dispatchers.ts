// Coordinators and workers talk by the same message type, so its permission does not tell them apart.

import { Refusal } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Agent } from '../agent.ts'

/** Throws a `Refusal` if a peer that wants to work may send `coordination` only to hand out work. */
export function refuseDispatcher(agent: Pick<Agent, 'peers'>, peer: AgentId): void {
  const roles = agent.peers().find((one) => one.agent === peer)?.roles ?? []
  const handsOut = roles.includes('dispatcher') || roles.includes('coordinator')
  if (!handsOut || roles.includes('worker') || roles.includes('member')) return
  throw new Refusal(
    `the role worker is missing; to grant it, run there: myelin trust add ${peer} --add-role worker`,
  )
}
