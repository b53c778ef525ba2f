// A TLS 1.3 server that says what a test wants. It has one suite and one group, and each of its messages can
// be changed before it counts.

import { execFileSync } from 'node:child_process'
import { sign, X509Certificate } from 'node:crypto'
import { ByteWriter, concatBytes, utf8Encode } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import { decodeClientHello } from '@myelin/htx/tls'
import { SeededRandom } from '@myelin/testkit'
import { cipherSuites, RecordKey } from '../src/tls/cipher-suites.ts'
import { KeySchedule, type TrafficSecrets } from '../src/tls/key-schedule.ts'
import { encodeMessage } from '../src/tls/messages/handshake-messages.ts'
import { plainRecord, recordTypes, sealRecords } from '../src/tls/records.ts'
import { Transcript } from '../src/tls/transcript.ts'

type Change = (body: Uint8Array) => Uint8Array

/** Each of them gets the body of the message. */
export interface Changes {
  readonly hello?: Change
  readonly extensions?: Change
  readonly certificate?: Change
  readonly proof?: Change
  readonly finished?: Change
  /** Types of messages, such as 25 for a certificate that is compressed. */
  readonly types?: Readonly<Partial<Record<'extensions' | 'certificate' | 'proof', number>>>
}

const suite = cipherSuites.get(0x1301) as NonNullable<ReturnType<typeof cipherSuites.get>>
const x25519 = 0x001d

export interface Credentials {
  readonly key: string
  readonly der: Uint8Array
}

export function createCredentials(): Credentials {
  const words =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=site -days 2'
  const text = execFileSync('openssl', [...words.split(' '), '-keyout', '-', '-out', '-'], {
    stdio: 'pipe',
  }).toString()
  const certificate = new X509Certificate(text.slice(text.indexOf('-----BEGIN CERTIFICATE')))
  return { key: text, der: new Uint8Array(certificate.raw) }
}

export class ScriptedServer {
  readonly #credentials: Credentials
  readonly #changes: Changes
  readonly #random = new SeededRandom('server')
  #application: TrafficSecrets | undefined
  #key: RecordKey | undefined

  constructor(credentials: Credentials, changes: Changes = {}) {
    this.#credentials = credentials
    this.#changes = changes
  }

  /** Returns the records up to the last one of the handshake. */
  answer(record: Uint8Array): Uint8Array {
    const hello = decodeClientHello(record)
    if (!hello.ok) throw new Error(hello.fault)
    const shares = hello.value.extensions.find(({ type }) => type === 51)?.body ?? new Uint8Array(0)
    const pair = X25519KeyPair.generate(this.#random)
    const secret = pair.agree(shares.subarray(-32)) as Uint8Array
    const transcript = new Transcript()
    transcript.add(record.subarray(5))
    transcript.choose(suite.hash)

    const said = serverHello(hello.value.sessionId, pair.publicKey)
    const first = encodeMessage(2, this.#changes.hello?.(said) ?? said)
    transcript.add(first)
    const schedule = new KeySchedule(suite.hash)
    const secrets = schedule.handshake(secret, transcript.hash())
    const finishedKey = secrets.server.slice()
    const key = new RecordKey(suite, secrets.server)
    const messages: Uint8Array[] = []
    const say = (type: number, body: Uint8Array, change: Change = (same) => same) => {
      const message = encodeMessage(type, change(body))
      transcript.add(message)
      messages.push(message)
    }
    const { types = {}, extensions, certificate, proof, finished } = this.#changes
    say(types.extensions ?? 8, Uint8Array.of(0, 0), extensions)
    say(types.certificate ?? 11, certificateBody(this.#credentials.der), certificate)
    say(types.proof ?? 15, this.#proof(transcript.hash()), proof)
    say(20, schedule.finished(finishedKey, transcript.hash()), finished)
    this.#application = schedule.application(transcript.hash())
    return concatBytes(
      plainRecord(recordTypes.handshake, first),
      sealRecords(key, recordTypes.handshake, concatBytes(...messages)),
    )
  }

  /** Returns a record as it follows the handshake. */
  say(type: number, content: Uint8Array): Uint8Array {
    this.#key ??= new RecordKey(suite, (this.#application as TrafficSecrets).server)
    return sealRecords(this.#key, type, content)
  }

  updateKey(wish: number): Uint8Array {
    const record = this.say(recordTypes.handshake, encodeMessage(24, Uint8Array.of(wish)))
    this.#key = this.#key?.successor()
    return record
  }

  #proof(transcript: Uint8Array): Uint8Array {
    const purpose = `${' '.repeat(64)}TLS 1.3, server CertificateVerify\0`
    const signed = concatBytes(utf8Encode(purpose), transcript)
    const signature = sign('sha256', signed, this.#credentials.key)
    return new ByteWriter(128).u16(0x0403).bytes16(signature).finish()
  }
}

/** Puts the extensions after everything else, so that tests can add to them. */
export function serverHello(sessionId: Uint8Array, share: Uint8Array): Uint8Array {
  const extensions = new ByteWriter(64).u16(43).u16(2).u16(0x0304)
  extensions.u16(51).u16(36).u16(x25519).bytes16(share)
  const writer = new ByteWriter(256).u16(0x0303).put(new Uint8Array(32).fill(7))
  writer.u8(sessionId.length).put(sessionId).u16(0x1301).u8(0)
  return writer.bytes16(extensions.view()).finish()
}

export function certificateBody(...chain: readonly Uint8Array[]): Uint8Array {
  const list = new ByteWriter(2048)
  for (const der of chain) list.u8(0).bytes16(der).u16(0)
  const length = list.view().length
  return new ByteWriter(2048)
    .u8(0)
    .u8(length >> 16)
    .u16(length & 0xffff)
    .put(list.view())
    .finish()
}
