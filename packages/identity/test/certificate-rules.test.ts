// One change to a chain that holds, and the verdict that the document of the title gives it. Where the three rulebooks
// differ, each has its own.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type AltName,
  altNames,
  authority,
  extension,
  generalName,
  type MakeOptions,
  make,
  now,
  purposes,
  usage,
} from '@myelin/fixtures/certificates/certificate-maker'
import { der } from '../src/der/der-writer.ts'
import { extensionOids, keyPurposeOids } from '../src/der/oids.ts'
import type { Rulebook } from '../src/x509/certificate/rulebook.ts'
import { CertificateVerifier } from '../src/x509/path/certificate-verifier.ts'

type Change = Partial<MakeOptions>

interface Changes {
  readonly root?: Change
  readonly region?: Change
  readonly leaf?: Change
  readonly needsListedCommonName?: boolean
}

const host: AltName = ['dns', 'www.example.org']
const server = purposes(keyPurposeOids.serverAuth)
const signs = usage('digitalSignature')
const [constraints] = authority() as [Uint8Array]

async function judge(changes: Changes, rules: Rulebook): Promise<string> {
  const root = await make({ commonName: 'root', extensions: authority(), ...changes.root })
  const region = await make({
    commonName: 'region',
    issuer: root,
    extensions: authority(),
    ...changes.region,
  })
  const leaf = await make({
    commonName: 'www.example.org',
    issuer: region,
    extensions: [altNames(host), server, signs],
    ...changes.leaf,
  })
  const { needsListedCommonName = false } = changes
  const verifier = new CertificateVerifier({
    clock: { wallMs: () => now },
    anchors: [root.certificate.encoded],
    policy: { profile: 'plain', rules, needsListedCommonName },
    revocation: 'off',
  })
  const chain = [leaf, region].map(({ certificate }) => certificate.encoded)
  const result = verifier.verify(chain, { purpose: 'server' })
  return result.ok ? 'verified' : result.fault
}

/** Verdicts of `usual`, `rfc5280` and `browser`; one stands for all. */
async function expect(changes: Changes, ...verdicts: readonly string[]): Promise<void> {
  const [usual = '', rfc = usual, browser = usual] = verdicts
  const found = { usual: '', rfc5280: '', browser: '' }
  for (const rules of ['usual', 'rfc5280', 'browser'] as const)
    found[rules] = await judge(changes, rules)
  assert.deepEqual(found, { usual, rfc5280: rfc, browser })
}

const leaf = (...extensions: Uint8Array[]): Changes => ({ leaf: { extensions } })

function limited(constraint: AltName, name: AltName, isCritical = true): Changes {
  const subtrees = der.sequence(der.explicit(0, der.sequence(generalName(constraint))))
  const limits = extension(extensionOids.nameConstraints, subtrees, isCritical)
  return {
    region: { extensions: [...authority(), limits] },
    leaf: { extensions: [altNames(host, name), server, signs] },
  }
}

test('a good chain of a server is verified by every rulebook', () => expect({}, 'verified'))

test('a server is no authority, but for RFC 5280 alone and for its own anchor', async () => {
  const names = altNames(host)
  const ca = leaf(...authority(), names, server)
  await expect(ca, 'certificate_purpose', 'verified')
  // As `openssl req -x509` makes it for one server, and its users trust it.
  const own = await make({ commonName: 'www.example.org', extensions: [...authority(), names] })
  const { encoded } = own.certificate
  const verifier = new CertificateVerifier({
    clock: { wallMs: () => now },
    anchors: [encoded],
    policy: { profile: 'plain' },
  })
  assert.ok(verifier.verify([encoded], { purpose: 'server' }).ok)
})

test('key usage and extended key usage must both fit a server (§4.2.1.12)', async () => {
  for (const fit of ['digitalSignature', 'keyEncipherment', 'keyAgreement'] as const)
    await expect(leaf(altNames(host), server, usage(fit)), 'verified')
  for (const unfit of ['nonRepudiation', 'dataEncipherment', 'cRLSign'] as const)
    await expect(leaf(altNames(host), server, usage(unfit)), 'certificate_purpose')
})

test('constraints of hosts have no dot before them (§4.2.1.10)', async () => {
  const name: AltName = ['dns', 'a.example.org']
  await expect(limited(['dns', 'example.org'], name), 'verified')
  await expect(limited(['dns', '.example.org'], name), 'name_constraint_malformed')
})

test('name constraints hold though they are not critical, which RFC 5280 alone refuses', async () => {
  const [right, wrong]: AltName[] = [
    ['dns', 'a.example.org'],
    ['dns', 'a.example.com'],
  ]
  const check = (name: AltName | undefined, ...verdicts: string[]) =>
    expect(limited(['dns', 'example.org'], name as AltName, false), ...verdicts)
  await check(right, 'verified', 'issuance_criticality', 'verified')
  await check(wrong, 'name_not_permitted', 'issuance_criticality', 'name_not_permitted')
})

