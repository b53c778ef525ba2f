// Sphinx packets that this package makes itself: published vectors start with finished ones.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { X25519KeyPair } from '@myelin/crypto'
import { SeededRandom, verifies } from '@myelin/testkit'
import { sealAez } from '../../mix/src/sphinx/aez.ts'
import {
  answerReplyBlock,
  createReplyBlock,
  createSphinxPacket,
  openSphinxPacket,
  openSphinxReply,
  type SphinxNode,
} from '../src/sphinx/index.ts'

const random = new SeededRandom('sphinx')
const bytes = (length: number) => random.fill(new Uint8Array(length))

interface Node extends SphinxNode {
  readonly key: X25519KeyPair
}

/** The last one has the commands of a recipient. */
function nodes(count: number, last: SphinxNode['commands'] = []): readonly Node[] {
  return Array.from({ length: count }, (_, i) => {
    const key = X25519KeyPair.generate(random)
    const recipient = [{ kind: 'recipient', id: bytes(32) } as const, ...last]
    const commands = i === count - 1 ? recipient : [{ kind: 'delay', delayMs: 100 * i } as const]
    return { id: bytes(32), publicKey: key.publicKey, key, commands }
  })
}

/** Returns all packets on the way, and what the last node finds. */
function travel(first: Uint8Array, path: readonly Node[]) {
  const packets = [first]
  for (const { key, commands } of path) {
    const opened = openSphinxPacket(packets.at(-1) as Uint8Array, key)
    assert.ok(opened.ok, opened.ok ? '' : opened.fault)
    const others = opened.value.commands.filter(({ kind }) => kind !== 'next')
    assert.deepEqual(others, commands)
    if (opened.value.packet === undefined) return { packets, data: opened.value.data }
    packets.push(opened.value.packet)
  }
  return { packets, data: undefined }
}

test('a packet passes one to five nodes, and an answer comes back by a reply block', () => {
  for (const count of [1, 2, 3, 4, 5]) {
    const path = nodes(count)
    const data = bytes(200)
    const packet = createSphinxPacket(data, path, random) as Uint8Array
    assert.deepEqual(travel(packet, path).data, data)
    const back = nodes(count, [{ kind: 'reply', id: bytes(16) }])
    const made = createReplyBlock(back, random)
    const answer = made && answerReplyBlock(made.block, data)
    assert.ok(made && answer)
    assert.equal(made.block.length, 572)
    assert.deepEqual(answer.to, back[0]?.id)
    const sealed = travel(answer.packet, back).data as Uint8Array
    assert.deepEqual(openSphinxReply(sealed, made.keys), data)
    // A block is good for one answer: nodes recognise the second one by its tag.
    const second = answerReplyBlock(made.block, bytes(200)) ?? assert.fail('the block is sound')
    const [one, two] = [answer, second].map(({ packet: sent }) => {
      const opened = openSphinxPacket(sent, (back[0] as Node).key)
      return opened.ok ? opened.value.tag : undefined
    })
    assert.deepEqual(one, two)
    const others = createReplyBlock(back, random)
    assert.equal(openSphinxReply(sealed, others?.keys as Uint8Array), undefined)
  }
  assert.equal(createSphinxPacket(bytes(200), nodes(6), random), undefined)
})

test('a packet has no more in common with the one before than chance', () => {
  verifies('R216')
  const path = nodes(5)
  let [equalBits, bits] = [0, 0]
  for (let i = 0; i < 20; i += 1) {
    const packet = createSphinxPacket(new Uint8Array(1000), path, random) as Uint8Array
    const { packets } = travel(packet, path)
    // The first two bytes are the version, and the last bit of a public key is always 0.
    for (const [at, next] of packets.slice(1).entries())
      for (let byte = 34; byte < next.length; byte += 1) {
        const difference = (next[byte] as number) ^ ((packets[at] as Uint8Array)[byte] as number)
        for (let bit = 0; bit < 8; bit += 1) equalBits += 1 - ((difference >> bit) & 1)
        bits += 8
      }
  }
  // Four standard deviations: a share of 0.5 with more than 900,000 bits.
  assert.ok(Math.abs(equalBits / bits - 0.5) < 2 / Math.sqrt(bits), `${equalBits} of ${bits}`)
})

test('a packet that was changed or cut off is refused without an error', () => {
  const path = nodes(2)
  const [first] = path as [Node]
  const packet = createSphinxPacket(bytes(100), path, random) as Uint8Array
  const faultOf = (changed: Uint8Array) => {
    const opened = openSphinxPacket(changed, first.key)
    return opened.ok ? undefined : opened.fault
  }
  for (const at of [2, 40, 443, 475])
    assert.equal(faultOf(packet.with(at, (packet[at] as number) ^ 1)), 'sphinx_mac')
  assert.equal(faultOf(packet.with(0, 1)), 'sphinx_length')
  for (const length of [0, 1, 475, 507])
    assert.equal(faultOf(packet.subarray(0, length)), 'sphinx_length')
  assert.equal(faultOf(new Uint8Array(600)), 'sphinx_key')
  // Changing the payload destroys all of it, which the last node sees.
  const marked = packet.with(600, (packet[600] as number) ^ 1)
  const passed = openSphinxPacket(marked, first.key)
  const arrived =
    passed.ok && openSphinxPacket(passed.value.packet as Uint8Array, (path[1] as Node).key)
  assert.deepEqual(arrived, { ok: false, fault: 'sphinx_payload' })
})

test('AEZ changes half of all bits, wherever its input changes by one', () => {
  const [key, nonce] = [bytes(48), bytes(16)]
  for (const length of [32, 33, 48, 63, 64, 100, 2000]) {
    const input = bytes(length)
    const sealed = sealAez(key, nonce, input)
    for (const at of [0, length >> 1, length - 1]) {
      const other = sealAez(key, nonce, input.with(at, (input[at] as number) ^ 1))
      const differing = other.filter((byte, i) => byte !== sealed[i]).length
      assert.ok(differing > 0.9 * length, `${differing} of ${length} bytes, byte ${at}`)
    }
  }
})
