// Whatever a server sends, the TLS client neither throws nor opens a connection that was tampered with.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  chromiumTemplate,
  decodeClientHello,
  encodeClientHello,
  fingerprintOf,
  type HelloTemplate,
  TlsClient,
} from '@myelin/htx/tls'
import { SeededRandom, skipWithoutTool } from '@myelin/testkit'
import * as fc from 'fast-check'
import { createCredentials, ScriptedServer } from './scripted-server.ts'

const skip = skipWithoutTool('openssl')
const credentials = skip === false ? createCredentials() : { key: '', der: new Uint8Array(0) }
const template = chromiumTemplate({ major: 133 }) as HelloTemplate

function connect() {
  const [written, ends]: [Uint8Array[], unknown[]] = [[], []]
  const client = new TlsClient(
    {
      template,
      host: 'site',
      random: new SeededRandom(1),
      nowMs: () => 0,
      verifyServer: () => undefined,
    },
    {
      write: (bytes) => void written.push(bytes),
      ended: (failure) => void ends.push(failure),
      opened: () => {},
      data: () => {},
      ticket: () => {},
    },
  )
  client.start()
  return { client, ends, hello: written[0] as Uint8Array }
}

test('one changed byte of the handshake keeps the connection closed', {
  tags: ['slow'],
  skip,
}, async () => {
  const changes = fc.tuple(fc.nat(), fc.integer({ min: 1, max: 255 }))
  await fc.assert(
    fc.property(changes, ([place, change]) => {
      const { client, hello, ends } = connect()
      const answer = new ScriptedServer(credentials).answer(hello)
      const at = place % answer.length
      // The second half of the version in the first record has no meaning (RFC 8446 §5.1).
      if (at === 2) return
      answer[at] = (answer[at] as number) ^ change
      client.receive(answer)
      assert.equal(client.isOpen, false)
      assert.ok(ends.length <= 1)
    }),
    { seed: 8446, numRuns: 300 },
  )
})

test('any bytes in place of an answer end in silence or with one fault', async () => {
  const records = fc.array(
    fc.tuple(fc.integer({ min: 20, max: 23 }), fc.uint8Array({ maxLength: 80 })),
    { maxLength: 6 },
  )
  await fc.assert(
    fc.property(records, (all) => {
      const { client, ends } = connect()
      for (const [type, content] of all)
        client.receive(Uint8Array.of(type, 3, 3, 0, content.length, ...content))
      assert.equal(client.isOpen, false)
      assert.ok(ends.length <= 1)
    }),
    { seed: 8446, numRuns: 300 },
  )
})

test('what can be decoded as a ClientHello has a fingerprint and encodes to the same bytes', async () => {
  const { hello } = connect()
  const message = hello.subarray(5)
  const edits = fc.array(fc.tuple(fc.nat(), fc.integer({ min: 0, max: 255 })), { maxLength: 4 })
  await fc.assert(
    fc.property(edits, fc.nat(message.length), (places, end) => {
      const bytes = end % 3 === 0 ? message.slice(0, end) : message.slice()
      for (const [at, value] of places) bytes[at % bytes.length] = value
      const decoded = decodeClientHello(bytes)
      if (!decoded.ok) return
      assert.match(fingerprintOf(decoded.value).ja4, /^t\w{9}_\w{12}_\w{12}$/)
      assert.deepEqual(encodeClientHello(decoded.value), bytes)
    }),
    { seed: 8446, numRuns: 500 },
  )
})
