// Loads the package @chainsafe/libp2p-quic, of which only the native layer (quinn and rustls) is
// used. It is an optional dependency, which is loaded when the first stream is dialled or accepted.
// design/decisions/0010-quic.md explains this choice and its limits.

import { generateKeyPairSync } from 'node:crypto'
import { multiaddr } from '@multiformats/multiaddr'
import { assert, isError } from '@myelin/base'
import { TransportError, type TransportErrorCode } from '../errors.ts'
import { transportErrorOf } from '../system-errors.ts'
import type { EngineLink } from './quic-engine.ts'

export interface NativeConnection extends EngineLink {
  remoteMultiaddr(): string
}

export interface NativeServer {
  port(): number
  /** Resolves after one handshake. */
  inboundConnection(): Promise<NativeConnection>
  /** Ends all connections and frees the port. */
  abort(): Promise<void>
}

export interface NativeClient {
  outboundConnection(host: string, port: number): Promise<NativeConnection>
  abort(): void
}

/** An identity with its settings. */
export interface NativeConfig {
  readonly isConfig?: never
}

interface NativeSettings {
  readonly privateKeyProto: Uint8Array
  readonly handshakeTimeout: number
  /** Required since version 2.1.6 of the package, and unknown before. */
  readonly shutdownTimeout?: number
  readonly maxIdleTimeout: number
  readonly keepAliveInterval: number
  readonly maxConcurrentStreamLimit: number
  readonly maxStreamData: number
  readonly maxConnectionData: number
  readonly receiveBufferSize: number
  readonly sendBufferSize: number
}

export interface NativeQuic {
  readonly QuinnConfig: new (settings: NativeSettings) => NativeConfig
  readonly Client: new (config: NativeConfig, family: 0 | 1) => NativeClient
  readonly Server: new (config: NativeConfig, host: string, port: number) => NativeServer
}

/** The settings that this package chooses. */
export type QuicSettings = Omit<NativeSettings, 'privateKeyProto'>

/**
 * The identity of one transport on this layer: a key that is created for it and used nowhere else.
 */
export interface QuicIdentity {
  readonly config: NativeConfig
  readonly publicKey: Uint8Array
}

const packageName = '@chainsafe/libp2p-quic'

/** Loads the package. Throws `TRANSPORT_UNAVAILABLE` with the command that installs it. */
export async function loadQuic(
  resolve: (name: string) => string = (name) => import.meta.resolve(name),
): Promise<NativeQuic> {
  const load = async (): Promise<NativeQuic> => {
    // The package only exports its libp2p part. The native file is in the same folder.
    const url = new URL('napi.js', resolve(packageName)).href
    const native: NativeQuic = await import(/* webpackIgnore: true */ /* @vite-ignore */ url)
    for (const name of ['QuinnConfig', 'Client', 'Server'] as const)
      assert(typeof native[name] === 'function', `${packageName} has no ${name}`)
    return native
  }
  // Every agent loads this file, and few need the loader.
  const { importOptional } = await import('@myelin/base/optional')
  return await importOptional('quic', load, (message, options) => {
    const whole = `QUIC without OpenSSL 3.5.10 or newer: ${message}`
    return new TransportError('TRANSPORT_UNAVAILABLE', whole, options)
  })
}

/**
 * Returns a new Ed25519 key in libp2p's protobuf form (libp2p specs, peer-ids), with the settings.
 */
export function quicIdentity(native: NativeQuic, settings: QuicSettings): QuicIdentity {
  const { d = '', x = '' } = generateKeyPairSync('ed25519').privateKey.export({ format: 'jwk' })
  const secret = Buffer.from(d, 'base64url')
  const publicKey = Buffer.from(x, 'base64url')
  // Field 1: key type 1, Ed25519. Field 2: 64 bytes, secret and public.
  const privateKeyProto = Buffer.concat([Buffer.of(8, 1, 18, 64), secret, publicKey])
  try {
    return { config: new native.QuinnConfig({ ...settings, privateKeyProto }), publicKey }
  } finally {
    secret.fill(0)
    privateKeyProto.fill(0)
  }
}

/** Returns the address of the peer, and the key that its certificate proves (libp2p specs, tls). */
export function remoteOf(
  connection: NativeConnection,
): { readonly host: string; readonly port: number; readonly publicKey: Uint8Array } | undefined {
  const [, host, port, id] =
    /^\/ip[46]\/([^/]+)\/udp\/(\d+)\/quic-v1\/p2p\/(\w+)$/.exec(connection.remoteMultiaddr()) ?? []
  if (host === undefined || port === undefined || id === undefined) return undefined
  // The last bytes are the identity multihash (36 bytes) of the protobuf of an Ed25519 key.
  const bytes = Buffer.from(multiaddr(`/p2p/${id}`).bytes)
  const head = Buffer.of(0x00, 36, 8, 1, 18, 32)
  const start = bytes.length - 32
  if (bytes.subarray(start - head.length, start).compare(head) !== 0) return undefined
  return { host, port: Number(port), publicKey: new Uint8Array(bytes.subarray(start)) }
}

interface QuicFault {
  readonly pattern: RegExp
  readonly code: TransportErrorCode
  readonly reason: string
}

/** The error texts of quinn, because the package passes on nothing else. */
const faults: readonly QuicFault[] = [
  {
    pattern: /^timed out/,
    code: 'TRANSPORT_TIMEOUT',
    reason: 'the peer did not answer in time; check that it runs and no firewall drops packets',
  },
  {
    pattern: /Address already in use/,
    code: 'TRANSPORT_IN_USE',
    reason: 'the address is in use; choose another, or stop the program that uses it',
  },
  {
    pattern: /Cannot assign requested address|invalid remote address|unreachable/i,
    code: 'TRANSPORT_UNREACHABLE',
    reason: 'this machine does not have the address, or there is no route to it; check the address',
  },
  {
    pattern: /Permission denied/,
    code: 'TRANSPORT_DENIED',
    reason: 'the system does not permit it; use a port above 1023',
  },
  {
    pattern: /Too many open files/,
    code: 'TRANSPORT_EXHAUSTED',
    reason: 'the system has no more file descriptors; close streams or raise the limit',
  },
  {
    pattern: /closed by peer|reset by peer|stopped by peer|^closed|connection lost|^reset/,
    code: 'TRANSPORT_RESET',
    reason: 'the peer broke the connection; dial again',
  },
  {
    pattern: /^protocol violation/,
    code: 'TRANSPORT_PROTOCOL',
    reason: 'the peer broke the rules of QUIC',
  },
  {
    pattern: /aborted by peer|cryptographic handshake/,
    code: 'TRANSPORT_HANDSHAKE',
    reason: 'the QUIC handshake failed; check that the peer is a Myelin agent with QUIC',
  },
]

const usageCodes: ReadonlySet<string> = new Set(['TRANSPORT_IN_USE', 'TRANSPORT_DENIED'])

/** Translates an error of the package. `what` names the attempt: `cannot dial /ip4/…`. */
export function quicError(cause: unknown, what: string): TransportError {
  if (cause instanceof TransportError) return cause
  const text = isError(cause) ? cause.message : String(cause)
  const fault = faults.find(({ pattern }) => pattern.test(text))
  if (fault === undefined) return transportErrorOf(cause, `${what} (${text})`)
  const kind = usageCodes.has(fault.code) ? 'usage' : 'recoverable'
  return new TransportError(fault.code, `${what}: ${fault.reason}`, { cause, kind })
}
