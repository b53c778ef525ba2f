import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexDecode, hexEncode } from '@myelin/base'
import * as fc from 'fast-check'
import { decodeNoisePayload, encodeNoisePayload } from '../src/noise-payload.ts'

test('a payload has the bytes of the specification', () => {
  const payload = {
    identityKey: Uint8Array.of(8, 1),
    identitySignature: new Uint8Array(130).fill(7),
    streamMuxers: ['/yamux/1.0.0'],
  }
  const muxer = hexEncode(new TextEncoder().encode('/yamux/1.0.0'))
  const expected = `0a020801128201${'07'.repeat(130)}220e120c${muxer}`
  assert.equal(hexEncode(encodeNoisePayload(payload)), expected)
  assert.deepEqual(decodeNoisePayload(encodeNoisePayload(payload)), { ok: true, value: payload })
})

test('fields that we do not know are passed over, of any wire type', () => {
  const known = '0a01011201022200'
  // 3: varint 300 · 5: eight bytes · 6: four bytes · 16: two bytes of text
  const unknown = `18ac0229${'00'.repeat(8)}35${'00'.repeat(4)}8201024142`
  const read = decodeNoisePayload(hexDecode(unknown + known) as Uint8Array)
  assert.deepEqual(read.ok && read.value.identityKey, Uint8Array.of(1))
})

test('any bytes are a payload or a fault', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      const read = decodeNoisePayload(bytes)
      return read.ok || ['payload_malformed', 'payload_incomplete'].includes(read.fault)
    }),
  )
})
