// A TLS 1.3 server that knows the keys, so that the client reads everything that it says. Its messages are
// well-formed; their values, number and order are chosen (choices.ts).

import assert from 'node:assert/strict'
import { createECDH, createHash, sign } from 'node:crypto'
import { brotliCompressSync, constants } from 'node:zlib'
import { ByteReader, concatBytes, emptyBytes, utf8Encode } from '@myelin/base'
import { encapsulateMlKem768, X25519KeyPair } from '@myelin/crypto'
import {
  type CipherSuite,
  type ClientHello,
  cipherSuites,
  encodeClientHello,
  expandLabel,
  KeySchedule,
  RecordKey,
  type SessionTicket,
  sealRecords,
} from '@myelin/htx/tls'
import { groupsOf } from '../../../../features/htx/src/tls/hello/amend-hello.ts'
import { hashBytes, mac } from '../../../../features/htx/src/tls/key-schedule.ts'
import { encodeMessage } from '../../../../features/htx/src/tls/messages/handshake-messages.ts'
import { plainRecord } from '../../../../features/htx/src/tls/records.ts'
import { Transcript } from '../../../../features/htx/src/tls/transcript.ts'
import type { Choices } from '../choices.ts'
import { type EchOpener, echKey, echType } from './ech-opener.ts'
import { siteKey } from './site-credentials.ts'
import {
  bodyIn,
  type Extension,
  echConfigs,
  extensions,
  newTicket,
  u16,
  vector,
} from './tls-fields.ts'

export interface TlsSiteParts {
  readonly choices: Choices
  readonly certificate: Uint8Array
  /** Set if the site can decrypt the ClientHello. */
  readonly opener: EchOpener | undefined
  readonly ticket: SessionTicket | undefined
}

type Flight = 'extensions' | 'request' | 'certificate' | 'proof' | 'finished' | 'ticket' | 'update'

const retryRandom = createHash('sha256').update('HelloRetryRequest').digest()
const curves: Readonly<Record<number, string>> = { 23: 'prime256v1', 24: 'secp384r1' }
const purpose = utf8Encode(`${' '.repeat(64)}TLS 1.3, server CertificateVerify\0`)

export class TlsSite {
  readonly #parts: TlsSiteParts
  readonly #choices: Choices
  readonly #suiteNumber: number
  readonly #suite: CipherSuite
  readonly #transcript = new Transcript()
  #hello!: ClientHello
  #schedule!: KeySchedule
  #secret: Uint8Array = emptyBytes
  #key!: RecordKey
  #hasHeard = false
  /** What the next ClientHello has to repeat. */
  #cookie: Uint8Array | undefined
  /** Whether it has shown that it has the key of the certificate or of the ticket. */
  isProved = false

