// What two peers agree on during the handshake: version, cipher suite and compression. The
// initiator offers in its order of preference and the responder chooses. The transcript covers
// both, so removing an offer on the way breaks the handshake.

import type { Aead, AeadName } from '@myelin/crypto'
import type { CompressionName } from '@myelin/wire'

/**
 * Peers use the highest common version. Both have the same frames. Releases up to 0.4.0 know only
 * version 1, so only there does the peer's release have to be checked (releases.ts).
 */
export const protocolVersions = { versionMin: 1, versionMax: 2 } as const

/** Suites with one cipher for all records. */
export type PlainSuite = Extract<AeadName, 'chacha20-poly1305' | 'aes-256-gcm'>
/**
 * All suites. The combined one encrypts each record with the cipher that is faster for its length:
 * ChaCha20-Poly1305 for short records, AES for long ones. `none` exists in shared memory only, where
 * both sides have asked for it (`isMemoryPlain`).
 */
export type SuiteName = PlainSuite | 'chacha20-poly1305+aes-256-gcm' | 'none' | SchemeSuite

const schemeSuites = ['aes-256-gcm+blake3', 'own'] as const
/** The suites that a side supports only if its abilities have their `RecordScheme`. */
export type SchemeSuite = (typeof schemeSuites)[number]

/** The cipher and key derivation of a suite. `blake3Scheme` and `ownScheme` make one. */
export interface RecordScheme {
  readonly suite: SchemeSuite
  readonly cipher: Aead<string>
  /** Derives secrets and keys of records. */
  expand(secret: Uint8Array, label: Uint8Array, bytes: number): Uint8Array
  /** Numbers from 128 that tell which cipher is meant. An offer has them after its compressions. */
  readonly mark: readonly number[]
}

export const suiteNumbers: Readonly<Record<SuiteName, number>> = {
  'chacha20-poly1305': 1,
  'aes-256-gcm': 2,
  'chacha20-poly1305+aes-256-gcm': 3,
  none: 4,
  'aes-256-gcm+blake3': 5,
  own: 6,
}

/** A handshake adds this to the number of a suite. The labels of datagram keys do not. */
const suiteOffset = 0x10

/** The extension for request notes, which every session has. A peer without it is too old. */
export const requestsNumber = 0x08

/**
 * What a session can do if both sides want it. The initiator lists these numbers after its suites,
 * where a peer that does not know them passes over them. The responder adds those that it accepts
 * to the number of the suite.
 */
export const extensionNumbers = {
  'early-data': 0x20,
  roaming: 0x40,
  release: 0x80,
} as const
/** One of `extensionNumbers`. */
export type Extension = keyof typeof extensionNumbers
const allExtensions = Object.keys(extensionNumbers) as Extension[]

/**
 * The ciphers of a suite, for short records and for long ones. Datagrams do not pass through shared
 * memory, so they are encrypted with the suite `none`, too. They never use a cipher of your own.
 */
export const suiteCiphers: Readonly<Record<SuiteName, readonly [PlainSuite, PlainSuite]>> = {
  'chacha20-poly1305': ['chacha20-poly1305', 'chacha20-poly1305'],
  'aes-256-gcm': ['aes-256-gcm', 'aes-256-gcm'],
  'chacha20-poly1305+aes-256-gcm': ['chacha20-poly1305', 'aes-256-gcm'],
  none: ['chacha20-poly1305', 'chacha20-poly1305'],
  'aes-256-gcm+blake3': ['aes-256-gcm', 'aes-256-gcm'],
  own: ['chacha20-poly1305', 'chacha20-poly1305'],
}

export const compressionNumbers: Readonly<Record<CompressionName, number>> = {
  none: 0,
  lz4: 1,
  zstd: 2,
}

/** The Noise patterns of sessions, with the number that begins the first packet. */
export const handshakePatterns = {
  XKhfs: { number: 1, protocol: 'Noise_XKhfs_25519+MLKEM768_ChaChaPoly_SHA256', isHybrid: true },
  XXhfs: { number: 2, protocol: 'Noise_XXhfs_25519+MLKEM768_ChaChaPoly_SHA256', isHybrid: true },
  XK: { number: 3, protocol: 'Noise_XK_25519_ChaChaPoly_SHA256', isHybrid: false },
  XX: { number: 4, protocol: 'Noise_XX_25519_ChaChaPoly_SHA256', isHybrid: false },
  /** A resumed session, which is as post-quantum as the handshake that created its ticket. */
  NNpsk0: { number: 5, protocol: 'Noise_NNpsk0_25519_ChaChaPoly_SHA256', isHybrid: false },
} as const

/** The name of a handshake pattern, such as `XKhfs`. */
export type HandshakePattern = keyof typeof handshakePatterns

export function patternOfNumber(number: number): HandshakePattern | undefined {
  return (Object.keys(handshakePatterns) as HandshakePattern[]).find(
    (name) => handshakePatterns[name].number === number,
  )
}

export interface Offer {
  readonly versionMin: number
  readonly versionMax: number
  /** In order of preference. */
  readonly suites: readonly number[]
  readonly compressions: readonly number[]
}

/** What two peers have agreed on. */
export interface Agreement {
  readonly version: number
  readonly suite: SuiteName
  readonly compression: CompressionName
  /** This side's scheme for the suite, if it needs one. */
  readonly scheme?: RecordScheme
  /** Undefined if there are none. */
  readonly extensions?: readonly Extension[]
}

