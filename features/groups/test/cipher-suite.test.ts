import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { base64Decode, hexDecode, hexEncode, utf8Decode, utf8Encode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { sha256 } from '@myelin/crypto'
import { cipherSuite } from '../src/index.ts'

const sample = JSON.parse(readFileSync(join(import.meta.dirname, 'x-wing.json'), 'utf8')) as Record<
  string,
  string
>
const field = (name: string) => sample[name] ?? ''
const { hpke } = cipherSuite(83, { random: systemRandom })

test('X-Wing derives the key pair and opens the message of another implementation', async () => {
  const { privateKey, publicKey } = await hpke.deriveKeyPair(hexDecode(field('ikm')) as Uint8Array)
  assert.equal(hexEncode(await hpke.exportPrivateKey(privateKey)), sample.privateKey)
  assert.equal(hexEncode(sha256(await hpke.exportPublicKey(publicKey))), sample.publicKeySha256)
  const [enc, ct] = ['encapsulated', 'ciphertext'].map((name) => base64Decode(field(name)))
  const [info, aad] = [utf8Encode(field('info')), utf8Encode(field('aad'))]
  const opened = await hpke.open(privateKey, enc as Uint8Array, ct as Uint8Array, info, aad)
  assert.equal(utf8Decode(opened), sample.plaintext)
})

test('a changed half of an X-Wing ciphertext opens nothing, whichever half it is', async () => {
  const { privateKey, publicKey } = await hpke.generateKeyPair()
  const info = new Uint8Array(0)
  const { enc, ct } = await hpke.seal(publicKey, utf8Encode('secret'), info)
  for (const at of [0, 1100]) {
    const changed = enc.slice()
    changed[at] = (changed[at] as number) ^ 1
    await assert.rejects(hpke.open(privateKey, changed, ct, info))
  }
  await assert.rejects(hpke.open(privateKey, enc.subarray(1), ct, info), {
    code: 'GROUP_CIPHERTEXT',
  })
})

test('an unknown suite is refused with the list of those that are known', () => {
  assert.throws(() => cipherSuite(99, { random: systemRandom }), {
    code: 'GROUP_SUITE',
    message: /1, 2, 3, 4, 5, 6, 7, 83/,
  })
})
