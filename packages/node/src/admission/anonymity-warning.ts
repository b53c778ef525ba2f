// Requests through mixes and the callers of a dark domain are anonymous, so what the agent requires of
// its peers cannot apply to them (docs/reference/access-by-path.md#anonymous-paths).

import type { Logger } from '@myelin/base'
import type { Configuration } from '../configuration/config-settings.ts'

/**
 * Returns a function that warns once for each path. `hasKeyRule` says that the path has a setting for
 * post-quantum keys of its own.
 */
export function anonymityWarning(
  { certificates, session }: Configuration,
  logger: Logger,
): (path: string, hasKeyRule?: boolean) => void {
  const warned = new Set<string>()
  return (path, hasKeyRule = false) => {
    const unapplied = [
      ...(certificates.admission === 'require' ? ['certificates.admission'] : []),
      ...(session.postQuantumPeers === 'pin' || hasKeyRule ? [] : ['session.postQuantumPeers']),
    ]
    if (unapplied.length === 0 || warned.has(path)) return
    warned.add(path)
    logger.log('warn', 'requirement-not-applied', {
      settings: unapplied.join(', '),
      reason: `${path} are anonymous, so these settings do not apply to them`,
    })
  }
}
