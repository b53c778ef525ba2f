import assert from 'node:assert/strict'
import { createDecipheriv } from 'node:crypto'
import { test } from 'node:test'
import { aes256Gcm, chacha20Poly1305, sealApart } from '@myelin/crypto'
import { SeededRandom } from '@myelin/testkit'

test('node:crypto opens short and long messages that were sealed apart from their tags', () => {
  const random = new SeededRandom('apart')
  const bytes = (length: number) => random.fill(new Uint8Array(length))
  for (const aead of [aes256Gcm, chacha20Poly1305])
    for (const length of [0, 100, 100_000]) {
      const [key, nonce, ad, plaintext] = [bytes(32), bytes(12), bytes(9), bytes(length)]
      const [ciphertext, tag] = sealApart(aead, key, nonce, plaintext, ad)
      const decipher = createDecipheriv(aead.name as 'aes-256-gcm', key, nonce)
      decipher.setAuthTag(tag).setAAD(ad)
      assert.ok(Buffer.concat([decipher.update(ciphertext), decipher.final()]).equals(plaintext))
    }
})
