import assert from 'node:assert/strict'
import { test } from 'node:test'
import { equalBytes, hexDecode, utf8Encode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import {
  addConfidentiality,
  addIntegrity,
  type Bundle,
  checkIntegrity,
  createBundle,
  encodeBundle,
  fragmentBundle,
  payloadOf,
  reassembleBundle,
  removeConfidentiality,
  unwrapKey,
  wrapKey,
} from '../src/index.ts'

const source = 'dtn://rover/'
const key = new Uint8Array(32).fill(9)
const bundle = createBundle({
  source: 'dtn://rover/mail',
  destination: 'dtn://gate/mail',
  created: { timeMs: 850_000_000_000, sequence: 3 },
  lifetimeMs: 60_000,
  extensions: { ageMs: 3 },
  payload: utf8Encode('all well'.repeat(100)),
})

test('a changed, moved or renamed block is seen, and a wrong key', () => {
  const signed = addIntegrity(bundle, { source, key })
  const proved = checkIntegrity(signed, () => key)
  assert.deepEqual(proved, {
    ok: true,
    value: new Map([
      [0, source],
      [1, source],
    ]),
  })
  const payload = payloadOf(signed)
  const changes: readonly Bundle[] = [
    { ...signed, primary: { ...signed.primary, lifetimeMs: 60_001 } },
    { ...signed, blocks: signed.blocks.with(-1, { ...payload, data: payload.data.toReversed() }) },
    { ...signed, blocks: signed.blocks.with(-1, { ...payload, flags: 1 }) },
  ]
  for (const changed of changes) {
    assert.deepEqual(
      checkIntegrity(changed, () => key),
      { ok: false, fault: 'security_mismatch' },
    )
  }
  const strange = checkIntegrity(signed, () => undefined)
  assert.deepEqual(strange, { ok: false, fault: 'security_key' })
  assert.throws(() => addIntegrity(signed, { source, key, targets: [3] }), { code: 'DTN_SECURITY' })
})

test('what is encrypted opens with the key alone, and has a vector of its own', () => {
  const signed = addIntegrity(bundle, { source, key })
  const encrypt = (from: Bundle, target: number) =>
    addConfidentiality(from, { source, key, random: systemRandom, target })
  const number = signed.blocks.find(({ type }) => type === 11)?.number ?? 0
  const hidden = encrypt(encrypt(signed, 1), number)
  const opened = removeConfidentiality(hidden, () => key)
  assert.ok(opened.ok)
  assert.ok(equalBytes(encodeBundle(opened.value), encodeBundle(signed)))
  // What is encrypted is not read as an integrity block.
  assert.deepEqual(
    checkIntegrity(hidden, () => key),
    { ok: true, value: new Map() },
  )
  const wrong = removeConfidentiality(hidden, () => new Uint8Array(32))
  assert.deepEqual(wrong, { ok: false, fault: 'security_mismatch' })
  assert.throws(() => encrypt(hidden, 1), { code: 'DTN_SECURITY' })
})

test('protection holds through fragmentation', () => {
  const signed = addIntegrity(bundle, { source, key })
  const whole = reassembleBundle(fragmentBundle(signed, 500))
  assert.ok(whole.ok)
  assert.ok(checkIntegrity(whole.value, () => key).ok)
})

test('keys are wrapped as RFC 3394 §4.6 shows, and a changed wrap does not open', () => {
  const hex = (text: string) => hexDecode(text) ?? new Uint8Array()
  const wrapping = hex('000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f')
  const data = hex('00112233445566778899aabbccddeeff000102030405060708090a0b0c0d0e0f')
  const wrapped = wrapKey(wrapping, data)
  const expected =
    '28c9f404c4b810f4cbccb35cfb87f8263f5786e2d80ed326cbc7f0e71a99f43bfb988b9b7a02dd21'
  assert.ok(equalBytes(wrapped, hex(expected)))
  assert.deepEqual(unwrapKey(wrapping, wrapped), data)
  assert.equal(unwrapKey(wrapping, wrapped.toReversed()), undefined)
})
