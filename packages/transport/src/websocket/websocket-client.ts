/**
 * Dials agents from a browser with its own WebSocket. It imports nothing from Node.js.
 *
 * ```ts
 * import { websocketClient } from '@myelin/transport/browser'
 *
 * const transport = websocketClient()
 * console.log(transport.handles('/dns4/agent.example.org/tcp/443/tls/ws')) // prints: true
 * ```
 *
 * A browser cannot stop its socket from receiving. So if a reader pauses, bytes pile up in memory,
 * and at 64 MiB the stream breaks. The session's flow control keeps peers far below that.
 */
import { parseAddress, websocketEndpoint } from '../address.ts'
import type { WebSocketEndpoint } from '../address-place.ts'
import { addressError, unnamedAddress } from '../address-text.ts'
import { abortedError, handshakeError, TransportError } from '../errors.ts'
import { webSocketPollMs } from '../limits.ts'
import type { ByteStream, DialOptions, StreamTransport } from '../ports.ts'
import { type MessageEvents, type MessageSocket, MessageStream } from './message-stream.ts'

type SetTimer = (delayMs: number, callback: () => void) => unknown

export interface WebSocketClientOptions {
  /** The path of the URL for addresses without /http-path. The default is `/`. */
  readonly path?: string
  /** Creates the socket, instead of the platform's WebSocket. */
  readonly connect?: (url: string) => PlatformWebSocket
  /** Sets the timers of its streams, instead of `setTimeout`. */
  readonly setTimer?: SetTimer
}

/** The part of a platform's WebSocket that is used (WHATWG WebSockets §3.1). */
export interface PlatformWebSocket {
  binaryType: string
  readonly bufferedAmount: number
  send(bytes: Uint8Array<ArrayBuffer>): void
  close(code?: number): void
  addEventListener(type: 'open' | 'error', listener: () => void): void
  addEventListener(type: 'close', listener: (event: { readonly code: number }) => void): void
  addEventListener(type: 'message', listener: (event: { readonly data: unknown }) => void): void
}

/**
 * A code for private use (RFC 6455 §7.4.2), which means that the stream was destroyed. Any code
 * except 1000 has this effect.
 */
const closeCodeDestroyed = 4_000

/** Makes a transport that dials /…/tcp/…/ws and /…/tcp/…/tls/ws. It cannot listen. */
export function websocketClient(options: WebSocketClientOptions = {}): StreamTransport {
  const { path = '/', connect = (url: string) => new WebSocket(url) } = options
  const { setTimer = (delayMs, callback) => setTimeout(callback, delayMs) } = options
  return {
    kind: 'stream',
    name: 'websocket',
    handles: (address) => websocketEndpoint(address).ok,
    dial: async (text, dialOptions) => {
      const { address, endpoint } = read(text)
      if (endpoint.serverName !== undefined)
        throw refusal(address, 'has a /sni/ name, which a browser cannot set; dial that name')
      if (endpoint.port === 0) throw refusal(address, 'names port 0, which cannot be dialled')
      const url = urlOf(endpoint, endpoint.path ?? path)
      return open(address, { connect: () => connect(url), setTimer }, dialOptions)
    },
    listen: async (address) => {
      read(address)
      throw refusal(
        address,
        'cannot be used for listening in a browser; listen in Node.js and dial from the browser',
      )
    },
  }
}

function open(
  address: string,
  { connect, setTimer }: { connect(): PlatformWebSocket; readonly setTimer: SetTimer },
  { signal }: DialOptions = {},
): Promise<ByteStream> {
  const what = `cannot dial ${address}`
  if (signal?.aborted) return Promise.reject(abortedError(what, signal.reason))
  return new Promise((resolve, reject) => {
    let socket: PlatformWebSocket
    try {
      socket = connect()
    } catch (cause) {
      // On a page from https://, browsers refuse ws:// (WHATWG Mixed Content).
      reject(
        handshakeError(what, 'the browser refuses an unencrypted WebSocket; use /tls/ws', cause),
      )
      return
    }
    socket.binaryType = 'arraybuffer'
    const onAbort = () => {
      reject(abortedError(what, signal?.reason))
      socket.close()
    }
    signal?.addEventListener('abort', onAbort, { once: true })
    // Browsers do not report the reason, so that pages cannot explore networks.
    const onFailure = () => {
      signal?.removeEventListener('abort', onAbort)
      const reason =
        'no WebSocket could be opened; check the address, its certificate and its setting origins'
      reject(handshakeError(what, reason))
    }
    socket.addEventListener('error', onFailure)
    socket.addEventListener('close', onFailure)
    socket.addEventListener('open', () => {
      signal?.removeEventListener('abort', onAbort)
      if (signal?.aborted) return
      resolve(streamOf(socket, address, setTimer))
    })
  })
}

function streamOf(
  socket: PlatformWebSocket,
  remoteAddress: string,
  setTimer: SetTimer,
): ByteStream {
  const names = { transport: 'websocket', localAddress: unnamedAddress, remoteAddress }
  return new MessageStream(names, (events) => messageSocket(socket, events, setTimer))
}

function messageSocket(
  socket: PlatformWebSocket,
  events: MessageEvents,
  setTimer: SetTimer,
): MessageSocket {
  let isWatching = false
  const poll = () => {
    isWatching = false
    events.sent()
  }
  socket.addEventListener('message', ({ data }) => {
    if (data instanceof ArrayBuffer) events.message(new Uint8Array(data))
    else events.textMessage()
  })
  socket.addEventListener('close', ({ code }) => events.closed(code))
  return {
    get bufferedAmount() {
      return socket.bufferedAmount
    },
    send: (bytes) => socket.send(bytes as Uint8Array<ArrayBuffer>),
    watchBuffer: () => {
      if (isWatching) return
      isWatching = true
      setTimer(webSocketPollMs, poll)
    },
    pause: () => {},
    resume: () => {},
    close: () => socket.close(1_000),
    terminate: () => socket.close(closeCodeDestroyed),
    defer: (callback) => setTimer(0, callback),
  }
}

function urlOf({ host, port, isTls }: WebSocketEndpoint, path: string): string {
  const name = host.includes(':') ? `[${host}]` : host
  return `${isTls ? 'wss' : 'ws'}://${name}:${port}${path}`
}

function read(text: string): { readonly address: string; readonly endpoint: WebSocketEndpoint } {
  const parsed = parseAddress(text)
  if (!parsed.ok) throw addressError(text, parsed.fault)
  const { kind, address, endpoint } = { endpoint: undefined, ...parsed.value }
  if (kind !== 'websocket') throw addressError(text, 'address_unsupported')
  return { address, endpoint }
}

function refusal(address: string, reason: string): TransportError {
  return new TransportError('TRANSPORT_ADDRESS', `${address} ${reason}`, { kind: 'usage' })
}
