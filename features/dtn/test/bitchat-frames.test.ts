// The erasure code, frames and messages of BitChat.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexDecode, hexEncode, utf8Encode } from '@myelin/base'
import { Ed25519KeyPair } from '@myelin/crypto'
import { SeededRandom, verifies } from '@myelin/testkit'
import * as fc from 'fast-check'
import { decodeShards, encodeShard } from '../src/bitchat/erasure-code.ts'
import { decodeFrame, encodeFrame, everyone, type Frame } from '../src/bitchat/frame.ts'
import { signMessage, verifyMessage } from '../src/bitchat/message.ts'
import { Assemblies, framesOf, roundOf } from '../src/bitchat/shards.ts'

const random = new SeededRandom(1)
const signer = Ed25519KeyPair.generate(random)
const messageOf = (payload: Uint8Array) =>
  signMessage({ kind: 'data', destination: everyone, id: 7, payload }, signer)

test('parity shards are those of another Reed-Solomon library, and give the data back', () => {
  verifies('R258')
  const data = ['Frames m', 'ay be lo', 'st on th', 'e way...'].map((text) => utf8Encode(text))
  // github.com/klauspost/reedsolomon 1.12.0: New(4, 252, WithCauchyMatrix()).
  const theirs = new Map([
    [4, 'a9e5ecbd41abde8f'],
    [5, '447a0280a7668da2'],
    [100, '5a7cbc62449de39c'],
    [255, 'f51059da8560c558'],
  ])
  for (const [index, hex] of theirs) assert.equal(hexEncode(encodeShard(data, index)), hex)
  const shards = new Map([...theirs].map(([index, hex]) => [index, hexDecode(hex) as Uint8Array]))
  assert.deepEqual(decodeShards(shards), data)
})

test('a full block leaves as 16 frames of 100 bytes and 5 of parity', async () => {
  verifies('R258')
  const frames = framesOf(await messageOf(new Uint8Array(16 * 80 - 97)), 0, 7).map(encodeFrame)
  assert.deepEqual(
    frames.map(({ length }) => length),
    Array(21).fill(100),
  )
})

test('a message is complete as soon as each block has enough frames, of whatever round', async () => {
  verifies('R258')
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 8192 }), fc.nat(), async (length, seed) => {
      const order = new SeededRandom(seed)
      const message = await messageOf(order.fill(new Uint8Array(length)))
      const rounds = [0, 1, 2, 7].map((round) => framesOf(message, round, 7))
      assert.deepEqual(
        rounds.map((frames) => [...new Set(frames.map(roundOf))]),
        [[0], [1], [2], [7]],
      )
      const shuffled = rounds.flat().map((frame) => ({ frame, place: order.fraction() }))
      const frames = shuffled.sort((a, b) => a.place - b.place).map(({ frame }) => frame)
      const blocks = Math.ceil((length + 97) / 1280)
      const needed = Array(blocks).fill(Math.ceil(Math.ceil((length + 97) / 80) / blocks))
      const assemblies = new Assemblies()
      for (const frame of frames) {
        const decoded = decodeFrame(encodeFrame(frame))
        assert.ok(decoded.ok)
        needed[frame.block] -= 1
        const whole = assemblies.add(decoded.value)
        if (needed.every((count) => count <= 0))
          return assert.deepEqual(whole?.bytes, message.bytes)
        assert.equal(whole, undefined)
      }
      assert.fail('the frames were too few')
    }),
    { numRuns: 40 },
  )
})

test('a frame with a wrong field is refused by name', async () => {
  const [frame] = framesOf(await messageOf(new Uint8Array(63)), 0, 7) as [Frame]
  const faultOf = (bytes: Uint8Array) => {
    const decoded = decodeFrame(bytes)
    return decoded.ok ? undefined : decoded.fault
  }
  const changed = (change: Partial<Frame>) => faultOf(encodeFrame({ ...frame, ...change }))
  assert.equal(changed({}), undefined)
  assert.equal(changed({ hopsLeft: 7 }), 'frame_hops')
  assert.equal(changed({ hopsMade: 0 }), 'frame_hops')
  assert.equal(changed({ length: 0 }), 'frame_length')
  assert.equal(changed({ length: 65_535 }), 'frame_length')
  assert.equal(changed({ block: 1 }), 'frame_place')
  assert.equal(changed({ shard: new Uint8Array(79) }), 'frame_place')
  assert.equal(faultOf(new Uint8Array(101)), 'frame_length')
  assert.equal(faultOf(new Uint8Array(100)), 'frame_magic')
})

test('a message counts only unchanged, with its id and for its destination', async () => {
  const message = await messageOf(utf8Encode('hello'))
  assert.ok(verifyMessage(message, message.bytes).ok)
  for (const [at, byte] of message.bytes.entries())
    assert.ok(!verifyMessage(message, message.bytes.with(at, byte ^ 1)).ok)
  assert.ok(!verifyMessage({ ...message, id: 8 }, message.bytes).ok)
  assert.ok(!verifyMessage({ ...message, destination: '0102030405' }, message.bytes).ok)
  assert.ok(!verifyMessage(message, message.bytes.subarray(0, 96)).ok)
})
