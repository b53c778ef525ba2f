// Who may use a share. Its connections and the dashboard ask the same question.

import type { Grant, Guard } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import { everyRole, stageType, streamType } from '../names.ts'

export interface ShareRule {
  readonly peers: readonly AgentId[]
  readonly roles: readonly string[]
  /** A stage checks its callers itself, so only the dashboard asks about one. */
  readonly isStage?: boolean
}

/** `grant` is what the peer has been admitted with. */
export function mayUse(
  guard: Pick<Guard, 'permits'>,
  rule: ShareRule,
  peer: AgentId,
  grant: Grant,
): boolean {
  return isCovered(rule, peer, grant.roles) && guard.permits(peer, grant, typeOf(rule))
}

/** The message type that the roles of a user have to allow. */
export function typeOf({ isStage }: ShareRule): string {
  return isStage ? stageType : streamType
}

export function isCovered(rule: ShareRule, peer: AgentId, roles: readonly string[]): boolean {
  if (rule.isStage && rule.roles.includes(everyRole)) return true
  return rule.peers.includes(peer) || roles.some((role) => rule.roles.includes(role))
}
