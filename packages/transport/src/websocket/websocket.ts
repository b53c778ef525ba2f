// WebSocket (RFC 6455) with the package ws, plain or over TLS, for browsers and for networks that
// only allow web traffic. message-stream.ts turns messages into a byte stream.
//
// There is no channelBinding, not even over TLS. Browsers cannot read the TLS exporter, and reverse
// proxies terminate TLS, so often only one side would have a binding. The session inside is still
// authenticated end to end.

import type { Socket } from 'node:net'
import { silentLogger } from '@myelin/base'
import type { WebSocket } from 'ws'
import { websocketEndpoint } from '../address.ts'
import type { WebSocketEndpoint } from '../address-place.ts'
import { handshakeError, optionError, systemCode } from '../errors.ts'
import { HandshakeGate, type HandshakeOptions, handshakeBounds } from '../handshake-gate.ts'
import { originsMax } from '../limits.ts'
import type { ByteStream, DialOptions, Listener, StreamTransport } from '../ports.ts'
import { attempt } from '../tcp/net-dial.ts'
import { type ListenerOptions, listenerBounds, type WebServerOptions } from '../tcp/net-listener.ts'
import { type Route, type TcpDialOptions, tcpDialler } from '../tcp/tcp-dial.ts'
import { endpointOf, endsOf, listenTcp } from '../tcp/tcp-socket.ts'
import { requireServerOptions } from '../tls/tls.ts'
import { tlsAcceptor } from '../tls/tls-accept.ts'
import { secure, type TlsDialler } from '../tls/tls-dial.ts'
import { type TlsOptions, tlsSettings } from '../tls/tls-options.ts'
import { TicketCache } from '../tls/tls-tickets.ts'
import { isUrlPath, pathSuffix } from '../url-path.ts'
import type * as Streams from './websocket-stream.ts'

/** Options of the transport `websocket`. */
export interface WebSocketOptions
  extends ListenerOptions,
    WebServerOptions,
    HandshakeOptions,
    TcpDialOptions {
  /** The path of the URL for addresses without /http-path. The default is `/`. */
  readonly path?: string
  /**
   * Origins of web pages that may connect, such as `https://example.org`. The default is none,
   * because otherwise any page that a person opens could reach a listener on that person's machine.
   * Programs other than browsers send no origin.
   */
  readonly origins?: readonly string[] | 'any'
  /** For addresses with /tls. `key` and `cert` are needed to listen. */
  readonly tls?: TlsOptions
}

/**
 * Makes a transport for WebSocket: /…/tcp/…/ws and /…/tcp/…/tls/ws, which may also be written /wss.
 */
export function websocket(options: WebSocketOptions = {}): StreamTransport {
  const bounds = listenerBounds(options)
  const handshakes = handshakeBounds(options)
  const path = readPath(options.path)
  const allows = readOrigins(options.origins)
  const settings = tlsSettings(options.tls ?? {})
  const { logger = silentLogger } = options
  const dialTcp = tcpDialler(options)
  const tickets = new TicketCache(options.tls?.ticketsMax)
  const dialler: TlsDialler = { settings, tickets, logger }
  const listening: string[] = []
  return {
    kind: 'stream',
    name: 'websocket',
    handles: (address) => websocketEndpoint(address).ok,
    dial: async (address, { signal }: DialOptions = {}) => {
      const endpoint = endpointOf(address, websocketEndpoint)
      // This is loaded with the first WebSocket, because most agents need none.
      const { WebSocket } = await import('ws')
      const streams = await import('./websocket-stream.ts')
      const opening = { address, endpoint, path: endpoint.path ?? path, WebSocket, streams }
      const wrap = (plain: Socket, { target }: Route, signal: AbortSignal) => {
        const upgrade = (socket: Socket) => open(socket, { ...opening, target, signal })
        return endpoint.isTls
          ? secure(plain, dialler, { address, endpoint, signal, wrap: upgrade })
          : upgrade(plain)
      }
      return dialTcp({ address, endpoint, signal, wrap })
    },
    listen: async (address, onStream): Promise<Listener> => {
      const endpoint = endpointOf(address, websocketEndpoint)
      const suffix = suffixOf(endpoint)
      if (endpoint.isTls) requireServerOptions(address, endpoint.serverName, settings)
      const { WebSocketServer } = await import('ws')
      const { webSocketStream } = await import('./websocket-stream.ts')
      const { webSocketAcceptor } = await import('./websocket-accept.ts')
      const { announcesWebServer, webCallers } = await import('../tcp/web-callers.ts')
      const callers = webCallers({
        admits: bounds.admits,
        trustedProxies: options.trustedProxies,
        isBehindWebServer: (endsTls) =>
          announcesWebServer(options.announced ?? [], listening, endsTls),
      })
      listening.push(address)
      const gate = new HandshakeGate(handshakes, logger, `a WebSocket handshake on ${address}`)
      const upgrade = webSocketAcceptor({
        WebSocketServer,
        path: endpoint.path ?? path,
        allows,
        admit: (socket, request) => callers.admit(socket, request, suffix),
        onOpen: (webSocket, socket, remoteAddress) =>
          onStream(webSocketStream(webSocket, { ...endsOf(socket, suffix), remoteAddress })),
      })
      const accept = endpoint.isTls
        ? tlsAcceptor(settings, (socket, guest) => upgrade(guest, socket))
        : undefined
      return listenTcp({
        address,
        endpoint,
        suffix,
        bounds: { ...bounds, admits: callers.admitsConnection },
        logger,
        onSocket: (raw) => {
          const guest = gate.enter(raw)
          if (guest === undefined) return
          if (accept === undefined) upgrade(guest, raw)
          else accept(guest)
        },
        onClose: () => gate.close(),
      })
    },
  }
}

