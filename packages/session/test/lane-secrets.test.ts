// Secrets of lanes: the same on both sides in any order, and none that was taken can be derived from what is left.

import assert from 'node:assert/strict'
import { createHmac, randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { SeededRandom } from '@myelin/testkit'
import { laneSecrets } from '../src/streams/lane-secrets.ts'

const text = (label: string) => Buffer.from(label)
const mac = (key: Uint8Array, ...info: Uint8Array[]) =>
  createHmac('sha256', key).update(Buffer.concat(info)).digest()
/** HKDF-Expand (RFC 5869 §2.3) to one or two blocks. */
const expand = (key: Uint8Array, info: Uint8Array) => mac(key, info, Uint8Array.of(1))
const expandTwo = (key: Uint8Array, info: Uint8Array) => {
  const first = expand(key, info)
  return [first, mac(key, first, info, Uint8Array.of(2))] as const
}

test('the secret of a lane is the one that spec/session-protocol.md gives', () => {
  const secret = randomBytes(32)
  const root = expand(secret, text('myelin lanes'))
  const split = text('myelin lane split')
  // Stream 67 is the responder's 33rd, counted from 0: the second of the second block.
  const chain = expand(root, Buffer.concat([text('myelin lane chain'), Uint8Array.of(1)]))
  let [node] = expandTwo(expandTwo(chain, split)[1], split)
  for (let half = 16; half > 1; half /= 2) [node] = expandTwo(node, split)
  const [, expected] = expandTwo(node, split)
  using secrets = laneSecrets(secret)
  assert.deepEqual(Buffer.from(secrets.take(67) ?? []), expected)
})

test('whatever the order of the lanes, both sides have the same secrets, each once', () => {
  const secret = randomBytes(32)
  const random = new SeededRandom(7)
  const ids = Array.from({ length: 600 }, (_, i) => i * 3)
  const shuffled = ids.toSorted(() => (random.u32() % 2 === 0 ? 1 : -1))
  using near = laneSecrets(secret)
  using far = laneSecrets(secret)
  const ofId = new Map(ids.map((id) => [id, Buffer.from(near.take(id) ?? []).toString('hex')]))
  assert.equal(new Set(ofId.values()).size, ids.length)
  for (const id of shuffled) {
    assert.equal(Buffer.from(far.take(id) ?? []).toString('hex'), ofId.get(id))
    assert.equal(far.take(id), undefined, 'it is gone')
  }
})

test('a peer that names streams far ahead makes us hold no more than there may be gaps', {
  tags: ['slow'],
}, () => {
  using secrets = laneSecrets(randomBytes(32))
  // Each leaves a gap of one stream.
  for (let id = 0; id < 40_000; id += 4) assert.equal(secrets.take(id)?.length, 32)
  assert.equal(secrets.take(2), undefined, 'forgotten, the lowest first')
  assert.equal(secrets.take(39_994)?.length, 32)
})
