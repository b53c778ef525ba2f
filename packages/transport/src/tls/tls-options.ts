// The TLS options and the accepted algorithms: five cipher suites and two groups, of which the
// post-quantum hybrid comes first. A peer that supports none of them is refused.

import { constants, createPrivateKey, X509Certificate } from 'node:crypto'
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls'
import { fipsTlsGroups } from '@myelin/base/fips-tls'
import { optionError } from '../errors.ts'
import type { HandshakeOptions } from '../handshake-gate.ts'
import type { TlsVerifier } from './tls-peer.ts'
import { readPins } from './tls-pins.ts'
import { type TlsSuite, tlsSuites } from './tls-suites.ts'

/** The key exchange groups, the preferred one first. TLS 1.2 only has the second. */
export const tlsGroups = ['X25519MLKEM768', 'X25519'] as const

/** Returns the groups of this process. With a FIPS provider they have only NIST curves. */
export function presentTlsGroups(): readonly string[] {
  return fipsTlsGroups() ?? tlsGroups
}

const certificatePattern = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g

/**
 * The certificate of this side: key and chain in PEM, and an OCSP response in DER for peers that
 * ask for one.
 */
export interface TlsIdentity {
  readonly key: string | Uint8Array
  readonly cert: string | Uint8Array
  readonly ocsp?: Uint8Array | undefined
}

/** Options for TLS. */
export interface TlsOptions extends HandshakeOptions {
  /**
   * The private key and certificate chain in PEM. Both are needed to listen, and to dial if the
   * peer requires a certificate.
   */
  readonly key?: string | Uint8Array
  readonly cert?: string | Uint8Array
  /**
   * Returns the current key and chain, instead of `key` and `cert`. It is called in each handshake,
   * so a renewed certificate needs no restart. Return the same object as long as nothing has
   * changed. While it returns undefined, a listener fails every handshake.
   */
  readonly identity?: () => TlsIdentity | undefined
  /**
   * The authorities that sign peers' certificates, in PEM. By default they are those of Node.js.
   */
  readonly ca?: string | Uint8Array
  /**
   * Returns the current authorities, instead of `ca`. It is called in each handshake. Return the
   * same text as long as nothing has changed. After a change, no earlier TLS session is resumed.
   */
  readonly authorities?: () => string | Uint8Array
  /** Whether clients have to show a certificate too (mutual TLS). */
  readonly requestCert?: boolean
  /**
   * Whether to refuse peers whose certificate is not trusted or has another name. The default is
   * true. Use false with pinned keys, or if the session's own authentication is enough.
   */
  readonly rejectUnauthorized?: boolean
  /**
   * Checks peers instead of Node.js, which then ignores `ca` and names. TLS sessions are not
   * resumed.
   */
  readonly verifyPeer?: TlsVerifier | undefined
  /**
   * Checks dialled peers in addition to Node.js, which ignores OCSP responses. It is not called if
   * `verifyPeer` is set.
   */
  readonly verifyStaple?: TlsVerifier | undefined
  /**
   * Base64 SHA-256 hashes of SubjectPublicKeyInfo. Peers with another key are refused even if their
   * certificate is trusted. This applies to dialled peers, and to clients if `requestCert` is set.
   */
  readonly pins?: readonly string[]
  /**
   * The lowest TLS version. The default is 1.2, for old peers; 1.3 is used if both sides support
   * it.
   */
  readonly versionMin?: '1.2' | '1.3'
  /** The accepted cipher suites in the order of preference. The default is all five. */
  readonly suites?: readonly TlsSuite[]
  /**
   * Addresses for which TLS sessions are kept for resumption. The default is 256; 0 disables
   * resumption.
   */
  readonly ticketsMax?: number
}

/**
 * The checked options. Contexts are created when they are first needed, because loading the
 * built-in authorities takes a while.
 */
export interface TlsSettings {
  readonly options: TlsOptions
  readonly pins: ReadonlySet<string> | undefined
  /**
   * Returns the current context with this side's key. It is the same object as long as nothing has
   * changed.
   */
  current(): TlsContext
}

export interface TlsContext {
  /** For `createServer`. */
  readonly options: SecureContextOptions
  readonly ocsp: Uint8Array | undefined
  /**
   * Rises when the authorities change, because earlier sessions may belong to peers that are not
   * trusted any more.
   */
  readonly trustGeneration: number
  /** For dialling. */
  secureContext(): SecureContext
}

