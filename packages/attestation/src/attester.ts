// The side of the machine that is asked for evidence: its TPM, the kernel of a confidential guest,
// or a command of the user.

import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { base64Encode, describeError, hexEncode, utf8Encode } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { endorsedTpm } from '@myelin/keystore/tpm'
import { AttestationError } from './errors.ts'
import type { Evidence, EvidenceKind } from './evidence.ts'
import { evidenceMsMax, reportBytesMax } from './limits.ts'
import type { Endorsement } from './tpm-credential.ts'
import { certificatesOf, tsmReport } from './tsm-report.ts'

/** What an authority asks for. */
export interface EvidenceDemand {
  readonly kind: EvidenceKind
  /** For a TPM: the registers to quote. */
  readonly registers: readonly number[]
  readonly signal?: AbortSignal | undefined
}

/** Hardware that answers one demand. */
export interface EvidenceSource extends Partial<AsyncDisposable> {
  /** Returns evidence whose nonce is these 32 bytes, followed by zeros in a field of 64. */
  evidence(reportData: Uint8Array): Promise<Evidence>
  /** For a TPM: its keys, and the way to read a nonce that was encrypted for them. */
  readonly tpm?: {
    readonly endorsement: Endorsement
    activate(credential: Uint8Array): Promise<Uint8Array>
  }
}

/** Called at each enrolment and renewal for which the authority demands evidence. */
export type Attester = (demand: EvidenceDemand) => EvidenceSource | Promise<EvidenceSource>

/** Options of `machineAttester`. Files are read again for each demand. */
export interface AttesterOptions {
  /** How to reach the TPM, in the form of TPM2TOOLS_TCTI. */
  readonly tcti?: string | undefined
  /**
   * For all kinds but `tpm`: a program that gets the kind and the report data in hexadecimal as
   * arguments, and prints the evidence.
   */
  readonly command?: string | undefined
  /** Certificates that the hardware does not supply (PEM). */
  readonly chainFile?: string | undefined
  /** Intel's collateral (JSON). */
  readonly collateralFile?: string | undefined
}

const attesterRules: OptionRules<AttesterOptions> = {
  tcti: is.text,
  command: is.text,
  chainFile: is.text,
  collateralFile: is.text,
}

/** Returns the attester of this machine. It throws `ATTESTATION_EVIDENCE`. */
export function machineAttester(options: AttesterOptions = {}): Attester {
  checkOptions('machineAttester', options, attesterRules)
  return (demand) =>
    explained(demand, async () => {
      const { chainFile, collateralFile } = options
      const chain = chainFile === undefined ? [] : certificatesOf(await readFile(chainFile))
      if (demand.kind === 'tpm') return await tpmSource(demand, options, chain)
      const evidence = async (reportData: Uint8Array) => {
        const { report, certificates = [] } = await reportOf(demand, options, reportData)
        const collateral = collateralFile && (await readFile(collateralFile, 'utf8'))
        return { report, certificates: [...chain, ...certificates], collateral }
      }
      return { evidence: (reportData) => explained(demand, () => evidence(reportData)) }
    })
}

async function reportOf(
  { kind, signal }: EvidenceDemand,
  { command }: AttesterOptions,
  reportData: Uint8Array,
): Promise<Evidence> {
  if (command === undefined) {
    if (kind === 'sev-snp' || kind === 'tdx') return await tsmReport(kind, reportData)
    throw new Error('this kind needs a command')
  }
  const running = promisify(execFile)(command, [kind, hexEncode(reportData)], {
    encoding: 'buffer',
    timeout: evidenceMsMax,
    killSignal: 'SIGKILL',
    signal,
    maxBuffer: reportBytesMax,
    // The environment of an agent may contain its passphrase.
    env: { PATH: process.env.PATH },
  })
  running.child.stdin?.end()
  return { report: (await running).stdout }
}

async function tpmSource(
  demand: EvidenceDemand,
  { tcti }: AttesterOptions,
  chain: readonly Uint8Array[],
): Promise<EvidenceSource> {
  const tpm = await endorsedTpm({ tcti })
  const { endorsementKey, attestationKey, certificate } = tpm
  const certificates = certificate === undefined ? chain : [certificate, ...chain]
  return {
    tpm: {
      endorsement: { endorsementKey, attestationKey, certificates },
      activate: (credential) => explained(demand, () => tpm.activate(credential)),
    },
    evidence: async (reportData) => {
      const quote = await explained(demand, () => tpm.quote(reportData, demand.registers))
      const document = {
        format: 'myelin-tpm-quote',
        version: 1,
        attest: base64Encode(quote.attest),
        signature: base64Encode(quote.signature),
        pcrs: Object.fromEntries(quote.pcrs.map(({ index, value }) => [index, hexEncode(value)])),
      }
      return { report: utf8Encode(JSON.stringify(document)) }
    },
    [Symbol.asyncDispose]: () => tpm[Symbol.asyncDispose](),
  }
}

async function explained<Value>(
  { kind }: EvidenceDemand,
  work: () => Promise<Value>,
): Promise<Value> {
  try {
    return await work()
  } catch (cause) {
    const reason = describeError(cause).slice(0, 300)
    const message = `this machine gives no evidence of the kind ${kind} (${reason}); check its hardware and the settings certificates.evidence*`
    throw new AttestationError('ATTESTATION_EVIDENCE', message, { kind: 'recoverable', cause })
  }
}
