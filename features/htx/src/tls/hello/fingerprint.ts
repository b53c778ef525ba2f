// By what others recognise a TLS client: JA3 (salesforce/ja3) and JA4 (FoxIO-LLC/ja4, BSD licence). Both
// leave GREASE out. Since browsers shuffle their extensions, JA3 changes with each connection.

import { createHash } from 'node:crypto'
import { ByteReader, hexEncode, latin1Decode } from '@myelin/base'
import { readNumbers } from '../messages/extension-bodies.ts'
import { extensionTypes } from '../messages/handshake-types.ts'
import type { ClientHello } from './client-hello.ts'
import { isGrease } from './grease.ts'

export interface Fingerprint {
  /** The text of which JA3 is the hash. */
  readonly ja3Text: string
  readonly ja3: string
  readonly ja4: string
  /** JA4 with lists instead of their hashes. */
  readonly ja4Text: string
  /** JA4 with the lists in the order in which they were sent. */
  readonly ja4Sent: string
}

export interface FingerprintOptions {
  /** How the ClientHello travelled. The default is `tcp`. */
  readonly over?: 'tcp' | 'quic' | 'dtls'
}

const pointFormats = 0x000b
const versionNames: ReadonlyMap<number, string> = new Map([
  [0x0304, '13'],
  [0x0303, '12'],
  [0x0302, '11'],
  [0x0301, '10'],
  [0x0300, 's3'],
  [0x0002, 's2'],
  [0xfeff, 'd1'],
  [0xfefd, 'd2'],
  [0xfefc, 'd3'],
])
const carriers = { tcp: 't', quic: 'q', dtls: 'd' } as const
const noHash = '000000000000'

export function fingerprintOf(
  hello: ClientHello,
  { over = 'tcp' }: FingerprintOptions = {},
): Fingerprint {
  const ja3Text = ja3TextOf(hello)
  const [start, suites, extensions] = [
    `${carriers[over]}${ja4Start(hello)}`,
    withoutGrease(hello.suites).map(hex),
    withoutGrease(hello.extensions.map(({ type }) => type)).map(hex),
  ]
  // The name and the protocols depend on the visit and not on the program.
  const own = extensions.filter((type) => type !== '0000' && type !== '0010')
  const schemes = numbersIn(hello, extensionTypes.signatureAlgorithms).map(hex)
  const suffix = schemes.length === 0 ? '' : `_${schemes.join()}`
  const sorted = [suites.toSorted().join(), `${own.toSorted().join()}${suffix}`]
  const sent = [suites.join(), `${extensions.join()}${suffix}`]
  return {
    ja3Text,
    ja3: createHash('md5').update(ja3Text).digest('hex'),
    ja4: [start, ...sorted.map(shortHash)].join('_'),
    ja4Text: [start, ...sorted].join('_'),
    ja4Sent: [start, ...sent.map(shortHash)].join('_'),
  }
}

function ja3TextOf(hello: ClientHello): string {
  const formats = [...(bodyOf(hello, pointFormats)?.subarray(1) ?? [])]
  const lists = [
    withoutGrease(hello.suites),
    withoutGrease(hello.extensions.map(({ type }) => type)),
    numbersIn(hello, extensionTypes.supportedGroups),
    formats,
  ]
  return [hello.version, ...lists.map((list) => list.join('-'))].join()
}

/** Version, whether there is a name, how many suites and extensions, and the first protocol. */
function ja4Start(hello: ClientHello): string {
  const offered = bodyOf(hello, extensionTypes.supportedVersions)?.subarray(1)
  const versions = withoutGrease((offered && readNumbers(offered)) ?? [])
  const version = versions.length === 0 ? hello.version : Math.max(...versions)
  const hasName = bodyOf(hello, extensionTypes.serverName) !== undefined
  const counts = [hello.suites, hello.extensions.map(({ type }) => type)].map((list) =>
    `${Math.min(withoutGrease(list).length, 99)}`.padStart(2, '0'),
  )
  const name = versionNames.get(version) ?? '00'
  return `${name}${hasName ? 'd' : 'i'}${counts.join('')}${protocolMark(hello)}`
}

function protocolMark(hello: ClientHello): string {
  const reader = new ByteReader(bodyOf(hello, extensionTypes.protocols) ?? new Uint8Array(0))
  reader.u16()
  const first = reader.take(reader.u8())
  if (first.length === 0) return '00'
  const ends = latin1Decode(Uint8Array.of(first[0] as number, first.at(-1) as number))
  if (/^[0-9a-z]{2}$/i.test(ends)) return ends
  // The description of JA4 asks for hexadecimal digits here too, but the programs of its authors write nines.
  if (/[\x80-\xff]/.test(ends)) return ends.replaceAll(/[\x80-\xff]/g, '9')
  const digits = hexEncode(first)
  return `${digits[0]}${digits.at(-1)}`
}

function shortHash(list: string): string {
  return list === '' ? noHash : createHash('sha256').update(list).digest('hex').slice(0, 12)
}

function numbersIn(hello: ClientHello, type: number): number[] {
  return withoutGrease(readNumbers(bodyOf(hello, type)?.subarray(2) ?? new Uint8Array(0)) ?? [])
}

function bodyOf(hello: ClientHello, type: number): Uint8Array | undefined {
  return hello.extensions.find((extension) => extension.type === type)?.body
}

function withoutGrease(numbers: readonly number[]): number[] {
  return numbers.filter((number) => !isGrease(number))
}

function hex(number: number): string {
  return number.toString(16).padStart(4, '0')
}
