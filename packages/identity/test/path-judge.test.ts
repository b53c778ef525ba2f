// `openssl verify` judges the same paths as the verifier: two implementations that must agree. And the verifier judges
// what openssl and @noble/post-quantum sign.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import {
  type AltName,
  altNames,
  authority,
  day,
  extension,
  generalName,
  type Holder,
  make,
  now,
  usage,
} from '@myelin/fixtures/certificates/certificate-maker'
import { runTool, skipWithoutTool, verifies } from '@myelin/testkit'
import { ml_dsa44, ml_dsa65, ml_dsa87 } from '@noble/post-quantum/ml-dsa.js'
import { slh_dsa_sha2_128f } from '@noble/post-quantum/slh-dsa.js'
import { der } from '../src/der/der-writer.ts'
import { extensionOids } from '../src/der/oids.ts'
import { encodePem } from '../src/der/pem.ts'
import type { SigningKey } from '../src/keys/signing-key.ts'
import { encodeRevocationList } from '../src/x509/issuing/revocation-list-encoder.ts'
import { signatureIdentifier } from '../src/x509/issuing/signature-encoder.ts'
import { CertificateVerifier } from '../src/x509/path/certificate-verifier.ts'

const skip = skipWithoutTool('openssl')
let folder = ''
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'myelin-paths-'))
})
after(() => rm(folder, { recursive: true }))

interface Path {
  readonly anchor: Holder
  /** Leaf first. */
  readonly chain: readonly Holder[]
  readonly lists?: readonly Uint8Array[]
}

async function openssl({ anchor, chain, lists = [] }: Path): Promise<boolean> {
  const pem = (holders: readonly Holder[]) =>
    holders.map(({ certificate }) => encodePem('CERTIFICATE', certificate.encoded)).join('')
  await writeFile(join(folder, 'anchor.pem'), pem([anchor]))
  await writeFile(join(folder, 'leaf.pem'), pem(chain.slice(0, 1)))
  await writeFile(join(folder, 'others.pem'), pem(chain.slice(1)))
  await writeFile(
    join(folder, 'lists.pem'),
    lists.map((der) => encodePem('X509 CRL', der)).join(''),
  )
  const words = [
    'verify -x509_strict -CAfile anchor.pem -attime',
    `${now / 1000}`,
    chain.length > 1 ? '-untrusted others.pem' : '',
    lists.length > 0 ? '-crl_check_all -CRLfile lists.pem' : '',
    'leaf.pem',
  ]
  const run = await runTool('openssl', words.join(' ').split(/ +/), { cwd: folder })
  return run.code === 0
}

function myelin({ anchor, chain, lists = [] }: Path): string {
  const verifier = new CertificateVerifier({
    clock: { wallMs: () => now },
    anchors: [anchor.certificate.encoded],
    policy: { profile: 'plain' },
    revocation: lists.length > 0 ? 'hard' : 'off',
  })
  for (const list of lists) verifier.updateCrl(list)
  const encoded = chain.map(({ certificate }) => certificate.encoded)
  const result = verifier.verify(encoded, { purpose: 'any' })
  return result.ok ? 'verified' : result.fault
}

/** Both say the same, and we for the right reason. */
async function agree(path: Path, expected: string): Promise<void> {
  assert.equal(myelin(path), expected)
  assert.equal(await openssl(path), expected === 'verified', `openssl of ${expected}`)
}

function constraints(permitted: readonly AltName[], excluded: readonly AltName[]): Uint8Array {
  const subtrees = (number: number, names: readonly AltName[]) =>
    names.length === 0
      ? []
      : [der.explicit(number, ...names.map((name) => der.sequence(generalName(name))))]
  const value = der.sequence(...subtrees(0, permitted), ...subtrees(1, excluded))
  return extension(extensionOids.nameConstraints, value, true)
}

test('openssl verify agrees on paths, their lengths and their times', { skip }, async () => {
  verifies('R169')
  const root = await make({ commonName: 'root', extensions: authority(1) })
  const region = await make({ commonName: 'region', issuer: root, extensions: authority() })
  const ward = await make({ commonName: 'ward', issuer: region, extensions: authority() })
  const leaf = await make({ commonName: 'leaf', issuer: region })
  await agree({ anchor: root, chain: [leaf, region] }, 'verified')
  await agree({ anchor: root, chain: [leaf] }, 'issuer_unknown')
  const deep = await make({ commonName: 'deep', issuer: ward })
  await agree({ anchor: root, chain: [deep, region, ward] }, 'path_length')
  const late = await make({ commonName: 'late', issuer: region, notAfterMs: now - 1000 })
  await agree({ anchor: root, chain: [late, region] }, 'certificate_expired')
  const child = await make({ commonName: 'child', issuer: leaf })
  await agree({ anchor: root, chain: [child, leaf, region] }, 'issuer_not_authority')
  const clerk = await make({
    commonName: 'clerk',
    issuer: root,
    extensions: [authority()[0] as Uint8Array, usage('cRLSign')],
  })
  const signed = await make({ commonName: 'signed', issuer: clerk })
  await agree({ anchor: root, chain: [signed, clerk] }, 'issuer_not_authority')
})

