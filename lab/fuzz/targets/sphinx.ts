// Sphinx packets of Katzenpost and onions of Lightning whose MACs are right, so that a node reads what is in them.
// The sender chooses all of it (choices.ts).

import assert from 'node:assert/strict'
import { concatBytes, emptyBytes } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import {
  answerReplyBlock,
  createBlindedRoute,
  createLightningOnion,
  createReplyBlock,
  createSphinxPacket,
  encodeHopCommand,
  type HopCommand,
  openBlindedHop,
  openLightningOnion,
  openSphinxPacket,
  openSphinxReply,
  withLength,
} from '@myelin/privacy/sphinx'
import type { FuzzTarget } from '@myelin/testkit'
import { publicKeyOf } from '../../../features/privacy/src/sphinx/lightning-curve.ts'
import { boundsWith } from './bounds.ts'
import { Choices, choiceSamples } from './choices.ts'

const secret = new Uint8Array(32).fill(3)
const key = X25519KeyPair.fromSecret(secret.slice())
const lightningKey = publicKeyOf(secret)
const id = new Uint8Array(32)
const slotBytes = 82
const bounds = boundsWith({ msMax: 500, outputBytesMax: 2 ** 17, allocatedBytesMax: 2 ** 27 })

const katzenpost: FuzzTarget = {
  name: 'sphinx-katzenpost',
  bounds,
  samples: choiceSamples,
  cost: 20,
  decode: (input) => {
    const choices = new Choices(input)
    const path = [nodeOf(choices, { kind: 'recipient', id })]
    const data = choices.bytes(new Uint8Array(100), 40_000)
    const made = createReplyBlock(
      [nodeOf(choices, { kind: 'reply', id: id.subarray(16) })],
      choices.random,
    )
    assert.ok(made !== undefined)
    const isReply = choices.random.chance(0.5)
    const packet = isReply
      ? answerReplyBlock(choices.bytes(made.block, 1000), data)?.packet
      : createSphinxPacket(data, path, choices.random)
    const opened = packet && openSphinxPacket(cut(choices, packet), key)
    const arrived = opened?.ok ? opened.value.data : undefined
    const read = arrived && isReply ? openSphinxReply(arrived, made.keys) : arrived
    if (choices.isHonest) assert.deepEqual(read, data)
    return read?.length
  },
}

const lightning: FuzzTarget = {
  name: 'sphinx-lightning',
  bounds,
  samples: choiceSamples,
  cost: 100,
  decode: (input) => {
    const choices = new Choices(input)
    const content = choices.bytes(new Uint8Array(40), 1265)
    // Lengths of BOLT 1 that are not the shortest, or lie beyond the onion.
    const lengths = [[0], [0xfd, 0, 1], [0xfd, 0xff, 0xff], [0xfe, 0xff, 0xff, 0xff, 0xff], [0xff]]
    const counted = choices.value(
      withLength(content),
      ...lengths.map((length) => concatBytes(Uint8Array.from(length), content)),
    )
    const hops = [
      { publicKey: lightningKey, payload: counted, data: concatBytes(Uint8Array.of(8), counted) },
    ]
    if (choices.random.chance(0.5)) {
      const route = createBlindedRoute(hops, secret)
      assert.ok(route?.hops[0] !== undefined)
      const sealed = cut(choices, route.hops[0].sealed)
      return openBlindedHop(sealed, secret, choices.bytes(route.pathKey, 65))?.data.length
    }
    const onion = createLightningOnion(hops, secret, emptyBytes)
    const opened = onion && openLightningOnion(cut(choices, onion), secret, emptyBytes)
    if (choices.isHonest) assert.deepEqual(opened, { ok: true, value: { payload: counted } })
    return opened?.ok ? opened.value.payload.length : undefined
  },
}

function nodeOf(choices: Choices, last: HopCommand) {
  const delay = { kind: 'delay', delayMs: choices.number(50, 32) } as const
  const others: HopCommand[] = [
    { kind: 'next', node: id, mac: id },
    { kind: 'recipient', id: emptyBytes },
  ]
  let bytes = 0
  const commands = choices.list<HopCommand>([delay, last], others).filter((command) => {
    bytes += encodeHopCommand(command).length
    return bytes <= slotBytes
  })
  return { id, publicKey: key.publicKey, commands }
}

function cut(choices: Choices, bytes: Uint8Array): Uint8Array {
  return bytes.subarray(0, choices.value(bytes.length, 0, 15, 476, 507, 508, 509, bytes.length - 1))
}

export const sphinxTargets: readonly FuzzTarget[] = [katzenpost, lightning]
