// The verifier of quotes over one of a software TPM: genuine as it stands, and refused with any byte changed.

import assert from 'node:assert/strict'
import { generateKeyPairSync, sign } from 'node:crypto'
import { test } from 'node:test'
import { hexDecode } from '@myelin/base'
import { verifyQuote } from '@myelin/keystore/tpm'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'
import { parseAttest } from '../src/tpm/quote.ts'

const hex = (text: string) => hexDecode(text) as Uint8Array

/** swtpm 0.7.1 and `tpm2 quote` 5.4, over registers 0, 7 and 23; the nonce is 00 01 … 1f. */
const publicKey = hex(
  '3059301306072a8648ce3d020106082a8648ce3d030107034200042afced6c06155d53e549f04ec0eed3317986496b95f524c987bb14c5c862fa48bc0f9bc190df106776db45d46d2d4ea68491a507946e8a7eac7cdc3cb818b2c4',
)
const attest = hex(
  'ff54434780180022000ba1314a56f64b1c686d8fa7def3bd5ee180e1cc7880cd2744098a6b40bd41ed8f0020000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f000000000000054b0fe6d7794c09cddf015474ff28709e1e1500000001000b038100800020451c137033f0ea4b1bd098598c51c54df7a8c2ffa6f6d50970b3f5c2106b1403',
)
const signature = hex(
  '304402207f15cf748fde4a02098327de051be06cc50fb22e10c70e98289df37e636eb154022026fffc0a50fb7a08a08f389811f1756643f0a95092637ba30263961b0b09cf06',
)
/** SHA-256 of 32 zeros and 32 times ab: what `tpm2 pcrextend` left in register 7. */
const measured = hex('debb3e7acfff6dd18d501042273629f0b79cb206bb8c24f59f62ddb80849403b')
const untouched = new Uint8Array(32)
const pcrs = [
  { index: 0, value: untouched },
  { index: 7, value: measured },
  { index: 23, value: untouched },
]
const nonce = Uint8Array.from({ length: 32 }, (_, i) => i)
const quote = { attest, signature, pcrs }

test('the quote of a TPM is genuine, and says what was measured', () => {
  verifies('R188')
  const judged = verifyQuote(quote, { publicKey, nonce, pcrs: [{ index: 7, value: measured }] })
  assert.ok(judged.ok)
  const { clockMs, resetCount, restartCount } = judged.value
  assert.deepEqual([clockMs, resetCount, restartCount], [0x54bn, 0x0fe6d779, 0x4c09cddf])
  assert.deepEqual(judged.value.pcrs, pcrs)
})

test('with any byte changed, or another register shown, it is refused', () => {
  const expected = { publicKey, nonce }
  for (const [i, byte] of attest.entries()) {
    const changed = attest.with(i, byte ^ 1)
    assert.deepEqual(verifyQuote({ ...quote, attest: changed }, expected), {
      ok: false,
      fault: 'quote_signature',
    })
  }
  const shown = [
    [pcrs.slice(1), 'quote_selection'],
    [pcrs.toReversed(), 'quote_selection'],
    [[], 'quote_selection'],
    [pcrs.map((pcr) => ({ ...pcr, value: untouched })), 'quote_digest'],
    [pcrs.map((pcr) => ({ ...pcr, value: untouched.subarray(1) })), 'quote_digest'],
    [Array.from({ length: 25 }, () => pcrs[0]), 'quote_bounds'],
  ] as const
  for (const [other, fault] of shown) {
    const judged = verifyQuote({ ...quote, pcrs: other as typeof pcrs }, expected)
    assert.deepEqual(judged, { ok: false, fault })
  }
})

test('what a key has signed that is no quote, is refused by its form', () => {
  // An attestation key signs no such thing; another key of the same kind would.
  const { publicKey: other, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const spki = new Uint8Array(other.export({ type: 'spki', format: 'der' }))
  const judge = (bytes: Uint8Array) => {
    const signed = new Uint8Array(sign('sha256', bytes, privateKey))
    const judged = verifyQuote(
      { attest: bytes, signature: signed, pcrs },
      { publicKey: spki, nonce },
    )
    return judged.ok ? 'none' : judged.fault
  }
  assert.equal(judge(attest), 'none', 'the control')
  assert.equal(judge(attest.with(0, 0)), 'quote_malformed', 'the magic of the TCG')
  assert.equal(judge(attest.with(5, 0x17)), 'quote_malformed', 'TPM_ST_ATTEST_CERTIFY')
  assert.equal(judge(attest.subarray(0, -1)), 'quote_malformed')
  assert.equal(judge(Uint8Array.from([...attest, 0])), 'quote_malformed')
})

test('no bytes make the parser throw, or believe a length that is not there', async () => {
  const pieces = fc.oneof(
    fc.uint8Array({ maxLength: 300 }),
    fc
      .tuple(fc.nat(attest.length - 1), fc.uint8Array({ maxLength: 8 }), fc.nat(attest.length))
      .map(([at, bytes, end]) => {
        const changed = attest.slice()
        changed.set(bytes.subarray(0, attest.length - at), at)
        return changed.subarray(0, end)
      }),
  )
  await fc.assert(
    fc.property(pieces, (bytes) => {
      const parsed = parseAttest(bytes)
      const held = (parsed?.nonce.length ?? 0) + (parsed?.digest.length ?? 0)
      return held <= bytes.length && (parsed?.selected?.length ?? 0) <= 8 * 255
    }),
    { numRuns: 5000 },
  )
})
