// What the WebSocket of a browser does, and that of Node.js does not.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type PlatformWebSocket, websocketClient } from '../src/websocket/websocket-client.ts'

const slow = { tags: ['slow'] }
const local = '/ip4/127.0.0.1/tcp/80/ws'

function browser() {
  const calls: unknown[] = []
  const socket = Object.assign(new EventTarget(), {
    bufferedAmount: 0,
    send() {},
    close: (code?: number) => calls.push(code),
  })
  const connect = (url: string) => {
    calls.push(url)
    return socket as unknown as PlatformWebSocket
  }
  const emit = (type: string, fields = {}) =>
    socket.dispatchEvent(Object.assign(new Event(type), fields))
  return { ...websocketClient({ path: '/a', connect }), calls, socket, emit }
}

test('an address becomes a URL, unless a browser could not follow it', slow, async () => {
  for (const [address, url] of [
    ['/ip6/::1/tcp/80/ws', 'ws://[::1]:80/a'],
    ['/dns4/localhost/tcp/443/tls/ws', 'wss://localhost:443/a'],
    ['/ip4/127.0.0.1/tcp/443/tls/sni/localhost/ws'],
    ['/ip4/127.0.0.1/tcp/0/ws'],
    ['/ip4/127.0.0.1/tcp/80'],
  ] as const) {
    const { dial, calls, emit } = browser()
    const dialled = dial(address)
    emit('close', { code: 1006 })
    await assert.rejects(dialled, { code: url ? 'TRANSPORT_HANDSHAKE' : 'TRANSPORT_ADDRESS' })
    assert.deepEqual(calls, url ? [url] : [])
  }
})

test('a browser that refuses mixed content gets advice', slow, () =>
  assert.rejects(websocketClient({ connect: () => assert.fail() }).dial(local), /use \/tls\/ws/),
)

test('an abort closes the socket just before it opens, and not just after', slow, async () => {
  for (const isOpen of [false, true]) {
    const [{ dial, calls, emit }, stop] = [browser(), new AbortController()]
    const dialled = dial(local, { signal: stop.signal })
    if (isOpen) emit('open')
    stop.abort()
    assert.deepEqual(
      [await dialled.then(Boolean, () => false), calls.length],
      [isOpen, isOpen ? 1 : 2],
    )
  }
})

test(
  'a buffer that empties without an event is noticed, and text breaks the stream',
  slow,
  async () => {
    const { dial, calls, socket, emit } = browser()
    const dialled = dial(local)
    emit('open')
    const [stream, drained, closed] = [
      await dialled,
      Promise.withResolvers<void>(),
      Promise.withResolvers(),
    ]
    stream.attach({ data() {}, end() {}, drain: drained.resolve, closed: closed.resolve })
    socket.bufferedAmount = 2 ** 24
    assert.equal(stream.write(Uint8Array.of(1)), false)
    socket.bufferedAmount = 0
    await drained.promise
    emit('message', { data: 'text' })
    // Browsers throw for codes other than 1000 and 3000 to 4999.
    assert.equal(calls.at(-1), 4000)
    emit('close', { code: 4000 })
    assert.ok((await closed.promise) instanceof Error)
  },
)
