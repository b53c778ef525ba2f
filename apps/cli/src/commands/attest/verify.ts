// myelin attest verify: checks evidence of trusted hardware. It needs no such hardware.

import type { EvidenceFault } from '@myelin/attestation'
import { hexDecode } from '@myelin/base'
import { defineCommand, printable, usageError } from '@myelin/command'
import {
  certificatesIn,
  many,
  read,
  readAll,
  requirementsFrom,
} from '../../authority/attested-options.ts'

/** The verifier's reasons name no options, because programs and authorities get them too. */
const hints: Readonly<Partial<Record<EvidenceFault, string>>> = {
  evidence_incomplete: 'SEV-SNP needs --certificates, and SGX and TDX need --collateral.',
  evidence_key: 'Only TPMs and Arm take --key, and they need it.',
  evidence_kind: 'Name the kind that you expect with --kind; with --key, its default is tpm.',
}

export const attestVerify = defineCommand({
  name: 'attest verify',
  summary: 'Check evidence of trusted hardware, of any kind.',
  options: {
    at: { kind: 'text', value: 'DATE', describes: 'Check at this time, in UTC (default: now).' },
    kind: {
      kind: 'text',
      value: 'KIND',
      describes: 'The only kind to accept. --root needs it; with --key the default is tpm.',
    },
    nonce: { kind: 'text', value: 'HEX', describes: 'The challenge that it must answer.' },
    measurement: many('HEX', 'An accepted measurement.'),
    claim: many('NAME=VALUE', 'A claim and its expected value.'),
    certificates: many('FILE', 'For SEV-SNP: VCEK, ASK and ARK (DER or PEM).'),
    collateral: { kind: 'text', value: 'FILE', describes: 'For SGX and TDX: collateral (JSON).' },
    'event-log': { kind: 'text', value: 'FILE', describes: 'For a TPM: the log to replay.' },
    key: many('FILE', 'For Arm and TPMs: a trusted attestation key (PEM).'),
    root: many('FILE', 'A trusted root, instead of those of the vendors.'),
    allow: many('WEAKNESS', 'Accept debug, migration, vmpl, tcb, no-nonce or unlocked.'),
  },
  operands: { file: { describes: 'The report, quote, token, document or chain.' } },
  examples: ['myelin attest verify document.cbor --at 2022-11-09T22:52:00'],
  run: async ({ operands, options, output }) => {
    const { evidenceKinds, verifyEvidence } = await import('@myelin/attestation')
    const kind = evidenceKinds.find((one) => one === options.kind)
    if (kind !== options.kind) throw usageError(`--kind takes ${evidenceKinds.join(', ')}`)
    // The verifier cannot refuse this, because enrolment passes the roots of a TPM's maker on.
    const isByKey =
      kind === undefined ? options.key.length > 0 : ['tpm', 'psa', 'cca'].includes(kind)
    if (isByKey && options.root.length > 0)
      throw usageError(
        '--root has no effect on tpm, psa and cca, which are checked by --key; leave it out, or name another --kind',
      )
    const atMs = timeOf(options.at)
    const requirements = await requirementsFrom(options)
    const nonce = options.nonce === undefined ? undefined : hexDecode(options.nonce)
    if (options.nonce !== undefined && !nonce?.length)
      throw usageError('--nonce takes hexadecimal digits')
    const { collateral, 'event-log': log, measurement } = options
    const evidence = {
      report: await read(operands.file, (bytes) => bytes),
      certificates: await readAll(options.certificates, certificatesIn),
      collateral: collateral === undefined ? undefined : await read(collateral, String),
      eventLog: log === undefined ? undefined : await read(log, (bytes) => bytes),
    }
    const verdict = await verifyEvidence(evidence, {
      kind,
      atMs,
      nonce,
      ...requirements,
      measurements: measurement.length > 0 ? measurement : undefined,
    })
    const found = verdict.ok ? verdict.value : verdict.found
    const refusal = verdict.ok ? {} : { fault: verdict.fault, reason: verdict.reason }
    output.result(
      { isAccepted: verdict.ok, isGenuine: found !== undefined, ...refusal, ...found },
      function* () {
        yield verdict.ok ? 'accepted' : `refused (${verdict.fault}): ${printable(verdict.reason)}`
        const hint = verdict.ok ? undefined : hints[verdict.fault]
        if (hint !== undefined) yield hint
        if (found === undefined) return
        const fields = {
          kind: found.kind,
          measurement: found.measurement,
          nonce: found.nonce,
          ...found.claims,
        }
        for (const [name, value] of Object.entries(fields)) yield `  ${name}: ${printable(value)}`
        if (nonce === undefined) yield 'Without --nonce, this may be a copy of old evidence.'
        if (measurement.length === 0) yield 'Without --measurement, any software passes.'
      },
    )
    return verdict.ok ? 0 : 1
  },
})

function timeOf(written: string | undefined): number | undefined {
  if (written === undefined) return undefined
  const ms = Date.parse(/T[\d:.]+$/.test(written) ? `${written}Z` : written)
  const [day] = /^\d{4}-\d\d-\d\d(?=T|$)/.exec(written) ?? []
  // Date.parse takes 31 February for a day in March.
  if (day !== undefined && Number.isFinite(ms) && new Date(day).toJSON()?.startsWith(day)) return ms
  throw usageError('--at takes a date such as 2025-06-21 or 2025-06-21T10:32:27')
}
