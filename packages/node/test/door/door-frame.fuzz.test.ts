import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import {
  type DoorFrame,
  decodeFrame,
  encodeFrame,
  FrameReader,
  headBytes,
} from '../../src/door/door-frame.ts'
import { doorFrameBytesMax } from '../../src/door/limits.ts'

const u32 = fc.integer({ min: 0, max: 2 ** 32 - 1 })
const text = fc.string({ unit: 'grapheme', maxLength: 40 })
const parts = fc.record({
  op: fc.integer({ min: 0, max: 255 }),
  flags: fc.integer({ min: 0, max: 255 }),
  id: u32,
  number: u32,
  peer: text,
  type: text,
  options: text,
  payload: fc.uint8Array({ maxLength: 300 }),
})

test('frames survive the wire, however it divides them', () => {
  const chunks = fc.array(fc.integer({ min: 1, max: 500 }), { minLength: 1, maxLength: 40 })
  fc.assert(
    fc.property(fc.array(parts, { maxLength: 12 }), chunks, (sent, lengths) => {
      const wire = Buffer.concat(sent.map(encodeFrame))
      const reader = new FrameReader()
      const found: DoorFrame[] = []
      for (let at = 0, i = 0; at < wire.length; i += 1) {
        const end = at + (lengths[i % lengths.length] ?? 1)
        // Each chunk has memory of its own, as sockets deliver them.
        assert.equal(
          reader.push(Buffer.from(wire.subarray(at, end)), (one) => found.push(one)),
          undefined,
        )
        at = end
      }
      const expected = sent.map((one) => {
        const bytes = encodeFrame(one).length
        return { ...one, payload: Buffer.from(one.payload), bytes }
      })
      assert.deepEqual(found, expected)
    }),
  )
})

test('no bytes of a program make the reader throw', () => {
  fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 64 })), (chunks) => {
      const reader = new FrameReader()
      for (const chunk of chunks)
        if (reader.push(Buffer.from(chunk), () => {}) !== undefined) return
    }),
  )
})

test('a frame whose fields are longer than itself is refused', () => {
  const frame = encodeFrame({ op: 6, type: 'note', payload: new Uint8Array(3) })
  frame.writeUInt16BE(9, 16)
  assert.deepEqual(decodeFrame(frame), { ok: false, fault: 'frame_truncated' })
  const short = Buffer.alloc(headBytes - 1)
  short.writeUInt32BE(headBytes - 5, 0)
  assert.equal(
    new FrameReader().push(short, () => assert.fail()),
    'frame_truncated',
  )
})

test('an announced length above the limit is refused before any memory is taken', () => {
  const head = Buffer.alloc(4)
  head.writeUInt32BE(doorFrameBytesMax - 3)
  assert.equal(
    new FrameReader().push(head, () => assert.fail()),
    'frame_too_long',
  )
})
