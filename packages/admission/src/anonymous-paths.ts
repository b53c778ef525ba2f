// Requests through mixes and the callers of a dark domain are anonymous, so what the agent requires of
// its peers cannot apply to them (spec/access-by-path.md#anonymous-paths).

import type { Logger } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import { NodeError } from '@myelin/feature'
import type { Guard } from '@myelin/guard'

export interface AnonymousPathParts {
  readonly configuration: CoreConfiguration
  readonly guard: Pick<Guard, 'rules'>
  /** Whether the program has given a `policyEngine`. */
  readonly hasOwnEngine: boolean
  readonly logger: Logger
}

/**
 * Returns a function to call before such a path opens. It throws `NODE_CONFIGURATION` if the owner refuses
 * them, and otherwise warns once for each. `hasKeyRule` says that the path has a setting for post-quantum keys of its own.
 */
export function anonymousPathCheck(
  parts: AnonymousPathParts,
): (path: string, hasKeyRule?: boolean) => void {
  const warned = new Set<string>()
  return (path, hasKeyRule = false) => {
    if (parts.configuration.access.anonymousPaths === 'refuse') {
      const message = `${path} are anonymous, and access.anonymousPaths is "refuse"; set it to "allow", or serve them from another agent`
      throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
    }
    const unapplied = unappliedSettings(parts, hasKeyRule)
    if (unapplied.length === 0 || warned.has(path)) return
    warned.add(path)
    parts.logger.log('warn', 'requirement-not-applied', {
      settings: unapplied.join(', '),
      reason: `${path} are anonymous, so these settings do not apply to them; access.anonymousPaths = "refuse" closes such paths`,
    })
  }
}

function unappliedSettings(
  { configuration, guard, hasOwnEngine }: AnonymousPathParts,
  hasKeyRule: boolean,
): string[] {
  const { access, audit, certificates, session } = configuration
  // A policy file can have lists, too.
  const { allow, deny } = guard.rules.networks
  return Object.entries({
    'certificates.admission': certificates.admission === 'require',
    'certificates.attestedRoles': certificates.attestedRoles.length > 0,
    'session.postQuantumPeers': session.postQuantumPeers !== 'pin' && !hasKeyRule,
    'access.cedarFile': access.cedarFile !== undefined,
    policyEngine: hasOwnEngine,
    'access.allow': allow.length > 0,
    'access.deny': deny.length > 0,
    'audit.mode': audit.mode === 'required',
  }).flatMap(([setting, isRequired]) => (isRequired ? setting : []))
}
