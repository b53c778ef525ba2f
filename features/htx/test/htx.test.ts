// Connections of HTX: streams, windows, keys, and what ends them.

import assert from 'node:assert/strict'
import { createCipheriv } from 'node:crypto'
import { test } from 'node:test'
import { FrameBuffer, frameLayouts, type HtxFault, HtxSession } from '@myelin/htx'
import { SeededRandom, verifies } from '@myelin/testkit'
import { isKeySpent } from '../src/protocol/inner-keys.ts'
import { connect, exporter, type PairOptions } from './htx-pair.ts'

const random = new SeededRandom('htx')
const bytes = (length: number) => random.fill(new Uint8Array(length))
const typesOf = (frames: readonly Uint8Array[]) => frames.map((frame) => frame[3])

test('both sides open streams, with odd and even numbers, and send more than a window', () => {
  verifies('R207', 'R209', 'R211', 'R213')
  const { client, server, run } = connect()
  assert.deepEqual([client.session.state, server.session.state], ['open', 'open'])
  const [odd, even] = [client.session.openStream(), server.session.openStream()]
  assert.deepEqual([odd, even], [1, 2])
  const data = bytes(200_000)
  assert.equal(client.session.send(odd, data), 65_535)
  for (let at = 65_535; at < data.length; ) {
    run()
    at += client.session.send(odd, data.subarray(at))
  }
  assert.equal(server.session.send(even, bytes(10)), 10)
  run()
  assert.equal(server.received.get(odd), data.length)
  assert.equal(client.received.get(even), 10)
})

test('credit is given when half of a window was used', () => {
  verifies('R209')
  const { client, server, run } = connect()
  const stream = client.session.openStream()
  server.written.length = 0
  client.session.send(stream, bytes(32_767))
  run()
  assert.deepEqual(typesOf(server.written), [])
  client.session.send(stream, bytes(1))
  run()
  // One for the stream, and one for the connection.
  assert.deepEqual(typesOf(server.written), [4, 4])
})

test('streams that have ended make room for others', () => {
  const { client, server, run } = connect({ server: { streamsMax: 1 } })
  for (let i = 0; i < 5; i += 1) {
    const stream = client.session.openStream()
    client.session.end(stream)
    run()
    server.session.end(stream)
    run()
  }
  assert.deepEqual(
    [client.session.streams, server.session.streams, server.ended],
    [[], [], undefined],
  )
})

test('the handshake has a key of ML-KEM, and fails with another exporter or without that key', () => {
  verifies('R206', 'R207')
  const lengthOf = (options: PairOptions) => connect(options).client.written[0]?.length
  // Its length, X25519, ML-KEM-768 with a tag (FIPS 203, table 3), and the tag of the empty payload.
  assert.equal(lengthOf({}), 2 + 32 + 1184 + 16 + 16)
  assert.equal(lengthOf({ both: { isHybrid: false } }), 2 + 32 + 16)
  for (const server of [
    { exporter: bytes(32) },
    { isHybrid: false },
    { profile: 'aivillage' } as const,
  ]) {
    const pair = connect({ server })
    assert.equal(pair.server.ended?.fault, 'handshake_failed')
    assert.notEqual(pair.client.session.state, 'open')
  }
})

test('padding is ignored, and data goes on after it', () => {
  const { client, server, run } = connect()
  const stream = client.session.openStream()
  for (const length of [0, 1, 3_072]) client.session.pad(length)
  client.session.send(stream, bytes(10))
  run()
  assert.deepEqual([...server.received], [[stream, 10]])
  assert.equal(server.ended, undefined)
})

test('keys are replaced after an hour, after 65,536 frames and after 8 GiB', {
  tags: ['slow'],
}, () => {
  verifies('R215')
  const { client, server, run, wait } = connect({ both: { windowBytes: 2 ** 20 } })
  const stream = client.session.openStream()
  run()
  client.written.length = 0
  for (const ms of [3_599_999, 1]) {
    wait(ms)
    client.session.send(stream, bytes(1))
  }
  assert.deepEqual(typesOf(client.written.splice(0)), [0, 3, 0])
  for (let i = 0; i < 65_540; i += 1) client.session.send(stream, Uint8Array.of(1))
  run()
  // One frame was sent with this key before, and the last one replaces it.
  assert.equal(typesOf(client.written).indexOf(3), 65_534)
  assert.equal(server.received.get(stream), 65_542)
  assert.deepEqual([isKeySpent(1, 2 ** 33 - 1, 0), isKeySpent(1, 2 ** 33, 0)], [false, true])
})

test('a connection ends at the first frame that was changed', () => {
  verifies('R293')
  let isChanging = false
  const changed = (chunk: Uint8Array) =>
    isChanging && chunk.length > 100 ? chunk.with(10, (chunk[10] ?? 0) ^ 1) : chunk
  const { client, server, run } = connect({ changed })
  isChanging = true
  client.session.send(client.session.openStream(), bytes(100))
  run()
  assert.deepEqual(server.ended, { code: 2, fault: 'frame_changed', reason: 'frame_changed' })
  assert.deepEqual(client.ended, { code: 2, fault: undefined, reason: 'frame_changed' })
  assert.deepEqual([client.session.state, server.session.state], ['closed', 'closed'])
})

