// All agents refuse what is true only with the cofactor, whatever verifies for them
// (design/decisions/0004).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { genuine, message, needsCofactor } from '@myelin/fixtures/keys/cofactor-signature'
import { ed25519 } from '@noble/curves/ed25519.js'
import { verifyEd25519, verifyEd25519Apart } from '../src/index.ts'

test('a signature that needs the cofactor is refused, here and in another thread', async () => {
  assert.equal(verifyEd25519(genuine.publicKey, message, genuine.signature), true)
  const { publicKey, signature } = needsCofactor
  assert.equal(ed25519.verify(signature, message, publicKey, { zip215: false }), true)
  assert.equal(verifyEd25519(publicKey, message, signature), false)
  assert.equal(await verifyEd25519Apart(publicKey, message, signature), false)
})
