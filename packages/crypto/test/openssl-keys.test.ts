import assert from 'node:assert/strict'
import { diffieHellman, generateKeyPairSync } from 'node:crypto'
import { test } from 'node:test'
import { loadNodeFfi, type NodeFfi } from '@myelin/base/system'
import { opensslKey } from '../src/public-keys/openssl-keys.ts'

const ffi = loadNodeFfi() as NodeFfi
const skip = loadNodeFfi() === undefined && 'this Node.js has no node:ffi'
const pkcs8 = { type: 'pkcs8', format: 'der' } as const

test('what is no key, or none for agreements, is refused, and node:crypto goes on', {
  skip,
}, () => {
  const signing = generateKeyPairSync('ed25519').privateKey.export(pkcs8)
  for (const kind of ['x25519', 'ml-kem-768'] as const)
    for (const bytes of [new Uint8Array(48), signing, new Uint8Array(10_000)])
      assert.equal(opensslKey(ffi, kind, bytes), undefined)

  const [own, peer] = [generateKeyPairSync('x25519'), generateKeyPairSync('x25519')]
  using key = opensslKey(ffi, 'x25519', own.privateKey.export(pkcs8))
  const peerPublic = peer.publicKey.export({ type: 'spki', format: 'der' }).subarray(-32)
  const expected = diffieHellman({ privateKey: own.privateKey, publicKey: peer.publicKey })
  assert.deepEqual(key?.secretFor(peerPublic), new Uint8Array(expected))
})
