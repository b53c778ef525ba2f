// The options that say which evidence of trusted hardware is accepted.

import { createPublicKey, X509Certificate } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import type { EvidenceKind } from '@myelin/attestation'
import type { AttestationPolicy } from '@myelin/authority'
import { describeError } from '@myelin/base'
import { CliError, usageError } from '@myelin/command'

/** More than any part of evidence may have, so that the verifier refuses it by name. */
const fileBytesMax = 5_000_000

export const many = (value: string, describes: string) =>
  ({ kind: 'text', value, repeats: true, describes }) as const

export const attestedOptions = {
  attested: {
    kind: 'text',
    value: 'KIND',
    describes:
      'Demand evidence at enrolment and each renewal: tpm, sev-snp, tdx, sgx, nitro, psa, cca or android.',
  },
  measurement: many('HEX', 'With --attested: an accepted measurement.'),
  claim: many('NAME=VALUE', 'With --attested: a claim and its expected value.'),
  root: many('FILE', "With --attested: the root of a TPM's maker, or one instead of the vendor's."),
  key: many('FILE', "With --attested: a TPM's endorsement key, or the key of an Arm device (PEM)."),
  allow: many('WEAKNESS', 'With --attested: accept debug, migration, vmpl, tcb or unlocked.'),
  registers: {
    kind: 'text',
    value: 'LIST',
    describes: 'With --attested tpm: the registers that are measured (default 0,2,4,7).',
  },
} as const

type Written = Readonly<
  Record<'measurement' | 'claim' | 'root' | 'key' | 'allow', readonly string[]>
>

/** Returns the policy of a token, or undefined without --attested. */
export async function attestationFrom(
  options: Written & Readonly<Record<'attested' | 'registers', string | undefined>>,
): Promise<AttestationPolicy | undefined> {
  const { attested, registers, measurement, claim, root, key, allow } = options
  if (registers !== undefined && attested !== 'tpm')
    throw usageError('--registers needs --attested tpm')
  if (attested === undefined) {
    if ([measurement, claim, root, key, allow].flat().length === 0) return undefined
    throw usageError('this token would demand no evidence; add --attested KIND')
  }
  return {
    ...(await requirementsFrom(options)),
    kind: attested as EvidenceKind,
    measurements: measurement,
    registers: registers?.split(',').map((one) => (/^\d+$/.test(one) ? Number(one) : -1)),
  }
}

export async function requirementsFrom({ allow: named, claim, root, key }: Written) {
  const { weaknesses } = await import('@myelin/attestation')
  const allow = weaknesses.filter((one) => named.includes(one))
  if (allow.length !== new Set(named).size)
    throw usageError(`--allow takes ${weaknesses.join(', ')}`)
  return {
    allow,
    claims: claimsOf(claim),
    roots: root.length > 0 ? await readAll(root, certificatesIn) : undefined,
    keys: await readAll(key, (pem) => [
      createPublicKey(pem).export({ type: 'spki', format: 'der' }),
    ]),
  }
}

export async function readAll(
  paths: readonly string[],
  decode: (bytes: Buffer) => Uint8Array[],
): Promise<Uint8Array[]> {
  return (await Promise.all(paths.map((path) => read(path, decode)))).flat()
}

export async function read<Value>(path: string, decode: (bytes: Buffer) => Value): Promise<Value> {
  try {
    return decode(await buffer(createReadStream(path, { end: fileBytesMax })))
  } catch (cause) {
    throw new CliError(
      'CLI_INPUT',
      `cannot read ${path} (${describeError(cause)}); check its name and form`,
      { cause },
    )
  }
}

export function certificatesIn(bytes: Buffer): Uint8Array[] {
  const blocks = bytes
    .toString('latin1')
    .match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  return (blocks ?? [bytes]).map((one) => new Uint8Array(new X509Certificate(one).raw))
}

function claimsOf(written: readonly string[]): Record<string, string> {
  const claims = new Map<string, string>()
  for (const [name, value] of written.map(claimOf)) {
    if (claims.has(name))
      throw usageError(
        `--claim names ${JSON.stringify(name.slice(0, 40))} twice; give each claim one value`,
      )
    claims.set(name, value)
  }
  return Object.fromEntries(claims)
}

function claimOf(written: string): [string, string] {
  const at = written.indexOf('=')
  if (at < 1) throw usageError('--claim takes NAME=VALUE')
  return [written.slice(0, at), written.slice(at + 1)]
}
