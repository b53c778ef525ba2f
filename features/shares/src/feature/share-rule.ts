// Who may use a share. Its connections and the dashboard ask the same question.

import type { Grant, Guard } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import { streamType } from '../names.ts'

export interface ShareRule {
  readonly peers: readonly AgentId[]
  readonly roles: readonly string[]
}

/** `grant` is what the peer has been admitted with. */
export function mayUse(
  guard: Pick<Guard, 'permits'>,
  rule: ShareRule,
  peer: AgentId,
  grant: Grant,
): boolean {
  return isCovered(rule, peer, grant.roles) && guard.permits(peer, grant, streamType)
}

export function isCovered(rule: ShareRule, peer: AgentId, roles: readonly string[]): boolean {
  return rule.peers.includes(peer) || roles.some((role) => rule.roles.includes(role))
}