interface Opening {
  readonly address: string
  readonly endpoint: WebSocketEndpoint
  readonly path: string
  readonly target: string | undefined
  readonly signal: AbortSignal | undefined
  readonly WebSocket: typeof WebSocket
  readonly streams: typeof Streams
}

/**
 * Makes the HTTP handshake over a connected socket, which is a TLS one if the address requires it.
 */
function open(socket: Socket, opening: Opening): Promise<ByteStream> {
  const { address, endpoint, path, target, signal, WebSocket } = opening
  const { webSocketOptions, webSocketStream } = opening.streams
  const { host, port, serverName = host } = endpoint
  const what = `cannot dial ${address}`
  return attempt<WebSocket, ByteStream>({
    what,
    signal,
    event: 'open',
    open: () =>
      new WebSocket(`ws://${host === serverName ? hostOf(host) : serverName}:${port}${path}`, {
        ...webSocketOptions,
        createConnection: () => socket,
      }),
    stop: (webSocket) => webSocket.terminate(),
    wrap: (webSocket) => webSocketStream(webSocket, endsOf(socket, suffixOf(endpoint), target)),
    explain: (cause) => {
      if (systemCode(cause) !== undefined) return undefined
      // biome-ignore lint/plugin: the text is that of the package ws
      const status = /: (\d{3})$/.exec(cause.message)?.[1] ?? ''
      const hint = ['502', '503', '504'].includes(status)
        ? 'check that the agent behind the web server runs'
        : status === '403'
          ? 'ask its owner to admit your network'
          : 'check the address and the path'
      const reason = `no WebSocket could be opened at ${path} (${cause.message}); ${hint}`
      return handshakeError(what, reason, cause)
    },
  })
}

/** In the form that URLs use (RFC 3986 §3.2.2). */
function hostOf(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}

function suffixOf({ isTls, path }: WebSocketEndpoint): string {
  return (isTls ? '/tls/ws' : '/ws') + (path === undefined ? '' : pathSuffix(path))
}

function readPath(path = '/'): string {
  if (isUrlPath(path)) return path
  throw optionError(`path is ${JSON.stringify(path)}; use the path of a URL, such as /agents`)
}

function readOrigins(origins: WebSocketOptions['origins'] = []): (origin: string) => boolean {
  if (origins === 'any') return () => true
  if (origins.length > originsMax)
    throw optionError(`origins has ${origins.length} items; use at most ${originsMax}`)
  const allowed = new Set(origins)
  for (const origin of allowed) {
    if (URL.canParse(origin) && new URL(origin).origin === origin) continue
    const shown = JSON.stringify(origin)
    throw optionError(`${shown} is not an origin; write scheme, host and port as browsers do`)
  }
  return (origin) => allowed.has(origin)
}
