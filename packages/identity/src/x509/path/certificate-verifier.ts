// Verifies certificates for sessions, TLS and the command line. It is synchronous and does no I/O.
//
// A result is reused for the same leaf as long as nothing has changed on which it depends. It is
// stored under the leaf's digest and the verifier's epoch, which rises with each change of anchors,
// revocation lists and distrusted keys. It expires after `verifiedCertificateMs`, with the first
// certificate of the path, or when the next revocation list is due. Refusals are not stored.

import { type Clock, emptyBytes, equalBytes, ok, RecentMap, type Result } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { myelinOids } from '../../der/oids.ts'
import { IdentityError } from '../../errors.ts'
import {
  anchorsMax,
  chainCertificatesMax,
  verifiedCertificateMs,
  verifiedCertificatesMax,
} from '../../limits.ts'
import { modernAlgorithms } from '../certificate/algorithm-policy.ts'
import { type Certificate, decodeCertificate } from '../certificate/certificate.ts'
import { checkSignature } from '../certificate/signature-check.ts'
import { authorityKeysMax } from '../limits.ts'
import type { RevocationMode } from '../revocation/revocation-check.ts'
import { decodeRevocationList, type RevocationList } from '../revocation/revocation-list.ts'
import {
  RevocationLists,
  type RevocationUpdateFault,
  type SignedCrl,
} from '../revocation/revocation-lists.ts'
import {
  type CertificatePolicy,
  type CertificatePurpose,
  rulebookOf,
} from './certificate-policy.ts'
import {
  type CertificateFault,
  digestOf,
  keyDigest,
  type Trust,
  type VerifiedCertificate,
  validateChain,
} from './chain-judge.ts'

/** The settings of a verifier. */
export interface CertificateVerifierOptions {
  readonly clock: Pick<Clock, 'wallMs'>
  /** The certificates of the trusted authorities, in DER. */
  readonly anchors: readonly Uint8Array[]
  /** Authorities below them that peers need not send. */
  readonly intermediates?: readonly Uint8Array[]
  readonly policy?: CertificatePolicy
  /**
   * How revocation is checked. The default is `soft`. `hard` requires a current list of every
   * authority.
   */
  readonly revocation?: RevocationMode
}

/** Options for one verification. */
export interface VerifyOptions {
  /** What the certificate is used for. The default is `session`. */
  readonly purpose?: CertificatePurpose
  /** OCSP responses that came with the chain, in DER. */
  readonly ocsp?: readonly Uint8Array[]
  /** Called with a path that is refused only because its revocation status is unknown. */
  readonly lacksLists?: (path: readonly Certificate[]) => void
}

/** Called after each change with the new epoch, so that open sessions can be checked again. */
export type EpochWatcher = (epoch: number) => void

interface Kept {
  readonly verified: VerifiedCertificate
  readonly epoch: number
  readonly fromMs: number
  readonly untilMs: number
}

const certificateVerifierRules: OptionRules<CertificateVerifierOptions> = {
  clock: is.object,
  anchors: is.list,
  intermediates: is.list,
  policy: is.object,
  revocation: is.oneOf('hard', 'off', 'soft'),
}

/** Verifies certificate chains against trust anchors, revocation lists and a policy. */
export class CertificateVerifier {
  readonly #clock: Pick<Clock, 'wallMs'>
  readonly #results = new RecentMap<string, Kept>(verifiedCertificatesMax)
  readonly #watchers = new Set<EpochWatcher>()
  readonly #crlWatchers = new Set<() => void>()
  readonly #distrusted = new Set<string>()
  /**
   * Authorities of valid paths, by name, so that their revocation lists can be verified when they
   * arrive.
   */
  readonly #met = new RecentMap<string, readonly Certificate[]>(anchorsMax)
  readonly #authorities = new RecentMap<string, Certificate>(anchorsMax)
  #trust: Trust
  #epoch = 0

  /** Throws `IDENTITY_CERTIFICATE` if an anchor or intermediate is not a certificate. */
  constructor(options: CertificateVerifierOptions) {
    checkOptions('CertificateVerifier', options, certificateVerifierRules)
    const { clock, anchors, intermediates = [], policy = {}, revocation = 'soft' } = options
    this.#clock = clock
    this.#trust = {
      anchors: anchorsByName(anchors),
      intermediates: decodeTrusted(intermediates),
      authorities: this.#authorities,
      met: this.#met,
      distrusted: this.#distrusted,
      lists: new RevocationLists(() => {
        for (const watcher of this.#crlWatchers) watcher()
      }),
      revocation,
      policy,
      oids: myelinOids(policy.arc),
    }
  }

