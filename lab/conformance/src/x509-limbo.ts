// C2SP x509-limbo: chains that validators have got wrong, each with the verdict that it should get.

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  CertificateVerifier,
  decodeCertificate,
  decodePem,
  isForServer,
  type PemLabel,
  type Rulebook,
  readPublicSuffixes,
  type ServerName,
  type ServerNameOptions,
} from '@myelin/identity/x509'
import { failed, judge, readJson, skipped, type Verdict } from './crypto-vectors.ts'
import type { Suite } from './suite.ts'

interface PeerName {
  readonly kind: 'DNS' | 'IP' | 'RFC822'
  readonly value: string
}

interface Testcase {
  readonly id: string
  readonly description: string
  readonly features: readonly string[]
  readonly validation_kind: 'SERVER' | 'CLIENT'
  readonly trusted_certs: readonly string[]
  readonly untrusted_intermediates: readonly string[]
  readonly peer_certificate: string
  readonly validation_time: string | null
  readonly expected_result: 'SUCCESS' | 'FAILURE'
  readonly expected_peer_name: PeerName | null
  readonly expected_peer_names: readonly PeerName[] | null
  readonly max_chain_depth: number | null
  readonly crls: readonly string[]
}

const file = 'limbo.json'
/** For cases without a time of their own: within the life of all their certificates. */
const timeOfOthers = '2026-11-20T00:00:00Z'

/** The document that the cases of a family go by, by the begin of their names; the longest one counts. */
const documents: readonly (readonly [begin: string, rules: Rulebook])[] = [
  ['', 'usual'],
  ['crl::', 'rfc5280'],
  ['crl::cabf::', 'browser'],
  ['pathlen::', 'rfc5280'],
  ['rfc5280::', 'rfc5280'],
  ['webpki::', 'browser'],
]

/** Where Debian and Fedora keep the list. */
export const publicSuffixesPath = '/usr/share/publicsuffix/public_suffix_list.dat'

export const x509Limbo: Suite = {
  name: 'x509-limbo',
  describes: 'certificate paths, names, constraints and revocation lists that others got wrong',
  *run(directory) {
    const path = join(directory, file)
    if (!existsSync(path)) return
    const isPublicSuffix = existsSync(publicSuffixesPath)
      ? readPublicSuffixes(readFileSync(publicSuffixesPath, 'utf8'))
      : undefined
    for (const testcase of readJson<{ testcases: readonly Testcase[] }>(path).testcases)
      yield judge(file, testcase.id, () => check(testcase, { isPublicSuffix }))
  },
}

function check(testcase: Testcase, suffixes: ServerNameOptions): Verdict {
  const fault = faultOf(testcase, suffixes)
  const needsList = testcase.features.includes('pedantic-public-suffix-wildcard')
  if (fault === undefined && needsList && suffixes.isPublicSuffix === undefined)
    return skipped(
      `no list of public suffixes in ${publicSuffixesPath}, see spec/certificate-rules.md`,
    )
  const isExpected = (fault === undefined) === (testcase.expected_result === 'SUCCESS')
  return (
    isExpected || failed(fault === undefined ? 'accepted, must be refused' : `refused: ${fault}`)
  )
}

/** Why the product refuses the chain; undefined where it accepts it. */
function faultOf(testcase: Testcase, suffixes: ServerNameOptions): string | undefined {
  const { id, crls, max_chain_depth: depth, expected_peer_name: name } = testcase
  const nowMs = Date.parse(testcase.validation_time ?? timeOfOthers)
  // An anchor that cannot be read is no anchor.
  const anchors = testcase.trusted_certs.flatMap(certificatesOf).filter(isCertificate)
  const rules = rulebookOf(testcase)
  const verifier = new CertificateVerifier({
    clock: { wallMs: () => nowMs },
    anchors,
    policy: {
      profile: 'plain',
      rules,
      needsListedCommonName: id.startsWith('webpki::cn::'),
      ...(depth === null ? {} : { intermediatesMax: depth }),
    },
    revocation: crls.length > 0 ? 'hard' : 'off',
  })
  for (const crl of crls) for (const encoded of blocks('X509 CRL', crl)) verifier.updateCrl(encoded)
  const chain = [testcase.peer_certificate, ...testcase.untrusted_intermediates]
  const purpose = testcase.validation_kind === 'SERVER' ? 'server' : 'client'
  const verified = verifier.verify(chain.flatMap(certificatesOf), { purpose })
  if (!verified.ok) return verified.fault
  const names = [...(name === null ? [] : [name]), ...(testcase.expected_peer_names ?? [])]
  const { leaf } = verified.value
  return names.every((expected) =>
    isForServer(leaf, serverName(expected), rules === 'browser' ? suffixes : {}),
  )
    ? undefined
    : 'another name'
}

/** A case about lists that rests on a rule of the CA/Browser Forum says so in its description. */
function rulebookOf({ id, description }: Testcase): Rulebook {
  if (id.startsWith('crl::') && /^CABF /m.test(description)) return 'browser'
  return documents.findLast(([begin]) => id.startsWith(begin))?.[1] ?? 'usual'
}

const kinds = { DNS: 'dns', IP: 'ip', RFC822: 'email' } as const

function serverName({ kind, value }: PeerName): ServerName {
  return { kind: kinds[kind], value }
}

function certificatesOf(pem: string): Uint8Array[] {
  return blocks('CERTIFICATE', pem)
}

function isCertificate(encoded: Uint8Array): boolean {
  return decodeCertificate(encoded).ok
}

function blocks(label: PemLabel, pem: string): Uint8Array[] {
  const decoded = decodePem(label, pem)
  return decoded.ok ? decoded.value : []
}
