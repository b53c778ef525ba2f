// Keys and certificates with ML-DSA-65 and Ed25519 together.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { concatBytes, utf8Encode } from '@myelin/base'
import { memoryStore, systemRandom as random } from '@myelin/base/system'
import { fileKeys, MemoryKey } from '@myelin/identity'
import { CertificateVerifier, decodeCertificate, decodePemChain } from '@myelin/identity/x509'
import { verifies } from '@myelin/testkit'
import { ml_dsa65 } from '@noble/post-quantum/ml-dsa.js'
import { publicKeyFrom } from '../src/keys/public-key.ts'
import { makeChain } from './make-chain.ts'

verifies('R198')

const algorithm = 'ml-dsa-65-ed25519'
const message = utf8Encode('what is signed')

test('a signature of Bouncy Castle is valid, and neither of its parts is enough', async () => {
  const pem = await readFile(new URL('./hybrid-certificate.pem', import.meta.url), 'utf8')
  const chain = decodePemChain(pem)
  const certificate = chain.ok ? decodeCertificate(chain.value[0] as Uint8Array) : chain
  assert.ok(certificate.ok)
  const { tbs, signature, publicKey } = certificate.value
  const key = publicKeyFrom(publicKey)
  assert.equal(key?.algorithm, algorithm)
  assert.ok(key.isSignature(signature, tbs))
  const flipped = (at: number) => signature.map((byte, index) => (index === at ? byte ^ 1 : byte))
  const parts = [signature.subarray(0, -64), signature.subarray(-64)]
  for (const wrong of [flipped(100), flipped(signature.length - 40), ...parts])
    assert.equal(key.isSignature(wrong, tbs), false)
  assert.equal(key.isSignature(signature, message), false)
})

test('the lattice part follows from its seed, and @noble/post-quantum accepts it', async () => {
  using key = MemoryKey.generate(algorithm)
  const { publicKey } = ml_dsa65.keygen(key.exportPkcs8().subarray(-64, -32))
  assert.deepEqual(key.publicKey.slice(-1_984, -32), publicKey)
  const context = utf8Encode('COMPSIG-MLDSA65-Ed25519-SHA512')
  const start = [utf8Encode('CompositeAlgorithmSignatures2025'), context, Uint8Array.of(0)]
  const signature = (await key.sign(message)).subarray(0, -64)
  const signed = concatBytes(...start, createHash('sha512').update(message).digest())
  assert.ok(ml_dsa65.verify(signature, signed, publicKey, { context }))
})

test('a key is the same after a file and after PEM', async () => {
  await using keys = fileKeys({ store: memoryStore(), passphrase: undefined, random })
  const { publicKey } = await keys.generate('root', algorithm)
  const signature = await (await keys.open('root'))?.sign(message)
  assert.ok(signature && publicKeyFrom(publicKey)?.isSignature(signature, message))
  using key = MemoryKey.generate(algorithm)
  assert.deepEqual(MemoryKey.fromPem(key.exportPem()).publicKey, key.publicKey)
})

test('a chain is verified, unless a part of a signature is wrong', async () => {
  const { root, intermediate, leaf } = await makeChain({ algorithm })
  const clock = { wallMs: () => Date.now() }
  const verifier = new CertificateVerifier({
    clock,
    anchors: [root],
    policy: { profile: 'plain' },
    revocation: 'off',
  })
  const judge = (first: Uint8Array) => {
    const result = verifier.verify([first, intermediate], { purpose: 'any' })
    return result.ok || result.fault
  }
  assert.equal(judge(leaf), true)
  for (const at of [-40, -1_000])
    assert.equal(judge(leaf.with(at, (leaf.at(at) as number) ^ 1)), 'signature_invalid')
})
