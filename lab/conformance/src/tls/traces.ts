// The handshakes of RFC 8448, as their client sees them: each key, each proof of the server, and each record that
// the client sends.

import { createECDH } from 'node:crypto'
import { concatBytes, emptyBytes } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import {
  type CipherSuite,
  cipherSuites,
  decodeClientHello,
  decodeNewTicket,
  decodeServerCertificate,
  decodeServerHello,
  digest,
  encodeClientHello,
  expandLabel,
  isProofOf,
  KeySchedule,
  keyOfCertificate,
  RecordKey,
  RecordReader,
  readServerShare,
  sealRecords,
} from '@myelin/htx/tls'
import { all, expectBytes, failed, hex, type Verdict } from '../crypto-vectors.ts'

export type Trace = Readonly<Record<string, string | undefined>>

const suite = cipherSuites.get(0x1301) as CipherSuite
const [alert, handshake, data] = [21, 22, 23]
/** Goes before the second flight of either side, for proxies that know TLS 1.2 only (§D.4). */
const disguise = /^140303000101/
const finishedBytes = 36
const bindersBytes = 35
const messageHash = 254
const secp256r1 = 0x17

/** A resumed trace uses the ticket of one of the `others`, or else the session that it has stored. */
export function checkTrace(trace: Trace, others: readonly Trace[]): Verdict {
  const isResumed = trace.SessionTicket !== undefined && trace.Record_NewSessionTicket === undefined
  const psk = isResumed ? resumedKeyOf(trace, others) : undefined
  const shaken = shake(trace, trace.PskSecret === undefined ? psk : bytesOf(trace.PskSecret))
  const { hello, before, schedule, secrets, flight } = shaken
  const read = decodeClientHello(hello)
  const proven = digest('sha256', ...before, flight.subarray(0, -finishedBytes))
  const bound = digest('sha256', hello.subarray(0, -bindersBytes))
  return all(
    expectBytes('ClientHello', read.ok ? encodeClientHello(read.value) : undefined, hello),
    expectBytes(
      "the server's Finished",
      schedule.finished(secrets.server, proven),
      flight.subarray(-32),
    ),
    checkProof(trace, before, flight),
    psk === undefined ||
      expectBytes('binder', new KeySchedule('sha256', psk).binder(bound), hello.subarray(-32)),
    // This client never sends early data, so its next records would be others.
    trace.Client_EarlyAppData !== undefined || checkSent(trace, shaken),
  )
}

/** A certificate of the client is taken from the trace. */
function checkSent(trace: Trace, shaken: ReturnType<typeof shake>): Verdict {
  const { before, schedule, secrets, flight, application } = shaken
  const own = opened(secrets.client, trace.Record_ClientFinished)
  const proven = digest('sha256', ...before, flight, own.subarray(0, -finishedBytes))
  const [early, late] = [
    new RecordKey(suite, secrets.client),
    new RecordKey(suite, application.client),
  ]
  const sent = (key: RecordKey, type: number, content: Uint8Array, name: string) =>
    expectBytes(name, sealRecords(key, type, content), bytesOf(trace[name]))
  return all(
    expectBytes(
      "the client's Finished",
      schedule.finished(secrets.client, proven),
      own.subarray(-32),
    ),
    sent(early, handshake, own, 'Record_ClientFinished'),
    trace.Client_AppData === undefined ||
      sent(late, data, bytesOf(trace.Client_AppData), 'Record_Client_AppData'),
    sent(late, alert, Uint8Array.of(1, 0), 'Record_Client_CloseNotify'),
  )
}

