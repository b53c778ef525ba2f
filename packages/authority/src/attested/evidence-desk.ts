// Challenges the holders of attested tokens and certificates, and judges their evidence. Each holder
// has one challenge at a time, which its first answer uses up. Challenges are only in memory, so no
// restart, restore or second process can accept one again.

import type { EvidenceFault, EvidenceRefusal } from '@myelin/attestation'
import { base64urlEncode, describeError, ok, RecentMap } from '@myelin/base'
import type { AuthorityParts } from '../authority-parts.ts'
import { challengeMsMax, challengesMax } from '../limits.ts'
import type { CertifiedAttestation } from './attestation-extension.ts'
import { type LoadedPolicy, loadPolicy } from './attestation-policy.ts'
import { bytesOf, type EvidenceChallenge, reportDataOf } from './evidence-messages.ts'

/** Why a request that needs evidence was refused. */
export type AttestationFault =
  | EvidenceFault
  /** The request has none. */
  | 'evidence_required'
  /** No challenge is open: it was answered before, or the authority was restarted. */
  | 'evidence_unasked'
  /** The challenge has expired. */
  | 'evidence_late'
  /** The register lacks the policy, or the verifier cannot run. */
  | 'evidence_unverifiable'

export interface AttestationRefusal {
  readonly ok: false
  readonly fault: AttestationFault
  readonly challenge?: EvidenceChallenge
}

export interface EvidenceCase {
  /** The hash of the token, or the serial number of the certificate. */
  readonly holder: string
  /** The hash of the policy. */
  readonly policy: string
  /** The key and the agent of the new certificate. */
  readonly publicKey: Uint8Array
  readonly agent: string | undefined
  /** The field "attestation" of the request. */
  readonly shown: unknown
}

interface OpenChallenge {
  readonly nonce: Uint8Array
  readonly expiresMs: number
  /** The attestation key of the TPM that can read the nonce. */
  readonly key?: Uint8Array
}

type Outcome = { readonly ok: true; readonly value: CertifiedAttestation } | AttestationRefusal
type Fields = Readonly<Record<string, unknown>>
type Parts = Pick<AuthorityParts, 'register' | 'clock' | 'random' | 'log'>

export class EvidenceDesk {
  readonly #parts: Parts
  readonly #open = new RecentMap<string, OpenChallenge>(challengesMax)

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Call this only for a holder that has proved its token or certificate. */
  async judge(asked: EvidenceCase): Promise<Outcome> {
    const policy = loadPolicy(this.#parts.register, asked.policy)
    if (policy === undefined)
      return this.#refuse(asked, 'evidence_unverifiable', 'the register lacks its policy')
    const { shown } = asked
    if (shown === undefined) return this.#challenge(asked, policy)
    if (typeof shown !== 'object' || shown === null)
      return this.#refuse(asked, 'evidence_malformed')
    const timed = { ...policy, atMs: this.#parts.clock.wallMs() }
    try {
      return policy.kind === 'tpm' && !('report' in shown)
        ? await this.#challengeTpm(asked, timed, { ...shown })
        : await this.#verify(asked, timed, { ...shown })
    } catch (error) {
      return this.#refuse(asked, 'evidence_unverifiable', describeError(error))
    }
  }

  #challenge({ holder }: EvidenceCase, { kind, registers }: LoadedPolicy): Outcome {
    if (kind === 'tpm') return required({ kind, registers })
    const nonce = this.#parts.random.fill(new Uint8Array(32))
    this.#remember(holder, { nonce })
    return required({ kind, registers, nonce: base64urlEncode(nonce) })
  }

  async #challengeTpm(asked: EvidenceCase, policy: LoadedPolicy, shown: Fields): Promise<Outcome> {
    const { random } = this.#parts
    const [endorsementKey, attestationKey] = [shown.endorsementKey, shown.attestationKey].map(
      bytesOf,
    )
    const certificates = listOf(shown.certificates)
    if (!endorsementKey || !attestationKey || !certificates)
      return this.#refuse(asked, 'evidence_malformed')
    const { challengeTpm } = await import('@myelin/attestation')
    const nonce = random.fill(new Uint8Array(32))
    const endorsement = { endorsementKey, attestationKey, certificates }
    const made = challengeTpm(endorsement, policy, { secret: nonce, random })
    if (!made.ok) return this.#refused(asked, made)
    this.#remember(asked.holder, { nonce, key: made.key })
    const { kind, registers } = policy
    return required({ kind, registers, credential: base64urlEncode(made.credential) })
  }

  async #verify(asked: EvidenceCase, policy: LoadedPolicy, shown: Fields): Promise<Outcome> {
    const open = this.#open.peek(asked.holder)
    this.#open.delete(asked.holder)
    if (open === undefined) return this.#refuse(asked, 'evidence_unasked')
    if (this.#parts.clock.monotonicMs() >= open.expiresMs)
      return this.#refuse(asked, 'evidence_late')
    const { collateral } = shown
    const [report, certificates] = [bytesOf(shown.report), listOf(shown.certificates)]
    if (!report || !certificates || !(collateral === undefined || typeof collateral === 'string'))
      return this.#refuse(asked, 'evidence_malformed')
    const { verifyEvidence } = await import('@myelin/attestation')
    const { registers: _, ...demands } = policy
    const verdict = await verifyEvidence(
      { report, certificates, collateral },
      {
        ...demands,
        nonce: reportDataOf(open.nonce, asked.publicKey, asked.agent),
        keys: open.key === undefined ? policy.keys : [open.key],
      },
    )
    if (!verdict.ok) return this.#refused(asked, verdict)
    const { kind, measurement, weaknesses } = verdict.value
    return ok({ kind, measurement, policy: asked.policy, weaknesses: Object.keys(weaknesses) })
  }

  #remember(holder: string, challenge: Omit<OpenChallenge, 'expiresMs'>): void {
    const expiresMs = this.#parts.clock.monotonicMs() + challengeMsMax
    this.#open.set(holder, { ...challenge, expiresMs })
  }

  #refused(asked: EvidenceCase, { fault, reason, found }: EvidenceRefusal): Outcome {
    return this.#refuse(
      asked,
      fault,
      found ? `${reason}; it measures ${found.measurement}` : reason,
    )
  }

  #refuse({ agent }: EvidenceCase, fault: AttestationFault, reason = ''): Outcome {
    this.#parts.log.log('warn', 'evidence-refused', { agent: agent ?? '', fault, reason })
    return { ok: false, fault }
  }
}

function required(challenge: EvidenceChallenge): Outcome {
  return { ok: false, fault: 'evidence_required', challenge }
}

function listOf(field: unknown = []): Uint8Array[] | undefined {
  const list = Array.isArray(field) ? field.map(bytesOf) : [undefined]
  return list.every((one) => one !== undefined) ? list : undefined
}
