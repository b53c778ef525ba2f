// The addresses of those who call a listener with HTTP, directly or through a web server.

import type { Socket } from 'node:net'
import { hostname } from 'node:os'
import { unknownCallerPrefix } from '@myelin/base'
import { type ForwardedRequest, httpCallerOf } from '@myelin/base/http'
import { tcpAddress, websocketEndpoint } from '../address.ts'
import type { WebSocketEndpoint } from '../address-place.ts'
import type { ListenerOptions, WebServerOptions } from './net-listener.ts'
import { addressList, callerOf } from './proxied-callers.ts'
import { endsOf } from './tcp-socket.ts'

export interface WebCallerOptions
  extends Pick<ListenerOptions, 'admits'>,
    Omit<WebServerOptions, 'announced'> {
  /**
   * Whether a web server stands in front of the listener, even if its requests do not show it. With
   * `endsTls`, only one counts that ends TLS, because a router or a container engine changes ports too.
   */
  readonly isBehindWebServer?: (endsTls: boolean) => boolean
}

export interface WebCallers {
  /** Replaces `admits` before a request is read. A trusted proxy passes, because its callers count. */
  admitsConnection(address: string): boolean
  /** Returns the multiaddr of the caller. If it is not that of the connection, `admits` may refuse it. */
  admit(socket: Socket, request: ForwardedRequest, suffix: string): string | undefined
}

let loopback: ((address: string) => boolean) | undefined
/** RFC 1918, RFC 6598, RFC 4193, and link-local addresses. */
const privateNetworks = [
  ...['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', '169.254.0.0/16'],
  ...['fc00::/7', 'fe80::/10'],
]

export { addressList }

/** Throws `TRANSPORT_OPTION` if a network is not valid. */
export function webCallers(options: WebCallerOptions): WebCallers {
  const { trustedProxies = [], admits = () => true, isBehindWebServer = () => false } = options
  const isPrivate = addressList('private', privateNetworks)
  const isTrusted = addressList('trustedProxies', trustedProxies)
  /** For a request without a header of a proxy. */
  const isWebServer = (socket: Socket, peer: string, { headers }: ForwardedRequest): boolean => {
    const isPlain = !('encrypted' in socket)
    if (isLoopback(peer)) return isBehindWebServer(false) || (isPlain && isOtherHost(headers.host))
    // Once the owner has named the proxies, other machines of the network are direct callers.
    return trustedProxies.length === 0 && isPrivate(peer) && isPlain && isBehindWebServer(true)
  }
  /** Any caller can write a header, and so does the proxy of its company. From afar, that shows no web server. */
  const mayBeWebServer = (peer: string): boolean =>
    isTrusted(peer) || isLoopback(peer) || isPrivate(peer) || isBehindWebServer(true)
  const admit = (socket: Socket, request: ForwardedRequest, suffix: string): string | undefined => {
    const admitted = (address: string): string | undefined =>
      admits(address) ? address : undefined
    const { remoteAddress } = endsOf(socket, suffix)
    const balanced = callerOf(socket)?.host
    // A load balancer has named the caller, whatever headers it adds.
    if (balanced !== undefined && !isTrusted(balanced)) return remoteAddress
    const peer = balanced ?? socket.remoteAddress ?? ''
    if (!mayBeWebServer(peer)) return remoteAddress
    const caller = httpCallerOf(request, peer, isTrusted)
    if (caller.kind === 'forwarded') return admitted(tcpAddress(caller.host, caller.port) + suffix)
    if (caller.kind === 'direct' && !isTrusted(peer) && !isWebServer(socket, peer, request))
      return remoteAddress
    const via = caller.kind === 'unknown' ? caller.via : undefined
    if (via !== undefined)
      return admitted(unknownCallerPrefix + tcpAddress(via.host, via.port) + suffix)
    return admitted(unknownCallerPrefix + remoteAddress)
  }
  return {
    admit,
    admitsConnection(address) {
      const host = address.split('/', 3)[2] ?? ''
      // A web server would report a closed connection as a failure of the agent, so its callers get the status 403.
      return isTrusted(host) || (isLoopback(host) && isBehindWebServer(false)) || admits(address)
    },
  }
}

/**
 * Whether an announced WebSocket address can belong to none of the listeners, so that a web server
 * must answer there. A router that forwards a port under its own number changes only the host. With
 * `endsTls`, the address also has to have TLS, and a listener none.
 */
export function announcesWebServer(
  announced: readonly string[],
  listening: readonly string[],
  endsTls = false,
): boolean {
  const listeners = endpointsOf(listening)
  const isOwn = (outer: WebSocketEndpoint): boolean =>
    listeners.some(
      ({ host, port, isTls }) =>
        port === outer.port &&
        isTls === outer.isTls &&
        (!isLoopback(host) || outer.host === host || outer.host === 'localhost'),
    )
  const foreign = endpointsOf(announced).filter((outer) => !isOwn(outer))
  if (!endsTls) return listeners.length > 0 && foreign.length > 0
  return listeners.some(({ isTls }) => !isTls) && foreign.some(({ isTls }) => isTls)
}

function endpointsOf(addresses: readonly string[]): WebSocketEndpoint[] {
  return addresses.map(websocketEndpoint).flatMap((read) => (read.ok ? read.value : []))
}

/** Whether the Host field names another machine, as it does if a web server passes on the caller's. */
function isOtherHost(field: ForwardedRequest['headers'][string]): boolean {
  const host = URL.parse(`http://${field ?? 'localhost'}`)?.hostname.replace(/^\[|\]$/g, '') ?? ''
  const isOwnName = /^(?:(?:.+\.)?localhost|0\.0\.0\.0|::)$/.test(host)
  return !isOwnName && !isLoopback(host) && host.split('.')[0] !== ownName()
}

function ownName(): string | undefined {
  return hostname().toLowerCase().split('.')[0]
}

/** The list is made at its first use, because the first check of an IPv6 address takes milliseconds. */
function isLoopback(address: string): boolean {
  loopback ??= addressList('loopback', ['127.0.0.0/8', '::1'])
  return loopback(address)
}