function shake(trace: Trace, psk?: Uint8Array) {
  const message = (name: string) => bytesOf(trace[name]).subarray(5)
  const first = message('Record_ClientHello_1')
  const serverHello = bytesOf(trace.Message_ServerHello)
  const isRetried = trace.Record_HelloRetryRequest !== undefined
  const hello = isRetried ? message('Record_ClientHello_2') : first
  // §4.4.1: after a retry, a message with its hash stands for the first ClientHello.
  const standIn = concatBytes(Uint8Array.of(messageHash, 0, 0, 32), digest('sha256', first))
  const retry = isRetried ? [standIn, message('Record_HelloRetryRequest')] : []
  const before = [...retry, hello, serverHello]
  const schedule = new KeySchedule('sha256', psk)
  const secrets = schedule.handshake(agree(trace, serverHello), digest('sha256', ...before))
  const flight = opened(secrets.server, trace.Record_ServerHandshakeMessages)
  const application = schedule.application(digest('sha256', ...before, flight))
  return { hello, before, schedule, secrets, flight, application }
}

function agree(trace: Trace, serverHello: Uint8Array): Uint8Array {
  const extensions = decodeServerHello(serverHello.subarray(4))?.extensions
  const chosen = readServerShare(extensions ?? new Map(), false)
  if (!chosen.ok) throw new Error(`the ServerHello is refused: ${chosen.fault}`)
  // The key is the last thing that the client draws.
  const secret = bytesOf(trace.Client_RNG_Pool).slice(-32)
  if (chosen.value.group === secp256r1) {
    const curve = createECDH('prime256v1')
    curve.setPrivateKey(secret)
    return new Uint8Array(curve.computeSecret(chosen.value.share))
  }
  using pair = X25519KeyPair.fromSecret(secret)
  return pair.agree(chosen.value.share) ?? emptyBytes
}

/** The signature covers the certificate and all before it. A server with a bare key shows no certificate. */
function checkProof(trace: Trace, before: readonly Uint8Array[], flight: Uint8Array): Verdict {
  const message = bytesOf(trace.Message_Server_CertificateVerify)
  if (message.length === 0 || trace.section?.includes('RawPublicKey')) return true
  const [certificate] =
    decodeServerCertificate(bytesOf(trace.Message_Server_Certificate).subarray(4))?.chain ?? []
  const key = certificate && keyOfCertificate(certificate)
  if (key === undefined) return failed('the certificate cannot be read')
  const proof = { scheme: Buffer.from(message).readUInt16BE(4), signature: message.subarray(8) }
  const signed = flight.subarray(0, -finishedBytes - message.length)
  const hash = digest('sha256', ...before, signed)
  return all(
    isProofOf(key, proof, hash) || failed('the signature is refused'),
    !isProofOf(key, proof, digest('sha256', signed)) ||
      failed('the signature counts for other messages'),
    !isProofOf(key, { ...proof, scheme: 0x0401 }, hash) ||
      failed('the signature counts for another algorithm'),
  )
}

function resumedKeyOf(trace: Trace, others: readonly Trace[]): Uint8Array {
  const issuer = others.find(
    (other) => other.Record_NewSessionTicket && other.SessionTicket === trace.SessionTicket,
  )
  if (issuer !== undefined) return ticketKeyOf(issuer)
  // Botan stores a session in DER, where the key is the first string of 32 bytes.
  return bytesOf(/^(?:..)*?0420(.{64})/.exec(trace.Client_SessionData ?? '')?.[1])
}

function ticketKeyOf(trace: Trace): Uint8Array {
  const { before, schedule, secrets, flight, application } = shake(trace)
  const own = opened(secrets.client, trace.Record_ClientFinished)
  const secret = schedule.resumption(digest('sha256', ...before, flight, own))
  const ticket = decodeNewTicket(
    opened(application.server, trace.Record_NewSessionTicket).subarray(4),
  )
  return expandLabel('sha256', secret, 'resumption', 32, ticket?.nonce)
}

/** Returns the content of encrypted records. */
function opened(secret: Uint8Array, records: string | undefined): Uint8Array {
  const reader = new RecordReader()
  reader.push(bytesOf(records))
  reader.key = new RecordKey(suite, secret.slice())
  const parts: Uint8Array[] = []
  for (let next = reader.next(); next.ok && next.value !== undefined; next = reader.next())
    parts.push(next.value.content)
  return concatBytes(...parts)
}

/** One of the published values has a space in it. */
function bytesOf(text = ''): Uint8Array {
  return hex(text.replaceAll(' ', '').toLowerCase().replace(disguise, ''))
}
