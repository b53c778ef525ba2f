// What a token demands of the machine. The register stores each policy by its hash, which tokens and
// certificates name. If it lacks one, their requests are refused.

import type { EvidenceKind, EvidencePolicy, Weakness } from '@myelin/attestation'
import { base64urlDecode, base64urlEncode, hexEncode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { AuthorityError } from '../errors.ts'
import { attestationPolicyBytesMax } from '../limits.ts'
import type { CertificateRegister } from '../register/certificate-register.ts'
import { acceptedMeasurements, isRetired } from '../register/retired-measurements.ts'

/** The evidence that enrolment and each renewal need. */
export interface AttestationPolicy {
  readonly kind: EvidenceKind
  /** The accepted measurements in hexadecimal; at least one. */
  readonly measurements: readonly string[]
  /** Claims that must have these values. */
  readonly claims?: Readonly<Record<string, string>> | undefined
  readonly allow?: readonly Weakness[] | undefined
  /** Root certificates in DER, instead of the vendor's. For TPMs: those of their makers. */
  readonly roots?: readonly Uint8Array[] | undefined
  /** SPKIs: the attestation keys of Arm devices, or the endorsement keys of TPMs. */
  readonly keys?: readonly Uint8Array[] | undefined
  /** For a TPM: the registers that the measurement covers. The default is 0, 2, 4 and 7. */
  readonly registers?: readonly number[] | undefined
}

export interface StoredPolicy {
  readonly hash: string
  /** Call this inside `write`. */
  save(register: CertificateRegister): void
}

/** Throws `AUTHORITY_ISSUER` for a policy that no machine, or every machine, would meet. */
export async function preparePolicy(policy: AttestationPolicy): Promise<StoredPolicy> {
  const { kind, measurements, claims, allow, registers = [0, 2, 4, 7] } = policy
  const [roots, keys] = [policy.roots, policy.keys].map((list) =>
    list?.length ? list.map((one) => base64urlEncode(one)) : undefined,
  )
  const { evidenceKinds } = await import('@myelin/attestation')
  if (!evidenceKinds.includes(kind))
    throw unusable(`there is no such kind of evidence; use ${evidenceKinds.join(', ')}`)
  if (measurements.length === 0 || !measurements.every(isMeasurement))
    throw unusable('attestation needs a measurement; give 64 to 128 hexadecimal digits')
  if (allow?.includes('no-nonce'))
    throw unusable('evidence without a nonce can be copied; do not allow no-nonce')
  if (kind === 'tpm' && roots === undefined && keys === undefined)
    throw unusable(
      'any program can act as a TPM; name the root of its maker, or its endorsement key',
    )
  if ((kind === 'psa' || kind === 'cca') && (keys === undefined || roots !== undefined))
    throw unusable('evidence of Arm has no root; name only the attestation key of the device')
  if (keys !== undefined && !['tpm', 'psa', 'cca'].includes(kind))
    throw unusable('only a TPM or an Arm device is named by its key; require a claim instead')
  if (!areRegisters(registers)) throw unusable('a TPM has the registers 0 to 23; name some of them')
  const quoted = kind === 'tpm' ? registers : []
  const text = JSON.stringify({ kind, measurements, claims, allow, roots, keys, registers: quoted })
  if (text.length > attestationPolicyBytesMax)
    throw unusable('the policy for attestation is too large; name fewer roots or keys')
  const hash = hexEncode(sha256(utf8Encode(text)))
  const save = (register: CertificateRegister): void => {
    const retired = measurements.find((one) => isRetired(register, one))
    if (retired !== undefined) throw unusable(`the measurement ${retired} is retired; name another`)
    register.set(`attestation ${hash}`, text)
  }
  return { hash, save }
}

export function isMeasurement(text: string): boolean {
  return /^(?:[\da-f]{2}){32,64}$/i.test(text)
}

/** The measurements that tokens have ever named, in lower case. */
export function namedMeasurements(register: CertificateRegister): string[] {
  return register
    .all("SELECT value FROM settings WHERE name GLOB 'attestation *'")
    .flatMap(({ value }): string[] => JSON.parse(String(value)).measurements ?? [])
    .map((one) => one.toLowerCase())
}

export function areRegisters(list: unknown): list is number[] {
  const isIndex = (one: unknown) => Number.isInteger(one) && Number(one) >= 0 && Number(one) < 24
  return Array.isArray(list) && list.length > 0 && list.length <= 24 && list.every(isIndex)
}

export type LoadedPolicy = EvidencePolicy & {
  readonly kind: EvidenceKind
  readonly registers: readonly number[]
}

/** Returns the policy with the successors of retired measurements in their place. */
export function loadPolicy(register: CertificateRegister, hash: string): LoadedPolicy | undefined {
  const text = register.setting(`attestation ${hash}`)
  if (text === undefined || hexEncode(sha256(utf8Encode(text))) !== hash) return undefined
  const stored = JSON.parse(text)
  const decoded = (list?: string[]) => list?.map((one) => base64urlDecode(one))
  const measurements = acceptedMeasurements(register, stored.measurements)
  return { ...stored, measurements, roots: decoded(stored.roots), keys: decoded(stored.keys) }
}

function unusable(message: string): AuthorityError {
  return new AuthorityError('AUTHORITY_ISSUER', message, { kind: 'usage' })
}
