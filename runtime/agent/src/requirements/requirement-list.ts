// The settings that a home remembers, because an agent that starts without them admits more, records
// less or hides less than its owner wants.

import { isDeepStrictEqual } from 'node:util'
import { declaredSettings } from '../configuration/declared-settings.ts'

export const requiredSettings: readonly string[] = Object.entries({
  access: [
    ...['policyFile', 'cedarFile', 'allow', 'deny'],
    ...['balancers', 'trustedProxies', 'anonymousPaths'],
  ],
  audit: [
    ...['mode', 'file', 'witnesses', 'quorum', 'personalFields'],
    ...['rekorUrl', 'rekorKeyFile', 'timestampUrl', 'timestampRootFile'],
  ],
  certificates: [
    ...['admission', 'anchorsFile', 'chainFile', 'revocation', 'roles', 'attestedRoles'],
    ...['network', 'trustDomain', 'organizations'],
  ],
  credentials: ['roles'],
  crypto: ['isFips'],
  dtn: ['requireTls'],
  htx: ['isRequired'],
  mesh: ['roles'],
  metrics: ['allow'],
  mix: ['mode', 'authorities'],
  onion: ['hide'],
  session: ['ciphers', 'postQuantumPeers'],
  tls: ['caFile', 'pins', 'requestCert', 'suites', 'versionMin'],
}).flatMap(([group, names]) => names.map((name) => `${group}.${name}`))

/** Options that only code can give, each with the setting that takes its place. */
export const requiredOptions: Readonly<Record<string, string | undefined>> = {
  'certificates.anchors': 'certificates.anchorsFile',
  policy: undefined,
  policyEngine: 'access.cedarFile',
}

/** One start without such a setting would undo its purpose, so leaving it out of a start does not withdraw it. */
export const lastingSettings: readonly string[] = ['htx.isRequired']

/** With its default, such a setting turns off its whole group. */
export const groupSwitches: readonly string[] = ['audit.mode', 'certificates.admission']

/** False for a default, for a value that asks for less, and for one that only its program can meet. */
export function isRequirement(path: string, value: unknown): boolean {
  if (path === 'certificates.revocation') return value === 'hard'
  if (path === 'session.ciphers' && (value as readonly string[]).includes('own')) return false
  return !isDeepStrictEqual(value, declaredSettings().leaves.get(path)?.default)
}

/** Values that ask for more than their default, in rising order. */
const ranks: Readonly<Record<string, readonly unknown[]>> = {
  'audit.mode': ['best-effort', 'required'],
  'certificates.admission': ['accept', 'require'],
  'mix.mode': ['balanced', 'strict'],
  'session.postQuantumPeers': ['require', 'require-known'],
}

/** False also for values that cannot be compared, such as two policy files. */
export function isStricter(path: string, value: unknown, other: unknown): boolean {
  const order = ranks[path] ?? []
  return (
    isRequirement(path, value) &&
    (!isRequirement(path, other) || order.indexOf(value) > order.indexOf(other))
  )
}
