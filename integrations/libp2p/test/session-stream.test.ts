// The connection below a stream has closed, and the muxer has not yet told the stream.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Connection, type Stream, StreamStateError } from '@libp2p/interface'
import { sessionStream } from '../src/session-stream.ts'

function overClosedConnection() {
  const refuse = () => {
    throw new StreamStateError('Cannot write to a stream that is closed')
  }
  const stream = Object.assign(new EventTarget(), {
    status: 'open',
    readStatus: 'readable',
    writeStatus: 'writable',
    writeBufferLength: 0,
    pause: () => {},
    resume: refuse,
    send: refuse,
    abort: (error: Error) => stream.dispatchEvent(Object.assign(new Event('close'), { error })),
  })
  const connection = { remoteAddr: '/ip4/192.0.2.1/tcp/4001' } as unknown as Connection
  const bytes = sessionStream(stream as unknown as Stream, connection)
  const { promise: closed, resolve } = Promise.withResolvers<Error | undefined>()
  bytes.attach({ data: () => {}, drain: () => {}, end: () => {}, closed: resolve })
  return { stream, bytes, closed }
}

test('reading on throws nothing, and the stream ends with its own event', async () => {
  const { stream, bytes, closed } = overClosedConnection()
  bytes.pause()
  bytes.resume()
  await new Promise((resolve) => setImmediate(resolve))
  stream.abort(new Error('the connection closed'))
  assert.match(String(await closed), /the connection closed/)
})

test('a write that fails breaks the stream', async () => {
  const { bytes, closed } = overClosedConnection()
  bytes.write(Uint8Array.of(1))
  assert.match(String(await closed), /broke: Cannot write/)
})
