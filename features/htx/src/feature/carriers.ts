// The outer connections that carry HTX, in one form: a socket, a request of HTTP/2, a WebSocket, or QUIC.

import type { Duplex } from 'node:stream'
import type { ByteStream } from '@myelin/transport'
import type { WebSocket } from 'ws'
import { IncomingBytes } from './incoming-bytes.ts'
import { frameBytesMax } from './limits.ts'

/** With an error, the bytes may still be in use. */
export type Written = (error?: Error | null) => void

export interface Carrier {
  readonly incoming: IncomingBytes
  /** Calls `written` when it does not need the bytes any more, and has room for others. */
  write(bytes: Uint8Array, written?: Written): void
  /** Ends the connection after what was written. */
  end(): void
  destroy(): void
  /** Sends a ping of the outer protocol, if that has any. */
  ping?(): void
}

/** Options of ws for both ends. What is encrypted cannot be compressed. */
export const webSocketOptions = { perMessageDeflate: false, maxPayload: 2 * frameBytesMax } as const

export function duplexCarrier(stream: Duplex): Carrier {
  const incoming = new IncomingBytes()
  stream.on('data', (chunk: Uint8Array) => incoming.push(chunk))
  stream.on('error', () => {})
  // Each direction of a stream of HTX ends by itself, but the connection below it ends as a whole.
  stream.on('end', () => stream.end())
  stream.on('close', () => incoming.close())
  stream.resume()
  return {
    incoming,
    write: (bytes, written) => void (stream.writable && stream.write(bytes, written)),
    end: () => void stream.end(),
    destroy: () => void stream.destroy(),
  }
}

/** The boundaries of messages mean nothing. */
export function webSocketCarrier(socket: WebSocket): Carrier {
  const incoming = new IncomingBytes()
  socket.on('message', (bytes) => incoming.push(bytes as Buffer))
  socket.on('error', () => {})
  socket.on('close', () => incoming.close())
  return {
    incoming,
    write: (bytes, written) => socket.send(bytes, written),
    end: () => socket.close(1_000),
    destroy: () => socket.terminate(),
  }
}

export function streamCarrier(stream: ByteStream): Carrier {
  const incoming = new IncomingBytes()
  const waiting: Written[] = []
  stream.attach({
    data: (chunk) => incoming.push(chunk),
    drain: () => {
      for (const written of waiting.splice(0)) written()
    },
    end: () => stream.end(),
    closed: () => incoming.close(),
  })
  return {
    incoming,
    write: (bytes, written = () => {}) => {
      // The stream keeps what it gets.
      if (stream.write(new Uint8Array(bytes))) written()
      else waiting.push(written)
    },
    end: () => stream.end(),
    destroy: () => stream.destroy(),
  }
}
