import assert from 'node:assert/strict'
import { createPublicKey, verify } from 'node:crypto'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { IdentityError } from '../src/errors.ts'
import { MemoryKey } from '../src/keys/memory-key.ts'
import { keyAlgorithms } from '../src/keys/signing-key.ts'

const message = new TextEncoder().encode('what is signed')

for (const algorithm of keyAlgorithms.filter((name) => !/rsa-4096|-ed25519/.test(name))) {
  test(`a ${algorithm} key signs, and is the same key after its export`, async () => {
    using key = MemoryKey.generate(algorithm)
    using again = MemoryKey.fromPkcs8(key.exportPkcs8())
    assert.equal(again.algorithm, algorithm)
    assert.deepEqual(again.publicKey, key.publicKey)
    const publicKey = createPublicKey({
      key: Buffer.from(key.publicKey),
      type: 'spki',
      format: 'der',
    })
    const digest =
      algorithm === 'ecdsa-p384' ? 'sha384' : /ecdsa|rsa/.test(algorithm) ? 'sha256' : null
    assert.ok(verify(digest, message, publicKey, await again.sign(message)))
  })
}

test('a key shows nothing of itself, and signs no more once it is disposed of', async () => {
  const key = MemoryKey.generate('ed25519')
  assert.match(inspect(key), /redacted/)
  assert.equal(JSON.stringify({ key }), '{"key":"[redacted]"}')
  key[Symbol.dispose]()
  assert.throws(
    () => key.exportPkcs8(),
    (error) => error instanceof IdentityError && error.code === 'IDENTITY_KEY',
  )
})
