// What two peers agree on during the handshake: version, cipher suite and compression. The
// initiator offers in its order of preference and the responder chooses. The transcript covers
// both, so removing an offer on the way breaks the handshake.

import type { AeadName } from '@myelin/crypto'
import type { CompressionName } from '@myelin/wire'

/**
 * The features of each protocol version. A new version is a new line. Peers use the highest common
 * one.
 */
export const protocolVersions: Readonly<Record<number, { readonly features: readonly string[] }>> =
  {
    1: { features: ['messages', 'streams', 'rekey', 'compression'] },
  }

export const versionMin = 1
export const versionMax = 1

/** Suites with one cipher for all records. */
export type PlainSuite = Extract<AeadName, 'chacha20-poly1305' | 'aes-256-gcm'>
/**
 * All suites. The combined one encrypts each record with the cipher that is faster for its length:
 * ChaCha20-Poly1305 for short records, AES for long ones. `none` exists in shared memory only, where
 * both sides have asked for it (`isMemoryPlain`).
 */
export type SuiteName = PlainSuite | 'chacha20-poly1305+aes-256-gcm' | 'none'

export const suiteNumbers: Readonly<Record<SuiteName, number>> = {
  'chacha20-poly1305': 1,
  'aes-256-gcm': 2,
  'chacha20-poly1305+aes-256-gcm': 3,
  none: 4,
}

/**
 * Added to the number of a suite. The ciphers are the same, but secrets of lanes and tickets cannot
 * be derived again (lane-secrets.ts, resumption-secret.ts). A peer that does not know these numbers
 * chooses one without.
 */
export const forwardSuites = 0x10

/**
 * What a session can do if both sides want it. The initiator lists these numbers after its suites,
 * where a peer that does not know them passes over them. The responder adds those that it accepts
 * to the number of the suite.
 */
export const extensionNumbers = {
  'early-data': 0x20,
  roaming: 0x40,
  release: 0x80,
  requests: 0x08,
} as const
/** One of `extensionNumbers`. */
export type Extension = keyof typeof extensionNumbers
const allExtensions = Object.keys(extensionNumbers) as Extension[]

/**
 * The ciphers of a suite, for short records and for long ones. Datagrams do not pass through shared
 * memory, so they are encrypted with the suite `none`, too.
 */
export const suiteCiphers: Readonly<Record<SuiteName, readonly [PlainSuite, PlainSuite]>> = {
  'chacha20-poly1305': ['chacha20-poly1305', 'chacha20-poly1305'],
  'aes-256-gcm': ['aes-256-gcm', 'aes-256-gcm'],
  'chacha20-poly1305+aes-256-gcm': ['chacha20-poly1305', 'aes-256-gcm'],
  none: ['chacha20-poly1305', 'chacha20-poly1305'],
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
  /** Whether its number was one of `forwardSuites`. */
  readonly isForward?: boolean
  /** Undefined if there are none. */
  readonly extensions?: readonly Extension[]
}

/** What one side supports, in order of preference. */
export interface Abilities {
  readonly versionMin: number
  readonly versionMax: number
  readonly suites: readonly SuiteName[]
  readonly compressions: readonly CompressionName[]
  readonly extensions?: readonly Extension[]
}

/** What an agent supports by default. */
export const defaultAbilities: Abilities = {
  versionMin,
  versionMax,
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
  const suites = abilities.suites.map((name) => suiteNumbers[name])
  const extensions = (abilities.extensions ?? []).map((name) => extensionNumbers[name])
  return {
    versionMin: abilities.versionMin,
    versionMax: abilities.versionMax,
    suites: [...suites.map((number) => number + forwardSuites), ...suites, ...extensions],
    compressions: abilities.compressions.map((name) => compressionNumbers[name]),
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
    .map(suiteOfNumber)
    .find((one) => one && ours.suites.includes(one.suite))
  if (suite === undefined) return 'SESSION_SUITE'
  const compression =
    firstCommon(offer.compressions, ours.compressions, compressionNumbers) ?? 'none'
  const extensions = ours.extensions?.filter((name) =>
    offer.suites.includes(extensionNumbers[name]),
  )
  return { version, ...suite, compression, ...(extensions?.length ? { extensions } : {}) }
}

/** Whether the responder's choice was among the offers. */
export function isOffered(agreement: Agreement, ours: Abilities): boolean {
  return (
    agreement.version >= ours.versionMin &&
    agreement.version <= ours.versionMax &&
    ours.suites.includes(agreement.suite) &&
    (agreement.extensions ?? []).every((name) => ours.extensions?.includes(name)) &&
    (agreement.compression === 'none' || ours.compressions.includes(agreement.compression))
  )
}

export function suiteOfNumber(
  number: number,
): Required<Pick<Agreement, 'suite' | 'isForward'>> | undefined {
  const isForward = number > forwardSuites
  const suite = nameOf(isForward ? number - forwardSuites : number, suiteNumbers)
  return suite && { suite, isForward }
}

/** Returns the number in an accept, which includes the extensions. */
export function suiteNumberOf({ suite, isForward, extensions = [] }: Agreement): number {
  const number = suiteNumbers[suite] + (isForward === true ? forwardSuites : 0)
  return extensions.reduce((sum, name) => sum | extensionNumbers[name], number)
}

/** The inverse of `suiteNumberOf`. */
export function choiceOfNumber(
  number: number,
): Pick<Agreement, 'suite' | 'isForward' | 'extensions'> | undefined {
  const extensions = allExtensions.filter((name) => (number & extensionNumbers[name]) !== 0)
  const suite = suiteOfNumber(
    extensions.reduce((rest, name) => rest - extensionNumbers[name], number),
  )
  return suite && extensions.length > 0 ? { ...suite, extensions } : suite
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
