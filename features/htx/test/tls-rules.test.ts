// The rules of RFC 8446 §4, one in each row, with the alert that a message gets for breaking it. A row
// without an alert is allowed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexEncode } from '@myelin/base'
import {
  type AlertName,
  type ClientHello,
  checkClientHello,
  chromiumTemplates,
  fillTemplate,
  type HelloTemplate,
  TlsClient,
} from '@myelin/htx/tls'
import { SeededRandom, skipWithoutTool } from '@myelin/testkit'
import { encodeMessage } from '../src/tls/messages/handshake-messages.ts'
import { plainRecord } from '../src/tls/records.ts'
import { checkRequest } from '../src/tls/server-flight.ts'
import { type Changes, createCredentials, ScriptedServer } from './scripted-server.ts'

type Row<Input> = readonly [rule: string, input: Input, alert?: AlertName]
type Bodies = Readonly<Record<string, string | undefined>>

const skip = skipWithoutTool('openssl')
const credentials = skip === false ? createCredentials() : { key: '', der: new Uint8Array(0) }
const template = chromiumTemplates.at(-1) as HelloTemplate

const bytes = (text: string) => new Uint8Array(Buffer.from(text, 'hex'))
const vector = (lengthBytes: number, text: string) =>
  (text.length / 2).toString(16).padStart(2 * lengthBytes, '0') + text
const extension = (type: string, body = '') => type + vector(2, body)
const host = (name: string) => `00${vector(2, Buffer.from(name).toString('hex'))}`
const identity = vector(2, `${vector(2, '01')}00000000`)
const binder = vector(1, '00'.repeat(32))
const psk = identity + vector(2, binder)

/** A good ClientHello, in which `changes` replace, remove or add extensions. */
function offer(changes: Bodies, fields: Partial<ClientHello> = {}): ClientHello {
  const usual = { '002b': '020304', '000a': '0004001d0017', '000d': '00020403' }
  const bodies: Bodies = { ...usual, '0033': vector(2, '001d000101'), ...changes }
  const extensions = Object.entries(bodies).flatMap(([type, body]) =>
    body === undefined ? [] : [{ type: Number.parseInt(type, 16), body: bytes(body) }],
  )
  const head = { version: 0x0303, random: new Uint8Array(32), sessionId: new Uint8Array(32) }
  return { ...head, suites: [0x1301], compressions: bytes('00'), extensions, ...fields }
}

