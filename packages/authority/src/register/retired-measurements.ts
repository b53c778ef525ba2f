// The measurements that the authority accepts no more, each with those that take its place. They lie
// apart from the policies, because certificates name those by their hash.

import { AuthorityError } from '../errors.ts'
import type { CertificateRegister } from './certificate-register.ts'

export const retiredSetting = 'retired measurements'

/** The successors of each, all in lower-case hexadecimal. */
export type Retirements = Map<string, readonly string[]>

export function decodeRetirements(text = '[]'): Retirements {
  const retired: Retirements = new Map(JSON.parse(text))
  // A restore reads those of another register, and suggests commands with them.
  if ([...retired].flat(2).every((one) => /^[\da-f]+$/.test(one))) return retired
  throw new AuthorityError(
    'AUTHORITY_STORE',
    'the retired measurements are damaged; restore a backup',
    { kind: 'usage' },
  )
}

export function loadRetirements(register: CertificateRegister): Retirements {
  return decodeRetirements(register.setting(retiredSetting))
}

/** Call this inside `write`. */
export function saveRetirements(register: CertificateRegister, retired: Retirements): void {
  register.set(retiredSetting, JSON.stringify([...retired]))
}

export function isRetired(register: CertificateRegister, measurement: string): boolean {
  return loadRetirements(register).has(measurement.toLowerCase())
}

/** What a policy with these measurements accepts today, which may be nothing. */
export function acceptedMeasurements(
  register: CertificateRegister,
  named: readonly string[],
): string[] {
  const retired = loadRetirements(register)
  const reached = new Set(named.map((one) => one.toLowerCase()))
  // The loop also visits what it adds.
  for (const one of reached) for (const successor of retired.get(one) ?? []) reached.add(successor)
  return [...reached].filter((one) => !retired.has(one))
}