test('openssl verify agrees on name constraints', { skip }, async () => {
  const root = await make({ commonName: 'root', extensions: authority() })
  const check = async (
    permitted: readonly AltName[],
    excluded: readonly AltName[],
    name: AltName,
    expected: string,
  ) => {
    const limits = [...authority(), constraints(permitted, excluded)]
    const region = await make({ commonName: 'region', issuer: root, extensions: limits })
    const leaf = await make({ commonName: 'leaf', issuer: region, extensions: [altNames(name)] })
    await agree({ anchor: root, chain: [leaf, region] }, expected)
  }
  const refused = 'name_not_permitted'
  await check([['dns', 'example.org']], [], ['dns', 'a.example.org'], 'verified')
  await check([['dns', 'example.org']], [], ['dns', 'aexample.org'], refused)
  await check([], [['dns', 'example.org']], ['dns', 'a.example.org'], refused)
  await check([['uri', 'example.org']], [], ['uri', 'spiffe://example.org/a'], 'verified')
  await check([['uri', 'example.org']], [], ['uri', 'spiffe://a.example.org/a'], refused)
  await check([['uri', '.example.org']], [], ['uri', 'spiffe://a.example.org/a'], 'verified')
  await check([['email', 'example.org']], [], ['email', 'a@example.org'], 'verified')
  await check([['email', 'example.org']], [], ['email', 'a@b.example.org'], refused)
  const net = Uint8Array.of(10, 1, 0, 0, 255, 255, 0, 0)
  await check([['ip', net]], [], ['ip', Uint8Array.of(10, 1, 2, 3)], 'verified')
  await check([['ip', net]], [], ['ip', Uint8Array.of(10, 2, 2, 3)], refused)
  await check([['dns', 'example.org']], [], ['ip', Uint8Array.of(10, 2, 2, 3)], 'verified')
})

test('openssl verify agrees on revocation lists', { skip }, async () => {
  verifies('R176')
  const root = await make({ commonName: 'root', extensions: authority() })
  const region = await make({ commonName: 'region', issuer: root, extensions: authority() })
  const leaf = await make({ commonName: 'leaf', issuer: region })
  const list = (issuer: Holder, revoked: readonly Holder[], nextUpdateMs = now + day) =>
    encodeRevocationList(
      {
        issuer: issuer.name,
        number: 1,
        thisUpdateMs: now - day,
        nextUpdateMs,
        revoked: revoked.map(({ certificate: { serialNumber } }) => ({
          serialNumber,
          revokedMs: now - day,
          reason: 'superseded',
        })),
      },
      issuer.key,
    )
  const check = async (lists: readonly Uint8Array[], expected: string) =>
    agree({ anchor: root, chain: [leaf, region], lists }, expected)
  const [ofRoot, ofRegion] = [await list(root, []), await list(region, [])]
  await check([ofRoot, ofRegion], 'verified')
  await check([ofRoot, await list(region, [leaf])], 'certificate_revoked')
  await check([await list(root, [region]), ofRegion], 'certificate_revoked')
  await check([ofRoot], 'revocation_unknown')
  await check([ofRoot, await list(region, [], now - 2000)], 'revocation_unknown')
  await check([ofRoot, await list({ ...region, key: leaf.key }, [])], 'revocation_unknown')
})

for (const [name, key, options] of [
  ['RSA-PSS', 'rsa_keygen_bits:2048', '-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:32'],
  ['P-521 with SHA-512', 'ec_paramgen_curve:P-521', '-sha512'],
] as const) {
  test(`a certificate that openssl signs with ${name} is verified`, { skip }, async () => {
    const type = key.startsWith('rsa') ? 'RSA' : 'EC'
    const run = async (words: string) => {
      const { code, stderr } = await runTool('openssl', words.split(' '), { cwd: folder })
      assert.equal(code, 0, stderr)
    }
    await run(`genpkey -algorithm ${type} -pkeyopt ${key} -out key.pem`)
    await run(
      `req -x509 -new -key key.pem -subj /CN=root -days 2 ${options} -outform DER -out r.der`,
    )
    const encoded = new Uint8Array(await readFile(join(folder, 'r.der')))
    const verify = (leaf: Uint8Array) =>
      new CertificateVerifier({
        clock: { wallMs: () => Date.now() + 1000 },
        anchors: [encoded],
        policy: { profile: 'plain' },
      }).verify([leaf], { purpose: 'any' })
    // It signed itself, so its own signature is checked with its own key.
    assert.ok(verify(encoded).ok)
    const forged = encoded.slice()
    forged[forged.length - 1] = (forged[forged.length - 1] as number) ^ 1
    assert.deepEqual(verify(forged), { ok: false, fault: 'signature_invalid' })
  })
}

for (const [algorithm, noble] of [
  ['ml-dsa-44', ml_dsa44],
  ['ml-dsa-65', ml_dsa65],
  ['ml-dsa-87', ml_dsa87],
  ['slh-dsa-sha2-128f', slh_dsa_sha2_128f],
] as const) {
  test(`a chain that @noble/post-quantum signs with ${algorithm} is verified`, async () => {
    verifies('R198')
    const { publicKey, secretKey } = noble.keygen()
    const key: SigningKey = {
      algorithm,
      publicKey: der.sequence(signatureIdentifier(algorithm), der.bitString(publicKey)),
      sign: async (message) => noble.sign(message, secretKey),
    }
    const anchor = await make({ commonName: 'root', key, extensions: authority() })
    const leaf = await make({ commonName: 'leaf', issuer: anchor })
    assert.equal(myelin({ anchor, chain: [leaf] }), 'verified')
  })
}
