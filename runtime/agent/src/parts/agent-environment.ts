// Creates what sessions need from a configuration and a home: keys, admission and limits.

import type { AgentCertificates, PeerAuthorizer } from '@myelin/admission'
import { type Clock, hexEncode, kib, type Logger, ownVersion, type Random } from '@myelin/base'
import { explicitValue } from '@myelin/config'
import { fasterAead, hasWasmAead, isFipsMode } from '@myelin/crypto'
import type { Home, KeptBinding } from '@myelin/home'
import {
  Bandwidth,
  needsScheme,
  protocolVersions,
  type RecordScheme,
  Releases,
  Resumptions,
  type SessionEnvironment,
  type SuiteName,
  sessionEnvironment,
} from '@myelin/session'
import type { Configuration } from '../configuration/config-settings.ts'
import type { CreateAgentOptions } from './create-options.ts'
import type { OwnRecord } from './own-record.ts'

/** The time that one record may take of a limited bandwidth, and the shortest records. */
const recordSeconds = 0.02
const recordBytesMin = 16 * kib
/** Each flight to a dark domain crosses six links, and one to an onion route's end four. */
const onionHandshakeMs = 40_000

export interface EnvironmentParts {
  readonly configuration: Configuration
  readonly options: Pick<CreateAgentOptions, 'isolation' | 'store'>
  readonly isCommand: boolean
  readonly home: Home
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly judge: PeerAuthorizer
  readonly certificates: AgentCertificates
  readonly record: OwnRecord
  readonly binding: KeptBinding | undefined
  readonly companion: SessionEnvironment['companion']
  readonly schemes: readonly RecordScheme[]
}

/** What the configured suites need beside the built-in ciphers. */
export async function schemesOf(
  { session: { ciphers } }: Configuration,
  { cipher }: Pick<CreateAgentOptions, 'cipher'>,
): Promise<readonly RecordScheme[]> {
  if (cipher === undefined && !ciphers.some(needsScheme)) return []
  return (await import('./session-schemes.ts')).schemesFor(ciphers, cipher)
}

/** The environment of all sessions of an agent. */
export function environmentOf(parts: EnvironmentParts): SessionEnvironment {
  const { configuration, home, clock, random, logger, judge, certificates } = parts
  const { session, compression, limits } = configuration
  const { keys } = home
  // A release would help to find the machine of an agent that hides.
  const isTelling = session.tellVersion && parts.options.isolation === undefined
  const version = isTelling ? ownVersion() : undefined
  const isTemporary = (configuration.home ?? parts.options.store) === undefined
  const id = hexEncode(random.fill(new Uint8Array(8)))
  const run = { agent: keys.agent, id, isTemporary, isSole: !parts.isCommand }
  return sessionEnvironment({
    clock,
    random,
    logger,
    keys,
    record: () => parts.record.current(),
    companion: parts.companion,
    credentials: () => certificates.credentials,
    delegated: () => certificates.delegated,
    authorize: (candidate) => judge.admit(candidate),
    // The FIPS provider may lack ML-DSA and ML-KEM, so peers are not asked to show a binding.
    ...(!isFipsMode() && { postQuantum: () => parts.binding?.current() }),
    abilities: {
      ...protocolVersions,
      suites: withSchemes(suitesOf(session, clock), session, parts.schemes),
      schemes: parts.schemes,
      compressions: compression.algorithms,
      extensions: [
        ...(session.earlyData ? (['early-data'] as const) : []),
        ...(session.roaming ? (['roaming'] as const) : []),
        ...(version === undefined ? [] : (['release'] as const)),
      ],
    },
    releases: version === undefined ? undefined : new Releases(version, run),
    requireHybrid: session.requireHybrid,
    isMemoryPlain: !session.encryptMemory,
    resumptions: session.resumption ? resumptionsOf(home, judge, clock) : undefined,
    timestampWindowMs: session.timestampWindowMs,
    handshakeTimeoutMs: session.handshakeTimeoutMs,
    paddedHandshakeTimeoutMs: explicitValue(session, 'handshakeTimeoutMs') ?? onionHandshakeMs,
    heartbeatIntervalMs: session.heartbeatIntervalMs,
    compressionThresholdBytes: compression.thresholdBytes,
    messageBytesMax: limits.messageBytesMax,
    dataWindowBytes: limits.windowBytes,
    ...bandwidthOf(configuration, clock),
    rekey: {
      messages: session.rekeyMessages,
      bytes: session.rekeyBytes,
      ms: session.rekeyHours * 3_600_000,
    },
  })
}

/** With little bandwidth, records are shorter, so that one does not take much time. */
function bandwidthOf(
  { bandwidth, session: { recordBytes } }: Configuration,
  clock: Clock,
): Pick<SessionEnvironment, 'bandwidth' | 'recordBytes'> {
  const { bytesPerSecond, criticalShare, highShare, normalShare, lowShare } = bandwidth
  if (bytesPerSecond === 0) return { recordBytes }
  const shares = { critical: criticalShare, high: highShare, normal: normalShare, low: lowShare }
  return {
    bandwidth: new Bandwidth({ clock, bytesPerSecond, shares }),
    recordBytes: Math.min(
      recordBytes,
      Math.max(recordBytesMin, Math.floor(bytesPerSecond * recordSeconds)),
    ),
  }
}

/**
 * Admission is decided for each session, also for resumed ones. Tickets end with trust only so that
 * secrets are not kept longer than needed.
 */
function resumptionsOf({ trust }: Home, authorizer: PeerAuthorizer, clock: Clock): Resumptions {
  const resumptions = new Resumptions({ clock })
  trust.watch((agent) => {
    if (trust.get(agent) === undefined) resumptions.forget(agent)
  })
  authorizer.postQuantum.pins.watch((agent) => resumptions.forget(agent))
  return resumptions
}

/** A suite with a scheme was chosen on purpose, so it goes first unless the list decides the order. */
function withSchemes(
  suites: readonly SuiteName[],
  { cipherOrder }: Configuration['session'],
  schemes: readonly RecordScheme[],
): readonly SuiteName[] {
  const hasOwn = schemes.some(({ suite }) => suite === 'own')
  const all: readonly SuiteName[] = hasOwn && !suites.includes('own') ? ['own', ...suites] : suites
  if (cipherOrder === 'listed') return all
  return [...all.filter(needsScheme), ...all.filter((suite) => !needsScheme(suite))]
}

/**
 * The ciphers in the configured order, or with the faster one of this machine first. Where AES is
 * faster for long records, ChaCha20-Poly1305 is still faster for short ones.
 */
function suitesOf(
  { ciphers, cipherOrder }: Configuration['session'],
  clock: Clock,
): Configuration['session']['ciphers'] {
  if (cipherOrder === 'listed' || ciphers.length < 2) return ciphers
  const faster = fasterAead({ clock })
  const preferred: Configuration['session']['ciphers'] =
    faster === 'aes-256-gcm' && hasWasmAead() ? ['chacha20-poly1305+aes-256-gcm', faster] : [faster]
  const first = preferred.filter((cipher) => ciphers.includes(cipher))
  return [...first, ...ciphers.filter((cipher) => !first.includes(cipher))]
}
