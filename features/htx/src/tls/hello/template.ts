// ClientHellos as data. A template is text in hexadecimal with holes, which are filled anew for each
// connection: a browser is one template, and no code.
//
//   grease-PLACE   a value of RFC 8701; the same place has the same value everywhere
//   server-name    the list of names; the extension is left out if there is no name
//   share-GROUP    the public key for a group, by its number
//   random-N       N random bytes
//   x25519-point   a public key that has no secret
//   ech-payload    what would be encrypted in ECH, with its length, in one of the usual sizes

import { ByteWriter, hexDecode, type Random, utf8Encode } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import type { HelloExtension } from '../messages/handshake-types.ts'
import type { ClientHello } from './client-hello.ts'
import { drawGrease, type GreasePlace, type GreaseValues } from './grease.ts'

/** The version of a Chromium, as in `119.0.6045.123`. */
export interface ChromeVersion {
  readonly major: number
  readonly minor: number
  readonly build: number
  readonly patch: number
}

export interface HelloTemplate {
  readonly version: ChromeVersion
  /** The first major version that sends the same. */
  readonly since: number
  /** Cipher suites in hexadecimal. */
  readonly suites: string
  /** Type and body of each extension. */
  readonly extensions: readonly (readonly [type: string, body: string])[]
  /** Whether the browser shuffles its extensions, except GREASE, for each connection. */
  readonly isShuffled: boolean
}

export interface HelloParts {
  /** Undefined if the server is called by its IP address. */
  readonly serverName: string | undefined
  readonly random: Random
  /** Returns the public key for a group. */
  share(group: number): Uint8Array
}

const tls12 = 0x0303
/** BoringSSL pads the inner ClientHello to a multiple of 32 bytes, and adds the tag of an AEAD. */
const echPayload = { blocksMin: 4, blocksMax: 7, blockBytes: 32, tagBytes: 16 } as const

export function fillTemplate(template: HelloTemplate, parts: HelloParts): ClientHello {
  const { random, serverName } = parts
  const grease = drawGrease(random)
  const extensions = template.extensions
    .filter(([, body]) => body !== 'server-name' || serverName !== undefined)
    .map(([type, body]) => ({
      isFixed: type.startsWith('grease-'),
      filled: { type: numberOf(type, grease), body: fill(body, parts, grease) },
    }))
  if (template.isShuffled) shuffleBetween(extensions, random)
  return {
    version: tls12,
    random: random.fill(new Uint8Array(32)),
    sessionId: random.fill(new Uint8Array(32)),
    suites: template.suites.split(' ').map((suite) => numberOf(suite, grease)),
    compressions: Uint8Array.of(0),
    extensions: extensions.map(({ filled }) => filled),
  }
}

function numberOf(word: string, grease: GreaseValues): number {
  return word.startsWith('grease-')
    ? grease[word.slice('grease-'.length) as GreasePlace]
    : Number.parseInt(word, 16)
}

function fill(body: string, parts: HelloParts, grease: GreaseValues): Uint8Array {
  const writer = new ByteWriter(body.length)
  for (const word of body.split(' ')) if (word !== '') fillHole(writer, word, { ...parts, grease })
  return writer.finish()
}

function fillHole(
  writer: ByteWriter,
  word: string,
  { random, serverName = '', share, grease }: HelloParts & { readonly grease: GreaseValues },
): void {
  const [, kind = '', detail = ''] = /^(\D+-)(\w+)$/.exec(word) ?? []
  if (word === 'server-name') writer.put(serverNameBody(serverName))
  else if (word === 'x25519-point') {
    using pair = X25519KeyPair.generate(random)
    writer.put(pair.publicKey)
  } else if (word === 'ech-payload') writer.bytes16(random.fill(new Uint8Array(drawSize(random))))
  else if (kind === 'grease-') writer.u16(numberOf(word, grease))
  else if (kind === 'share-') writer.put(share(Number.parseInt(detail, 16)))
  else if (kind === 'random-') writer.put(random.fill(new Uint8Array(Number(detail))))
  else writer.put(hexDecode(word) ?? new Uint8Array(0))
}

/** RFC 6066 §3. */
export function serverNameBody(name: string): Uint8Array {
  const bytes = utf8Encode(name)
  return new ByteWriter(64)
    .u16(bytes.length + 3)
    .u8(0)
    .bytes16(bytes)
    .finish()
}

function drawSize(random: Random): number {
  const { blocksMin, blocksMax, blockBytes, tagBytes } = echPayload
  return blockBytes * (blocksMin + below(random, blocksMax - blocksMin + 1)) + tagBytes
}

/** Fisher–Yates over those that are not fixed. */
function shuffleBetween(
  all: { readonly isFixed: boolean; filled: HelloExtension }[],
  random: Random,
): void {
  const free = all.filter(({ isFixed }) => !isFixed)
  for (let i = free.length - 1; i > 0; i -= 1) {
    const [a, b] = [free[i], free[below(random, i + 1)]] as [(typeof free)[0], (typeof free)[0]]
    ;[a.filled, b.filled] = [b.filled, a.filled]
  }
}

/** Numbers up to 256, each as likely as the others. */
function below(random: Random, limit: number): number {
  const even = 256 - (256 % limit)
  for (;;) {
    const [byte = 0] = random.fill(new Uint8Array(1))
    if (byte < even) return byte % limit
  }
}

export function parseChromeVersion(text: string): ChromeVersion | undefined {
  const parts = /^(\d{1,4})(?:\.(\d{1,5})\.(\d{1,5})\.(\d{1,5}))?$/.exec(text)?.slice(1)
  if (parts === undefined) return undefined
  const [major = 0, minor = 0, build = 0, patch = 0] = parts.map((part) => Number(part ?? 0))
  return { major, minor, build, patch }
}
