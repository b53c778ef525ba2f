// The addresses of an authority. Each certificate names the revocation list, OCSP responder and
// certificate of its issuer, so a verifier needs nothing else. All three use plain HTTP: the
// answers are signed, and a verifier that needed TLS to check a certificate would first have to
// check another one (RFC 5280 §8).

import { hexEncode } from '@myelin/base'
import type {
  Certificate,
  CertificateParts,
  DistributionPoint,
  GeneralName,
} from '@myelin/identity/x509'

export const listPath = (label: string): string => `/crl/${label}.crl`
export const issuerPath = (label: string): string => `/issuers/${label}.cer`
export const ocspPath = '/ocsp'
export const bundlePath = '/trust-bundle.json'
/** The HTTP field that tells clients over how many ms to spread their return after an outage. */
export const spreadField = 'myelin-spread-ms'

/**
 * Returns the addresses in a certificate for information about its issuer. Empty if the authority
 * has no address.
 */
export function urlsOf(
  base: string | undefined,
  label: string,
): Pick<CertificateParts, 'crlUrls' | 'access'> {
  if (base === undefined) return {}
  return {
    crlUrls: [`${base}${listPath(label)}`],
    access: { ocspUrls: [`${base}${ocspPath}`], issuerUrls: [`${base}${issuerPath(label)}`] },
  }
}

/**
 * Returns the host names of the server: that in certificates, and those of the enrolment address.
 */
export function hostsOf(base: string | undefined, names: readonly GeneralName[]): string[] {
  const own = names.flatMap(({ kind, value }) => {
    if (kind === 'dns') return [value]
    return kind === 'ip' ? [addressText(value)] : []
  })
  return base === undefined ? own : [new URL(base).hostname, ...own]
}

function addressText(address: Uint8Array): string {
  if (address.length === 4) return address.join('.')
  return hexEncode(address).match(/.{4}/g)?.join(':') ?? ''
}

/**
 * Returns the label of the issuer whose list a certificate names, if the address belongs to an
 * authority like this one.
 */
export function labelInUrls(points: readonly DistributionPoint[] = []): string | undefined {
  for (const url of urlsIn(points)) {
    const label = /\/crl\/([a-z0-9.-]{1,64})\.crl$/.exec(url)?.[1]
    if (label !== undefined) return label
  }
  return undefined
}

/** Returns the addresses of the revocation lists that cover a certificate. */
export function listUrlsOf({
  crlDistributionPoints = [],
}: Pick<Certificate, 'crlDistributionPoints'>): string[] {
  return urlsIn(crlDistributionPoints).filter((url) => url.startsWith('http:'))
}

function urlsIn(points: readonly DistributionPoint[]): string[] {
  const names = points.flatMap(({ name }) => (name?.kind === 'full' ? name.names : []))
  return names.flatMap((name) => (name.kind === 'uri' ? name.value : []))
}
