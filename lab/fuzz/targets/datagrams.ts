// What datagrams are made of: the agreements on them in a session, and what is inside one that was opened.

import assert from 'node:assert/strict'
import { equalBytes } from '@myelin/base'
import type { FuzzTarget } from '@myelin/testkit'
import {
  type DatagramControl,
  decodeControl,
  encodeControl,
} from '../../../features/datagrams/src/control-codec.ts'
import {
  addressFrames,
  messagesFrame,
  readChannelContent,
} from '../../../features/datagrams/src/frames.ts'
import {
  decodeHoleFrame,
  encodeHoleFrame,
  type HoleFrame,
} from '../../../features/nat/src/hole-frames.ts'
import { decodeMapResponse, encodeMapRequest } from '../../../features/nat/src/port-control.ts'
import { boundsWith, texts } from './bounds.ts'

const id = new Uint8Array(8).fill(1)
const terms = {
  channel: id,
  salt: new Uint8Array(16).fill(2),
  bytesMax: 1_200,
  addresses: ['/ip4/192.0.2.1/udp/4001', '/ip6/2001:db8::1/udp/4001'],
}
const controls: readonly DatagramControl[] = [
  { kind: 'open', type: 'status-update', ...terms },
  { kind: 'accept', ...terms, addresses: [] },
  { kind: 'close', channel: id },
  { kind: 'join', name: 'prices', isListener: true },
  {
    kind: 'welcome',
    group: id,
    generation: 3,
    sender: 7,
    suite: 'aes-256-gcm',
    secret: new Uint8Array(32).fill(3),
    bytesMax: 65_507,
    type: 'data',
    address: '/ip4/239.1.2.3/udp/4001',
  },
  { kind: 'rekey', group: id, generation: 4, secret: new Uint8Array(32).fill(4), graceMs: 1_000 },
  { kind: 'leave', group: id },
]

const control: FuzzTarget = {
  name: 'datagram-control',
  bounds: boundsWith(),
  samples: () => controls.map(encodeControl),
  tokens: texts('/ip4/', '/udp/', 'data'),
  decode: (input) => {
    const read = decodeControl(input)
    if (!read.ok) return undefined
    assert.ok(equalBytes(encodeControl(read.value), input), 'two encodings of one agreement')
    return input.length
  },
}

const content: FuzzTarget = {
  name: 'datagram-content',
  // A byte of input is at most one message: an empty view.
  bounds: boundsWith({ allocatedBytesMax: 2 * 1_024 * 1_024 }),
  samples: () => [
    addressFrames({ challenge: id }),
    addressFrames({ answer: id, challenge: id }),
    messagesFrame(new Uint8Array(0)),
    messagesFrame(Uint8Array.of(2, 7, 7, 0, 0x40, 1, 9)),
    Uint8Array.of(...addressFrames({ answer: id }), ...messagesFrame(Uint8Array.of(1, 1))),
  ],
  decode: (input) => {
    const read = readChannelContent(input)
    if (!read.ok) return undefined
    let bytes = 0
    for (const message of read.value.messages ?? []) bytes += message.length
    assert.ok(bytes <= input.length, 'more than came in')
    return bytes
  },
}

const holeFrames: readonly HoleFrame[] = [
  { kind: 'probe', nonce: new Uint8Array(16).fill(5) },
  { kind: 'data', order: 9, segment: 7, bytes: id },
  { kind: 'ack', order: 9, next: 5, limit: 2_053, bits: Uint8Array.of(6) },
  { kind: 'reset' },
  { kind: 'look', wantsKnock: true },
  { kind: 'seen', address: '/ip4/192.0.2.1/udp/4001' },
]

const holeFrame: FuzzTarget = {
  name: 'hole-frame',
  bounds: boundsWith(),
  samples: () => holeFrames.map(encodeHoleFrame),
  decode: (input) => {
    const read = decodeHoleFrame(input)
    if (!read.ok) return undefined
    assert.ok(equalBytes(encodeHoleFrame(read.value), input), 'two encodings of one frame')
    return input.length
  },
}

const mapRequest = { ownHost: '192.168.1.2', port: 4_001, nonce: new Uint8Array(12).fill(6) }

const mapResponse: FuzzTarget = {
  name: 'pcp-response',
  bounds: boundsWith(),
  // A response has the layout of its request, with the highest bit of the second byte set.
  samples: () => [encodeMapRequest(mapRequest).with(1, 0x81)],
  decode: (input) => (decodeMapResponse(input, mapRequest).ok ? input.length : undefined),
}

export const datagramTargets: readonly FuzzTarget[] = [control, content, holeFrame, mapResponse]