/** Frames of a client in the profile `spec`, made here from the published key and salt: head and content. */
function forged(frames: readonly (readonly [string, Uint8Array])[]): Uint8Array {
  const key = Buffer.from('1063df7a11c8de65674a9f64237637d3f2fee33fb0ad55cea3a2ed37c797cb3d', 'hex')
  const sealed = frames.flatMap(([text, content], count) => {
    const [head, nonce] = [Buffer.from(text, 'hex'), Buffer.from('b5f215f89f4367b6a07fd627', 'hex')]
    nonce[0] = (nonce[0] as number) ^ count
    const cipher = createCipheriv('chacha20-poly1305', key, nonce, { authTagLength: 16 })
    cipher.setAAD(head, { plaintextLength: content.length })
    const length = Buffer.of(content.length >> 16, content.length >> 8, content.length)
    return [length, head, cipher.update(content), cipher.final(), cipher.getAuthTag()]
  })
  return Buffer.concat(sealed)
}

const [none, one] = [new Uint8Array(0), new Uint8Array(1)]
const credit = (text: string) => Buffer.from(text, 'hex')
const faults: readonly (readonly [string, Parameters<typeof forged>[0], HtxFault, number])[] = [
  ['data on an even stream that the server has not opened', [['0002', one]], 'stream_parity', 7],
  ['credit for such a stream', [['0404', credit('00000001')]], 'stream_parity', 7],
  ['data on stream 0', [['0000', one]], 'frame_stream', 7],
  ['a stream number beyond 2^53', [['00ffffffffffffffff', one]], 'frame_stream', 7],
  [
    'data after the end of a stream',
    [
      ['0001', none],
      ['0001', one],
    ],
    'stream_ended',
    7,
  ],
  [
    'a stream number that falls',
    [
      ['0005', one],
      ['0003', one],
    ],
    'stream_ended',
    7,
  ],
  [
    'a third stream of two',
    [
      ['0001', one],
      ['0003', one],
      ['0005', one],
    ],
    'streams_too_many',
    9,
  ],
  [
    'more than the window of a stream',
    [
      ['0001', bytes(65_535)],
      ['0001', one],
    ],
    'window_exceeded',
    5,
  ],
  [
    'more than the window of the connection',
    [
      ['0001', bytes(65_535)],
      ['0003', one],
    ],
    'window_exceeded',
    5,
  ],
  [
    'a window that overflows',
    [
      ['0400', credit('7fff0000')],
      ['0400', credit('00000001')],
    ],
    'window_overflow',
    5,
  ],
  ['credit of three bytes', [['0400', credit('000001')]], 'frame_content', 7],
  ['a close frame without a code', [['02', one]], 'frame_content', 7],
  ['a frame of an unknown type', [['09', one]], 'frame_type', 7],
  ['a frame above the limit', [['01', bytes(70_001)]], 'frame_too_long', 7],
]

for (const [title, frames, fault, code] of faults)
  test(`a connection is closed with a code after ${title}`, () => {
    verifies('R206', 'R213', 'R293')
    const both = { profile: 'spec', streamsMax: 2, frameBytesMax: 70_000 } as const
    const { client, server, run } = connect({ both, isReading: false })
    const all = forged(frames)
    const allowed = forged(frames.slice(0, -1)).length
    server.session.receive(all.subarray(0, allowed))
    assert.equal(server.session.state, 'open')
    server.session.receive(all.subarray(allowed))
    run()
    assert.deepEqual([server.ended?.fault, client.ended?.code], [fault, code])
  })

test('the inner keys of our profile do not follow from the outer connection', () => {
  const { server } = connect()
  server.session.receive(forged([['0001', one]]))
  assert.equal(server.ended?.fault, 'frame_changed')
})

test('a frame can have 16,777,215 bytes, and not one more', () => {
  verifies('R212')
  const headOf = (contentBytes: number) =>
    frameLayouts.spec.encode({ type: 0, stream: 1, contentBytes })
  assert.deepEqual(headOf(2 ** 24 - 1), Uint8Array.of(0xff, 0xff, 0xff, 0, 1))
  assert.equal(headOf(2 ** 24), undefined)
  const { server } = connect({ both: { profile: 'spec' }, server: { windowBytes: 2 ** 24 } })
  const frame = forged([['0001', new Uint8Array(2 ** 24 - 1)]])
  for (let at = 0; at < frame.length; at += 16_384)
    server.session.receive(frame.subarray(at, at + 16_384))
  assert.equal(server.received.get(1), 2 ** 24 - 1)
})

test('frames come out whole, however their bytes were cut', () => {
  const frames = [0, 1, 500, 40].map((length) => ['0041ff', bytes(length)] as const)
  const all = forged(frames)
  for (const step of [1, 2, 7, 100, all.length]) {
    const [buffer, sealed] = [new FrameBuffer(), [] as Uint8Array[]]
    for (let at = 0; at < all.length; at += step) {
      buffer.push(all.subarray(at, at + step))
      for (let next = buffer.next(); next?.ok; next = buffer.next())
        sealed.push(
          Buffer.of(0, (next.value.sealed.length - 16) >> 8, next.value.sealed.length - 16),
          next.value.associated,
          next.value.sealed,
        )
    }
    assert.deepEqual(Buffer.concat(sealed), all)
  }
})

test('a session refuses wrong settings, and streams before it is open', () => {
  verifies('R293')
  const { config } = connect().client.session
  const events = { write() {}, opened() {}, data() {}, writable() {}, closed() {} }
  for (const wrong of [
    { serverKey: undefined },
    { windowBytes: 100 },
    { profile: 'other' as 'spec' },
  ])
    assert.throws(() => new HtxSession({ ...config, ...wrong }, events), {
      code: 'PRIVACY_HTX_CONFIG',
    })
  const early = new HtxSession({ ...config, exporter }, events)
  assert.throws(() => early.openStream(), { code: 'PRIVACY_HTX_STATE' })
})
