import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { verifyEd25519 } from '@myelin/crypto'
import { AgentKeys } from '@myelin/identity'
import { openPresence, presenceSigningBytes, sealPresence } from '../src/membership/presence.ts'

const keys = AgentKeys.generate(systemRandom)

test('a presence survives the wire, with a place or without', () => {
  const plain = {
    agent: keys.agent,
    incarnation: 7,
    isLeaving: false,
    name: 'acme/east/worker-7',
    addresses: ['/ip4/192.0.2.1/tcp/4001'],
    recordSequence: 3,
    topics: ['0011223344556677'],
  }
  const places = [
    { latitude: 52.52, longitude: 13.4 },
    { latitude: -90, longitude: -180 },
    { latitude: 90, longitude: 180 },
  ]
  for (const further of [{}, { isLeaving: true }, ...places.map((position) => ({ position }))]) {
    const body = { ...plain, ...further }
    const sealed = sealPresence(body, keys.sign(presenceSigningBytes(body)))
    const opened = openPresence(sealed.encoded, verifyEd25519)
    assert.ok(opened.ok)
    const { position, ...rest } = opened.value
    const { position: expected, ...said } = { position: undefined, ...sealed }
    assert.deepEqual(rest, said)
    assert.equal(position?.latitude.toFixed(7), expected?.latitude.toFixed(7))
    assert.equal(position?.longitude.toFixed(7), expected?.longitude.toFixed(7))
  }
})