const twice = [...offer({}).extensions, ...offer({}).extensions]
const offers: readonly Row<ClientHello>[] = [
  ['§4.1.2 nothing wrong', offer({})],
  ['§4.1.2 another legacy version', offer({}, { version: 0x0304 }), 'illegal_parameter'],
  ['§4.1.2 a long session id', offer({}, { sessionId: new Uint8Array(33) }), 'decode_error'],
  ['§4.1.2 no suite', offer({}, { suites: [] }), 'decode_error'],
  ['§4.1.2 no method of compression', offer({}, { compressions: bytes('') }), 'decode_error'],
  ['§4.1.2 compression', offer({}, { compressions: bytes('0001') }), 'illegal_parameter'],
  ['§4.1.2 compression in TLS 1.2', offer({}, { compressions: bytes('0100'), extensions: [] })],
  ['§4.1.2 an unknown extension', offer({ abcd: 'ff' })],
  ['§4.2 an extension twice', offer({}, { extensions: twice }), 'decode_error'],
  ['§4.2 an extension of a request', offer({ '0030': '0000' }), 'illegal_parameter'],
  ['§4.2.1 no version', offer({ '002b': '00' }), 'decode_error'],
  ['§4.2.1 half a version', offer({ '002b': '03030403' }), 'decode_error'],
  ['§4.2.2 an empty cookie', offer({ '002c': '0000' }), 'decode_error'],
  ['§4.2.3 no scheme', offer({ '000d': '0000' }), 'decode_error'],
  ['§4.2.3 bytes after the schemes', offer({ '0032': '0002040300' }), 'decode_error'],
  ['§4.2.4 an authority without a name', offer({ '002f': '00020000' }), 'decode_error'],
  ['§4.2.6 a body where none belongs', offer({ '0031': '00' }), 'decode_error'],
  ['§4.2.7 groups that are cut off', offer({ '000a': '0004001d' }), 'decode_error'],
  ['§4.2.8 no key yet', offer({ '0033': '0000' })],
  ['§4.2.8 an empty key', offer({ '0033': '0004001d0000' }), 'decode_error'],
  ['§4.2.8 a key of another group', offer({ '0033': '00050018000101' }), 'illegal_parameter'],
  ['§4.2.8 a group twice', offer({ '0033': '000a001d000101001d000101' }), 'illegal_parameter'],
  ['§4.2.8 another order', offer({ '0033': '000a0017000101001d000101' }), 'illegal_parameter'],
  ['§4.2.9 no mode', offer({ '002d': '00' }), 'decode_error'],
  ['§4.2.9 a ticket without modes', offer({ '0029': psk }), 'missing_extension'],
  ['§4.2.11 a ticket at the end', offer({ '002d': '0101', '0029': psk })],
  ['§4.2.11 a ticket before the end', offer({ '0029': psk, '002d': '0101' }), 'illegal_parameter'],
  ['§4.2.11 a short binder', offer({ '0029': `${identity}00020100` }), 'decode_error'],
  [
    '§4.2.11 more binders than tickets',
    offer({ '002d': '0101', '0029': identity + vector(2, binder + binder) }),
    'illegal_parameter',
  ],
  ['§9.2 groups without keys', offer({ '0033': undefined }), 'missing_extension'],
  ['§9.2 neither schemes nor a ticket', offer({ '000d': undefined }), 'missing_extension'],
  ['RFC 7301 two protocols', offer({ '0010': '0006026832026833' })],
  ['RFC 7301 an empty protocol', offer({ '0010': '000100' }), 'decode_error'],
  ['RFC 6066 an address', offer({ '0000': vector(2, host('192.0.2.1')) }), 'illegal_parameter'],
  ['RFC 6066 a last dot', offer({ '0000': vector(2, host('site.')) }), 'illegal_parameter'],
  ['RFC 6066 two hosts', offer({ '0000': vector(2, host('a') + host('b')) }), 'illegal_parameter'],
]

for (const [rule, hello, alert] of offers)
  test(`a ClientHello gets ${alert ?? 'no alert'} for ${rule}`, () =>
    assert.equal(checkClientHello(hello), alert))

test('the ClientHello of each template keeps the rules', () => {
  const share = (group: number) => new Uint8Array(group === 0x1d ? 32 : 1216)
  const parts = { serverName: 'site', random: new SeededRandom(1), share }
  for (const one of chromiumTemplates)
    assert.equal(checkClientHello(fillTemplate(one, parts)), undefined)
})

/** Returns the alert with which the client ends after what `talk` makes of its ClientHello. */
function alertAfter(talk: (hello: Uint8Array) => Uint8Array[], used = template) {
  const written: Uint8Array[] = []
  let alert: AlertName | undefined
  const config = { template: used, host: 'site', random: new SeededRandom(1), nowMs: () => 0 }
  const client = new TlsClient(
    { ...config, verifyServer: () => undefined },
    {
      opened: () => {},
      data: () => {},
      ticket: () => {},
      write: (record) => void written.push(record),
      ended: (failure) => {
        alert = failure?.alert
      },
    },
  )
  client.start()
  for (const records of talk(written[0] as Uint8Array)) client.receive(records)
  assert.equal(client.isOpen, alert === undefined)
  return alert
}

