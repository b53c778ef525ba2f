// The TLS client with a server that breaks the rules: each fault has its alert, and ends the connection.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brotliCompressSync, constants } from 'node:zlib'
import { ByteWriter, concatBytes } from '@myelin/base'
import {
  chromiumTemplates,
  decodeClientHello,
  type HandshakeConfig,
  type HelloTemplate,
  isGrease,
  readEchConfigs,
  type SessionTicket,
  TlsClient,
  type TlsFailure,
} from '@myelin/htx/tls'
import { SeededRandom, skipWithoutTool } from '@myelin/testkit'
import { groupsOf } from '../src/tls/hello/amend-hello.ts'
import { encodeMessage } from '../src/tls/messages/handshake-messages.ts'
import { plainRecord } from '../src/tls/records.ts'
import {
  type Changes,
  certificateBody,
  createCredentials,
  ScriptedServer,
  serverHello,
} from './scripted-server.ts'

const skip = skipWithoutTool('openssl')
const credentials = skip === false ? createCredentials() : { key: '', der: new Uint8Array(0) }
const template = chromiumTemplates.at(-1) as HelloTemplate

function connect({ onData = (_: Uint8Array) => {}, more = {} as Partial<HandshakeConfig> } = {}) {
  const written: Uint8Array[] = []
  const ends: (TlsFailure | undefined)[] = []
  const seen = { isOpened: false, tickets: 0 }
  const client = new TlsClient(
    {
      template,
      host: 'site',
      random: new SeededRandom(1),
      nowMs: () => 0,
      verifyServer: () => undefined,
      ...more,
    },
    {
      write: (bytes) => void written.push(bytes),
      opened: () => {
        seen.isOpened = true
      },
      data: onData,
      ticket: () => {
        seen.tickets += 1
      },
      ended: (failure) => void ends.push(failure),
    },
  )
  client.start()
  return { client, written, ends, seen, hello: written[0] as Uint8Array }
}

const edited = (at: number, value: number) => (body: Uint8Array) => {
  const copy = body.slice()
  copy[at < 0 ? body.length + at : at] = value
  return copy
}
/** Signatures are random, so any fixed value could be the right one. */
const flipped = (body: Uint8Array) => edited(-1, (body.at(-1) as number) ^ 1)(body)
const shorter = (body: Uint8Array) => body.subarray(0, -1)
const longer = (body: Uint8Array) => concatBytes(body, Uint8Array.of(0))
const sessionIdOf = (body: Uint8Array) => body.subarray(35, 67)
/** The list of extensions is at the end, so its length can be written anew. */
const withExtension = (type: number, value: string) => (body: Uint8Array) => {
  const from = body.length < 70 ? 0 : 70
  const list = concatBytes(
    body.subarray(from + 2),
    new ByteWriter(64).u16(type).bytes16(Buffer.from(value, 'hex')).finish(),
  )
  return concatBytes(body.subarray(0, from), new ByteWriter(256).bytes16(list).finish())
}
const compressed = (algorithm: number, length: number) => (body: Uint8Array) => {
  const bytes = brotliCompressSync(body, { params: { [constants.BROTLI_PARAM_QUALITY]: 2 } })
  const writer = new ByteWriter(4096)
    .u16(algorithm)
    .u8(length >> 16)
    .u16(length & 0xffff)
  return writer.u8(0).bytes16(bytes).finish()
}
const retry = (value: string) => (body: Uint8Array) => {
  const random = 'cf21ad74e59a6111be1d8c021e65b891c2a211167abb8c5e079e09e2c8a8339c'
  const head = new ByteWriter(512).u16(0x0303).put(Buffer.from(random, 'hex')).u8(32)
  head.put(sessionIdOf(body)).u16(0x1301).u8(0)
  return head.bytes16(Buffer.from(`002b00020304${value}`, 'hex')).finish()
}

