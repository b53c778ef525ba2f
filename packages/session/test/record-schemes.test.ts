// The suites with a scheme, against an independent computation with the libraries of noble.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import type { Aead } from '@myelin/crypto'
import { acceptSession, dialSession } from '@myelin/session'
import { blake3Scheme, ownScheme } from '@myelin/session/record-schemes'
import { aeadCompliance, verifies } from '@myelin/testkit'
import { gcm, gcmsiv } from '@noble/ciphers/aes.js'
import { blake3 } from '@noble/hashes/blake3.js'
import { defaultAbilities, type RecordScheme, type SuiteName } from '../src/negotiation.ts'
import { RecordSealer } from '../src/records/record-cipher.ts'
import { lanedWire } from './laned.ts'
import { connect, party, until } from './pair.ts'

/** A cipher that sessions do not have, as a third party would write it. */
function foreign(name = 'aes-256-gcm-siv') {
  const sealedBytes = { count: 0 }
  const cipher: Aead<string> = {
    name,
    keyBytes: 32,
    nonceBytes: 12,
    tagBytes: 16,
    seal(key, nonce, plain, ad) {
      if (key.length !== 32 || nonce.length !== 12) throw new RangeError('wrong length')
      sealedBytes.count += plain.length
      return gcmsiv(key.slice(), nonce.slice(), ad.slice()).encrypt(plain.slice())
    },
    open(key, nonce, sealed, ad) {
      if (key.length !== 32 || nonce.length !== 12) throw new RangeError('wrong length')
      try {
        return gcmsiv(key.slice(), nonce.slice(), ad.slice()).decrypt(sealed.slice())
      } catch {
        return undefined
      }
    },
    sealInto(key, nonce, plain, ad, target, offset) {
      const sealed = cipher.seal(key, nonce, plain, ad)
      target.set(sealed, offset)
      return sealed.length
    },
  }
  return { cipher, sealedBytes }
}

function having(scheme: RecordScheme, others: readonly SuiteName[] = defaultAbilities.suites) {
  const abilities = { ...defaultAbilities, suites: [scheme.suite, ...others], schemes: [scheme] }
  return party({ abilities, rekey: { messages: 2, bytes: 2 ** 30, ms: 3_600_000 } })
}

aeadCompliance(foreign().cipher, { test })

test('the suite with BLAKE3 derives key, IV and the next secret with its keyed hash', () => {
  verifies('R267')
  const derive = (key: Uint8Array, label: string, dkLen: number) =>
    blake3(Buffer.from(label), { key, dkLen })
  let secret: Uint8Array = new Uint8Array(randomBytes(32))
  using sealer = new RecordSealer(blake3Scheme(), secret.slice())
  for (const bytes of [10, 5_000]) {
    const plain = new Uint8Array(randomBytes(bytes))
    const packet = sealer.seal(plain, false)
    const [header, sealed] = [packet.slice(0, -bytes - 16), packet.slice(-bytes - 16)]
    const cipher = gcm(derive(secret, 'myelin key', 32), derive(secret, 'myelin iv', 12), header)
    assert.deepEqual(cipher.decrypt(sealed), plain)
    sealer.update()
    secret = derive(secret, 'myelin key update', 32)
  }
})

test("a third party's cipher encrypts every byte of a session, across key updates", async () => {
  verifies('R011', 'R051')
  const { cipher, sealedBytes } = foreign()
  const [alice, bob] = [having(ownScheme(cipher)), having(ownScheme(foreign().cipher))]
  const { near } = await connect(alice, bob)
  const sent = [0, 64, 3_000, 70_000, 1].map((bytes) => randomBytes(bytes))
  for (const [at, payload] of sent.entries()) {
    near.post('data', payload)
    await until(() => bob.messages.length > at)
    assert.deepEqual(Buffer.from(bob.messages[at]?.payload ?? []), payload)
  }
  assert.ok(sealedBytes.count > 73_000)
  await near.close()
})

test('streams with lanes of their own use the cipher of the session', async () => {
  const { cipher, sealedBytes } = foreign()
  const [alice, bob] = [having(ownScheme(cipher)), having(ownScheme(foreign().cipher))]
  const [nearEnd, farEnd] = lanedWire()
  const accepting = acceptSession(farEnd.stream, bob.environment, { handlers: bob.handlers })
  const near = await dialSession(nearEnd.stream, alice.environment, { handlers: alice.handlers })
  await accepting
  const [stream, sent] = [near.openStream('data'), randomBytes(9_000)]
  stream.write(sent)
  stream.finish()
  await until(() => bob.streams.length === 1)
  assert.deepEqual(Buffer.concat(await Array.fromAsync(bob.streams[0] ?? [])), sent)
  assert.equal(nearEnd.opened.length, 1)
  assert.ok(sealedBytes.count > 9_000)
  bob.streams[0]?.finish()
  await near.close()
})

test('peers with ciphers of different names take a built-in one, or are refused by name', async () => {
  const [one, other] = [ownScheme(foreign().cipher), ownScheme(foreign('other').cipher)]
  for (const peer of [having(other), having(blake3Scheme()), party()]) {
    const { near } = await connect(having(one), peer)
    assert.equal(near.agreement.suite, defaultAbilities.suites[0])
    await near.close()
  }
  await assert.rejects(connect(having(one, []), having(other)), { code: 'SESSION_SUITE' })
  await assert.rejects(connect(party(), having(one, [])), { code: 'SESSION_SUITE' })
})

test('a cipher that is wired wrongly is refused before any session', () => {
  const { cipher } = foreign()
  const none = new Uint8Array(0)
  const broken: readonly [RegExp, object][] = [
    [/name/, { name: '' }],
    [/key must/, { keyBytes: 16 }],
    [/tag must/, { tagBytes: 8 }],
    [/nonce must/, { nonceBytes: 8 }],
    [/sealInto throws/, { sealInto: undefined }],
    [/does not open/, { open: () => undefined }],
    [/accepts a changed key/, { open: () => new Uint8Array(64).fill(3) }],
    [
      /accepts a changed header/,
      {
        sealInto: (k, n, plain, _, target, at) => cipher.sealInto(k, n, plain, none, target, at),
        open: (k, n, sealed) => cipher.open(k, n, sealed, none),
      } satisfies Partial<Aead<string>>,
    ],
  ]
  for (const [message, change] of broken)
    assert.throws(() => ownScheme({ ...cipher, ...change }), { code: 'SESSION_OPTION', message })
})
