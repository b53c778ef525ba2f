import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { keyAlgorithms, MemoryKey, type SigningKey } from '@myelin/identity'
import {
  attributeOf,
  decodeCertificateRequest,
  decodePem,
  encodeCertificateRequest,
  encodeName,
  extension,
} from '@myelin/identity/x509'
import { runTool, skipWithoutTool, verifies } from '@myelin/testkit'

const subject = encodeName({ commonName: 'lab-7' })
const extensions = [extension.subjectAltNames([{ kind: 'dns', value: 'lab-7.example.org' }])]

for (const algorithm of keyAlgorithms) {
  test(`a request with a ${algorithm} key comes back with its names and key`, {
    tags: /rsa-[34]|slh/.test(algorithm) ? ['slow'] : [],
  }, async () => {
    const key = MemoryKey.generate(algorithm)
    const request = decodeCertificateRequest(
      await encodeCertificateRequest({ subject, extensions }, key),
    )
    assert(request.ok)
    assert.equal(attributeOf(request.value.subject, 'commonName'), 'lab-7')
    assert.deepEqual(request.value.publicKey, key.publicKey)
    assert.equal(request.value.keyAlgorithm, algorithm)
    assert.deepEqual(request.value.subjectAltNames, [{ kind: 'dns', value: 'lab-7.example.org' }])
  })
}

test('a request for the key of another is refused', async () => {
  const [own, other] = [MemoryKey.generate('ed25519'), MemoryKey.generate('ed25519')]
  const claiming: SigningKey = {
    algorithm: 'ed25519',
    publicKey: other.publicKey,
    sign: (message) => own.sign(message),
  }
  const request = await encodeCertificateRequest({ subject }, claiming)
  assert.deepEqual(decodeCertificateRequest(request), { ok: false, fault: 'request_signature' })
})

test('any changed, missing or added byte of a request is refused', async () => {
  const key = MemoryKey.generate('ecdsa-p256')
  const request = await encodeCertificateRequest({ subject, extensions }, key)
  for (let i = 0; i < request.length; i += 1) {
    const changed = request.slice()
    changed[i] = (changed[i] as number) ^ 1
    assert(!decodeCertificateRequest(changed).ok, `byte ${i}`)
    assert(!decodeCertificateRequest(request.subarray(0, i)).ok, `cut at ${i}`)
  }
  const longer = new Uint8Array(request.length + 1)
  longer.set(request)
  assert.deepEqual(decodeCertificateRequest(longer), { ok: false, fault: 'request_malformed' })
  const huge = decodeCertificateRequest(new Uint8Array(100_000))
  assert.deepEqual(huge, { ok: false, fault: 'request_too_large' })
})

test('requests of openssl are read; its short RSA keys are refused', {
  skip: skipWithoutTool('openssl'),
}, async () => {
  verifies('R195')
  const folder = await mkdtemp(join(tmpdir(), 'myelin-request-'))
  const requestOf = async (key: string) => {
    const words = ['req', '-new', '-newkey', ...key.split(' '), '-nodes', '-keyout', 'key.pem']
    const more = ['-out', 'request.pem', '-subj', '/O=Example/CN=lab-7']
    const { code, stderr } = await runTool('openssl', [...words, ...more], { cwd: folder })
    assert.equal(code, 0, stderr)
    const text = await readFile(join(folder, 'request.pem'), 'utf8')
    const blocks = decodePem('CERTIFICATE REQUEST', text)
    assert(blocks.ok)
    return decodeCertificateRequest(blocks.value[0] as Uint8Array)
  }
  try {
    const accepted = await requestOf('ec -pkeyopt ec_paramgen_curve:P-384')
    assert(accepted.ok)
    assert.equal(accepted.value.keyAlgorithm, 'ecdsa-p384')
    assert.equal(attributeOf(accepted.value.subject, 'organization'), 'Example')
    for (const weak of ['rsa:1024', 'ec -pkeyopt ec_paramgen_curve:secp224r1'])
      assert.deepEqual(await requestOf(weak), { ok: false, fault: 'request_key_algorithm' })
  } finally {
    await rm(folder, { recursive: true })
  }
})
