// The keys of a TLS 1.3 connection, with the traces of RFC 8448.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { concatBytes } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import { sharedPath, skipWithout, verifies } from '@myelin/testkit'
import { cipherSuites, RecordKey } from '../src/tls/cipher-suites.ts'
import { digest, expandLabel, KeySchedule } from '../src/tls/key-schedule.ts'
import { decodeNewTicket, decodeServerHello } from '../src/tls/messages/server-messages.ts'
import { sealRecords } from '../src/tls/records.ts'
import { isProofOf, keyOfCertificate } from '../src/tls/server-proof.ts'

const vectors = 'vectors/tls13-rfc8448'
const skip = skipWithout(vectors)
type Trace = Readonly<Record<string, string>>
const suite = cipherSuites.get(0x1301) as NonNullable<ReturnType<typeof cipherSuites.get>>
/** One of the values in the file has a space in it. */
const hex = (text = '') => new Uint8Array(Buffer.from(text.replaceAll(' ', ''), 'hex'))

/** Goes before the second flight of either side, for proxies that know TLS 1.2 only (§D.4). */
const disguise = '140303000101'

function trace(section: string): Trace {
  const path = join(sharedPath(vectors) ?? '', 'transcripts.json')
  const all = JSON.parse(readFileSync(path, 'utf8')) as Trace[]
  return all.find((found) => found.section === section) ?? {}
}

/** Returns the content of an encrypted record, without its type. */
function opened(key: RecordKey, record: string | undefined): Uint8Array {
  const bytes = hex(record)
  const plain = key.open(bytes.subarray(0, 5), bytes.subarray(5))
  assert.ok(plain !== undefined, 'the record does not open')
  return new Uint8Array(plain.subarray(0, -1))
}

function sealed(key: RecordKey, type: number, content: Uint8Array): string {
  return Buffer.from(sealRecords(key, type, content)).toString('hex')
}

/** The client's side of a full handshake, up to its last message. */
function shaken(found: Trace, secretAt: number) {
  const hello = hex(found.Record_ClientHello_1).subarray(5)
  const serverHello = hex(found.Message_ServerHello)
  const answer = decodeServerHello(serverHello.subarray(4))
  const share = answer?.extensions.get(51)?.subarray(4)
  const pool = hex(found.Client_RNG_Pool)
  const pair = X25519KeyPair.fromSecret(pool.subarray(secretAt, secretAt + 32))
  const shared = pair.agree(share ?? new Uint8Array(0)) as Uint8Array
  const schedule = new KeySchedule('sha256')
  const secrets = schedule.handshake(shared, digest('sha256', hello, serverHello))
  const client = secrets.client.slice()
  const server = secrets.server.slice()
  const flight = opened(
    new RecordKey(suite, secrets.server),
    found.Record_ServerHandshakeMessages?.replace(disguise, ''),
  )
  return { hello, serverHello, schedule, client, server, flight }
}

for (const [section, secretAt] of [
  ['Simple_1RTT_Handshake', 32],
  ['Middlebox_Compatibility_Mode', 64],
] as const) {
  test(`${section}: handshake, data and farewell are those of the trace`, { skip }, () => {
    verifies('R118')
    const found = trace(section)
    const { hello, serverHello, schedule, client, server, flight } = shaken(found, secretAt)
    const messages = [
      found.Message_EncryptedExtensions,
      found.Message_Server_Certificate,
      found.Message_Server_CertificateVerify,
      found.Message_Server_Finished,
    ].map(hex)
    assert.deepEqual(flight, concatBytes(...messages))
    const finished = messages.pop() as Uint8Array
    const before = digest('sha256', hello, serverHello, ...messages)
    assert.deepEqual(schedule.finished(server, before), finished.slice(4))

    const all = [hello, serverHello, flight]
    const application = schedule.application(digest('sha256', ...all))
    const proof = schedule.finished(client, digest('sha256', ...all))
    const own = concatBytes(Uint8Array.of(20, 0, 0, 32), proof)
    const record = found.Record_ClientFinished?.replace(disguise, '')
    assert.equal(sealed(new RecordKey(suite, client), 22, own), record)
    const send = new RecordKey(suite, application.client)
    if (found.Client_AppData !== undefined)
      assert.equal(sealed(send, 23, hex(found.Client_AppData)), found.Record_Client_AppData)
    assert.equal(sealed(send, 21, Uint8Array.of(1, 0)), found.Record_Client_CloseNotify)
  })
}

test('the signature of the server covers its certificate and all before it', { skip }, () => {
  const found = trace('Simple_1RTT_Handshake')
  const { hello, serverHello } = shaken(found, 32)
  const certificate = hex(found.Message_Server_Certificate)
  const before = [hello, serverHello, hex(found.Message_EncryptedExtensions), certificate]
  const length =
    ((certificate[8] ?? 0) << 16) | ((certificate[9] ?? 0) << 8) | (certificate[10] ?? 0)
  const key = keyOfCertificate(certificate.subarray(11, 11 + length))
  assert.ok(key !== undefined)
  const proof = { scheme: 0x0804, signature: hex(found.Server_MessageSignature) }
  const hash = digest('sha256', ...before)
  assert.equal(isProofOf(key, proof, hash), true)
  assert.equal(isProofOf(key, proof, digest('sha256', ...before.slice(1))), false)
  // The same signature must not count under the name of another algorithm.
  assert.equal(isProofOf(key, { ...proof, scheme: 0x0401 }, hash), false)
})

test('a ticket is used as in the trace of a resumed connection', { skip }, () => {
  const first = trace('Simple_1RTT_Handshake')
  const { hello, serverHello, schedule, client, flight } = shaken(first, 32)
  const all = [hello, serverHello, flight]
  const { server } = schedule.application(digest('sha256', ...all))
  const finished = concatBytes(
    Uint8Array.of(20, 0, 0, 32),
    schedule.finished(client, digest('sha256', ...all)),
  )
  const secret = schedule.resumption(digest('sha256', ...all, finished))
  const message = opened(new RecordKey(suite, server), first.Record_NewSessionTicket)
  const ticket = decodeNewTicket(message.subarray(4))
  assert.deepEqual(ticket?.ticket, hex(first.SessionTicket))
  const key = expandLabel('sha256', secret, 'resumption', 32, ticket?.nonce)
  const resumed = hex(trace('Resumed_0RTT_Handshake').Record_ClientHello_1).subarray(5)
  const proven = digest('sha256', resumed.subarray(0, -35))
  assert.deepEqual(new KeySchedule('sha256', key).binder(proven), resumed.slice(-32))
})
