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
    const roles = named ? { roles: named } : { roles: issuerRoles, hasDefaultRoles: true as const }
    return { agent, ...roles, source: 'token', addedMs: nowMs, ...swarm }
  }
  const { hasDefaultRoles, ...rest } = known
  // The name in an entry from a token would count only as a claim.
  const source = known.name ? known.source : 'token'
  if (named !== undefined) return { ...rest, roles: named, source, ...swarm }
  const roles = hasDefaultRoles ? withRoles(known.roles, issuerRoles) : known.roles
  if (isListed(known)) return { ...known, roles, source, ...swarm }
  const isSame = roles === known.roles && (!isSwarm || known.swarm === 'host')
  return isSame ? known : { ...known, roles, ...swarm }
}

/**
 * The entry of a token's holder. A token that is older than an operator's decision must not undo
 * that, so roles that were named by hand stay as they are. Returns `known` if nothing changes.
 */
export function holderEntry(
  known: TrustEntry | undefined,
  { roles: given, isSwarm }: TokenRights,
  { agent, nowMs }: { readonly agent: AgentId; readonly nowMs: number },
): TrustEntry {
  const swarm = isSwarm ? ({ swarm: 'member' } as const) : {}
  const fresh = { agent, roles: given, source: 'token', addedMs: nowMs, ...swarm } as const
  if (known === undefined || isOnlyRelay(known)) return fresh
  const roles = hasFixedRoles(known) ? known.roles : withRoles(known.roles, given)
  if (roles === known.roles && !isListed(known))
    return isSwarm && known.swarm === undefined ? { ...known, ...swarm } : known
  // The roles of a pass or an introduction must not outlast their reason.
  if (known.source === 'mesh' || known.introducedBy !== undefined) return fresh
  const { hasDefaultRoles, ...rest } = known
  const mark = hasDefaultRoles && roles === known.roles ? { hasDefaultRoles } : {}
  return { ...swarm, ...rest, ...mark, roles, source: known.name ? known.source : 'token' }
}

/** Such an entry would end with its line in the settings, but the trust of a join has to last. */
function isListed({ source }: TrustEntry): boolean {
  return source === 'configuration'
}
