// Counts the memory, cipher calls and writes that large messages take over TCP.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { Socket } from 'node:net'
import { test } from 'node:test'
import { mib } from '@myelin/base'
import { aeadEngine, aes256Gcm } from '@myelin/crypto'
import { acceptSession, defaultAbilities, dialSession } from '@myelin/session'
import { type ByteStream, tcp } from '@myelin/transport'
import { Connection } from '../src/connection.ts'
import { keepSpare, takeSpare } from '../src/messages/spare-buffers.ts'
import { RecordSealer } from '../src/records/record-cipher.ts'
import { ownScheme } from '../src/records/record-schemes.ts'
import { connect, party, until } from './pair.ts'

const skip = aeadEngine() !== 'openssl' && 'this process cannot call OpenSSL directly'

for (const extensions of [[], ['roaming']] as const)
  test(`a transfer uses its memory again, with the extensions [${extensions}]`, {
    skip,
  }, async (t) => {
    // With a fixed window, the counts do not depend on the speed of the machine.
    const options = { abilities: { ...defaultAbilities, extensions }, dataWindowBytes: mib / 4 }
    const [sender, receiver] = [party(options), party(options)]
    const accept = (far: ByteStream) =>
      void acceptSession(far, receiver.environment, {
        handlers: receiver.handlers,
        isRoaming: true,
      })
    await using listener = await tcp().listen('/ip4/127.0.0.1/tcp/0', accept)
    const stream = await tcp().dial(listener.addresses[0] as string)
    const near = await dialSession(stream, sender.environment, {
      handlers: sender.handlers,
      expected: receiver.keys.agent,
      redial: () => tcp().dial(listener.addresses[0] as string),
    })
    t.after(() => near.close())
    assert.deepEqual(near.agreement.extensions ?? [], extensions)
    const seals = t.mock.method(RecordSealer.prototype, 'seal').mock
    const reads = t.mock.method(Connection.prototype, 'data').mock
    const gathered = t.mock.method(Socket.prototype as Required<Socket>, '_writev').mock
    const payloads = Array.from({ length: 16 }, () => randomBytes(mib))
    for (const payload of payloads) near.post('data', payload)
    await until(() => receiver.messages.length === payloads.length)
    assert.ok(receiver.messages.every(({ payload }, i) => payloads[i]?.equals(payload)))

    // Memory that was freed has the length 0.
    const memories = (all: readonly (Uint8Array | undefined)[]) =>
      new Set(
        all
          .filter((one) => one?.length === 0 || (one?.length ?? 0) > 4_096)
          .map((one) => one?.buffer),
      ).size
    const counts = {
      records: near.stats.recordsSent,
      gathered: gathered.callCount(),
      fullSealedInto: memories(
        seals.calls
          .filter((call) => call.arguments[0].length === 65_535)
          .map((call) => call.result),
      ),
      readInto: memories(reads.calls.map((call) => call.arguments[0])),
    }
    const all = JSON.stringify(counts)
    // There are 256 times 64 KiB.
    assert.ok(counts.records < 400 && counts.gathered > 32, all)
    assert.ok(counts.fullSealedInto < 40, all)
    const text = (payloads[15] as Buffer).subarray(-64)
    for (const target of new Set(seals.calls.map((call) => call.arguments[2])))
      assert.ok(target === undefined || !Buffer.from(target.buffer).includes(text), 'plaintext')
    assert.ok(counts.readInto < 10, all)
  })

test('queued copies of changing lengths use the same memory again', () => {
  const seen = new Set()
  for (let i = 0; i < 30; i += 1) {
    const spare = takeSpare([5_000, 500_000, 50_000][i % 3] as number)
    seen.add(spare)
    keepSpare(spare)
  }
  assert.equal(seen.size, 3)
})

test('a cipher that returns Buffers changes no stream, neither its own nor that of another session', async (t) => {
  const open: typeof aes256Gcm.open = (key, nonce, sealed, ad) => {
    const plain = aes256Gcm.open(key, nonce, sealed, ad)
    return plain && Buffer.from(plain)
  }
  const schemes = [ownScheme({ ...aes256Gcm, name: 'buffers', open })]
  const abilities = { ...defaultAbilities, suites: ['own'], schemes } as const
  const text = randomBytes(72_000)
  const streams = []
  for (const options of [{ abilities }, {}]) {
    const receiver = party(options)
    const { near } = await connect(party(options), receiver)
    t.after(() => near.close())
    const stream = near.openStream('data')
    for (let at = 0; at < text.length; at += 8_000) stream.write(text.subarray(at, at + 8_000))
    stream.finish()
    near.post('data', randomBytes(200_000))
    await until(() => receiver.messages.length === 1)
    streams.push(...receiver.streams)
  }
  assert.equal(streams.length, 2)
  for (const stream of streams) assert.ok(text.equals(Buffer.concat(await Array.fromAsync(stream))))
})
