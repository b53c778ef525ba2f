// Agents with keys, and the way of a packet through them.

import assert from 'node:assert/strict'
import { XWingKeyPair } from '@myelin/crypto'
import { SeededRandom } from '@myelin/testkit'
import type { MixHop } from '../src/header.ts'
import type { OpenedPacket } from '../src/layer-opener.ts'
import { openAnyMixPacket } from '../src/packet.ts'

export const random: SeededRandom = new SeededRandom('mix')
export const bytes = (length: number): Uint8Array => random.fill(new Uint8Array(length))

export interface Agent extends MixHop {
  readonly pair: XWingKeyPair
}

export function newAgent(delayMs = 0): Agent {
  const pair = XWingKeyPair.fromSeed(bytes(32))
  return { agent: bytes(32), sealKey: pair.publicKey, delayMs, pair }
}

/** Returns what the last agent finds. */
export function travel(
  first: Uint8Array,
  agents: readonly Agent[],
): OpenedPacket & { readonly kind: 'here' } {
  let packet = first
  for (const { pair } of agents) {
    assert.equal(packet.length, first.length)
    const opened = openAnyMixPacket(packet, () => pair)
    assert.ok(opened.ok)
    if (opened.value.kind === 'here') return opened.value
    packet = opened.value.packet
  }
  return assert.fail('the packet is for none of them')
}