  constructor(parts: TlsSiteParts) {
    const { choices, ticket } = parts
    this.#parts = parts
    this.#choices = choices
    const fitting = [...cipherSuites].filter(([, { hash }]) => hash === (ticket?.hash ?? hash))
    ;[this.#suiteNumber, this.#suite] = choices.random.pick(fitting)
  }

  hear(hello: ClientHello): void {
    if (this.#cookie !== undefined)
      assert.deepEqual(bodyIn(hello, 44), this.#cookie, 'the cookie comes back changed')
    // After a retry that the site has not confirmed, the client encrypts nothing new.
    const isRepeated = this.#hasHeard && !this.#choices.isHonest
    this.#hello = (isRepeated ? undefined : this.#parts.opener?.open(hello)) ?? hello
    this.#hasHeard = true
    this.#transcript.add(encodeClientHello(this.#hello))
  }

  /** Returns a HelloRetryRequest for another group, with a cookie, or both. */
  retry(): Uint8Array {
    const choices = this.#choices
    const group = choices.often(choices.random.pick([23, 24]), 0xffff, ...groupsOf(this.#hello))
    const share: Extension = [51, u16(group)]
    const cookie: Extension = [44, vector(2, choices.bytes(utf8Encode('cookie'), 65_000))]
    const wishes = choices.random.pick([[share], [cookie], [share, cookie]])
    if (this.#parts.opener !== undefined) wishes.push([echType, new Uint8Array(8)])
    this.#transcript.retry(this.#suite.hash)
    const message = this.#serverHello(retryRandom, wishes)
    this.#confirm(message, message.length - 8, 'hrr ech accept confirmation')
    this.#transcript.add(message)
    const isSent = Buffer.from(message).includes(
      Buffer.from(concatBytes(u16(44), vector(2, cookie[1]))),
    )
    this.#cookie = isSent && cookie[1].length > 2 ? cookie[1] : undefined
    return this.#plain(message)
  }

  /** Returns the records from the ServerHello to the Finished. */
  accept(): Uint8Array {
    const [choices, { hash }] = [this.#choices, this.#suite]
    const [group, key] = choices.random.pick(sharesOf(this.#hello))
    const { share, secret } = answerShare(choices, group, key)
    const isResumed = bodyIn(this.#hello, 41) !== undefined && choices.random.chance(0.8)
    const named = choices.value(group, 0, ...groupsOf(this.#hello))
    const said: Extension[] = [
      [51, concatBytes(u16(named), vector(2, choices.bytes(share, 65_000)))],
    ]
    if (isResumed) said.push([41, u16(choices.number(0, 16))])
    const message = this.#serverHello(choices.random.fill(new Uint8Array(32)), said)
    this.#transcript.choose(hash)
    this.#confirm(message, 30, 'ech accept confirmation')
    this.#transcript.add(message)
    this.#schedule = new KeySchedule(hash, isResumed ? this.#parts.ticket?.key : undefined)
    this.#secret = this.#schedule.handshake(secret, this.#transcript.hash()).server
    this.#key = new RecordKey(this.#suite, this.#secret.slice())
    this.isProved = isResumed
    const asks: Flight[] = choices.random.chance(0.2) ? ['request'] : []
    const proofs: Flight[] = isResumed ? [] : [...asks, 'certificate', 'proof']
    const flight = choices
      .list<Flight>(['extensions', ...proofs, 'finished'], ['request', 'ticket', 'update', 'proof'])
      .map((name) => this.#message(name))
    const records = [this.#plain(message), ...this.#sealed(concatBytes(...flight))]
    this.#key = new RecordKey(
      this.#suite,
      this.#schedule.application(this.#transcript.hash()).server,
    )
    return concatBytes(...records)
  }

  /** Returns records as they follow the handshake. An honest site sends one of data. */
  later(): Uint8Array {
    const choices = this.#choices
    const usual = ['ticket', 'update', 'ticket', 'data'] as const
    const steps = choices.list<Flight | 'data' | 'alert' | 'other'>(usual, [
      'alert',
      'other',
      'request',
      'finished',
    ])
    const records = steps.flatMap((step) => {
      if (step === 'data') return [sealRecords(this.#key, 23, choices.bytes(u16(1), 40_000))]
      if (step === 'other')
        return [sealRecords(this.#key, choices.random.pick([0, 20, 24, 255]), u16(0x100))]
      const alert = Uint8Array.of(choices.number(2, 8), choices.random.pick([0, 40, 90, 121, 255]))
      if (step === 'alert') return [sealRecords(this.#key, 21, choices.bytes(alert, 300))]
      const sealed = this.#sealed(this.#message(step))
      if (step === 'update') this.#key = this.#key.successor()
      return sealed
    })
    return concatBytes(...records)
  }

  #serverHello(random: Uint8Array, said: readonly Extension[]): Uint8Array {
    const [choices, hello] = [this.#choices, this.#hello]
    const body = concatBytes(
      u16(choices.value(0x0303, 0x0304, 0)),
      random,
      vector(1, choices.bytes(hello.sessionId, 255)),
      u16(choices.value(this.#suiteNumber, 0, ...hello.suites)),
      Uint8Array.of(choices.number(0, 8)),
      extensions(choices, hello, [[43, u16(choices.value(0x0304, 0x0303, 0x7f1c))], ...said]),
    )
    return encodeMessage(2, body)
  }

  /** Writes into the message that the site knows the real ClientHello (RFC 9849 §7.2). */
  #confirm(message: Uint8Array, at: number, label: string): void {
    if (this.#parts.opener === undefined || this.#choices.isOdd()) return
    const { hash } = this.#suite
    const secret = mac(hash, new Uint8Array(hashBytes[hash]), this.#hello.random)
    const transcript = this.#transcript.hash(message.fill(0, at, at + 8))
    message.set(expandLabel(hash, secret, label, 8, transcript), at)
  }

  #message(name: Flight): Uint8Array {
    const [choices, hello] = [this.#choices, this.#hello]
    const bodies: Record<Flight, () => readonly [number, Uint8Array]> = {
      extensions: () => [8, extensions(choices, hello, this.#encryptedExtensions())],
      request: () => {
        const context = vector(1, choices.bytes(emptyBytes, 255))
        return [13, concatBytes(context, extensions(choices, hello, [[13, u16(2, 0x0403)]]))]
      },
      certificate: () => this.#certificate(),
      proof: () => {
        const genuine = sign('sha256', concatBytes(purpose, this.#transcript.hash()), siteKey)
        const signature = choices.bytes(genuine, 65_535)
        this.isProved ||= signature === genuine
        const scheme = choices.value(0x0403, 0, 0x0401, 0x0503, 0x0804, 0x0807, 0x0904)
        return [15, concatBytes(u16(scheme), vector(2, signature))]
      },
      finished: () => [
        20,
        choices.bytes(this.#schedule.finished(this.#secret, this.#transcript.hash()), 200_000),
      ],
      ticket: () => [4, newTicket(choices, hello)],
      update: () => [24, Uint8Array.of(choices.number(choices.random.between(0, 1), 8))],
    }
    const message = encodeMessage(...bodies[name]())
    this.#transcript.add(message)
    return message
  }

  #encryptedExtensions(): Extension[] {
    const choices = this.#choices
    const name = choices.value(choices.random.pick(['h2', 'http/1.1']), '', 'h3', 'x'.repeat(255))
    const said: Extension[] = [[16, vector(2, ...choices.list([vector(1, utf8Encode(name))]))]]
    for (const type of [0x4469, 0x44cd])
      if (bodyIn(this.#hello, type) !== undefined) said.push([type, emptyBytes])
    if (bodyIn(this.#hello, echType) !== undefined && this.#parts.opener === undefined)
      said.push([echType, echConfigs(choices, echKey.publicKey)])
    return said
  }

  #certificate(): readonly [number, Uint8Array] {
    const choices = this.#choices
    const entries = choices.list([this.#parts.certificate], [u16(0x3000)]).map((der) => {
      const status = concatBytes(Uint8Array.of(1), vector(3, choices.bytes(u16(0x3000), 60_000)))
      const stapled = extensions(choices, this.#hello, [[5, status]])
      return concatBytes(vector(3, choices.bytes(der, 100_000)), stapled)
    })
    const body = concatBytes(vector(1, choices.bytes(emptyBytes, 255)), vector(3, ...entries))
    if (choices.random.chance(0.8)) return [11, body]
    const length = choices.number(body.length, 24)
    const small = brotliCompressSync(body, { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } })
    const head = concatBytes(
      u16(choices.number(2, 16)),
      Uint8Array.of(length >> 16),
      u16(length & 0xffff),
    )
    return [25, concatBytes(head, vector(3, small))]
  }

  #plain(message: Uint8Array): Uint8Array {
    const choices = this.#choices
    const records = choices.pieces(message, 16_384).map((piece) => plainRecord(22, piece))
    const others = [
      plainRecord(21, u16(0x015a)),
      plainRecord(22, emptyBytes),
      plainRecord(23, u16(1)),
    ]
    return concatBytes(...records, ...choices.list([plainRecord(20, Uint8Array.of(1))], others))
  }

  #sealed(messages: Uint8Array): Uint8Array[] {
    return this.#choices.pieces(messages).map((piece) => sealRecords(this.#key, 22, piece))
  }
}

/** The keys of the client, without those of GREASE. */
function sharesOf(hello: ClientHello): (readonly [number, Uint8Array])[] {
  const reader = new ByteReader(bodyIn(hello, 51)?.subarray(2) ?? emptyBytes)
  const shares: (readonly [number, Uint8Array])[] = []
  while (reader.isValid && reader.remaining > 0) shares.push([reader.u16(), reader.bytes16()])
  return shares.filter(([, key]) => key.length > 1)
}

function answerShare({ random }: Choices, group: number, key: Uint8Array) {
  const curve = curves[group]
  if (curve !== undefined) {
    const ecdh = createECDH(curve)
    return { share: ecdh.generateKeys(), secret: ecdh.computeSecret(key) }
  }
  using pair = X25519KeyPair.generate(random)
  const kem = key.length > 32 ? encapsulateMlKem768(key.subarray(0, -32)) : undefined
  return {
    share: concatBytes(kem?.ciphertext ?? emptyBytes, pair.publicKey),
    secret: concatBytes(
      kem?.sharedSecret ?? emptyBytes,
      pair.agree(key.subarray(-32)) as Uint8Array,
    ),
  }
}