const version = extension('002b', '0304')
const retryRandom = 'cf21ad74e59a6111be1d8c021e65b891c2a211167abb8c5e079e09e2c8a8339c'
const helloBody = (list: string, random: string, sessionId: string) =>
  bytes(`0303${random}${vector(1, sessionId)}130100${vector(2, list)}`)
const hello = (list: string, random = '07'.repeat(32), more = ''): Changes => ({
  hello: (body) => helloBody(list, random, hexEncode(body.subarray(35, 67)) + more),
})
const retry = (list: string) => hello(version + list, retryRandom)
const encrypted = (type: string, body = ''): Changes => ({
  extensions: () => bytes(vector(2, extension(type, body))),
})
const entry = (list: string, { der = hexEncode(credentials.der), context = '' } = {}): Changes => ({
  certificate: () => bytes(vector(1, context) + vector(3, vector(3, der) + vector(2, list))),
})
const signedWith = (scheme: string): Changes => ({
  proof: (body) => bytes(scheme + hexEncode(body.subarray(2))),
})

const flights: readonly Row<Changes>[] = [
  ['§4.1.3 a long session id', hello(version, undefined, '00'), 'decode_error'],
  ['§4.1.3 TLS 1.2', hello(''), 'protocol_version'],
  ['§4.1.3 a downgrade', hello('', `${'07'.repeat(24)}444f574e47524401`), 'illegal_parameter'],
  ['§4.1.3 no key', hello(version), 'missing_extension'],
  ['§4.2.1 a list of versions', hello(extension('002b', '020304')), 'decode_error'],
  ['§4.2.1 an older version', hello(extension('002b', '0303')), 'illegal_parameter'],
  ['§4.2.8 an empty key', hello(version + extension('0033', '001d0000')), 'decode_error'],
  ['§4.2.2 a late cookie', hello(version + extension('002c', '000101')), 'unsupported_extension'],
  [
    '§4.2.2 an empty cookie',
    retry(extension('0033', '0017') + extension('002c', '0000')),
    'decode_error',
  ],
  ['§4.2.8 a key in a retry', retry(extension('0033', '0017000101')), 'decode_error'],
  ['RFC 9849 a short sign of ECH', retry(extension('fe0d', '00')), 'decode_error'],
  ['§4.3.1 a key', encrypted('0033'), 'illegal_parameter'],
  ['§4.3.1 a version', encrypted('002b', '0304'), 'illegal_parameter'],
  ['§4.3.1 a status', encrypted('0005'), 'illegal_parameter'],
  ['§4.3.1 an extension of TLS 1.2', encrypted('0017'), 'illegal_parameter'],
  ['§4.2.10 early data', encrypted('002a'), 'unsupported_extension'],
  ['§4.2.7 the groups of the server', encrypted('000a', '00020017')],
  ['§4.2.7 no group', encrypted('000a', '0000'), 'decode_error'],
  ['RFC 6066 a name that is confirmed', encrypted('0000')],
  ['RFC 6066 a name that is repeated', encrypted('0000', vector(2, host('site'))), 'decode_error'],
  ['RFC 7301 two protocols', encrypted('0010', '0006026832026832'), 'decode_error'],
  ['§4.4.2 a context', entry('', { context: '01' }), 'decode_error'],
  ['§4.4.2 an empty certificate', entry('', { der: '' }), 'decode_error'],
  ['§4.4.2 an unknown extension', entry(extension('abcd')), 'unsupported_extension'],
  ['§4.4.2 a protocol', entry(extension('0010', '0003026832')), 'illegal_parameter'],
  ['§4.4.2.1 a status', entry(extension('0005', '0100000130'))],
  ['§4.4.2.1 an empty status', entry(extension('0005', '01000000')), 'decode_error'],
  ['§4.4.3 PKCS #1', signedWith('0401'), 'illegal_parameter'],
  ['§4.4.3 a scheme of another key', signedWith('0804'), 'decrypt_error'],
]