const faults: readonly (readonly [string, Changes, TlsFailure['alert']])[] = [
  ['a ServerHello that is cut off', { hello: shorter }, 'decode_error'],
  ['a ServerHello with more after it', { hello: longer }, 'decode_error'],
  ['another session id', { hello: edited(40, 1) }, 'illegal_parameter'],
  ['a suite of TLS 1.2', { hello: edited(67, 0xc0) }, 'illegal_parameter'],
  ['a suite that does not exist', { hello: edited(68, 0x44) }, 'illegal_parameter'],
  ['compression', { hello: edited(69, 1) }, 'illegal_parameter'],
  [
    'a key of low order',
    { hello: (body) => serverHello(sessionIdOf(body), new Uint8Array(32)) },
    'illegal_parameter',
  ],
  [
    'a key that is too short',
    { hello: (body) => serverHello(sessionIdOf(body), new Uint8Array(31)) },
    'decode_error',
  ],
  [
    'a ticket that was not offered',
    { hello: withExtension(0x29, '0000') },
    'unsupported_extension',
  ],
  ['an extension of a later message', { hello: withExtension(0x10, '') }, 'illegal_parameter'],
  ['an extension twice', { hello: withExtension(0x2b, '0304') }, 'decode_error'],
  ['a retry without a wish', { hello: retry('') }, 'illegal_parameter'],
  ['a retry for a key that it has', { hello: retry('00330002001d') }, 'illegal_parameter'],
  [
    'a retry for a group that was not offered',
    { hello: retry('003300020019') },
    'illegal_parameter',
  ],
  [
    'an extension that was not offered',
    { extensions: withExtension(0x1234, '') },
    'unsupported_extension',
  ],
  [
    'a protocol that was not offered',
    { extensions: withExtension(0x10, '0003026833') },
    'illegal_parameter',
  ],
  ['extensions that are cut off', { extensions: () => Uint8Array.of(0, 4, 0) }, 'decode_error'],
  ['no certificate', { certificate: () => new Uint8Array(4) }, 'decode_error'],
  [
    'a certificate that is none',
    { certificate: () => certificateBody(new Uint8Array(99)) },
    'bad_certificate',
  ],
  [
    'too many certificates',
    { certificate: () => certificateBody(...Array(17).fill(new Uint8Array(9))) },
    'bad_certificate',
  ],
  [
    'a compressed certificate of another length',
    { types: { certificate: 25 }, certificate: compressed(2, 100) },
    'bad_certificate',
  ],
  [
    'a compressed certificate without end',
    { types: { certificate: 25 }, certificate: compressed(2, 2 ** 24 - 1) },
    'bad_certificate',
  ],
  [
    'a small certificate that expands to 16 MB',
    { types: { certificate: 25 }, certificate: () => compressed(2, 400)(new Uint8Array(2 ** 24)) },
    'bad_certificate',
  ],
  [
    'a compression that was not offered',
    { types: { certificate: 25 }, certificate: compressed(1, 400) },
    'bad_certificate',
  ],
  ['a signature that is wrong', { proof: flipped }, 'decrypt_error'],
  ['a signature of another kind', { proof: edited(0, 8) }, 'illegal_parameter'],
  ['a handshake that was changed', { finished: flipped }, 'decrypt_error'],
  ['a Finished that is cut off', { finished: shorter }, 'decrypt_error'],
  ['messages out of order', { types: { extensions: 15 } }, 'unexpected_message'],
  ['a message of another protocol', { types: { proof: 99 } }, 'unexpected_message'],
]

for (const [title, changes, alert] of faults)
  test(`the client refuses ${title}`, { skip }, () => {
    const { client, hello, ends, seen, written } = connect()
    client.receive(new ScriptedServer(credentials, changes).answer(hello))
    assert.deepEqual(
      ends.map((failure) => [failure?.alert, failure?.isRemote]),
      [[alert, false]],
    )
    assert.equal(seen.isOpened, false)
    assert.equal(client.isOpen, false)
    assert.ok(written.length >= 2, 'an alert')
    assert.throws(() => client.send(new Uint8Array(1)), /is not open/)
  })

test('an alert tells the server what is wrong', { skip }, () => {
  const { client, hello, written } = connect()
  const changes = { hello: edited(77, 3) }
  client.receive(new ScriptedServer(credentials, changes).answer(hello))
  assert.deepEqual(written.at(-1), Uint8Array.of(21, 3, 3, 0, 2, 2, 47))
})

/** A connection that is open, and its server. */
function opened(onData?: (bytes: Uint8Array) => void) {
  const connection = connect(onData && { onData })
  const server = new ScriptedServer(credentials)
  connection.client.receive(server.answer(connection.hello))
  assert.deepEqual(connection.ends, [])
  assert.equal(connection.client.isOpen, true)
  return { ...connection, server }
}

