// Dials agents over the sockets of a host: TCP, WebSocket or both.

import { systemClock as clock } from '@myelin/base/system'
import {
  type ByteStream,
  type DialOptions,
  type MessageEvents,
  type MessageSocket,
  MessageStream,
  parseAddress,
  type StreamTransport,
  TransportError,
  unnamedAddress,
} from '@myelin/transport'
import { websocketClient } from '@myelin/transport/browser'
import type { Host, HostSocket, HostSocketEvents } from './host.ts'

/** How often a full buffer is looked at, as for a WebSocket. */
const pollMs = 10
/** What a stream takes as a clean end, and as a cut (RFC 6455 §7.4.1). */
const closeCodes = { normal: 1000, cut: 1006 }

export function hostTransport(host: Host): StreamTransport {
  const connect = host.connect?.bind(host)
  const web = host.webSocket && websocketClient({ connect: host.webSocket.bind(host) })
  const isTcp = (address: string) => connect !== undefined && endpointOf(address) !== undefined
  const refusal = (message: string) =>
    new TransportError('TRANSPORT_ADDRESS', message, { kind: 'usage' })
  return {
    kind: 'stream',
    name: 'host',
    handles: (address) => isTcp(address) || web?.handles(address) === true,
    dial: async (address, options) => {
      const to = endpointOf(address)
      if (connect !== undefined && to !== undefined)
        return await openHostStream((events) => connect(to.host, to.port, events), address, options)
      if (web === undefined) throw refusal(`this app dials only TCP, and not ${address}`)
      return await web.dial(address, options)
    },
    listen: () => Promise.reject(refusal('an agent inside an app cannot listen; let it join')),
  }
}

function endpointOf(address: string) {
  const parsed = parseAddress(address)
  return parsed.ok && parsed.value.kind === 'tcp' ? parsed.value.endpoint : undefined
}

/** Resolves when the socket has opened. */
export function openHostStream(
  open: (events: HostSocketEvents) => HostSocket,
  address: string,
  { signal }: DialOptions = {},
): Promise<ByteStream> {
  return new Promise((resolve, reject) => {
    let socket: HostSocket | undefined
    let stream: MessageStream | undefined
    const fail = (code: 'TRANSPORT_ABORTED' | 'TRANSPORT_UNREACHABLE', reason: string) => {
      signal?.removeEventListener('abort', abort)
      socket?.close()
      reject(new TransportError(code, `cannot dial ${address}: ${reason}`, { kind: 'recoverable' }))
    }
    const abort = () => fail('TRANSPORT_ABORTED', "the caller's signal aborted it")
    if (signal?.aborted) return abort()
    socket = open({
      opened: () => {
        signal?.removeEventListener('abort', abort)
        const names = { transport: 'tcp', localAddress: unnamedAddress, remoteAddress: address }
        stream = new MessageStream(names, (events) => messageSocket(socket as HostSocket, events))
        resolve(stream)
      },
      // To the stream, an empty message is the end.
      data: (bytes) => bytes.length > 0 && stream?.message(bytes),
      ended: () => stream?.message(new Uint8Array(0)),
      failed: (reason) => {
        if (stream === undefined) return fail('TRANSPORT_UNREACHABLE', reason)
        socket?.close()
        stream.closed(closeCodes.cut)
      },
    })
    signal?.addEventListener('abort', abort)
  })
}

function messageSocket(socket: HostSocket, events: MessageEvents): MessageSocket {
  let isWatching = false
  let isClosed = false
  const terminate = () => {
    isClosed = true
    socket.close()
  }
  const close = () => {
    if (isClosed) return
    if (socket.bufferedBytes > 0) return void clock.setTimer(pollMs, close)
    terminate()
    events.closed(closeCodes.normal)
  }
  return {
    get bufferedAmount() {
      return socket.bufferedBytes
    },
    send: (bytes) => (bytes.length === 0 ? socket.end() : socket.write(bytes)),
    watchBuffer: () => {
      if (isWatching) return
      isWatching = true
      clock.setTimer(pollMs, () => {
        isWatching = false
        events.sent()
      })
    },
    // The session's flow control bounds what arrives, and the stream breaks beyond that.
    pause: () => {},
    resume: () => {},
    close: () => void clock.setTimer(0, close),
    terminate,
    defer: (callback) => void clock.setTimer(0, callback),
  }
}
