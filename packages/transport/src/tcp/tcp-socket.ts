// The common parts of TCP, TLS and WebSocket: servers that accept sockets, and their addresses.

import type { AddressInfo, Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { Logger, Result } from '@myelin/base'
import { tcpAddress } from '../address.ts'
import type { TcpEndpoint } from '../address-place.ts'
import { type AddressFault, addressError, unnamedAddress } from '../address-text.ts'
import { TransportError } from '../errors.ts'
import { addressesHoldMs } from '../limits.ts'
import type { Listener } from '../ports.ts'
import { SparseLog } from '../sparse-log.ts'
import {
  type ListenerBounds,
  openServer,
  serverListener,
  tcpSocketOptions,
} from './net-listener.ts'
import { callerOf, takeProxied } from './proxied-callers.ts'

export interface TcpListen {
  readonly address: string
  readonly endpoint: TcpEndpoint
  /** The text after the port in reported addresses, such as `/tls`. */
  readonly suffix?: string
  readonly bounds: ListenerBounds
  readonly logger: Logger
  /** Whether other listeners may use the same port, if they request it too. */
  readonly reusePort?: boolean
  onSocket(socket: Socket): void
  /** Called once when the listener closes. */
  onClose?(): void
}

export async function listenTcp(options: TcpListen): Promise<Listener> {
  const { address, endpoint, suffix = '', bounds, logger, reusePort = false, onSocket } = options
  const { host, port, family } = endpoint
  if (!/^\/ip[46]\//.test(address))
    throw refuseAddress(
      address,
      'does not name an interface; listen on /ip4/…/tcp/… or /ip6/…/tcp/…',
    )
  const what = `the header of a balancer on ${address}`
  const strangers = new SparseLog(logger, 'transport_balancer_refused', { what })
  const server = await openServer({
    what: `cannot listen on ${address}`,
    socketOptions: tcpSocketOptions,
    // Without ipv6Only, /ip6/:: would also use the port of /ip4/0.0.0.0.
    listen: { host, port, ipv6Only: family === 6, reusePort },
    bounds,
    logger,
    onSocket: (socket) => {
      const admit = () => {
        if (bounds.admits?.(endsOf(socket, suffix).remoteAddress) === false)
          socket.resetAndDestroy()
        else onSocket(socket)
      }
      if (!bounds.isBalancer(socket.remoteAddress ?? '')) return admit()
      const refuse = (reason: string) => {
        strangers.note({ reason, remoteAddress: socket.remoteAddress })
        socket.resetAndDestroy()
      }
      // The health check of a balancer has no client, so lists of allowed addresses do not apply to
      // it.
      takeProxied(socket, (isCalled) => (isCalled ? admit() : onSocket(socket)), refuse)
    },
  })
  const bound = server.address() as AddressInfo
  const addresses = addressesNow(host, (reached) => reached + suffix, bound.port)
  return serverListener(server, addresses, async () => options.onClose?.())
}

/**
 * Returns the present addresses, because interfaces can change. The system is asked at most once in
 * `addressesHoldMs`, because every handshake needs the addresses.
 */
export function addressesNow(
  host: string,
  write: (reached: string) => string,
  port: number,
): () => readonly string[] {
  let addresses: readonly string[] = []
  let untilMs = Number.NEGATIVE_INFINITY
  return () => {
    const nowMs = performance.now()
    if (nowMs >= untilMs) {
      addresses = reachableAddresses(host, port).map(write)
      untilMs = nowMs + addressesHoldMs
    }
    return addresses
  }
}

/**
 * Returns the addresses at which a socket that is bound to `host` can be dialled. A wildcard has
 * those of all interfaces.
 */
export function reachableAddresses(
  host: string,
  port: number,
  interfaces: ReturnType<typeof networkInterfaces> = networkInterfaces(),
): string[] {
  const family = host === '0.0.0.0' ? 'IPv4' : host === '::' ? 'IPv6' : undefined
  if (family === undefined) return [tcpAddress(host, port)]
  const loopback = family === 'IPv4' ? '127.0.0.1' : '::1'
  const addresses = Object.values(interfaces)
    .flatMap((entries) => entries ?? [])
    // A link-local IPv6 address is useless without its zone, which differs on the peer's machine.
    .filter((entry) => entry.family === family && !/^fe[89ab]/i.test(entry.address))
    .map((entry) => tcpAddress(entry.address, port))
  return addresses.length > 0 ? [...new Set(addresses)] : [tcpAddress(loopback, port)]
}

/** The connections of a listener have the same local address, so they share one string. */
let lastLocalAddress = ''

/**
 * Returns both ends of a connection. Behind a balancer, the remote one is that of the client, and
 * through a proxy it is the `target`.
 */
export function endsOf(socket: Socket, suffix = '', target?: string) {
  const { host = socket.remoteAddress, port = socket.remotePort } = callerOf(socket) ?? {}
  const localAddress = nameOf(socket.localAddress, socket.localPort, suffix)
  if (localAddress !== lastLocalAddress) lastLocalAddress = localAddress
  return {
    localAddress: lastLocalAddress,
    remoteAddress: target === undefined ? nameOf(host, port, suffix) : target + suffix,
  }
}

/**
 * If the peer has disconnected before Node.js passes the connection on, it has no address any more.
 */
function nameOf(host: string | undefined, port: number | undefined, suffix: string): string {
  return host === undefined || port === undefined
    ? unnamedAddress
    : `${tcpAddress(host, port)}${suffix}`
}

/** Returns the endpoint of an address, or throws an error that names its fault. */
export function endpointOf<Endpoint>(
  address: string,
  read: (address: string) => Result<Endpoint, AddressFault>,
): Endpoint {
  const endpoint = read(address)
  if (!endpoint.ok) throw addressError(address, endpoint.fault)
  return endpoint.value
}

export function refuseAddress(address: string, reason: string): TransportError {
  return new TransportError('TRANSPORT_ADDRESS', `${address} ${reason}`, { kind: 'usage' })
}
