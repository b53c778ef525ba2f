// TLS 1.3 and 1.2 over TCP with node:tls. It hides the session's own handshake from observers, and
// works in networks that only allow TLS. The session inside is still encrypted end to end, and
// includes the TLS exporter in its handshake. So an attacker or proxy that terminates TLS on the
// way is detected.
//
// The exporter is secure for TLS 1.2 too: all suites use ephemeral ECDH on X25519, so two
// connections cannot be forced to have the same master secret (RFC 7627 §1). Node.js does not
// distinguish a close_notify from a bare FIN, so a connection that was cut looks as if it had
// ended. As with TCP, the session has its own close message.

import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { silentLogger } from '@myelin/base'
import { tlsEndpoint } from '../address.ts'
import type { TcpEndpoint } from '../address-place.ts'
import { optionError } from '../errors.ts'
import { type Guest, HandshakeGate, handshakeBounds } from '../handshake-gate.ts'
import type { ByteStream, DialOptions, Listener, StreamTransport } from '../ports.ts'
import { type ListenerOptions, listenerBounds } from '../tcp/net-listener.ts'
import { NetStream } from '../tcp/net-stream.ts'
import { type Route, type TcpDialOptions, tcpDialler } from '../tcp/tcp-dial.ts'
import { endpointOf, endsOf, listenTcp, refuseAddress } from '../tcp/tcp-socket.ts'
import { tlsAcceptor } from './tls-accept.ts'
import { secure, type TlsDialler } from './tls-dial.ts'
import { type TlsOptions, type TlsSettings, tlsSettings } from './tls-options.ts'
import { chainOf } from './tls-peer.ts'
import { TicketCache } from './tls-tickets.ts'

/** Options of the transport `tls`. */
export interface TlsTransportOptions extends TlsOptions, ListenerOptions, TcpDialOptions {}

/** RFC 9266 §2: the label, 32 bytes, and a context that is present and empty. */
const exporterLabel = 'EXPORTER-Channel-Binding'
const exporterBytes = 32
const exporterContext = Buffer.alloc(0)

/** Makes a transport for TLS: /…/tcp/…/tls. It needs `key` and `cert` to listen. */
export function tls(options: TlsTransportOptions = {}): StreamTransport {
  const settings = tlsSettings(options)
  const { logger = silentLogger } = options
  const dialTcp = tcpDialler(options)
  const listen = tlsListener(options, settings)
  const dialler: TlsDialler = { settings, tickets: new TicketCache(options.ticketsMax), logger }
  return {
    kind: 'stream',
    name: 'tls',
    handles: (address) => tlsEndpoint(address).ok,
    dial: async (address, { signal }: DialOptions = {}) => {
      const endpoint = endpointOf(address, tlsEndpoint)
      const wrap = (plain: Socket, route: Route, signal: AbortSignal) =>
        secure(plain, dialler, {
          address,
          endpoint,
          signal,
          wrap: (socket) => tlsStream(socket, route, settings),
        })
      return dialTcp({ address, endpoint, signal, wrap })
    },
    listen: async (address, onStream): Promise<Listener> => {
      const endpoint = endpointOf(address, tlsEndpoint)
      requireServerOptions(address, endpoint.serverName, settings)
      const onSocket = (socket: TLSSocket, raw: Socket) =>
        onStream(tlsStream(socket, { raw }, settings))
      return listen({ address, endpoint, suffix: '/tls', onSocket })
    },
  }
}

export interface TlsListen {
  readonly address: string
  readonly endpoint: TcpEndpoint
  /** The text after the port in reported addresses. */
  readonly suffix: string
  /** The protocols that clients can choose (ALPN), the preferred one first. */
  readonly protocols?: readonly string[]
  /** Takes a connection after its TLS handshake. `raw` is the TCP connection below it. */
  onSocket(socket: TLSSocket, raw: Socket): void
}

/**
 * Returns a function that listens with TLS, for transports that read the sockets themselves. Limits,
 * lists of addresses and renewed certificates apply as in the transport `tls`.
 */
export function tlsListener(
  options: TlsTransportOptions,
  settings: TlsSettings = tlsSettings(options),
): (listen: TlsListen) => Promise<Listener> {
  const bounds = listenerBounds(options)
  const handshakes = handshakeBounds(options)
  const { logger = silentLogger } = options
  return async ({ address, endpoint, suffix, protocols, onSocket }) => {
    requireServerOptions(address, undefined, settings)
    const gate = new HandshakeGate(handshakes, logger, `a TLS handshake on ${address}`)
    const onSecure = (socket: TLSSocket, guest: Guest) => {
      guest.leave()
      onSocket(socket, guest.socket)
    }
    const accept = tlsAcceptor(settings, onSecure, protocols)
    return listenTcp({
      address,
      endpoint,
      suffix,
      bounds,
      logger,
      onSocket: (raw) => {
        const guest = gate.enter(raw)
        if (guest !== undefined) accept(guest)
      },
      onClose: () => gate.close(),
    })
  }
}

/** Checks what a TLS listener needs in addition to an address. */
export function requireServerOptions(
  address: string,
  serverName: string | undefined,
  { options }: TlsSettings,
): void {
  if (serverName !== undefined)
    throw refuseAddress(address, 'contains /sni/, which is only for dialling; remove it')
  if (options.key === undefined && options.identity === undefined)
    throw optionError(`cannot listen on ${address}: TLS needs key and cert; set both`)
}

function tlsStream(
  socket: TLSSocket,
  { raw, target }: Route,
  { options }: TlsSettings,
): ByteStream {
  return new NetStream(socket, {
    transport: 'tls',
    canReset: true,
    beneath: raw,
    channelBinding: socket.exportKeyingMaterial(exporterBytes, exporterLabel, exporterContext),
    ...(options.verifyPeer === undefined ? {} : { peerCertificates: chainOf(socket) }),
    ...endsOf(socket, '/tls', target),
  })
}
