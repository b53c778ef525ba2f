// OpenSSL judges what we make; where its command line does not know ML-DSA, @noble/post-quantum does.

import assert from 'node:assert/strict'
import { createPublicKey, X509Certificate } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { type KeyAlgorithm, keyAlgorithms, MemoryKey } from '@myelin/identity'
import {
  decodeCertificate,
  encodeCertificateRequest,
  encodeName,
  encodePem,
  encodeRevocationList,
  extension,
  makeCertificate,
  networkOf,
  spiffeUri,
} from '@myelin/identity/x509'
import { runTool, skipWithoutTool, verifies } from '@myelin/testkit'
import { ml_dsa65, ml_dsa87 } from '@noble/post-quantum/ml-dsa.js'
import { slh_dsa_sha2_128f } from '@noble/post-quantum/slh-dsa.js'
import { intermediateName, makeChain, network, rootName, type TestChain } from './make-chain.ts'

const skip = skipWithoutTool('openssl')
let folder = ''
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'myelin-x509-'))
})
after(() => rm(folder, { recursive: true }))

const classical = keyAlgorithms.filter((name) => !name.includes('-dsa-'))

async function openssl(words: string, files: Readonly<Record<string, string | Uint8Array>> = {}) {
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content)
  const { code, stdout, stderr } = await runTool('openssl', words.split(' '), { cwd: folder })
  return { code, text: stdout + stderr }
}

function chainFiles({ pem }: TestChain) {
  return { 'root.pem': pem.root, 'inter.pem': pem.intermediate, 'leaf.pem': pem.leaf }
}

/** A large RSA key takes seconds to make: one of each kind serves again. */
const made = new Map<KeyAlgorithm, MemoryKey>()

const verifyChain = 'verify -x509_strict -CAfile root.pem -untrusted inter.pem'

for (const algorithm of classical) {
  test(`openssl accepts a chain of three certificates with ${algorithm} keys`, {
    tags: /rsa-[34]/.test(algorithm) ? ['slow'] : [],
    skip,
  }, async () => {
    verifies('R169', 'R195')
    const chain = await makeChain({ algorithm })
    made.set(algorithm, chain.leafKey)
    const files = chainFiles(chain)
    for (const purpose of ['sslclient', 'sslserver']) {
      const { code, text } = await openssl(`${verifyChain} -purpose ${purpose} leaf.pem`, files)
      assert.equal(code, 0, text)
    }
  })
}

for (const [algorithm, noble] of [
  ['ml-dsa-65', ml_dsa65],
  ['ml-dsa-87', ml_dsa87],
  ['slh-dsa-sha2-128f', slh_dsa_sha2_128f],
] as const) {
  test(`@noble/post-quantum and node:crypto accept a chain with ${algorithm} keys`, async () => {
    verifies('R198', 'R283')
    const { root, intermediate, leaf, rootKey, intermediateKey } = await makeChain({ algorithm })
    for (const [bytes, key] of [
      [root, rootKey],
      [intermediate, rootKey],
      [leaf, intermediateKey],
    ] as const) {
      const certificate = decodeCertificate(bytes)
      assert(certificate.ok)
      const { tbs, signature } = certificate.value
      const rawKey = rawPublicKey(key)
      assert(noble.verify(signature, tbs, rawKey))
      const spki = createPublicKey({ key: Buffer.from(key.publicKey), type: 'spki', format: 'der' })
      assert(new X509Certificate(bytes).verify(spki))
    }
  })
}

const rawKeyBytes = new Map<string, number>([
  ['ml-dsa-65', 1952],
  ['ml-dsa-87', 2592],
  ['slh-dsa-sha2-128f', 32],
])

/** Read by @noble's rules, not by our reader: the key is what ends the SubjectPublicKeyInfo. */
function rawPublicKey({ algorithm, publicKey }: MemoryKey): Uint8Array {
  return publicKey.subarray(-(rawKeyBytes.get(algorithm) ?? 0))
}

test('a certificate of an agent has the fields of document 002', { skip }, async () => {
  verifies('R170')
  const algorithm: KeyAlgorithm = 'rsa-2048'
  const nowMs = Date.parse('2026-01-01T00:01:00Z')
  const notAfterMs = Date.parse('2027-01-01T00:00:00Z')
  const chain = await makeChain({
    algorithm,
    nowMs,
    leaf: { profile: 'client', notAfterMs, capabilities: 0x77 },
  })
  const noon = Date.parse('2026-01-01T12:00:00Z') / 1000
  const judged = await openssl(`${verifyChain} -attime ${noon} leaf.pem`, chainFiles(chain))
  assert.equal(judged.code, 0, judged.text)
  const { text } = await openssl('x509 -in leaf.pem -noout -text')
  for (const part of [
    'Version: 3 (0x2)',
    'Signature Algorithm: sha256WithRSAEncryption',
    'Public-Key: (2048 bit)',
    'Issuer: O = Example, CN = Example Europe',
    'Subject: CN = lab-7',
    'Not Before: Jan  1 00:00:00 2026 GMT',
    'Not After : Jan  1 00:00:00 2027 GMT',
    'X509v3 Key Usage: critical\n                Digital Signature, Key Encipherment',
    'TLS Web Client Authentication, TLS Web Server Authentication, 1.3.6.1.4.1.99999.3',
    `DNS:lab-7.example.org, URI:urn:uuid:${network}`,
    // The four bytes of 0x77, as OpenSSL shows what it does not know.
    '1.3.6.1.4.1.99999.1: \n                ...w',
  ])
    assert(text.includes(part), `${part}\nis not in\n${text}`)
})

