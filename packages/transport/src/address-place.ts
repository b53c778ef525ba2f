// The place that an address leads to: its kind, with a host and port, a path or a name.

import type { Component } from '@multiformats/multiaddr'
import { err, ok, type Result } from '@myelin/base'
import { hostCharsMax, hostLabelCharsMax, memoryNameCharsMax } from './limits.ts'
import { isUrlPath } from './url-path.ts'

/** A host and port for TCP. */
export interface TcpEndpoint {
  readonly host: string
  readonly port: number
  /** 4 or 6 if the address determines the family, 0 if a name may resolve to both. */
  readonly family: 0 | 4 | 6
}

/** A TCP endpoint with TLS, and the name that the peer's certificate should have. */
export interface TlsEndpoint extends TcpEndpoint {
  /** The name after /sni/, if it differs from the host. */
  readonly serverName?: string
}

/** A TCP endpoint with WebSocket. */
export interface WebSocketEndpoint extends TlsEndpoint {
  readonly isTls: boolean
  /** The path of the URL, if the address has /http-path. */
  readonly path?: string
}

/**
 * The destination of datagrams. It cannot be a name, because a socket sends without waiting for a
 * resolver.
 */
export interface UdpEndpoint {
  readonly host: string
  readonly port: number
  readonly family: 4 | 6
}

/** The peer that libp2p should reach, and its address if there is one. */
export interface Libp2pTarget {
  readonly peer: string
  /** The address as libp2p reads it, with the peer at its end. */
  readonly multiaddr: string
}

export type Place =
  | { readonly kind: 'tcp'; readonly endpoint: TcpEndpoint }
  | { readonly kind: 'tls'; readonly endpoint: TlsEndpoint }
  | { readonly kind: 'websocket'; readonly endpoint: WebSocketEndpoint }
  | { readonly kind: 'udp'; readonly endpoint: UdpEndpoint }
  | { readonly kind: 'quic'; readonly endpoint: UdpEndpoint }
  | { readonly kind: 'unix'; readonly path: string }
  | { readonly kind: 'shm'; readonly path: string }
  | { readonly kind: 'memory'; readonly name: string }
  | { readonly kind: 'libp2p'; readonly target: Libp2pTarget }
  | { readonly kind: 'tunnel'; readonly target: string }

type PlaceFault =
  | 'address_host'
  | 'address_malformed'
  | 'address_name'
  | 'address_path'
  | 'address_unsupported'

const families: Readonly<Record<string, 0 | 4 | 6>> = { ip4: 4, ip6: 6, dns: 0, dns4: 4, dns6: 6 }

export function parsePlace(components: readonly Component[]): Result<Place, PlaceFault> {
  const [first, second] = components
  const value = first?.value ?? ''
  if (components.length === 1 && first?.name === 'unix')
    return isAbsolutePath(value) ? ok({ kind: 'unix', path: value }) : err('address_path')
  if (components.length === 1 && first?.name === 'memory')
    return isMemoryName(value) ? ok({ kind: 'memory', name: value }) : err('address_name')
  const family = Object.hasOwn(families, first?.name ?? '')
    ? families[first?.name ?? '']
    : undefined
  if (second?.name === 'udp') return parseUdp(components)
  if (family === undefined || second?.name !== 'tcp') return err('address_unsupported')
  if (first?.name.startsWith('dns') && !isHostName(value)) return err('address_host')
  const endpoint = { host: value, port: Number(second.value), family }
  return parseSuffix(endpoint, components.slice(2))
}

/** Reads plain datagrams or QUIC to an IP address. Names are not allowed here. */
function parseUdp(components: readonly Component[]): Result<Place, PlaceFault> {
  const [first, second, third] = components
  const host = first?.value ?? ''
  const port = Number(second?.value)
  const isQuic = components.length === 3 && third?.name === 'quic-v1'
  if (components.length !== 2 && !isQuic) return err('address_unsupported')
  const kind = isQuic ? 'quic' : 'udp'
  if (first?.name === 'ip4') return ok({ kind, endpoint: { host, port, family: 4 } })
  if (first?.name === 'ip6') return ok({ kind, endpoint: { host, port, family: 6 } })
  return err('address_unsupported')
}

/** Reads the protocol over TCP: none, TLS, WebSocket, or WebSocket over TLS. */
function parseSuffix(
  endpoint: TcpEndpoint,
  suffix: readonly Component[],
): Result<Place, PlaceFault> {
  const sni = suffix[0]?.name === 'tls' && suffix[1]?.name === 'sni' ? suffix[1] : undefined
  const serverName = sni?.value
  if (sni !== undefined && !isServerName(serverName ?? '')) return err('address_host')
  const named = { ...endpoint, ...(serverName === undefined ? {} : { serverName }) }
  const protocols = suffix.filter((component) => component !== sni)
  switch (protocols.map(({ name }) => name).join('/')) {
    case '':
      return ok({ kind: 'tcp', endpoint })
    case 'tls':
      return ok({ kind: 'tls', endpoint: named })
    case 'ws':
      return ok({ kind: 'websocket', endpoint: { ...endpoint, isTls: false } })
    case 'tls/ws':
      return ok({ kind: 'websocket', endpoint: { ...named, isTls: true } })
    case 'ws/http-path':
    case 'tls/ws/http-path': {
      const [isTls, path = ''] = [protocols.length === 3, protocols.at(-1)?.value]
      if (!isUrlPath(path)) return err('address_malformed')
      return ok({ kind: 'websocket', endpoint: { ...named, isTls, path } })
    }
    default:
      return err('address_unsupported')
  }
}

/**
 * Whether the name can be used for SNI: it is no address (RFC 6066 §3) and has no dot at its end.
 */
function isServerName(name: string): boolean {
  return isHostName(name) && !name.endsWith('.') && !/^[\d.]+$/.test(name)
}

/**
 * Whether the path is absolute on Unix or on Windows, is no folder, and has no NUL, at which the
 * system would cut it.
 */
function isAbsolutePath(path: string): boolean {
  if (path.includes('\0') || /[/\\]$/.test(path)) return false
  return /^(?:\/|\\\\|[A-Za-z]:[/\\])/.test(path)
}

function isMemoryName(name: string): boolean {
  return name.length <= memoryNameCharsMax && /^[A-Za-z0-9._~-]+$/.test(name)
}

/**
 * Letters, digits and hyphens (RFC 952, RFC 1123 §2.1), and the underscore, which container names
 * use.
 */
function isHostName(host: string): boolean {
  const bare = host.endsWith('.') ? host.slice(0, -1) : host
  if (bare.length === 0 || bare.length > hostCharsMax) return false
  return bare
    .split('.')
    .every(
      (label) =>
        label.length <= hostLabelCharsMax &&
        /^[A-Za-z0-9_](?:[A-Za-z0-9_-]*[A-Za-z0-9_])?$/.test(label),
    )
}
