// TurboSHAKE128 against the test vectors of RFC 9861 §5.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexEncode } from '@myelin/base'
import { TurboShake128 } from '@myelin/crypto/turbo-shake'

test('the output is that of the RFC, also if it is read in parts', () => {
  const empty = new TurboShake128(0x1f)
  assert.equal(hexEncode(empty.read(16)), '1e415f1c5983aff2169217277d17bb53')
  assert.equal(hexEncode(empty.read(16)), '8cd945a397ddec541f1ce41af2c1b74c')
  assert.equal(
    hexEncode(new TurboShake128(0x1f).update(Uint8Array.of(0)).read(32)),
    '55cedd6f60af7bb29a4042ae832ef3f58db7299f893ebb9247247d856958daa9',
  )
})
