import assert from 'node:assert/strict'
import { hash, randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { mib } from '@myelin/base'
import * as fc from 'fast-check'
import {
  type DoorFrame,
  decodeFrame,
  encodeFrame,
  FrameReader,
  headBytes,
} from '../src/protocol/door-frame.ts'
import { doorChunkBytes, doorFrameBytesMax } from '../src/protocol/limits.ts'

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

test('frames survive the wire, however it divides them', async () => {
  const chunks = fc.array(fc.integer({ min: 1, max: 500 }), { minLength: 1, maxLength: 40 })
  await fc.assert(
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

test('no bytes of a program make the reader throw', async () => {
  await fc.assert(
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

/** Reads as from a socket at which `waitingBytes` wait behind each chunk, and counts the reads. */
function readsFor(payloadLengths: readonly number[], waitingBytes: number) {
  const payloads = payloadLengths.map((length) => randomBytes(length))
  const wire = Buffer.concat(payloads.map((payload) => encodeFrame({ op: 6, payload })))
  const reads = { chunks: 0, direct: 0 }
  let at = 0
  const read = (target: Buffer, offset: number, bytesMax: number) => {
    const count = wire.copy(target, offset, at, at + bytesMax)
    at += count
    return count
  }
  const reader = new FrameReader((target, offset) => {
    reads.direct += 1
    return read(target, offset, waitingBytes)
  })
  const found: Buffer[] = []
  for (; at < wire.length; reads.chunks += 1) {
    const chunk = Buffer.alloc(doorChunkBytes)
    reader.push(chunk.subarray(0, read(chunk, 0, chunk.length)), (one) => found.push(one.payload))
  }
  // A difference between the bytes themselves would take minutes to print.
  const digest = (bytes: Buffer) => hash('sha256', bytes)
  assert.deepEqual(found.map(digest), payloads.map(digest))
  return reads
}

test('a large frame takes one chunk and one direct read, and small frames only chunks', () => {
  assert.deepEqual(readsFor([mib, mib, mib], 2 * mib), { chunks: 3, direct: 3 })
  assert.deepEqual(readsFor(Array(100).fill(2_000), 2 * mib), { chunks: 4, direct: 0 })
})

test('frames survive direct reads, however much they find', async () => {
  const lengths = fc.array(fc.nat(300_000), { maxLength: 5 })
  await fc.assert(
    fc.property(lengths, fc.nat(300_000), (sent, waiting) => void readsFor(sent, waiting)),
  )
})
