// ChaCha20 without a tag, compared with node:crypto.

import assert from 'node:assert/strict'
import { createCipheriv, randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { addChaCha20 } from '@myelin/crypto'

test('it adds the keystream from block 1 on, at any length, and touches nothing else', () => {
  for (const length of [0, 1, 63, 64, 65, 1560, 4095, 4096, 4097, 70_000]) {
    const [key, nonce, memory] = [randomBytes(32), randomBytes(12), randomBytes(length + 2)]
    const cipher = createCipheriv(
      'chacha20',
      key,
      Buffer.concat([Uint8Array.of(1, 0, 0, 0), nonce]),
    )
    const parts = [
      memory.subarray(0, 1),
      cipher.update(memory.subarray(1, -1)),
      memory.subarray(-1),
    ]
    const expected = Buffer.concat(parts)
    addChaCha20(key, nonce, memory.subarray(1, -1))
    assert.ok(memory.equals(expected), `${length} bytes`)
  }
})

test('keys and nonces of other lengths are refused', () => {
  const bytes = (length: number) => new Uint8Array(length)
  assert.throws(() => addChaCha20(bytes(33), bytes(12), bytes(1)), /key/)
  assert.throws(() => addChaCha20(bytes(32), bytes(16), bytes(1)), /nonce/)
})
