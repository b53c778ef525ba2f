// Counts the memory, cipher calls and writes that large messages take over TCP.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { Socket } from 'node:net'
import { test } from 'node:test'
import { mib } from '@myelin/base'
import { aeadEngine } from '@myelin/crypto'
import { acceptSession, defaultAbilities, dialSession } from '@myelin/session'
import { type ByteStream, tcp } from '@myelin/transport'
import { Connection } from '../src/connection.ts'
import { keepSpare, takeSpare } from '../src/messages/spare-buffers.ts'
import { RecordOpener } from '../src/records/record-cipher.ts'
import { party, until } from './pair.ts'

const skip = aeadEngine() !== 'openssl' && 'this process cannot call OpenSSL directly'

for (const extensions of [[], ['roaming']] as const)
  test(`a transfer uses its memory again, with the extensions [${extensions}]`, {
    skip,
  }, async (t) => {
    // With a fixed window, the counts do not depend on the speed of the machine.
    const options = { abilities: { ...defaultAbilities, extensions }, dataWindowBytes: mib / 4 }
    const [sender, receiver] = [party(options), party(options)]
    const accept = (far: ByteStream) =>
      void acceptSession(far, receiver.environment, { handlers: receiver.handlers })
    await using listener = await tcp().listen('/ip4/127.0.0.1/tcp/0', accept)
    const stream = await tcp().dial(listener.addresses[0] as string)
    const near = await dialSession(stream, sender.environment, {
      handlers: sender.handlers,
      expected: receiver.keys.agent,
    })
    t.after(() => near.close())
    const reads = t.mock.method(Connection.prototype, 'data').mock
    const opens = t.mock.method(RecordOpener.prototype, 'open').mock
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
    const { hits, misses } = sender.environment.buffers
    const counts = {
      records: near.stats.recordsSent,
      gathered: gathered.callCount(),
      sealedInto: misses,
      hits,
      readInto: memories(reads.calls.map((call) => call.arguments[0])),
      fullOpenedInto: memories(
        opens.calls
          .filter((call) => call.arguments[1].length === 65_551)
          .map((call) => call.result),
      ),
    }
    const all = JSON.stringify(counts)
    // There are 256 times 64 KiB.
    assert.ok(counts.records < 400 && counts.gathered > 32, all)
    assert.ok(counts.sealedInto < 40 && hits > 1.5 * counts.records, all)
    assert.ok(counts.readInto < 10 && counts.fullOpenedInto < 3, all)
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
