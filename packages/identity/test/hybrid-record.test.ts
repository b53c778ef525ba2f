import assert from 'node:assert/strict'
import { createPublicKey, verify } from 'node:crypto'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys, decodePeerRecord, MemoryKey, signPeerRecord } from '@myelin/identity'

const keys = AgentKeys.generate(systemRandom)
const second = MemoryKey.generate('ml-dsa-65')
const fields = { sequence: 1, nowMs: 1, staticKey: keys.staticKey.publicKey, name: 'alice' }
const label = Buffer.from('myelin peer record 1')
const record = await signPeerRecord(keys, fields, second)

test('a hybrid record decodes to what was signed, and OpenSSL confirms its second signature', () => {
  assert.deepEqual(decodePeerRecord(record.encoded), { ok: true, value: record })
  const key = createPublicKey({ key: Buffer.from(second.publicKey), type: 'spki', format: 'der' })
  const signed = Buffer.concat([label, record.encoded.subarray(0, -64 - 3_309)])
  assert.ok(verify(null, signed, key, record.encoded.subarray(-64 - 3_309, -64)))
})

test('the Ed25519 key alone can change no part of a hybrid record', () => {
  // The sequence, the static key, the second key and its signature.
  for (const at of [40, 60, -3_400, -1]) {
    const body = record.encoded.slice(0, -64)
    body[(at + body.length) % body.length] = (body.at(at) as number) ^ 1
    const forged = Buffer.concat([body, keys.sign(Buffer.concat([label, body]))])
    assert.deepEqual(decodePeerRecord(forged), { ok: false, fault: 'record_signature' })
  }
})

test('a hybrid record that is cut, or whose second key is of another kind, is refused', async () => {
  for (const length of [1, 65, 5_325, 5_326, record.encoded.length - 1])
    assert.equal(decodePeerRecord(record.encoded.subarray(0, length)).ok, false)
  const other = MemoryKey.generate('ed25519')
  await assert.rejects(signPeerRecord(keys, fields, other), { code: 'IDENTITY_RECORD' })
})
