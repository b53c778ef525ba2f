// Says whether one value of a required setting refuses all that another refuses. For roles, roots and
// policies that cannot be told, because they also admit peers.

import { isDeepStrictEqual } from 'node:util'

/** Undefined stands for the default. */
type Order = (value: unknown, other: unknown) => boolean

const ascending =
  (...values: readonly unknown[]): Order =>
  (value, other) =>
    values.includes(other) && values.indexOf(value) > values.indexOf(other)
const ifSet: Order = (_value, other) => other === undefined
const denyList: Order = (value = [], other = []) =>
  Array.isArray(value) && Array.isArray(other) && other.every((one) => value.includes(one))
const allowList: Order = (value, other) =>
  other === undefined || (value !== undefined && denyList(other, value))

const orders: Readonly<Record<string, Order>> = {
  'access.allow': allowList,
  'access.anonymousPaths': ascending(undefined, 'refuse'),
  'access.deny': denyList,
  'audit.mode': (value, other) => other === undefined || value === 'required',
  'certificates.admission': ascending('accept', 'require'),
  'certificates.attestedRoles': denyList,
  'certificates.network': ifSet,
  'certificates.organizations': allowList,
  'certificates.revocation': ascending(undefined, 'hard'),
  'certificates.trustDomain': ifSet,
  'crypto.isFips': ascending(undefined, true),
  'dtn.requireTls': ascending(undefined, true),
  'onion.hide': denyList,
  'session.postQuantumPeers': ascending(undefined, 'require', 'require-known'),
  'tls.requestCert': ascending(undefined, true),
}

export function isAsStrict(path: string, value: unknown, other: unknown): boolean {
  return isDeepStrictEqual(value, other) || orders[path]?.(value, other) === true
}