test('an address has 4 or 16 bytes, and a constraint its mask behind it', async () => {
  const bytes = (...values: number[]): AltName => ['ip', Uint8Array.from(values)]
  await expect(leaf(altNames(host, bytes(10, 0, 0)), server, signs), 'issuance_address')
  await expect(limited(bytes(10, 0, 0, 0, 255, 0, 0, 0), bytes(10, 1, 1, 1)), 'verified')
  for (const constraint of [bytes(10, 0, 0, 0), bytes(10, 0, 0, 0, 255, 0, 255, 0)])
    await expect(limited(constraint, host), 'issuance_address')
})

test('a quoted mailbox may have an @ before its host (RFC 5321 §4.1.2)', async () => {
  const check = (mailbox: string, verdict: string, browser: string) =>
    expect(limited(['email', 'example.org'], ['email', mailbox]), verdict, verdict, browser)
  await check('"a@b"@example.org', 'verified', 'browser_names')
  await check(
    'a@b@example.org',
    ...(['name_constraint_malformed', 'name_constraint_malformed'] as const),
  )
})

test('a mailbox in the subject counts only where there are no alternative names (§4.2.1.10)', async () => {
  const subtrees = der.sequence(
    der.explicit(0, der.sequence(generalName(['email', 'example.org']))),
  )
  const limits = extension(extensionOids.nameConstraints, subtrees, true)
  const region = { extensions: [...authority(), limits] }
  await expect({ region }, 'verified')
})

test('an authority says what its key is for, where it is asked to the letter (§4.2.1.3)', async () => {
  const silent = { extensions: [constraints] }
  const verdicts = ['verified', 'issuance_key_usage', 'issuance_key_usage']
  await expect({ region: silent }, ...verdicts)
  await expect({ root: silent }, 'verified', 'verified', 'issuance_key_usage')
})

test('browsers take distribution points that are URIs and nothing else (BR §7.1.2.11.2)', async () => {
  const pointing = (...names: AltName[]) => {
    const point = der.sequence(der.explicit(0, der.explicit(0, ...names.map(generalName))))
    const points = extension(extensionOids.crlDistributionPoints, der.sequence(point), false)
    return leaf(altNames(host), server, signs, points)
  }
  const uri: AltName = ['uri', 'http://example.org/list.crl']
  await expect(pointing(uri), 'verified')
  await expect(pointing(uri, host), 'verified', 'verified', 'browser_distribution_point')
})

test('a certificate names the key of its issuer as that one does, where it is asked to the letter', async () => {
  const keyId = der.sequence(der.implicit(0, new Uint8Array(20).fill(7)))
  const extensions = [
    ...[altNames(host), server, signs],
    extension(extensionOids.subjectKeyId, der.octetString(Uint8Array.of(1))),
    extension(extensionOids.authorityKeyId, keyId),
  ]
  const fault = 'issuer_key_identifier'
  await expect({ leaf: { hasKeyIds: false, extensions } }, 'verified', fault, fault)
})

test('the rules of browsers for purposes, names and keys hold where they are asked for', async () => {
  const { serverAuth, any } = keyPurposeOids
  const names = altNames(host)
  const check = (changes: Changes, fault: string) => expect(changes, 'verified', 'verified', fault)
  await check(leaf(names, signs), 'browser_purpose')
  await check(leaf(names, signs, purposes(serverAuth, any)), 'browser_purpose')
  const usages = der.sequence(der.oid(serverAuth))
  const critical = extension(extensionOids.extendedKeyUsage, usages, true)
  await check(leaf(names, signs, critical), 'browser_purpose')
  await check({ root: { extensions: [...authority(), server] } }, 'browser_purpose')
  await check(leaf(server, signs), 'browser_names')
  await check(leaf(altNames(host, ['email', 'a@example.org']), server, signs), 'browser_names')
  const emphatic = extension(extensionOids.subjectAltNames, der.sequence(generalName(host)), true)
  await check(leaf(emphatic, server, signs), 'browser_names')
  await check({ leaf: { algorithm: 'ed25519', extensions: [names, server, signs] } }, 'browser_key')
})

test('a common name is one of the alternative names to the character, where that is asked for', async () => {
  const address = Uint8Array.of(...[0x20, 1, 0xd, 0xb8], ...new Array<number>(11).fill(0), 1)
  const extensions = [altNames(host, ['ip', Uint8Array.of(10, 0, 0, 1)], ['ip', address]), server]
  const check = (commonName: string, verdict: string) =>
    expect({ leaf: { commonName, extensions }, needsListedCommonName: true }, verdict)
  for (const name of ['www.example.org', '10.0.0.1', '2001:db8::1']) await check(name, 'verified')
  for (const name of ['WWW.example.org', '0x0A000001', '2001:db8:0:0::1', 'example.org'])
    await check(name, 'browser_common_name')
})
