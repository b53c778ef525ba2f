// Quotes of Intel SGX and TDX, verified by @phala/dcap-qvl with the collateral that comes with them.
// Its functions that fetch collateral are never called.

import { describeError, hexEncode, latin1Decode, parseBoundedJson } from '@myelin/base'
import { importOptional } from '@myelin/base/optional'
import { refuseInFipsMode } from '@myelin/crypto'
import { AttestationError } from './errors.ts'
import {
  type Attested,
  type Evidence,
  type EvidenceFault,
  type EvidencePolicy,
  type EvidenceVerdict,
  genuine,
  malformed,
  refuse,
} from './evidence.ts'
import { certificatesMax } from './limits.ts'
import { importQuoteVerifier } from './optional-packages.ts'

type Library = typeof import('@phala/dcap-qvl')

/** The library only throws messages. What matches none of these is a forgery. */
const faults: readonly (readonly [RegExp, EvidenceFault])[] = [
  [/expired|not yet valid|in the future/, 'evidence_expired'],
  [/TCB level|TCB status|is revoked/, 'evidence_tcb'],
  [/decode|parse|Unsupported|Invalid collateral/, 'evidence_malformed'],
]

export async function readIntel(
  { report, collateral }: Evidence,
  { atMs = Date.now(), roots }: EvidencePolicy,
  load: () => Promise<Library> = importQuoteVerifier,
): Promise<EvidenceVerdict> {
  // The library has cryptography of its own.
  refuseInFipsMode('the verifier of Intel SGX and TDX')
  const { QuoteVerifier } = await importOptional(
    'attestation',
    load,
    (message, options) =>
      new AttestationError('ATTESTATION_PACKAGE', `quotes of Intel: ${message}`, options),
  )
  if (collateral === undefined) return refuse('evidence_incomplete', 'its collateral is missing')
  if ((latin1Decode(report) + collateral).split('BEGIN CERTIFICATE').length - 1 > certificatesMax)
    return refuse('evidence_too_large', 'it has too many certificates')
  const parsed = parseBoundedJson(collateral)
  // The library would make a buffer of any length that an object claims.
  if (!parsed.ok || !Object.values(parsed.value ?? {}).every((one) => typeof one === 'string'))
    return malformed
  let refusal = refuse('evidence_root', 'no root is trusted')
  for (const verifier of roots?.map((root) => QuoteVerifier.newWithRootCa(Buffer.from(root))) ?? [
    QuoteVerifier.newProd(),
  ]) {
    try {
      const verified = verifier
        .allowDebug(true)
        .verify(Buffer.from(report), parsed.value as never, Math.floor(atMs / 1000))
      return genuine(attestedOf(verified))
    } catch (error) {
      const reason = describeError(error).slice(0, 200)
      refusal = refuse(
        faults.find(([form]) => form.test(reason))?.[1] ?? 'evidence_signature',
        reason,
      )
    }
  }
  return refusal
}

/** The library also returns for statuses that need action. */
function attestedOf({ status, advisory_ids, report }: ReturnType<Library['verify']>): Attested {
  const advisories = advisory_ids.join(',')
  const tcb =
    status === 'UpToDate' ? {} : { tcb: `Intel rates the platform ${status} (${advisories})` }
  const td = report.asTd10()
  const fields = (td ?? report.data) as unknown as Readonly<Record<string, Uint8Array>>
  const hex = (name: string) => hexEncode(fields[name] ?? new Uint8Array(0))
  const names = td ? ['rtMr0', 'rtMr1', 'rtMr2', 'rtMr3', 'mrConfigId'] : ['mrSigner']
  // For TDX these are the bits of debugging and profiling.
  const debug = td ? (fields.tdAttributes?.[0] ?? 1) & 0x71 : (fields.attributes?.[0] ?? 2) & 2
  return {
    kind: td ? 'tdx' : 'sgx',
    measurement: hex(td ? 'mrTd' : 'mrEnclave'),
    nonce: hex('reportData'),
    claims: {
      status,
      advisories,
      ...Object.fromEntries(names.map((name) => [name.toLowerCase(), hex(name)])),
    },
    weaknesses: { ...(debug !== 0 && { debug: 'the host may debug it' }), ...tcb },
  }
}
