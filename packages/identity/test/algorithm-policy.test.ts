import assert from 'node:assert/strict'
import { createPrivateKey, generateKeyPairSync, type KeyObject, sign } from 'node:crypto'
import { test } from 'node:test'
import { hexDecode, hexEncode } from '@myelin/base'
import { authority, type Holder, make, now } from '@myelin/fixtures/certificates/certificate-maker'
import { verifies } from '@myelin/testkit'
import { der } from '../src/der/der-writer.ts'
import { MemoryKey } from '../src/keys/memory-key.ts'
import type { KeyAlgorithm, SigningKey } from '../src/keys/signing-key.ts'
import {
  type AlgorithmPolicy,
  legacyAlgorithms,
  modernAlgorithms,
} from '../src/x509/certificate/algorithm-policy.ts'
import { checkPublicKey } from '../src/x509/certificate/signature-check.ts'
import { CertificateVerifier } from '../src/x509/path/certificate-verifier.ts'

/** Keys that no provider of ours makes. */
function oddKey(
  algorithm: KeyAlgorithm,
  { publicKey, privateKey }: Record<'publicKey' | 'privateKey', KeyObject>,
): SigningKey {
  return {
    algorithm,
    publicKey: new Uint8Array(publicKey.export({ type: 'spki', format: 'der' })),
    sign: async (message) => new Uint8Array(sign('sha256', message, privateKey)),
  }
}

function outcome(anchor: Holder, leaf: Uint8Array, algorithms?: AlgorithmPolicy): string {
  const verifier = new CertificateVerifier({
    clock: { wallMs: () => now },
    anchors: [anchor.certificate.encoded],
    policy: { profile: 'plain', ...(algorithms === undefined ? {} : { algorithms }) },
  })
  const result = verifier.verify([leaf], { purpose: 'any' })
  return result.ok ? 'verified' : result.fault
}

test('keys below 2,048 bits of RSA and P-256 are refused, in leaf and anchor alike', async () => {
  verifies('R195')
  const root = await make({ commonName: 'root', extensions: authority() })
  const short = oddKey('rsa-2048', generateKeyPairSync('rsa', { modulusLength: 1024 }))
  const small = oddKey('ecdsa-p256', generateKeyPairSync('ec', { namedCurve: 'secp224r1' }))
  const foreign = oddKey('ecdsa-p256', generateKeyPairSync('ec', { namedCurve: 'secp256k1' }))
  for (const [key, fault] of [
    [short, 'key_too_weak'],
    [small, 'key_too_weak'],
    [foreign, 'key_unsupported'],
  ] as const) {
    const leaf = await make({ commonName: 'leaf', issuer: root, key })
    assert.equal(outcome(root, leaf.certificate.encoded), fault)
    const anchor = await make({ commonName: 'weak root', key, extensions: authority() })
    const below = await make({ commonName: 'leaf', issuer: anchor })
    assert.equal(outcome(anchor, below.certificate.encoded), fault)
  }
  const old = await make({ commonName: 'leaf', issuer: root, key: short })
  assert.equal(outcome(root, old.certificate.encoded, legacyAlgorithms), 'verified')
})

test('a signature over SHA-1 is refused, genuine or not', async () => {
  verifies('R195')
  const key = MemoryKey.generate('rsa-2048')
  const root = await make({ commonName: 'root', key, extensions: authority() })
  const { certificate } = await make({ commonName: 'leaf', issuer: root })
  // sha256WithRSAEncryption becomes sha1WithRSAEncryption (RFC 4055 §5, RFC 3279 §2.2.1).
  const [from, to] = ['2a864886f70d01010b', '2a864886f70d010105']
  const changed = (bytes: Uint8Array) => hexDecode(hexEncode(bytes).replace(from, to)) as Uint8Array
  const tbs = changed(certificate.tbs)
  const secret = createPrivateKey({
    key: Buffer.from(key.exportPkcs8()),
    type: 'pkcs8',
    format: 'der',
  })
  const signature = der.bitString(new Uint8Array(sign('sha1', tbs, secret)))
  const leaf = der.sequence(tbs, changed(certificate.signatureAlgorithm.encoded), signature)
  assert.equal(outcome(root, leaf, legacyAlgorithms), 'verified')
  assert.equal(outcome(root, leaf), 'signature_too_weak')
})

test('RSA keys that would take long to calculate with are not used', () => {
  const keyOf = (bits: number, exponent: Uint8Array) => {
    const modulus = new Uint8Array(bits / 8).fill(0xa5)
    const identifier = der.sequence(der.oid('1.2.840.113549.1.1.1'), der.null())
    const key = der.sequence(der.integer(modulus), der.integer(exponent))
    return { publicKey: der.sequence(identifier, der.bitString(key)) }
  }
  const outcomeOf = (bits: number, exponent: Uint8Array) => {
    const result = checkPublicKey(keyOf(bits, exponent), modernAlgorithms)
    return result.ok ? 'used' : result.fault
  }
  const usual = Uint8Array.of(1, 0, 1)
  assert.equal(outcomeOf(8192, usual), 'used')
  assert.equal(outcomeOf(16_384, usual), 'key_unsupported')
  assert.equal(outcomeOf(2048, new Uint8Array(200).fill(0x55)), 'key_unsupported')
})
