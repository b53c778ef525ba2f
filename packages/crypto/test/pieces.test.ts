// Keystreams and hashes that are made in pieces, beside node:crypto in one piece.

import assert from 'node:assert/strict'
import { createCipheriv } from 'node:crypto'
import { test } from 'node:test'
import { fillAesKeystream, Sha256Prefix, sha256 } from '@myelin/crypto'

test('a keystream goes on from any block, and overwrites nothing beside its bytes', () => {
  const key = Uint8Array.from({ length: 32 }, (_, at) => at)
  const whole = createCipheriv('aes-256-ctr', key, new Uint8Array(16)).update(new Uint8Array(5_000))
  for (const length of [0, 1, 16, 77]) {
    const bytes = new Uint8Array(length + 2).fill(9)
    fillAesKeystream(key, 255, bytes.subarray(1, -1))
    assert.deepEqual([...bytes], [9, ...whole.subarray(16 * 255, 16 * 255 + length), 9])
  }
})

test('a prefix is hashed once for several ends', () => {
  const bytes = Uint8Array.from({ length: 200 }, (_, at) => at)
  const prefix = new Sha256Prefix().add(bytes.subarray(0, 70)).add(bytes.subarray(70))
  for (const end of [Uint8Array.of(1), new Uint8Array()])
    assert.deepEqual(prefix.digest(end), sha256(bytes, end))
})