export function tlsSettings(options: TlsOptions): TlsSettings {
  const { key, cert, ca, identity, authorities = () => ca, versionMin = '1.2' } = options
  if ((key === undefined) !== (cert === undefined))
    throw optionError('key and cert belong together; set both or neither')
  if (identity !== undefined && key !== undefined)
    throw optionError('identity replaces key and cert; leave those out')
  if (options.authorities !== undefined && ca !== undefined)
    throw optionError('authorities replaces ca; leave that out')
  if (versionMin !== '1.2' && versionMin !== '1.3')
    throw optionError(`versionMin is ${JSON.stringify(versionMin)}; use "1.2" or "1.3"`)
  if (options.suites?.length === 0 || options.suites?.some((suite) => !tlsSuites.includes(suite)))
    throw optionError(`suites must be some of ${tlsSuites.join(', ')}`)
  const fixed = key === undefined || cert === undefined ? undefined : { key, cert }
  let shown: TlsIdentity | undefined
  let trusted: string | Uint8Array | undefined
  let trustGeneration = 0
  let context: TlsContext | undefined
  const current = () => {
    const now = identity === undefined ? fixed : identity()
    const trust = authorities()
    if (context !== undefined && trust !== trusted) trustGeneration += 1
    if (context === undefined || now !== shown || trust !== trusted)
      context = { ...contextOf({ ...options, ca: trust }, now), trustGeneration }
    shown = now
    trusted = trust
    return context
  }
  if (fixed !== undefined) requireOwnKey(fixed)
  if (key !== undefined || ca !== undefined) {
    try {
      requireCertificates(ca)
      current().secureContext()
    } catch (cause) {
      throw optionError(unreadablePart(key, cert), cause)
    }
  }
  return { options, pins: readPins(options.pins), current }
}

interface ContextOptions extends Pick<TlsOptions, 'versionMin' | 'suites' | 'verifyPeer'> {
  readonly ca: string | Uint8Array | undefined
}

function contextOf(
  { ca, versionMin = '1.2', suites = tlsSuites, verifyPeer }: ContextOptions,
  identity: TlsIdentity | undefined,
): Omit<TlsContext, 'trustGeneration'> {
  const options: SecureContextOptions = {
    ...(identity === undefined ? {} : { key: pem(identity.key), cert: pem(identity.cert) }),
    ...(ca === undefined ? {} : { ca: pem(ca) }),
    ciphers: suites.join(':'),
    // "/" separates ranks: a peer that supports the first group gets it, even if it has guessed the
    // second and has to try again.
    ecdhCurve: presentTlsGroups().join('/'),
    minVersion: `TLSv${versionMin}`,
    honorCipherOrder: true,
    // Renegotiation only helps attackers (RFC 7457 §2.10). TLS 1.3 does not have it.
    secureOptions:
      constants.SSL_OP_NO_RENEGOTIATION |
      (verifyPeer === undefined ? 0 : constants.SSL_OP_NO_TICKET),
  }
  let made: SecureContext | undefined
  const secureContext = () => {
    made ??= createSecureContext(options)
    return made
  }
  return { options, ocsp: identity?.ocsp, secureContext }
}

/**
 * OpenSSL only notices a wrong key if it is of the same kind as the certificate's. Any other, such
 * as an Ed25519 key with an RSA certificate, would make each handshake fail.
 */
function requireOwnKey({ key, cert }: TlsIdentity): void {
  let isOwn: boolean
  try {
    isOwn = new X509Certificate(pem(cert)).checkPrivateKey(createPrivateKey(pem(key)))
  } catch {
    // Unreadable values are reported when the context is created.
    return
  }
  if (!isOwn) throw optionError('key does not belong to cert; use a matching pair')
}

/** OpenSSL does not report which of them it could not read. */
function unreadablePart(key: TlsOptions['key'], cert: TlsOptions['cert']): string {
  const isRead = (read: () => unknown) => {
    try {
      read()
      return true
    } catch {
      return false
    }
  }
  if (key !== undefined && !isRead(() => createPrivateKey(pem(key)))) {
    return pem(key).includes('ENCRYPTED')
      ? 'key cannot be read because it has a passphrase; use a key without one'
      : 'key cannot be read; use a private key in PEM'
  }
  if (cert !== undefined && !isRead(() => new X509Certificate(pem(cert))))
    return 'cert cannot be read; use certificates in PEM, beginning with that of the key'
  return 'ca cannot be read; use certificates in PEM'
}

/** Node.js ignores authorities that it cannot read. */
function requireCertificates(ca: string | Uint8Array | undefined): void {
  if (ca === undefined) return
  const certificates = pem(ca).toString().match(certificatePattern) ?? []
  if (certificates.length === 0) throw new TypeError('ca contains no certificate')
  for (const certificate of certificates) new X509Certificate(certificate)
}

function pem(text: string | Uint8Array): string | Buffer {
  return typeof text === 'string' ? text : Buffer.from(text)
}
