// The record that an agent shows of itself, with a key that takes its time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { X25519KeyPair } from '@myelin/crypto'
import { decodePeerRecord, MemoryKey, ProvidedAgentKeys, type SigningKey } from '@myelin/identity'
import { VirtualClock, verifies } from '@myelin/testkit'
import { OwnRecord } from '../../../agent/src/parts/own-record.ts'

/** A key that signs when it is told to, or fails. */
class SlowKey implements SigningKey {
  readonly #key = MemoryKey.generate('ed25519')
  readonly algorithm = 'ed25519'
  readonly publicKey = this.#key.publicKey
  #gate = Promise.withResolvers<void>()
  signatures = 0

  async sign(message: Uint8Array): Promise<Uint8Array> {
    this.signatures += 1
    await this.#gate.promise
    return await this.#key.sign(message)
  }

  answer(error?: Error): void {
    if (error === undefined) this.#gate.resolve()
    else this.#gate.reject(error)
    this.#gate = Promise.withResolvers()
  }
}

function scene() {
  const key = new SlowKey()
  const clock = new VirtualClock()
  const addresses = ['/ip4/127.0.0.1/tcp/1']
  const keys = new ProvidedAgentKeys(key, X25519KeyPair.generate(systemRandom))
  const parts = { keys, clock, logger: silentLogger, name: 'alice', addresses: () => addresses }
  return { key, clock, addresses, own: new OwnRecord(parts) }
}

/** Until all that can go on has gone on. */
const turn = () => new Promise((resolve) => setImmediate(resolve))

test('the last good record is shown while the next one is being signed', async () => {
  verifies('R188')
  const { key, addresses, own } = scene()
  assert.throws(() => own.current(), { code: 'NODE_HOME' }, 'there is none yet')
  const first = own.settled()
  key.answer()
  await first
  const before = own.current()
  assert.ok(decodePeerRecord(before.encoded).ok)
  addresses.push('/ip4/127.0.0.1/tcp/2')
  assert.equal(own.current(), before)
  assert.equal(own.current(), before)
  assert.equal(key.signatures, 2, 'it is asked for once')
  key.answer()
  await own.settled()
  assert.deepEqual(own.current().addresses, addresses)
})

test('a record is signed anew when half its life is over, and not before', async () => {
  const { key, clock, own } = scene()
  const first = own.settled()
  key.answer()
  await first
  const before = own.current()
  const halfMs = (before.expiresMs - before.issuedMs) / 2
  await clock.advance(halfMs - 1)
  own.current()
  assert.equal(key.signatures, 1)
  await clock.advance(1)
  assert.equal(own.current(), before)
  key.answer()
  await own.settled()
  assert.equal(own.current().issuedMs, before.issuedMs + halfMs)
})

test('a provider that fails is left alone for a while, and the old record stands', async () => {
  const { key, clock, addresses, own } = scene()
  const first = own.settled()
  key.answer()
  await first
  const before = own.current()
  addresses.push('/ip4/127.0.0.1/tcp/2')
  const second = own.settled()
  key.answer(new Error('unplugged'))
  await second
  assert.equal(own.current(), before)
  await turn()
  assert.equal(own.current(), before)
  assert.equal(key.signatures, 2)
  await clock.advance(10_000)
  own.current()
  key.answer()
  await own.settled()
  assert.deepEqual(own.current().addresses, addresses)
})

test('a key that cannot sign the first record says why', async () => {
  const { key, own } = scene()
  const first = own.settled()
  key.answer(new Error('unplugged'))
  await assert.rejects(first, /unplugged/)
})
