// Adapts a stream of libp2p to the byte stream that sessions use. Where a message socket sends an
// empty message to end one side, this stream is half-closed.

import type { Connection, Stream } from '@libp2p/interface'
import { emptyBytes, isError } from '@myelin/base'
import {
  type ByteStream,
  type MessageEvents,
  type MessageSocket,
  MessageStream,
  TransportError,
  unnamedAddress,
} from '@myelin/transport'
import { streamSilenceMs } from './limits.ts'

const inOrder = 1_000
const broken = 1_006

/** Takes over a stream. Call it in the same turn of the event loop in which the stream opened. */
export function sessionStream(stream: Stream, connection: Connection): ByteStream {
  // libp2p does not tell which local address a connection uses.
  const names = {
    transport: 'libp2p',
    localAddress: unnamedAddress,
    remoteAddress: connection.remoteAddr.toString(),
  }
  return new MessageStream(names, (events) => socketOf(stream, events, names.remoteAddress))
}

function socketOf(stream: Stream, events: MessageEvents, remoteAddress: string): MessageSocket {
  const isOpen = () => stream.status === 'open' || stream.status === 'closing'
  const isReadable = () => stream.readStatus === 'readable' || stream.readStatus === 'paused'
  // The session checks itself whether the peer is alive.
  stream.inactivityTimeout = streamSilenceMs
  if (isReadable()) stream.pause()
  stream.addEventListener('message', ({ data }) => {
    // Data that has piled up comes in one list. Its parts are passed on one by one, so that a pause
    // takes effect between them.
    for (const part of data instanceof Uint8Array ? [data] : data) events.message(part)
  })
  // This event follows the last message, and also comes when the peer has not ended its side.
  let hasEnded = stream.remoteWriteStatus === 'closed' && isOpen()
  const end = () => {
    if (hasEnded) events.message(emptyBytes)
  }
  stream.addEventListener('remoteCloseWrite', () => {
    hasEnded = true
  })
  if (stream.readableEnded) queueMicrotask(end)
  else stream.addEventListener('end', end)
  stream.addEventListener('idle', () => events.sent())
  stream.addEventListener('drain', () => events.sent())
  stream.addEventListener('close', ({ error }) => {
    if (error !== undefined) events.closed(broken, brokenError(remoteAddress, error))
    // Data that a paused reader has not taken yet still comes.
    else if (hasEnded && !stream.readableEnded)
      stream.addEventListener('end', () => events.closed(inOrder))
    else events.closed(inOrder)
  })
  // The stream may have closed before there was a listener.
  if (!isOpen()) queueMicrotask(() => events.closed(broken))
  return {
    get bufferedAmount() {
      return stream.writeBufferLength
    },
    send: (bytes) => {
      // A stream that has just broken reports it with its own event.
      if (!isOpen() || stream.writeStatus !== 'writable') return
      if (bytes.length === 0) stream.close().catch(() => {})
      else
        unlessClosed(
          () => stream.send(bytes),
          (error) => stream.abort(error),
        )
    },
    watchBuffer: () => {},
    pause: () => {
      if (isReadable()) stream.pause()
    },
    resume: () => {
      // What has arrived is still read, so the stream is left to end by itself.
      if (isReadable()) unlessClosed(() => stream.resume())
    },
    close: () => {},
    terminate: () => stream.abort(new Error('the session closed the stream')),
    defer: (callback) => setImmediate(callback),
  }
}

/** The muxer throws if it has to send a frame after its connection has closed, before the stream hears of that. */
function unlessClosed(act: () => void, onClosed?: (error: Error) => void): void {
  try {
    act()
  } catch (error) {
    if (!(isError(error) && error.name === 'StreamStateError')) throw error
    onClosed?.(error)
  }
}

function brokenError(remoteAddress: string, cause: Error): TransportError {
  const message = `the stream to ${remoteAddress} broke: ${cause.message}; dial again`
  return new TransportError('TRANSPORT_RESET', message, { cause, kind: 'recoverable' })
}
export const sessionProtocol = '/myelin/session/1'
