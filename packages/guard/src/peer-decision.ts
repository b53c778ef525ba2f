// Decides whether a peer may have a session with this agent, and with which rights. All transports
// and directions use it. Facts go in, and a decision with its step and reason comes out. Pure.
//
// The gate (gate.ts) continues from here: it takes these rights and decides about single message
// types, with roles and access tokens.

import type { CapabilityMask } from '@myelin/identity'
import type { Grant } from './rulebook.ts'

/** The steps in their order. The first refusal ends the decision. */
export const admissionSteps = [
  'identity',
  'block',
  'trust',
  'certificate',
  'engine',
  'role',
  'loan',
] as const

/** One of `admissionSteps`. */
export type AdmissionStep = (typeof admissionSteps)[number]

/** Why a peer is trusted: an entry in the trust store, or something that the peer has shown. */
export type Voucher =
  | 'manual'
  | 'configuration'
  | 'token'
  | 'introduction'
  | 'mesh'
  | 'certificate'
  | 'loan'
  /** This agent has called it by a name that is its key. */
  | 'name'
  /** This agent is open to all. */
  | 'guest'
  /** It has shown the token of a website's user. */
  | 'visit'

/** The result of checking a peer's certificate. */
export type CertificateFinding =
  /** Certificates are not used, or there is none and none is required. */
  | { readonly state: 'unneeded' }
  | { readonly state: 'missing' }
  | { readonly state: 'refused'; readonly fault: string }
  | {
      readonly state: 'valid'
      readonly capabilities: CapabilityMask
      /** Unix time in ms. */
      readonly expiresMs: number
      /** Set if its authority has verified evidence of trusted hardware. */
      readonly isAttested?: true
      /** Set if it is the certificate of another agent, which has delegated to this one. */
      readonly isDelegated?: true
    }

/**
 * Everything that is known about a peer when the decision is made. Names are not included, because
 * a peer can choose any.
 */
export interface PeerFacts {
  /** The peer has shown the key of this agent itself. */
  readonly isSelf: boolean
  /** Why it is blocked: it was removed, revoked because of evidence, or restricted for a time. */
  readonly block: string | undefined
  /** Its entry in the trust store, a join token or a mesh pass. */
  readonly trusted: { readonly by: Voucher; readonly roles: readonly string[] } | undefined
  /** What is wrong with a token that it has shown. */
  readonly tokenFault?: string | undefined
  readonly certificate: CertificateFinding
  /** The roles of agents that are trusted only because of their certificate. Undefined if a certificate admits no agent. */
  readonly certifiedRoles: readonly string[] | undefined
  /** Roles that it does not get, whatever gives them: those for attested agents, unless it is one. */
  readonly withheldRoles?: readonly string[] | undefined
  /** Whether an access token gives it any rights now. */
  readonly hasLoan: boolean
  /** What is wrong with its post-quantum key, such as `post_quantum_key_missing`. */
  readonly keyFault?: string | undefined
  /** Whether a required audit log cannot record its admission. */
  readonly isUnrecorded?: boolean | undefined
}

/** An admitted peer with its rights. */
export interface Standing extends Grant {
  readonly isAdmitted: true
  readonly by: Voucher
}

/** A refused peer with the reason. */
export interface Refused {
  readonly isAdmitted: false
  readonly step: AdmissionStep
  /** A code such as `not_trusted` or `certificate_revoked`. */
  readonly reason: string
}

/** The decision about a peer. */
export type PeerDecision = Standing | Refused

const lapses: ReadonlySet<string> = new Set([
  'certificate_expired',
  'certificate_not_yet_valid',
  'revocation_unknown',
  'audit_unavailable',
])

/** Whether a peer is refused until a session, a certificate or an operator makes its post-quantum key known. */
export function lacksPostQuantumKey(reason: string | undefined): boolean {
  return reason?.startsWith('post_quantum_key_') === true
}

/**
 * Whether the reason for a refusal passes when a certificate is renewed, a key becomes known, an
 * authority or a disk is back, or a clock is set right.
 */
export function isLapse(reason: string): boolean {
  return lapses.has(reason) || lacksPostQuantumKey(reason)
}

/** `engine` makes the final decision. It is not called for peers that are refused anyway. */
export function authorizePeer(facts: PeerFacts, engine?: (grant: Grant) => boolean): PeerDecision {
  const { isSelf, block, tokenFault, certificate } = facts
  if (isSelf) return refused('identity', 'own_key')
  if (block !== undefined) return refused('block', block)
  const voucher = voucherOf(facts)
  if (voucher === undefined) return refused('trust', tokenFault ?? 'not_trusted')
  if (certificate.state === 'missing') return refused('certificate', 'certificate_missing')
  if (certificate.state === 'refused') return refused('certificate', certificate.fault)
  if (facts.keyFault !== undefined) return refused('identity', facts.keyFault)
  const { capabilities, expiresMs } = certificate.state === 'valid' ? certificate : noCertificate
  const { withheldRoles: withheld } = facts
  const roles = withheld?.length
    ? voucher.roles.filter((role) => !withheld.includes(role))
    : voucher.roles
  const grant = { roles, capabilities, expiresMs }
  if (engine?.(grant) === false) return refused('engine', 'engine_denied')
  if (facts.isUnrecorded) return refused('engine', 'audit_unavailable')
  return { isAdmitted: true, by: voucher.by, ...grant }
}

const noCertificate = { capabilities: undefined, expiresMs: undefined } as const

function voucherOf({ trusted, certificate, certifiedRoles, hasLoan }: PeerFacts) {
  if (trusted !== undefined) return trusted
  // An invalid certificate is no reason for trust. The next step reports what is wrong with it.
  if (certificate.state !== 'unneeded' && certifiedRoles !== undefined)
    return { by: 'certificate', roles: certifiedRoles } as const
  return hasLoan ? ({ by: 'loan', roles: [] } as const) : undefined
}

function refused(step: AdmissionStep, reason: string): Refused {
  return { isAdmitted: false, step, reason }
}
