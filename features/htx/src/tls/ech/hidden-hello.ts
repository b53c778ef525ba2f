// Encrypted Client Hello (RFC 9849): the message that others see names a public site, and contains
// the real one encrypted. What both have in common is sent once.

import { ByteWriter, concatBytes, emptyBytes, type Random } from '@myelin/base'
import { equalConstantTime } from '@myelin/crypto'
import { type ClientHello, encodeClientHello } from '../hello/client-hello.ts'
import { serverNameBody } from '../hello/template.ts'
import { expandLabel, hashBytes, mac, type TlsHash } from '../key-schedule.ts'
import type { HelloExtension } from '../messages/handshake-types.ts'
import { extensionTypes } from '../messages/handshake-types.ts'
import type { Transcript } from '../transcript.ts'
import type { EchConfig } from './ech-config.ts'
import { HpkeSender, hpkeTagBytes } from './hpke-sender.ts'

const { encryptedClientHello, serverName, supportedVersions } = extensionTypes
const outerExtensions = 0xfd00
const handshakeHeaderBytes = 4
const confirmationBytes = 8
/** "tls ech" and a zero. */
const purpose = Uint8Array.of(0x74, 0x6c, 0x73, 0x20, 0x65, 0x63, 0x68, 0)
/** The list with TLS 1.3 alone: older versions would not hide anything. */
const onlyTls13 = Uint8Array.of(2, 3, 4)

export interface HidingParts {
  readonly config: EchConfig
  readonly host: string
  readonly random: Random
}

export class HiddenHello {
  readonly #config: EchConfig
  readonly #host: string
  readonly #sender: HpkeSender
  readonly #random: Uint8Array
  #encapsulated: Uint8Array
  /** What counts if the site can decrypt it. */
  inner: ClientHello | undefined

  constructor({ config, host, random }: HidingParts) {
    this.#config = config
    this.#host = host
    this.#sender = new HpkeSender({ ...config, info: concatBytes(purpose, config.encoded) }, random)
    this.#random = random.fill(new Uint8Array(32))
    this.#encapsulated = this.#sender.encapsulated
  }

  /** The name that others see. */
  get publicName(): string {
    return this.#config.publicName
  }

  /** Takes a message for the public site, and returns it with the real one in it. Call it again after a retry. */
  hide(hello: ClientHello): ClientHello {
    const own: readonly HelloExtension[] = [
      { type: serverName, body: serverNameBody(this.#host) },
      { type: supportedVersions, body: onlyTls13 },
      { type: encryptedClientHello, body: Uint8Array.of(1) },
    ]
    const isOwn = ({ type }: HelloExtension) => own.some((one) => one.type === type)
    const shared = hello.extensions.filter((extension) => !isOwn(extension))
    const inner = { ...hello, random: this.#random }
    this.inner = { ...inner, extensions: [...own, ...shared] }
    const short = { ...inner, extensions: [...own, reference(shared)] }
    const plain = encodeInner(short, this.#config, this.#host)
    const blank = this.#withPayload(hello, new Uint8Array(plain.length + hpkeTagBytes))
    const associated = encodeClientHello(blank).subarray(handshakeHeaderBytes)
    const outer = this.#withPayload(hello, this.#sender.seal(associated, plain))
    // The site remembers the key (§6.1.5).
    this.#encapsulated = emptyBytes
    return outer
  }

  #withPayload(hello: ClientHello, payload: Uint8Array): ClientHello {
    const body = new ByteWriter(512).u8(0).u16(1).u16(this.#config.aead).u8(this.#config.id)
    const hidden = body.bytes16(this.#encapsulated).bytes16(payload).finish()
    const extensions = hello.extensions.map(({ type, body: known }) => ({
      type,
      body: type === encryptedClientHello ? hidden : known,
    }))
    return { ...hello, extensions }
  }

  /**
   * §7.2: whether eight bytes of the answer show that the site knows the real message. `transcript` holds
   * everything before the answer, with that message.
   */
  isKnownTo(answer: Uint8Array, { at, label, hash, transcript }: EchSign): boolean {
    const blank = answer.slice()
    blank.fill(0, at, at + confirmationBytes)
    const secret = mac(hash, new Uint8Array(hashBytes[hash]), this.#random)
    const wanted = expandLabel(hash, secret, label, confirmationBytes, transcript.hash(blank))
    return equalConstantTime(wanted, answer.subarray(at, at + confirmationBytes))
  }
}

interface EchSign {
  /** Where the bytes are. */
  readonly at: number
  readonly label: 'ech accept confirmation' | 'hrr ech accept confirmation'
  readonly hash: TlsHash
  readonly transcript: Transcript
}

/** In a ServerHello, they are the last of its random bytes. */
export const serverHelloSignAt: number = handshakeHeaderBytes + 2 + 32 - confirmationBytes

/** §5.1: stands for extensions that are the same outside. */
function reference(shared: readonly HelloExtension[]): HelloExtension {
  const writer = new ByteWriter(64).u8(2 * shared.length)
  for (const { type } of shared) writer.u16(type)
  return { type: outerExtensions, body: writer.finish() }
}

/** §6.1.3: filled up, so that the length does not tell the name. */
function encodeInner(inner: ClientHello, { nameBytesMax }: EchConfig, host: string): Uint8Array {
  const message = encodeClientHello({ ...inner, sessionId: emptyBytes })
  const content = message.subarray(handshakeHeaderBytes)
  const length = content.length + Math.max(0, nameBytesMax - host.length)
  return concatBytes(content, new Uint8Array(Math.ceil(length / 32) * 32 - content.length))
}