test('a server that sends its settings in the handshake (ALPS) gets those of the client', {
  skip,
}, () => {
  const flightOf = (changes: Changes) => {
    const { client, hello, written, seen } = connect()
    client.receive(new ScriptedServer(credentials, changes).answer(hello))
    assert.ok(seen.isOpened)
    return written[1]?.length ?? 0
  }
  const modern = withExtension(0x10, '0003026832')
  const withSettings = (body: Uint8Array) => withExtension(0x44cd, '')(modern(body))
  // A message with a list of one empty extension (draft-vvv-tls-alps §4).
  assert.equal(flightOf({ extensions: withSettings }) - flightOf({ extensions: modern }), 4 + 2 + 4)
})

test('bytes may arrive one by one', { skip }, () => {
  const received: number[] = []
  const { client, hello } = connect({ onData: (bytes) => void received.push(...bytes) })
  const server = new ScriptedServer(credentials)
  for (const byte of server.answer(hello)) client.receive(Uint8Array.of(byte))
  for (const byte of server.say(23, Uint8Array.of(4, 5, 6))) client.receive(Uint8Array.of(byte))
  assert.deepEqual(received, [4, 5, 6])
})

test('a request for a new key is answered once, and data goes on', { skip }, () => {
  const received: number[] = []
  const { client, server, written } = opened((bytes) => void received.push(...bytes))
  const before = written.length
  client.receive(server.updateKey(0))
  assert.equal(written.length, before)
  client.receive(server.updateKey(1))
  assert.equal(written.length, before + 1)
  client.receive(server.say(23, Uint8Array.of(9)))
  assert.deepEqual(received, [9])
})

const after: readonly (readonly [
  string,
  (server: ScriptedServer) => Uint8Array,
  TlsFailure['alert'],
])[] = [
  [
    'a record that was changed',
    (server) => flipped(server.say(23, new Uint8Array(9))),
    'bad_record_mac',
  ],
  ['a record that is too long', () => Uint8Array.of(23, 3, 3, 0x42, 0), 'record_overflow'],
  [
    'a record that is not encrypted',
    () => Uint8Array.of(21, 3, 3, 0, 2, 1, 0),
    'unexpected_message',
  ],
  ['a record without a type', (server) => server.say(0, new Uint8Array(9)), 'unexpected_message'],
  [
    'a second handshake',
    (server) => server.say(22, Uint8Array.of(2, 0, 0, 0)),
    'unexpected_message',
  ],
  [
    'a ticket that is cut off',
    (server) => server.say(22, Uint8Array.of(4, 0, 0, 1, 0)),
    'decode_error',
  ],
  [
    'a message that is too long',
    (server) => server.say(22, Uint8Array.of(4, 9, 0, 0)),
    'illegal_parameter',
  ],
  [
    'endless new keys',
    (server) => concatBytes(...Array.from({ length: 40 }, () => server.updateKey(0))),
    'unexpected_message',
  ],
  [
    'endless records without content',
    (server) => concatBytes(...Array.from({ length: 40 }, () => server.say(23, new Uint8Array(0)))),
    'unexpected_message',
  ],
]

for (const [title, say, alert] of after)
  test(`the open connection ends after ${title}`, { skip }, () => {
    const { client, server, ends } = opened()
    client.receive(say(server))
    assert.deepEqual(
      ends.map((failure) => failure?.alert),
      [alert],
    )
    // Nothing that follows has an effect.
    client.receive(new Uint8Array(100))
    assert.equal(ends.length, 1)
  })

test('an alert of the server ends the connection, and a farewell is no fault', { skip }, () => {
  const refused = opened()
  refused.client.receive(refused.server.say(21, Uint8Array.of(2, 49)))
  assert.deepEqual(
    refused.ends.map((failure) => [failure?.alert, failure?.isRemote]),
    [['access_denied', true]],
  )
  const left = opened()
  left.client.receive(left.server.say(21, Uint8Array.of(1, 0)))
  assert.deepEqual(left.ends, [undefined])
})

const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex')
const counted = (bytes: Uint8Array) => new ByteWriter(64).bytes16(bytes).finish()

function helloOf(records: Uint8Array) {
  // A second ClientHello follows a ChangeCipherSpec of six bytes.
  const hello = decodeClientHello(records.subarray(records[0] === 20 ? 6 : 0))
  assert.ok(hello.ok)
  return hello.value
}

/** Returns the records of a HelloRetryRequest with one more extension. */
function retryWith(hello: Uint8Array, type: number, content: Uint8Array): Uint8Array {
  const extension = new ByteWriter(64).u16(type).bytes16(content).finish()
  return plainRecord(22, encodeMessage(2, retry(hexOf(extension))(hello.subarray(9))))
}

