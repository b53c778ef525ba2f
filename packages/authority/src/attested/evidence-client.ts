// The agent's side: sends a request, and answers the challenge if the authority demands evidence.

import type { Attester, EvidenceSource } from '@myelin/attestation'
import { base64urlEncode } from '@myelin/base'
import { AuthorityError } from '../errors.ts'
import { fieldsOf, type HttpAnswer } from '../http-client.ts'
import { areRegisters } from './attestation-policy.ts'
import { bytesOf, reportDataOf } from './evidence-messages.ts'

export interface EvidenceParts {
  readonly attester?: Attester | undefined
  readonly publicKey: Uint8Array
  readonly agent: string | undefined
  readonly signal?: AbortSignal | undefined
}

/** `send` posts the request with this field "attestation". Returns the last answer. */
export async function askWithEvidence(
  send: (attestation?: object) => Promise<HttpAnswer>,
  { attester, publicKey, agent, signal }: EvidenceParts,
): Promise<HttpAnswer> {
  const first = await send()
  let challenge = challengeIn(first)
  if (challenge === undefined || attester === undefined) return first
  const { evidenceKinds } = await import('@myelin/attestation')
  const kind = evidenceKinds.find((one) => one === challenge?.kind)
  const registers = areRegisters(challenge.registers) ? challenge.registers : []
  if (kind === undefined || (kind === 'tpm' && registers.length === 0)) throw unreadable()
  const source: EvidenceSource = await attester({ kind, registers, signal })
  try {
    let nonce = bytesOf(challenge.nonce)
    if (source.tpm !== undefined) {
      const { endorsementKey, attestationKey, certificates } = source.tpm.endorsement
      const second = await send({
        endorsementKey: base64urlEncode(endorsementKey),
        attestationKey: base64urlEncode(attestationKey),
        certificates: certificates.map((one) => base64urlEncode(one)),
      })
      challenge = challengeIn(second)
      if (challenge === undefined) return second
      const credential = bytesOf(challenge.credential)
      nonce = credential && (await source.tpm.activate(credential))
    }
    if (nonce?.length !== 32) throw unreadable()
    const evidence = await source.evidence(reportDataOf(nonce, publicKey, agent))
    const { report, certificates = [], collateral } = evidence
    return await send({
      report: base64urlEncode(report),
      certificates: certificates.map((one) => base64urlEncode(one)),
      collateral,
    })
  } finally {
    await source[Symbol.asyncDispose]?.()
  }
}

function challengeIn(answer: HttpAnswer): Readonly<Record<string, unknown>> | undefined {
  const { fault, challenge } = fieldsOf(answer)
  return fault === 'evidence_required' && typeof challenge === 'object'
    ? { ...challenge }
    : undefined
}

function unreadable(): AuthorityError {
  const message =
    'the authority demands evidence in a form that this agent cannot give; update Myelin'
  return new AuthorityError('AUTHORITY_REMOTE', message, { kind: 'protocol' })
}
