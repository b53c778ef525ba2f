// The entries that an admission leaves in the trust store. A join takes no role from either agent.

import type { AgentId } from '../agent-id.ts'
import { peerRole, withRoles } from './default-roles.ts'
import type { JoinToken, TokenRights } from './join-token.ts'
import { hasFixedRoles, isOnlyRelay, type TrustEntry } from './trust-store.ts'

/** The roles that were named, or else the default: the one that the agent has got before, or today's. */
export function rolesOr(
  named: readonly string[] | undefined,
  known?: TrustEntry,
): Pick<TrustEntry, 'roles' | 'hasDefaultRoles'> {
  if (named !== undefined) return { roles: named }
  return { roles: known?.hasDefaultRoles ? known.roles : [peerRole], hasDefaultRoles: true }
}

/** The roles after an operator has replaced them with `named`, added some, or left them alone. */
export function changedRoles(
  known: TrustEntry | undefined,
  { named, added }: Record<'named' | 'added', readonly string[] | undefined>,
): Pick<TrustEntry, 'roles' | 'hasDefaultRoles' | 'isAdditive' | 'swarm'> {
  const swarm = known?.swarm === 'member' ? { swarm: known.swarm } : {}
  if (named !== undefined) return { roles: [...new Set([...named, ...(added ?? [])])], ...swarm }
  // The roles of a pass must not outlast it, so they are not stored.
  if (known === undefined || known.source === 'mesh')
    return added ? { roles: added, isAdditive: true } : rolesOr(undefined)
  const roles = [...new Set([...known.roles, ...(added ?? [])])]
  // An introducer passes on its named roles, so it introduces no more once it is made a member.
  if (added?.includes('member')) return { roles, ...swarm }
  const mark = known.hasDefaultRoles ? ({ hasDefaultRoles: true } as const) : additive(known, roles)
  return { roles, ...mark, ...(known.swarm && { swarm: known.swarm }) }
}

/**
 * The entry of a token's issuer. `named` are the roles that the joining agent's owner gives it.
 * Returns `known` if nothing changes.
 */
export function issuerEntry(
  known: TrustEntry | undefined,
  { issuer: agent, issuerRoles = [peerRole], isSwarm }: JoinToken,
  { named, nowMs }: { readonly named: readonly string[] | undefined; readonly nowMs: number },
): TrustEntry {
  const swarm = isSwarm ? ({ swarm: 'host' } as const) : {}
  // Trust by a pass or an introduction ends with its reason, and that by a token does not.
  if (!known || isOnlyRelay(known) || known.source === 'mesh' || known.introducedBy) {
    const mark = named ? additive(undefined, named) : ({ hasDefaultRoles: true } as const)
    return {
      agent,
      roles: named ?? issuerRoles,
      ...mark,
      source: 'token',
      addedMs: nowMs,
      ...swarm,
    }
  }
  const { hasDefaultRoles, isAdditive: _, ...rest } = known
  const joined = { source: sourceAfterJoin(known), ...swarm }
  if (named !== undefined) return { ...rest, roles: named, ...additive(known, named), ...joined }
  const roles = hasDefaultRoles ? withRoles(known.roles, issuerRoles) : known.roles
  const isSame = roles === known.roles && (!isSwarm || known.swarm === 'host')
  return isSame && !isListed(known) ? known : { ...known, roles, ...joined }
}

/**
 * The entry of a token's holder. A token that is older than an operator's decision must not undo
 * that, so fixed roles stay as they are. Returns `known` if nothing changes.
 */
export function holderEntry(
  known: TrustEntry | undefined,
  { roles: given, isSwarm }: TokenRights,
  { agent, nowMs }: { readonly agent: AgentId; readonly nowMs: number },
): TrustEntry {
  const swarm = isSwarm ? ({ swarm: 'member' } as const) : {}
  const mark = additive(undefined, given)
  const fresh = { agent, roles: given, ...mark, source: 'token', addedMs: nowMs, ...swarm } as const
  if (known === undefined || isOnlyRelay(known)) return fresh
  const roles = hasFixedRoles(known) ? known.roles : withRoles(known.roles, given)
  if (roles === known.roles) {
    if (isListed(known)) return { ...swarm, ...known, source: 'token' }
    return isSwarm && known.swarm === undefined ? { ...known, ...swarm } : known
  }
  // The roles of a pass or an introduction must not outlast their reason.
  if (known.source === 'mesh' || known.introducedBy !== undefined) return fresh
  const { hasDefaultRoles: _, ...rest } = known
  return { ...swarm, ...rest, roles, ...additive(known, roles), source: sourceAfterJoin(known) }
}

/** Fixed roles stay fixed, and nothing adds to those of a member. */
function additive(
  known: TrustEntry | undefined,
  roles: readonly string[],
): Pick<TrustEntry, 'isAdditive'> {
  const isFixed = known !== undefined && hasFixedRoles(known)
  return isFixed || roles.includes('member') ? {} : { isAdditive: true }
}

/** The name in an entry from a token would count only as a claim. */
function sourceAfterJoin({ name, source }: TrustEntry): TrustEntry['source'] {
  return name ? source : 'token'
}

/** Such an entry would end with its line in the settings, but the trust of a join has to last. */
function isListed({ source }: TrustEntry): boolean {
  return source === 'configuration'
}
