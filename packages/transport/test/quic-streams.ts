// Connections and readers for the tests of QUIC, over sockets and in memory.

import assert from 'node:assert/strict'
import type { MakeQuic } from '@myelin/fixtures/transports/quic-engines'
import {
  type ByteStream,
  type ByteStreamHandlers,
  type Listener,
  type QuicOptions,
  type StreamLanes,
  TransportError,
} from '@myelin/transport'

export type Test = (title: string, body: () => Promise<void>) => unknown

export interface Connected extends AsyncDisposable {
  readonly client: ByteStream
  readonly server: ByteStream
  readonly listener: Listener
  lanesOf(stream: ByteStream): StreamLanes
}

export const address = '/ip4/127.0.0.1/udp/0/quic-v1'

export const nothing: ByteStreamHandlers = {
  data: () => {},
  drain: () => {},
  end: () => {},
  closed: () => {},
}

export const isCode =
  (code: string) =>
  (error: unknown): boolean =>
    error instanceof TransportError && error.code === code

export const first = (listener: Listener): string => listener.addresses[0] ?? ''
export const portOf = (listener: Listener): number => Number(first(listener).split('/')[4])

/** Resolves when the stream is closed, with its error. */
export const whenClosed = (stream: ByteStream): Promise<Error | undefined> =>
  new Promise<Error | undefined>((closed) => stream.attach({ ...nothing, closed }))

/** Sends back what comes. */
export const echo = (stream: ByteStream): void =>
  stream.attach({
    ...nothing,
    data: (chunk) => stream.write(chunk),
    end: () => stream.end(),
  })

/** All that comes until the end. */
export const readAll = (stream: ByteStream): Promise<Buffer> =>
  new Promise<Buffer>((resolve, reject) => {
    const chunks: Uint8Array[] = []
    stream.attach({
      ...nothing,
      data: (chunk) => void chunks.push(chunk),
      end: () => resolve(Buffer.concat(chunks)),
      closed: (error) => reject(error ?? new Error('closed before its end')),
    })
  })

/** Both ends of a connection. */
export async function connect(quic: MakeQuic, options: QuicOptions = {}): Promise<Connected> {
  const arrival = Promise.withResolvers<ByteStream>()
  const listener = await quic(options).listen(address, (stream) => arrival.resolve(stream))
  const client = await quic(options).dial(first(listener))
  const server = await arrival.promise
  const lanesOf = ({ lanes }: ByteStream) => lanes ?? assert.fail('it has no lanes')
  const dispose = async () => {
    client.destroy()
    server.destroy()
    await listener.close()
  }
  return { client, server, listener, lanesOf, [Symbol.asyncDispose]: dispose }
}

export async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn += 1) await new Promise((resolve) => setImmediate(resolve))
}
