// Evidence, the policy that judges it, and the verdict.

/** The kinds of trusted hardware. */
export const evidenceKinds = [
  'sev-snp',
  'sgx',
  'tdx',
  'nitro',
  'psa',
  'cca',
  'android',
  'tpm',
] as const

/** One of `evidenceKinds`. */
export type EvidenceKind = (typeof evidenceKinds)[number]

/** What a machine shows. Nothing in it is trusted. */
export interface Evidence {
  /** The report, quote, token or document; for Android the chain in PEM. */
  readonly report: Uint8Array
  /** For SEV-SNP: VCEK, ASK and ARK, in DER. */
  readonly certificates?: readonly Uint8Array[] | undefined
  /** For SGX and TDX: Intel's collateral, as JSON. */
  readonly collateral?: string | undefined
  /** For a TPM: the firmware's event log, which must lead to the quoted registers. */
  readonly eventLog?: Uint8Array | undefined
}

/** Weaknesses of genuine evidence. Each is refused unless the policy allows it. */
export const weaknesses = ['debug', 'migration', 'vmpl', 'tcb', 'no-nonce', 'unlocked'] as const

/** One of `weaknesses`. */
export type Weakness = (typeof weaknesses)[number]

/** What you require of evidence. */
export interface EvidencePolicy {
  /** The only kind that is accepted. `roots` need it, and with `keys` its default is `tpm`. */
  readonly kind?: EvidenceKind | undefined
  /** When certificates and collateral must be valid, as Unix time in ms. The default is now. */
  readonly atMs?: number | undefined
  /** Your challenge. Without it, a copy of old evidence passes. */
  readonly nonce?: Uint8Array | undefined
  /** The accepted measurements in hexadecimal. Without them, any software passes. */
  readonly measurements?: readonly string[] | undefined
  /** Claims that must have these values. */
  readonly claims?: Readonly<Record<string, string>> | undefined
  /** Root certificates in DER, instead of those of AMD, Intel, AWS and Google. */
  readonly roots?: readonly Uint8Array[] | undefined
  /** For Arm and TPMs: the SPKI of each attestation key that you have provisioned. */
  readonly keys?: readonly Uint8Array[] | undefined
  readonly allow?: readonly Weakness[] | undefined
}

/** Why evidence was refused. */
export type EvidenceFault =
  | 'evidence_too_large'
  | 'evidence_unknown'
  | 'evidence_malformed'
  | 'evidence_incomplete'
  | 'evidence_algorithm'
  | 'evidence_signature'
  | 'evidence_root'
  | 'evidence_chain'
  | 'evidence_expired'
  | 'evidence_key'
  | 'evidence_kind'
  | 'evidence_software'
  | 'evidence_event_log'
  | 'evidence_debug'
  | 'evidence_migration'
  | 'evidence_vmpl'
  | 'evidence_tcb'
  | 'evidence_unlocked'
  | 'evidence_nonce'
  | 'evidence_measurement'
  | 'evidence_claim'

/** What genuine evidence says. */
export interface Attested {
  readonly kind: EvidenceKind
  /** What was started, in hexadecimal. */
  readonly measurement: string
  /** The challenge that it answers, in hexadecimal. */
  readonly nonce: string
  readonly claims: Readonly<Record<string, string>>
  /** Each weakness with its explanation. */
  readonly weaknesses: Readonly<Partial<Record<Weakness, string>>>
}

/** A refusal. `found` is there if the evidence is genuine, but does not meet the policy. */
export interface EvidenceRefusal {
  readonly ok: false
  readonly fault: EvidenceFault
  readonly reason: string
  readonly found?: Attested
}

/** The verdict on evidence. */
export type EvidenceVerdict = { readonly ok: true; readonly value: Attested } | EvidenceRefusal

export function refuse(fault: EvidenceFault, reason: string): EvidenceRefusal {
  return { ok: false, fault, reason }
}

export function genuine(value: Attested): EvidenceVerdict {
  return { ok: true, value }
}

export const malformed = refuse('evidence_malformed', 'it is cut, or a field has the wrong form')
export const forged = refuse('evidence_signature', 'its signature is not valid')
