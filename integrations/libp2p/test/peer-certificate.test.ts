import assert from 'node:assert/strict'
import { test } from 'node:test'
import { generateKeyPair, publicKeyToProtobuf } from '@libp2p/crypto/keys'
import { peerIdFromPublicKey } from '@libp2p/peer-id'
import { concatBytes, utf8Encode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { AgentKeys, MemoryKey } from '@myelin/identity'
import { der, encodeCertificate, encodeName } from '@myelin/identity/x509'
import { decodePeerKey, peerOfCertificate } from '@myelin/libp2p'
import * as fc from 'fast-check'
import { preloadLibp2p } from '../src/optional-packages.ts'

await preloadLibp2p()
const { libp2pKeyOf } = await import('../src/agent-key.ts')

const nowMs = systemClock.wallMs()
const agent = AgentKeys.generate(systemRandom)
const agentKey = publicKeyToProtobuf(libp2pKeyOf(agent).publicKey)
const peerOid = '1.3.6.1.4.1.53594.1.1'

/** Of `agent`, with what is to be wrong with it. */
async function certificate({ signed = '', extension = peerOid, issuer = '' } = {}) {
  using key = MemoryKey.generate('ecdsa-p256')
  using other = MemoryKey.generate('ecdsa-p256')
  const signature = agent.sign(
    concatBytes(utf8Encode(`libp2p-tls-handshake:${signed}`), key.publicKey),
  )
  const claim = der.sequence(der.octetString(agentKey), der.octetString(signature))
  const name = encodeName({ commonName: 'peer' })
  const template = {
    serialNumber: Uint8Array.of(1),
    issuer: name,
    subject: name,
    notBeforeMs: nowMs - 60_000,
    notAfterMs: nowMs + 60_000,
    publicKey: key.publicKey,
    extensions: [der.sequence(der.oid(extension), der.boolean(true), der.octetString(claim))],
  }
  return await encodeCertificate(template, issuer === 'other' ? other : key)
}

test('a certificate tells the agent that vouches for its key', async () => {
  assert.deepEqual(peerOfCertificate(await certificate(), nowMs), { ok: true, value: agent.agent })
})

test('a certificate that is old, of another issuer, or vouched for by nobody is refused', async () => {
  const faultOf = (bytes: Uint8Array, atMs = nowMs) => {
    const read = peerOfCertificate(bytes, atMs)
    return read.ok ? undefined : read.fault
  }
  assert.equal(faultOf(await certificate(), nowMs + 3_600_000), 'certificate_not_now')
  assert.equal(faultOf(await certificate({ issuer: 'other' })), 'certificate_signature')
  assert.equal(faultOf(await certificate({ signed: 'x' })), 'certificate_peer_signature')
  assert.equal(faultOf(await certificate({ extension: '1.2.3' })), 'certificate_critical')
  assert.equal(faultOf(await certificate({ extension: '2.5.29.99' })), 'certificate_critical')
})

for (const kind of ['Ed25519', 'secp256k1', 'RSA'] as const) {
  test(`libp2p and we agree whose a key of ${kind} is, and what it has signed`, async () => {
    const secret = await generateKeyPair(kind as 'Ed25519')
    const key = decodePeerKey(publicKeyToProtobuf(secret.publicKey))
    assert.ok(key.ok)
    assert.equal(key.value.peer, peerIdFromPublicKey(secret.publicKey).toString())
    const message = utf8Encode('hello')
    const signature = await secret.sign(message)
    assert.ok(key.value.verify(message, signature))
    assert.ok(!key.value.verify(utf8Encode('hallo'), signature))
  })
}

test('any bytes are a key or a fault', async () => {
  const anything = fc.uint8Array({ maxLength: 200 })
  const nearly = fc
    .tuple(fc.nat(4), fc.uint8Array({ minLength: 1, maxLength: 100 }))
    .map(([kind, data]) => Uint8Array.of(8, kind, 18, data.length, ...data))
  await fc.assert(
    fc.property(fc.oneof(anything, nearly), (bytes) => {
      const read = decodePeerKey(bytes)
      if (read.ok) assert.equal(read.value.verify(bytes, bytes), false)
    }),
  )
})
