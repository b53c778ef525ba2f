// The transports of an agent, as its configuration names them: memory, TCP, Unix sockets, shared
// memory, TLS, WebSocket and QUIC. They are used for listening and for connecting.

import { getCACertificates, rootCertificates } from 'node:tls'
import type { AgentAccess, AgentCertificates } from '@myelin/admission'
import { openTlsFiles, stapleVerifier } from '@myelin/admission'
import type { Logger } from '@myelin/base'
import { dialOptions } from '@myelin/config'
import { refuseInFipsMode } from '@myelin/crypto'
import {
  type DatagramTransport,
  ipc,
  memory,
  quic,
  type StreamTransport,
  shm,
  type TlsOptions,
  type TlsTransportOptions,
  tcp,
  tls,
  udp,
  type WebSocketOptions,
  websocket,
  withSharedMemory,
} from '@myelin/transport'
import type { Configuration } from '../configuration/config-settings.ts'

/** Key and certificates as PEM, for programs that do not keep them in files. */
export type TlsMaterial = Pick<TlsOptions, 'key' | 'cert' | 'ca'>

export interface TransportParts {
  readonly configuration: Configuration
  /** Takes precedence over the files in the configuration. */
  readonly material: TlsMaterial
  readonly certificates: AgentCertificates
  readonly access: Pick<AgentAccess, 'guard'>
  readonly logger: Logger
  /** Decides whether connections from an address are accepted, before any handshake. */
  admits(remoteAddress: string): boolean
}

/** What the transports of features can run over. */
export interface Underlay {
  /** For a server whose clients have no certificate. */
  readonly tls: TlsTransportOptions & Pick<WebSocketOptions, 'trustedProxies'>
  /** The trusted authorities of servers, as PEM. */
  readonly authorities: () => readonly string[]
  readonly quic: StreamTransport
}

export interface AgentTransports {
  readonly transports: readonly StreamTransport[]
  readonly underlay: Underlay
}

/**
 * Creates the built-in transports. Throws `NODE_CONFIGURATION` if a file of the settings `tls`
 * cannot be read or used.
 */
export function agentTransports(parts: TransportParts): AgentTransports {
  const { configuration, certificates, logger, admits } = parts
  const { limits, session, websocket: web, quic: quicSettings } = configuration
  const handshakes = {
    handshakesPendingMax: limits.handshakesPendingMax,
    handshakeTimeoutMs: session.handshakeTimeoutMs,
  }
  const { balancers, trustedProxies } = configuration.access
  const webServers = { trustedProxies }
  const doors = { logger, admits, balancers }
  const options = withCertificates(tlsOptions(parts), certificates)
  const anyQuic = quic({
    idleTimeoutMs: quicSettings.idleTimeoutMs,
    keepAliveMs: quicSettings.keepAliveMs,
    lanesMax: quicSettings.lanesMax,
    engine: quicSettings.engine,
    requireCookie: quicSettings.requireCookie,
    ...(quicSettings.opensslFile === undefined ? {} : { opensslFile: quicSettings.opensslFile }),
    ...handshakes,
    logger,
    admits,
  })
  const overUdp = configuration.crypto?.isFips ? refusing(anyQuic) : anyQuic
  const overTcp = { ...doors, ...dialOptions(configuration) }
  const transports = [
    memory(),
    session.sharedMemory ? withSharedMemory(tcp(overTcp), { logger }) : tcp(overTcp),
    ipc({ logger }),
    shm({ logger }),
    tls({ ...options, ...handshakes, ...overTcp }),
    overUdp,
    websocket({
      path: web.path,
      origins: web.origins,
      ...webServers,
      announced: configuration.announce,
      tls: options,
      ...handshakes,
      ...overTcp,
    }),
  ]
  const underlay = {
    tls: { ...identityOf(options), ...handshakes, ...doors, ...webServers },
    authorities: () => trustedBy(options.authorities, options.ca),
    quic: overUdp,
  }
  return { transports, underlay }
}

/** The engines of QUIC may bring cryptography of their own. */
function refusing(transport: StreamTransport): StreamTransport {
  const refuse = async () => refuseInFipsMode('QUIC') as never
  return { ...transport, dial: refuse, listen: refuse }
}

function identityOf({ key, cert, identity }: TlsOptions): TlsOptions {
  if (identity !== undefined) return { identity }
  return key === undefined || cert === undefined ? {} : { key, cert }
}

/**
 * The agent's certificate is also used for TLS, and its verifier checks peers there, unless the
 * settings `tls` name a key or authorities of their own. Where certificates admit no agent, TLS trusts
 * the public authorities, and only the session checks the peer's certificate.
 */
function withCertificates(options: TlsOptions, certificates: AgentCertificates): TlsOptions {
  const { identity, settings } = certificates
  const hasOwnKey =
    options.key !== undefined || options.identity !== undefined || identity === undefined
  const hasOwnVerifier =
    options.ca !== undefined || options.authorities !== undefined || settings.admission === 'ignore'
  const isRequired = options.requestCert ?? false
  return {
    ...options,
    ...(hasOwnKey ? {} : { identity: () => certificates.identity ?? identity }),
    ...(hasOwnVerifier
      ? {}
      : { verifyPeer: (peer) => certificates.verifyTls(peer, isRequired), requestCert: true }),
  }
}

/** The transport for datagrams. */
export function agentDatagrams(
  { udp: settings }: Configuration,
  logger: Logger,
): DatagramTransport {
  const { datagramBytesMax, multicastInterface, multicastTtl } = settings
  const chosen = multicastInterface === undefined ? {} : { interface: multicastInterface }
  return udp({ datagramBytesMax, multicast: { ...chosen, ttl: multicastTtl }, logger })
}

function tlsOptions({ configuration, material, certificates }: TransportParts): TlsOptions {
  const settings = configuration.tls
  const { pins, requestCert, rejectUnauthorized, versionMin, suites } = settings
  const hasIdentity = material.key !== undefined || material.cert !== undefined
  const hasAuthorities = material.ca !== undefined
  const files = openTlsFiles(certificates, { settings, hasIdentity, hasAuthorities })
  const { identity } = files
  const authorities = settings.systemAuthorities
    ? withSystem(files.authorities ?? (() => Buffer.from(material.ca ?? '').toString()))
    : files.authorities
  const { ca, ...own } = material
  return {
    ...own,
    ...(identity === undefined ? {} : { identity }),
    ...(authorities === undefined ? (ca === undefined ? {} : { ca }) : { authorities }),
    ...(pins.length === 0 ? {} : { pins }),
    ...(rejectUnauthorized
      ? { verifyStaple: stapleVerifier(certificates.clock, () => trustedBy(authorities, ca)) }
      : {}),
    requestCert,
    rejectUnauthorized,
    versionMin,
    suites,
  }
}

/** The authorities of servers, as PEM. */
function trustedBy(authorities: TlsOptions['authorities'], ca: TlsMaterial['ca']) {
  const own = authorities?.() ?? ca
  return own === undefined ? rootCertificates : [Buffer.from(own as string).toString()]
}

/**
 * The authorities of the operating system after the configured ones. The text stays the same object
 * while they do not change.
 */
function withSystem(own: () => string): () => string {
  const system = getCACertificates('system')
  let [before, all] = [own(), '']
  return () => {
    const now = own()
    if (all === '' || now !== before) all = [now, ...system].join('\n')
    before = now
    return all
  }
}