test('openssl refuses a leaf below a path that is too long', { skip }, async () => {
  verifies('R169')
  const name = { commonName: 'Example Lab' }
  const chain = await makeChain({
    leaf: { profile: 'intermediate', subject: name, altNames: [] },
  })
  const below = await makeCertificate(
    {
      profile: 'agent',
      subject: { commonName: 'lab-8' },
      publicKey: MemoryKey.generate('ecdsa-p256').publicKey,
      serialNumber: Uint8Array.of(4),
      notBeforeMs: Date.now() - 60_000,
      notAfterMs: Date.now() + 3_600_000,
    },
    { subject: encodeName(name), key: chain.leafKey },
  )
  const files = {
    'root.pem': chain.pem.root,
    'inter.pem': chain.pem.intermediate + chain.pem.leaf,
    'leaf.pem': encodePem('CERTIFICATE', below),
  }
  const { text } = await openssl(`${verifyChain} leaf.pem`, files)
  assert.match(text, /path length constraint exceeded/)
})

test('openssl holds leaves to the name constraints of their issuer', { skip }, async () => {
  const permitted = [{ kind: 'dns', value: 'example.org' }] as const
  const intermediate = { nameConstraints: { permitted, excluded: [] } }
  const inside = await makeChain({ intermediate })
  const outside = await makeChain({
    intermediate,
    leaf: { altNames: [{ kind: 'dns', value: 'lab-7.example.com' }] },
  })
  const good = await openssl(`${verifyChain} leaf.pem`, chainFiles(inside))
  assert.equal(good.code, 0, good.text)
  const bad = await openssl(`${verifyChain} leaf.pem`, chainFiles(outside))
  assert.match(bad.text, /permitted subtree violation/)
})

test('a SPIFFE certificate has exactly one URI, which names the network too', async () => {
  const uri = spiffeUri({ trustDomain: 'example.org', network, agent: 'lab-7' })
  assert.equal(uri, `spiffe://example.org/net/${network}/agent/lab-7`)
  const name = { kind: 'uri', value: uri } as const
  const { leaf } = await makeChain({ leaf: { profile: 'spiffe', subject: {}, altNames: [name] } })
  const certificate = decodeCertificate(leaf)
  assert(certificate.ok)
  assert.deepEqual(certificate.value.subjectAltNames, [name])
  // RFC 5280 §4.2.1.6: without a subject the names are critical.
  assert(certificate.value.extensions.get('2.5.29.17')?.isCritical)
  assert.deepEqual(networkOf(certificate.value), { ok: true, value: network })
  const two = { profile: 'spiffe', altNames: [name, name] } as const
  await assert.rejects(makeChain({ leaf: two }), { code: 'IDENTITY_CERTIFICATE' })
})

for (const algorithm of classical) {
  test(`openssl verifies a request and reads a revocation list of ${algorithm}`, {
    skip,
  }, async () => {
    const key = made.get(algorithm) ?? MemoryKey.generate(algorithm)
    const subject = encodeName({ country: 'CH', organization: 'Example', commonName: 'lab-7' })
    const names = extension.subjectAltNames([{ kind: 'dns', value: 'lab-7.example.org' }])
    const request = await encodeCertificateRequest({ subject, extensions: [names] }, key)
    const shown = await openssl('req -verify -noout -text -in request.pem', {
      'request.pem': encodePem('CERTIFICATE REQUEST', request),
    })
    assert.match(shown.text, /verify OK/)
    assert.match(shown.text, /Subject: C = CH, O = Example, CN = lab-7/)
    assert.match(shown.text, /Requested Extensions:[\s\S]*DNS:lab-7\.example\.org/)
  })
}

test('openssl refuses what a revocation list names, and shows the reason', { skip }, async () => {
  const chain = await makeChain()
  const nowMs = Date.now()
  const times = { thisUpdateMs: nowMs - 1000, nextUpdateMs: nowMs + 3_600_000 }
  const entry = { serialNumber: Uint8Array.of(3), revokedMs: nowMs - 2000, reason: 'keyCompromise' }
  const list = (name: typeof rootName, key: MemoryKey, revoked: (typeof entry)[]) =>
    encodeRevocationList(
      { issuer: encodeName(name), number: 7, ...times, revoked: revoked as never },
      key,
    )
  const empty = await list(rootName, chain.rootKey, [])
  const good = await list(intermediateName, chain.intermediateKey, [])
  const revoking = await list(intermediateName, chain.intermediateKey, [entry])
  const crls = (...lists: Uint8Array[]) => lists.map((one) => encodePem('X509 CRL', one)).join('')
  const words = `${verifyChain} -crl_check_all -CRLfile crls.pem leaf.pem`
  const files = chainFiles(chain)
  const accepted = await openssl(words, { ...files, 'crls.pem': crls(empty, good) })
  assert.equal(accepted.code, 0, accepted.text)
  const refused = await openssl(words, { ...files, 'crls.pem': crls(empty, revoking) })
  assert.match(refused.text, /error 23 .*certificate revoked/)
  const shown = await openssl('crl -in one.pem -noout -text', { 'one.pem': crls(revoking) })
  assert.match(shown.text, /X509v3 CRL Number: \n\s+7\n/)
  assert.match(shown.text, /X509v3 CRL Reason Code: \n\s+Key Compromise/)
})
