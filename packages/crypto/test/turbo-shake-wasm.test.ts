// TurboSHAKE128 in WebAssembly, against RFC 9861 §5 and the JavaScript of @noble/hashes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexEncode } from '@myelin/base'
import { keccakModule, turboShake128 } from '@myelin/crypto/turbo-shake'
import { startModule } from '@myelin/crypto/wasm'
import { turboshake128 } from '@noble/hashes/sha3-addons.js'

const pattern = (length: number) => Uint8Array.from({ length }, (_, at) => at % 251)

test('the empty message has the hash of the RFC', () => {
  assert.equal(
    hexEncode(turboShake128(0x1f, [], 32)),
    '1e415f1c5983aff2169217277d17bb538cd945a397ddec541f1ce41af2c1b74c',
  )
})

test('inputs and outputs around the ends of blocks and windows give the bytes of noble', () => {
  const lengths = [0, 1, 167, 168, 169, 21_503, 21_504, 21_505, 21_672, 21_673, 50_000]
  for (const [at, length] of lengths.entries()) {
    const message = pattern(length)
    const parts = [message.subarray(0, 5), new Uint8Array(0), message.subarray(5)]
    const dkLen = lengths.at(-1 - at) as number
    const expected = turboshake128(message, { D: 1, dkLen: 50_000 }).subarray(0, dkLen)
    assert.equal(hexEncode(turboShake128(1, parts, dkLen)), hexEncode(expected), `${length}`)
  }
})

test('nothing stays in the memory of the module', () => {
  turboShake128(1, [pattern(30_000)], 30_000)
  const module = keccakModule()
  assert.ok(module !== undefined)
  assert.ok(new Uint8Array(module.memory.buffer).every((byte) => byte === 0))
})

test('a module that cannot be compiled is no error', () => {
  assert.equal(
    startModule(() => pattern(8)),
    undefined,
  )
})
