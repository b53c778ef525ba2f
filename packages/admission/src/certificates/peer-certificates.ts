// What the certificate of a peer says: its identity, its maximum capabilities and its validity. One
// verifier checks the certificates in sessions and in TLS, in both directions. The security log
// counts every refusal with its reason.

import type { Clock } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import type { SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import {
  type CertificateFault,
  type CertificateVerifier,
  type CertifiedKey,
  certifiedKeyOf,
  mayNamePostQuantumKey,
  type VerifiedCertificate,
} from '@myelin/identity/x509'
import type { Credentials, SessionErrorCode } from '@myelin/session'
import type { TlsPeer } from '@myelin/transport'

export interface CertificateRefusal {
  readonly code: SessionErrorCode
  /** The reason for the own log. The peer gets only the code. */
  readonly reason: string
}

export type CertificateVerdict =
  | { readonly isValid: true; readonly certificate: VerifiedCertificate }
  | { readonly isValid: false; readonly refusal: CertificateRefusal }

export interface PeerCertificateParts {
  readonly log: SecurityLog
  readonly clock: Clock
  readonly settings: Pick<CoreConfiguration['certificates'], 'admission' | 'revocation'>
  knowsAuthority(): boolean
  /** Called with the path of each valid agent, and with each path that lacks only its lists. */
  readonly followLists: (path: VerifiedCertificate['path']) => void
}

export class PeerCertificates {
  readonly #verifier: CertificateVerifier
  readonly #parts: PeerCertificateParts

  constructor(verifier: CertificateVerifier, parts: PeerCertificateParts) {
    this.#verifier = verifier
    this.#parts = parts
  }

  /**
   * Whether a chain is verified at all. Where certificates admit no agent, one of an unknown authority
   * says nothing for or against its holder, who could as well leave it out.
   */
  counts({ chain }: Pick<Credentials, 'chain'>): boolean {
    const { admission, revocation } = this.#parts.settings
    // An agent that has yet to enrol stays in touch with the trusted peers that are ahead of it.
    if (admission !== 'ignore') return admission === 'require' || this.#parts.knowsAuthority()
    return revocation !== 'off' && this.#verifier.knowsAuthorityOf(chain)
  }

  /** Checks that an agent shows a certificate of its own that is valid now. The handshake proves its key. */
  judge(
    agent: AgentId,
    credentials: Pick<Credentials, 'chain' | 'ocsp'> | undefined,
  ): CertificateVerdict {
    if (credentials === undefined) return refused('SESSION_CERTIFICATE', 'certificate_missing')
    const { chain, ocsp } = credentials
    const verified = this.#verifier.verify(chain, {
      purpose: 'session',
      ocsp: listOf(ocsp),
      lacksLists: this.#parts.followLists,
    })
    if (!verified.ok) return refused(codeOf(verified.fault), verified.fault)
    if (verified.value.agent !== agent)
      return refused('SESSION_CERTIFICATE', 'certificate_of_another_agent')
    // Certificates are valid to the end of their last second (RFC 5280 §4.1.2.5), sessions to its beginning.
    if (this.#parts.clock.wallMs() >= verified.value.expiresMs)
      return refused('SESSION_CERTIFICATE_EXPIRED', 'certificate_expired')
    this.#parts.followLists(verified.value.path)
    return { isValid: true, certificate: verified.value }
  }

  /** The same for what the agent has signed earlier. It proves no key, so it admits no session. */
  authorizeExpired(agent: AgentId, { chain }: Pick<Credentials, 'chain'>): CertificateVerdict {
    const verified = this.#verifier.verifyExpired(chain, { lacksLists: this.#parts.followLists })
    if (!verified.ok) return refused(codeOf(verified.fault), verified.fault)
    if (verified.value.agent !== agent)
      return refused('SESSION_CERTIFICATE', 'certificate_of_another_agent')
    this.#parts.followLists(verified.value.path)
    return { isValid: true, certificate: verified.value }
  }

  /** The post-quantum key that a valid certificate of the agent names. */
  certifiedKey(agent: AgentId, credentials: Credentials | undefined): CertifiedKey | undefined {
    const leaf = credentials?.chain[0]
    if (leaf === undefined || !mayNamePostQuantumKey(leaf)) return undefined
    if (credentials === undefined || !this.counts(credentials)) return undefined
    const decision = this.judge(agent, credentials)
    return decision.isValid ? certifiedKeyOf(decision.certificate.path) : undefined
  }

  /**
   * For TLS: returns why a peer is refused, or undefined. If `isRequired` is false, clients may
   * come without a certificate.
   */
  verifyTls({ chain, role, ocsp }: TlsPeer, isRequired: boolean): string | undefined {
    if (chain.length === 0 && role === 'client' && !isRequired) return undefined
    const verified = this.#verifier.verify(chain, {
      purpose: role,
      ocsp: listOf(ocsp),
      lacksLists: this.#parts.followLists,
    })
    if (verified.ok) return undefined
    this.refuse({ code: codeOf(verified.fault), reason: verified.fault })
    return `its certificate is refused: ${verified.fault}`
  }

  /** Counts and logs a refusal. */
  refuse({ code, reason }: CertificateRefusal, agent?: AgentId): void {
    this.#parts.log.record({
      kind: kinds[code] ?? 'certificate-invalid',
      severity: 'warning',
      agent,
      reason,
    })
  }
}

const kinds: Partial<Record<SessionErrorCode, string>> = {
  SESSION_CERTIFICATE: 'certificate-invalid',
  SESSION_CERTIFICATE_EXPIRED: 'certificate-expired',
  SESSION_CERTIFICATE_REVOKED: 'certificate-revoked',
}

function codeOf(fault: CertificateFault): SessionErrorCode {
  if (fault === 'certificate_expired') return 'SESSION_CERTIFICATE_EXPIRED'
  if (fault === 'certificate_revoked') return 'SESSION_CERTIFICATE_REVOKED'
  return 'SESSION_CERTIFICATE'
}

function listOf(ocsp: Uint8Array | undefined): readonly Uint8Array[] {
  return ocsp === undefined ? [] : [ocsp]
}

function refused(code: SessionErrorCode, reason: string): CertificateVerdict {
  return { isValid: false, refusal: { code, reason } }
}