test('a retry for the GREASE group of the offer gets an alert', () => {
  const { client, hello, ends, written } = connect()
  const group = groupsOf(helloOf(hello)).find(isGrease) as number
  client.receive(retryWith(hello, 51, new ByteWriter(2).u16(group).finish()))
  assert.deepEqual([ends.length, ends[0]?.alert], [1, 'illegal_parameter'])
  assert.deepEqual(written.at(-1), Uint8Array.of(21, 3, 3, 0, 2, 2, 47))
})

test('a cookie is repeated with its own length, in records that a server accepts', () => {
  for (const length of [1, 300, 20_000, 32_768]) {
    const { client, hello, written } = connect()
    const cookie = counted(new Uint8Array(length).fill(9))
    client.receive(retryWith(hello, 44, cookie))
    const second = Buffer.from(written[1] as Uint8Array)
    assert.ok(second.readUInt16BE(6 + 3) <= 16_384)
    const repeated = helloOf(second).extensions.find(({ type }) => type === 44)
    assert.equal(hexOf(repeated?.body as Uint8Array), hexOf(cookie))
  }
})

test('a cookie that no ClientHello has room for gets an alert', () => {
  const { client, hello, ends } = connect()
  client.receive(retryWith(hello, 44, counted(new Uint8Array(65_000))))
  assert.deepEqual([ends.length, ends[0]?.alert], [1, 'illegal_parameter'])
})

test('after a retry, the server cannot go back to a key of the first ClientHello', { skip }, () => {
  const { client, hello, ends } = connect()
  client.receive(retryWith(hello, 51, Uint8Array.of(0, 0x17)))
  client.receive(new ScriptedServer(credentials).answer(hello))
  assert.deepEqual([ends.length, ends[0]?.alert], [1, 'illegal_parameter'])
})

test('a ticket that no ClientHello has room for is ignored', { skip }, () => {
  const { client, server, seen, ends } = opened()
  for (const length of [65_000, 100]) {
    const body = new ByteWriter(64).u32(60).u32(0).u8(0).bytes16(new Uint8Array(length)).u16(0)
    client.receive(server.say(22, encodeMessage(4, body.finish())))
  }
  assert.deepEqual([seen.tickets, ends], [1, []])
})

test('what is thrown within start or receive ends the connection with an alert', { skip }, () => {
  const cause = new Error('broken')
  const thrower = () => {
    throw cause
  }
  const reading = opened(thrower)
  reading.client.receive(reading.server.say(23, Uint8Array.of(1)))
  const judging = connect({ more: { verifyServer: thrower } })
  judging.client.receive(new ScriptedServer(credentials).answer(judging.hello))
  const starting = connect({ more: { nowMs: thrower, ticket: {} as SessionTicket } })
  for (const { ends, client } of [reading, judging, starting]) {
    assert.deepEqual([ends.length, ends[0]?.alert, ends[0]?.cause], [1, 'internal_error', cause])
    assert.equal(client.isOpen, false)
  }
  assert.deepEqual(starting.written, [Uint8Array.of(21, 3, 3, 0, 2, 2, 80)])
})

function echList({ key = new Uint8Array(32).fill(9), name = 'public.test' } = {}): Uint8Array {
  const content = new ByteWriter(128).u8(1).u16(0x20).bytes16(key).u16(4).u16(1).u16(1).u8(0)
  content.u8(name.length).put(Buffer.from(name)).u16(0)
  return counted(new ByteWriter(128).u16(0xfe0d).bytes16(content.view()).finish())
}

test('newer ECH configurations count only from a server that has proved itself', { skip }, () => {
  const failureWith = (changes: Changes) => {
    const { client, hello, ends } = connect({ more: { ech: echList() } })
    const extensions = withExtension(0xfe0d, hexOf(echList()))
    client.receive(new ScriptedServer(credentials, { extensions, ...changes }).answer(hello))
    return [ends[0]?.alert, ends[0]?.echConfigs]
  }
  assert.deepEqual(failureWith({}), ['ech_required', echList()])
  assert.deepEqual(failureWith({ proof: flipped }), ['decrypt_error', undefined])
})

test('an ECH configuration needs a host name and a real key', () => {
  assert.ok(readEchConfigs(echList()))
  assert.equal(readEchConfigs(echList({ key: new Uint8Array(32) })), undefined)
  for (const name of ['192.0.2.1', 'a.0x1', 'a\n.test', '.test', '-a.test'])
    assert.equal(readEchConfigs(echList({ name })), undefined, name)
})
