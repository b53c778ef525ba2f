// Which known machines the rule of a share means now. One without a session is judged as if it called.

import type { ViewRequest } from '@myelin/feature'
import type { Grant } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { SharesHost } from '../host.ts'
import { isCovered, mayUse, type ShareRule, typeOf } from '../share-rule.ts'

export type ViewHost = SharesHost & Pick<ViewRequest, 'nameOf'>

export interface Candidate {
  readonly id: AgentId
  readonly name: string
  readonly isConnected: boolean
  readonly roles: readonly string[]
  /** Undefined if it would get no session. `obstacle` then says why. */
  readonly grant: Grant | undefined
  readonly obstacle?: string
  /** Whether the certificate or key that it shows in a session will decide. */
  readonly awaitsSession?: boolean
}

export interface ShareUser extends Candidate {
  readonly verdict: 'yes' | 'perhaps' | 'no'
}

const byName = new Intl.Collator('en', { numeric: true })

/** The machines that the agent knows, and those that the rules name. */
export function candidatesFor(host: ViewHost, rules: readonly ShareRule[]): Candidate[] {
  const { fabric, home, core } = host
  const ids = new Set([
    ...rules.flatMap(({ peers }) => peers),
    ...fabric.sessionsByPeer().keys(),
    ...home.trust.list().map(({ agent }) => agent),
    ...core.rememberedPeers(),
  ])
  ids.delete(fabric.id)
  return [...ids].map((id) => candidateOf(host, id)).sort((a, b) => byName.compare(a.name, b.name))
}

/** Those that the rule names or means by a role, also if something else keeps them out. */
export function usersOf(
  { guard }: SharesHost,
  rule: ShareRule,
  candidates: readonly Candidate[],
): ShareUser[] {
  const obstacle = `its rights do not include "${typeOf(rule)}${rule.isStage ? '*' : ''}"`
  return candidates
    .filter(({ id, roles }) => isCovered(rule, id, roles))
    .map((one): ShareUser => {
      if (one.grant === undefined) return { ...one, verdict: one.awaitsSession ? 'perhaps' : 'no' }
      if (mayUse(guard, rule, one.id, one.grant)) return { ...one, verdict: 'yes' }
      return { ...one, verdict: 'no', obstacle }
    })
}

function candidateOf(host: ViewHost, id: AgentId): Candidate {
  const [session] = host.fabric.sessionsWith(id)
  const known = { id, name: host.nameOf(id), isConnected: session !== undefined }
  // A session ends as soon as its peer is blocked or its certificate is revoked.
  if (session !== undefined) return { ...known, roles: session.roles, grant: session }
  const { decision, awaitsSession } = host.core.previewPeer(id)
  if (decision.isAdmitted) return { ...known, roles: decision.roles, grant: decision }
  const roles = host.home.trust.get(id)?.roles ?? []
  const obstacle = awaitsSession
    ? 'it has yet to show its certificate or key'
    : `this agent refuses it: ${decision.reason.replaceAll('_', ' ')}`
  return { ...known, roles, grant: undefined, obstacle, awaitsSession }
}
