// Roles that need attestation, while other peers get the same rights without it.

import { allows, type Policy, type RoleRules } from '@myelin/guard'
import type { Configuration } from '../../configuration/config-settings.ts'
import type { SettingFacts, VoidSetting } from './void-setting.ts'

type RoleSettings = Pick<Configuration, 'certificates' | 'mesh' | 'credentials'>

export function voidByWiderRoles({ configuration, rules }: SettingFacts): VoidSetting[] {
  return attestationBypasses(configuration, () => rules.policy).map((source) => ({
    kind: 'unprotected',
    settings: ['certificates.attestedRoles'],
    reason: `because ${source} gives peers without attestation the rights of an attested role`,
    mend: `add those roles to certificates.attestedRoles, or name a narrower one in ${source}`,
  }))
}

/** Returns the settings whose roles allow all that an attested role does. It asks for the policy only if it needs it. */
export function attestationBypasses(
  { certificates, mesh, credentials }: RoleSettings,
  policyOf: () => Policy,
): string[] {
  const { attestedRoles } = certificates
  if (attestedRoles.length === 0) return []
  const sources = {
    'certificates.roles': certificates.roles,
    'mesh.roles': mesh.admission === 'accept' ? mesh.roles : [],
    'credentials.roles': credentials.accept.length > 0 ? credentials.roles : [],
  }
  return Object.entries(sources).flatMap(([source, roles]) => {
    const open = roles.filter((role) => !attestedRoles.includes(role))
    // Reserving `member` is meant to keep other certified agents out, but the default lets them in.
    const isDefaultOpen =
      attestedRoles.includes('member') && open.includes('certified') && roles.length === 1
    const isBypass =
      isDefaultOpen ||
      (open.length > 0 && attestedRoles.some((role) => isCovered(policyOf(), role, open)))
    return isBypass ? source : []
  })
}

/** A pattern is asked for like a name, so only one that is at least as wide allows it. */
function isCovered(policy: Policy, name: string, by: readonly string[]): boolean {
  const roleOf = (one: string): RoleRules | undefined =>
    Object.hasOwn(policy, one) ? policy[one] : undefined
  const role = roleOf(name)
  if (role === undefined) return false
  const { resources = ['*'], capabilities = [], lends } = role
  const others = by.map(roleOf)
  return (
    (['sends', 'receives'] as const).every((way) =>
      role[way].every((type) => resources.every((one) => allows(policy, by, way, type, one))),
    ) &&
    capabilities.every((one) => others.some((other) => other?.capabilities?.includes(one))) &&
    (lends !== true || others.some((other) => other?.lends))
  )
}