/** What one side supports, in order of preference. */
export interface Abilities {
  readonly versionMin: number
  readonly versionMax: number
  readonly suites: readonly SuiteName[]
  /** For `aes-256-gcm+blake3` and `own` among the suites. */
  readonly schemes?: readonly RecordScheme[]
  readonly compressions: readonly CompressionName[]
  readonly extensions?: readonly Extension[]
}

/** What an agent supports by default. */
export const defaultAbilities: Abilities = {
  ...protocolVersions,
  suites: ['chacha20-poly1305+aes-256-gcm', 'aes-256-gcm', 'chacha20-poly1305'],
  compressions: ['zstd', 'lz4', 'none'],
}

/** What to offer and accept over a byte stream of this transport. */
export function abilitiesOver(
  transport: string,
  abilities: Abilities,
  isMemoryPlain: boolean,
): Abilities {
  if (!isMemoryPlain || transport !== 'shm') return abilities
  return { ...abilities, suites: ['none', ...abilities.suites] }
}

export function offerOf(abilities: Abilities): Offer {
  const names = abilities.suites.filter((name) => isSupported(name, abilities))
  const suites = names.map((name) => suiteNumbers[name] + suiteOffset)
  const marks = names.flatMap((name) => schemeOf(name, abilities).scheme?.mark ?? [])
  const extensions = (abilities.extensions ?? []).map((name) => extensionNumbers[name])
  return {
    versionMin: abilities.versionMin,
    versionMax: abilities.versionMax,
    suites: [...suites, requestsNumber, ...extensions],
    compressions: [...abilities.compressions.map((name) => compressionNumbers[name]), ...marks],
  }
}

/**
 * The responder's choice: the highest common version, and the first suite of the initiator that
 * this side supports.
 */
export function chooseFrom(
  offer: Offer,
  ours: Abilities,
): Agreement | 'SESSION_VERSION' | 'SESSION_SUITE' {
  const version = Math.min(offer.versionMax, ours.versionMax)
  if (version < Math.max(offer.versionMin, ours.versionMin)) return 'SESSION_VERSION'
  const suite = offer.suites
    .map((number) => nameOf(number - suiteOffset, suiteNumbers))
    .find((name) => name && isSupported(name, ours) && isMarked(name, offer, ours))
  if (suite === undefined) return 'SESSION_SUITE'
  const compression =
    firstCommon(offer.compressions, ours.compressions, compressionNumbers) ?? 'none'
  const extensions = ours.extensions?.filter((name) =>
    offer.suites.includes(extensionNumbers[name]),
  )
  const chosen = { version, suite, ...schemeOf(suite, ours), compression }
  return extensions?.length ? { ...chosen, extensions } : chosen
}

/** Returns what an agreement on this suite holds of a scheme. */
export function schemeOf(suite: SuiteName, ours: Abilities): Pick<Agreement, 'scheme'> {
  const scheme = ours.schemes?.find((one) => one.suite === suite)
  return scheme === undefined ? {} : { scheme }
}

/** Whether the suite works only with a `RecordScheme`. */
export function needsScheme(suite: SuiteName): suite is SchemeSuite {
  return schemeSuites.some((name) => name === suite)
}

function isSupported(suite: SuiteName, ours: Abilities): boolean {
  return ours.suites.includes(suite) && (!needsScheme(suite) || 'scheme' in schemeOf(suite, ours))
}

function isMarked(suite: SuiteName, offer: Offer, ours: Abilities): boolean {
  const mark = schemeOf(suite, ours).scheme?.mark ?? []
  return mark.length === 0 || offer.compressions.slice(-mark.length).join() === mark.join()
}

/** Whether the responder's choice was among the offers. */
export function isOffered(agreement: Agreement, ours: Abilities): boolean {
  return (
    agreement.version >= ours.versionMin &&
    agreement.version <= ours.versionMax &&
    isSupported(agreement.suite, ours) &&
    (agreement.extensions ?? []).every((name) => ours.extensions?.includes(name)) &&
    (agreement.compression === 'none' || ours.compressions.includes(agreement.compression))
  )
}

/** Returns the number in an accept, which includes the extensions. */
export function suiteNumberOf({ suite, extensions = [] }: Agreement): number {
  const number = suiteNumbers[suite] + suiteOffset + requestsNumber
  return extensions.reduce((sum, name) => sum | extensionNumbers[name], number)
}

/** The inverse of `suiteNumberOf`. */
export function choiceOfNumber(
  number: number,
): Pick<Agreement, 'suite' | 'extensions'> | undefined {
  const extensions = allExtensions.filter((name) => (number & extensionNumbers[name]) !== 0)
  const rest = extensions.reduce((sum, name) => sum - extensionNumbers[name], number)
  const suite = nameOf(rest - requestsNumber - suiteOffset, suiteNumbers)
  return suite && (extensions.length > 0 ? { suite, extensions } : { suite })
}

export function compressionOfNumber(number: number): CompressionName | undefined {
  return nameOf(number, compressionNumbers)
}

function nameOf<Name extends string>(
  number: number,
  numbers: Readonly<Record<Name, number>>,
): Name | undefined {
  return (Object.keys(numbers) as Name[]).find((name) => numbers[name] === number)
}

function firstCommon<Name extends string>(
  offered: readonly number[],
  ours: readonly Name[],
  numbers: Readonly<Record<Name, number>>,
): Name | undefined {
  for (const number of offered) {
    const name = ours.find((candidate) => numbers[candidate] === number)
    if (name !== undefined) return name
  }
  return undefined
}
