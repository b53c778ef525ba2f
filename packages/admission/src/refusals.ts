// Translates a refusal into the code that the peer gets and the kind that the own log records.

import type { Expulsion } from '@myelin/fabric'
import type { Refused, SecurityEvent } from '@myelin/guard'
import type { Admission, SessionErrorCode } from '@myelin/session'

/** The text that a peer gets with the code. The detailed reason stays in the own log. */
const details: Partial<Record<Refused['step'], string>> = {
  block: 'blocked for now',
  engine: 'denied by the policy engine',
}

export const busy: Admission = { isAdmitted: false, code: 'SESSION_BUSY' }

/** The refusal passes, so the peer keeps its mail and tries again. */
export const held: Admission = {
  isAdmitted: false,
  code: 'SESSION_BUSY',
  detail: 'the restored agent waits for "myelin restore --done"',
}

/** For a peer that this agent has called. Callers from such a network get no handshake. */
export const networkDenied: Admission = {
  isAdmitted: false,
  code: 'SESSION_NOT_TRUSTED',
  detail: 'access.allow, access.deny or the policy of the caller excludes this network',
}

export function unmetRequirement(why: string): Admission {
  const detail = `a command cannot speak for this agent: ${why}`
  return { isAdmitted: false, code: 'SESSION_BUSY', detail }
}

export function refusalOf(refused: Refused): Admission {
  const detail = details[refused.step]
  const code = codeOf(refused)
  return detail === undefined ? { isAdmitted: false, code } : { isAdmitted: false, code, detail }
}

export function expulsionOf(refused: Refused): Expulsion {
  return { code: codeOf(refused), reason: refused.reason }
}

/** Undefined if the code that found the fault has already recorded it. */
export function refusalKind(refused: Refused): string | undefined {
  const { step, reason } = refused
  if (step === 'certificate') return certificateKinds[codeOf(refused)] ?? 'certificate-invalid'
  if (step === 'engine') return undefined
  if (step === 'trust' && isJoinFault.has(reason)) return reason.replaceAll('_', '-')
  return step === 'block' ? 'peer-blocked' : 'peer-not-trusted'
}

/** Whether an event of the security log says that a peer has got no session. */
export function isHandshakeRefusal({ kind }: SecurityEvent): boolean {
  return /^(?:certificate-(?:invalid|expired|revoked)|peer-not-trusted|post-quantum-refused)$/.test(
    kind,
  )
}

const isJoinFault: ReadonlySet<string> = new Set(['token_unknown', 'token_expired'])

const certificateKinds: Partial<Record<SessionErrorCode, string>> = {
  SESSION_CERTIFICATE_EXPIRED: 'certificate-expired',
  SESSION_CERTIFICATE_REVOKED: 'certificate-revoked',
}

function codeOf({ step, reason }: Refused): SessionErrorCode {
  if (reason === 'certificate_expired') return 'SESSION_CERTIFICATE_EXPIRED'
  if (reason === 'certificate_revoked') return 'SESSION_CERTIFICATE_REVOKED'
  if (step === 'certificate') return 'SESSION_CERTIFICATE'
  if (reason === 'token_expired') return 'SESSION_TOKEN_EXPIRED'
  return reason.startsWith('token_') ? 'SESSION_TOKEN_UNKNOWN' : 'SESSION_NOT_TRUSTED'
}