  /** Rises with each change that can affect results. */
  get epoch(): number {
    return this.#epoch
  }

  /**
   * `chain` is DER, with the leaf first and the others in any order. The anchor may be included.
   */
  verify(
    chain: readonly Uint8Array[],
    options: VerifyOptions = {},
  ): Result<VerifiedCertificate, CertificateFault> {
    checkOptions('verify', options, {
      purpose: is.oneOf('any', 'client', 'server', 'session'),
      ocsp: is.list,
      lacksLists: is.callback,
    })
    const { purpose = 'session', ocsp: staples = [], lacksLists } = options
    const nowMs = this.#clock.wallMs()
    const key = [purpose, ...[chain[0] ?? emptyBytes, ...staples].map(digestOf)].join(' ')
    const kept = this.#results.get(key)
    const isCurrent = kept?.epoch === this.#epoch && nowMs >= kept.fromMs && nowMs < kept.untilMs
    if (kept !== undefined && isCurrent) return ok(kept.verified)
    const { generation } = this.#trust.lists
    const result = validateChain(this.#trust, { chain, purpose, staples, nowMs, lacksLists })
    if (!result.ok) return result
    const { verified, freshUntilMs } = result.value
    const untilMs = Math.min(verified.expiresMs, freshUntilMs, nowMs + verifiedCertificateMs)
    this.#results.set(key, { verified, epoch: this.#epoch, fromMs: nowMs, untilMs })
    const keyCounts = verified.path.slice(1, -1).map((authority) => this.#meet(authority))
    // A list that has waited for a new key of an authority may revoke what its other keys signed.
    const hasNewList = this.#trust.lists.generation !== generation
    if (hasNewList && keyCounts.some((count) => count > 1)) this.#change()
    return ok(verified)
  }

  /**
   * Verifies a certificate that may have expired, for what its holder has signed earlier. Its
   * authorities have to be valid today. In the mode `soft` too, it returns `revocation_unknown` if a
   * list may have dropped the certificate after its end.
   */
  verifyExpired(
    chain: readonly Uint8Array[],
    options: Pick<VerifyOptions, 'lacksLists'> = {},
  ): Result<VerifiedCertificate, CertificateFault> {
    checkOptions('verifyExpired', options, { lacksLists: is.callback })
    const { lacksLists } = options
    const terms = { chain, purpose: 'session', staples: [], mayHaveExpired: true } as const
    const result = validateChain(this.#trust, { ...terms, nowMs: this.#clock.wallMs(), lacksLists })
    if (!result.ok) return result
    for (const authority of result.value.verified.path.slice(1, -1)) this.#meet(authority)
    return ok(result.value.verified)
  }

  /**
   * Adds a revocation list in DER. It applies from now on if its authority is known, and otherwise
   * from the first chain with that authority on. Older lists than the present one are refused, and
   * the same list again changes nothing. A list that breaks the rules, for example without a
   * number, returns a fault. It does not show that any certificate is valid, but the certificates
   * in it count as revoked.
   */
  updateCrl(encoded: Uint8Array): Result<RevocationList, RevocationUpdateFault> {
    const { lists, anchors, intermediates, policy } = this.#trust
    const known = (name: string): Certificate[] => {
      const met = this.#met.get(name)
      const trusted = intermediates.filter(({ subject }) => subject.key === name)
      return [...(anchors.get(name) ?? []), ...trusted, ...(met ?? [])]
    }
    const before = lists.generation
    const { algorithms = modernAlgorithms } = policy
    const rules = { algorithms, rulebook: rulebookOf(policy) }
    const result = lists.add(new Uint8Array(encoded), known, rules)
    if (lists.generation !== before) this.#change()
    return result
  }

  /** The newest revocation lists whose signature was verified, in DER. @internal */
  get verifiedCrls(): Uint8Array[] {
    return this.signedCrls.map(({ list }) => list)
  }

  /** The same with their signers, for `restoreCrl`. @internal */
  get signedCrls(): SignedCrl[] {
    return this.#trust.lists.genuine
  }

  /**
   * Takes back one of `signedCrls`, unless there is a newer one. The signer gains no trust by that.
   * Returns the verifier's copy of the list, or undefined if its signature cannot be verified.
   * @internal
   */
  restoreCrl(signed: SignedCrl): Uint8Array | undefined {
    const { lists, policy } = this.#trust
    const list = decodeRevocationList(new Uint8Array(signed.list))
    const signer = decodeCertificate(new Uint8Array(signed.signer))
    if (!list.ok || !signer.ok) return undefined
    if (!lists.restore(list.value, signer.value, policy.algorithms ?? modernAlgorithms))
      return undefined
    this.#meet(signer.value)
    this.#change()
    return list.value.encoded
  }

  /** Calls `watcher` when `signedCrls` has changed, which may be during a verification. @internal */
  watchCrls(watcher: () => void): Disposable {
    this.#crlWatchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#crlWatchers.delete(watcher) }
  }

  /**
   * Whether an anchor has signed a certificate of the chain. It says nothing about validity.
   * @internal
   */
  knowsAuthorityOf(chain: readonly Uint8Array[]): boolean {
    const { anchors, policy } = this.#trust
    if (anchors.size === 0) return false
    const { algorithms = modernAlgorithms } = policy
    return chain.slice(0, chainCertificatesMax).some((encoded) => {
      const decoded = decodeCertificate(encoded)
      if (!decoded.ok) return false
      const issuers = anchors.get(decoded.value.issuer.key) ?? []
      return issuers.some((one) => checkSignature(decoded.value, one, algorithms) === undefined)
    })
  }

  /** Replaces all anchors. Throws like the constructor, and then changes nothing. */
  updateAnchors(anchors: readonly Uint8Array[]): void {
    this.#trust = { ...this.#trust, anchors: anchorsByName(anchors) }
    this.#change()
  }

  /**
   * Distrusts a certificate's key at once, anywhere in a path. Use this for an authority whose key
   * was stolen. It applies as long as the verifier exists. Throws `IDENTITY_CERTIFICATE` if the
   * bytes are not a certificate.
   */
  distrust(certificate: Uint8Array): void {
    for (const decoded of decodeTrusted([certificate])) this.#distrusted.add(keyDigest(decoded))
    this.#change()
  }

  /**
   * Works like `distrust`, for keys that are given by the hexadecimal SHA-256 of their
   * SubjectPublicKeyInfo.
   */
  distrustKeys(fingerprints: readonly string[]): void {
    const before = this.#distrusted.size
    for (const fingerprint of fingerprints) this.#distrusted.add(fingerprint)
    if (this.#distrusted.size > before) this.#change()
  }

  /** Calls `watcher` for every later change. */
  watch(watcher: EpochWatcher): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  /** Returns how many certificates with this name are known then. */
  #meet(authority: Certificate): number {
    const { subject, encoded } = authority
    const others = (this.#met.get(subject.key) ?? []).filter(
      (one) => !equalBytes(one.encoded, encoded),
    )
    this.#met.set(subject.key, [authority, ...others].slice(0, authorityKeysMax))
    this.#authorities.set(digestOf(encoded), authority)
    return others.length + (this.#trust.anchors.has(subject.key) ? 2 : 1)
  }

  #change(): void {
    this.#epoch += 1
    this.#results.clear()
    for (const watcher of this.#watchers) watcher(this.#epoch)
  }
}

function anchorsByName(anchors: readonly Uint8Array[]): Trust['anchors'] {
  return Map.groupBy(decodeTrusted(anchors), ({ subject }) => subject.key)
}

function decodeTrusted(encoded: readonly Uint8Array[]): readonly Certificate[] {
  if (encoded.length > anchorsMax)
    throw usage(`${encoded.length} certificates are too many; at most ${anchorsMax} can be trusted`)
  return encoded.map((bytes, index) => {
    const decoded = decodeCertificate(new Uint8Array(bytes))
    if (decoded.ok) return decoded.value
    throw usage(`certificate ${index + 1} cannot be trusted: ${decoded.fault}`)
  })
}

function usage(message: string): IdentityError {
  return new IdentityError('IDENTITY_CERTIFICATE', message, { kind: 'usage' })
}