for (const [rule, changes, alert] of flights)
  test(`a server's handshake gets ${alert ?? 'no alert'} for ${rule}`, { skip }, () => {
    const server = new ScriptedServer(credentials, changes)
    assert.equal(
      alertAfter((first) => [server.answer(first)]),
      alert,
    )
  })

const replaced = (type: string, body?: string): HelloTemplate => ({
  ...template,
  extensions: template.extensions.flatMap((one) => {
    if (one[0] !== type) return [one]
    return body === undefined ? [] : [[type, body] as const]
  }),
})

test('a server may use only the schemes and the compression that were offered', { skip }, () => {
  const talk = (changes: Changes) => (first: Uint8Array) => [
    new ScriptedServer(credentials, changes).answer(first),
  ]
  assert.equal(alertAfter(talk({}), replaced('000d', '00020804')), 'illegal_parameter')
  const compressing = talk({ types: { certificate: 25 } })
  assert.equal(alertAfter(compressing, replaced('001b')), 'unexpected_message')
})

const schemes = extension('000d', '00020403')
const requests = [
  ['an unknown extension', `00${vector(2, schemes + extension('abcd'))}`, undefined],
  ['a context', `0101${vector(2, schemes)}`, 'field_invalid'],
  ['no schemes', `00${vector(2, extension('abcd'))}`, 'extension_missing'],
  ['an empty list of schemes', `00${vector(2, extension('000d', '0000'))}`, 'message_malformed'],
  ['a key', `00${vector(2, schemes + extension('0033'))}`, 'extension_misplaced'],
  ['bytes after it', `00${vector(2, schemes)}00`, 'message_malformed'],
] as const

for (const [rule, body, fault] of requests)
  test(`a request for a certificate has ${fault ?? 'no fault'} for §4.3.2 ${rule}`, () =>
    assert.equal(checkRequest(bytes(body)), fault))

const ticket = (list: string, content = '01') =>
  `04${vector(3, `000000010000000000${vector(2, content)}${vector(2, list)}`)}`
const laterMessages: readonly Row<string>[] = [
  ['§4.6.1 an unknown extension', ticket(extension('abcd'))],
  ['§4.6.1 a size of early data', ticket(extension('002a', '00000001'))],
  ['§4.6.1 early data without a size', ticket(extension('002a')), 'decode_error'],
  ['§4.6.1 an extension of the handshake', ticket(version), 'illegal_parameter'],
  ['§4.6.1 an empty ticket', ticket('', ''), 'decode_error'],
  ['§4.6.2 a request', `0d${vector(3, `0101${vector(2, schemes)}`)}`, 'unexpected_message'],
  ['§4.6.3 a long KeyUpdate', '180000020000', 'decode_error'],
  ['§4.6.3 an unknown wish', '1800000102', 'illegal_parameter'],
]

for (const [rule, message, alert] of laterMessages)
  test(`a message after the handshake gets ${alert ?? 'no alert'} for ${rule}`, { skip }, () => {
    const server = new ScriptedServer(credentials)
    assert.equal(
      alertAfter((first) => [server.answer(first), server.say(22, bytes(message))]),
      alert,
    )
  })

const retryOf = (first: Uint8Array) => {
  const sessionId = hexEncode(first.subarray(44, 76))
  return encodeMessage(2, helloBody(version + extension('0033', '0017'), retryRandom, sessionId))
}
const records: readonly (readonly [string, (first: Uint8Array) => Uint8Array[]])[] = [
  ['§5 a long ChangeCipherSpec', () => [plainRecord(20, bytes('0101'))]],
  [
    '§5.1 a record within a message',
    () => [plainRecord(22, bytes('02')), plainRecord(20, bytes('01'))],
  ],
  ['§5.1 bytes after a retry', (first) => [plainRecord(22, Uint8Array.of(...retryOf(first), 2))]],
]

for (const [rule, talk] of records)
  test(`a record gets unexpected_message for ${rule}`, () =>
    assert.equal(alertAfter(talk), 'unexpected_message'))
