// What neighbours of a bundle node send: bundles with all that is in them, and the messages of convergence layers.

import assert from 'node:assert/strict'
import { equalBytes, kib } from '@myelin/base'
import {
  addConfidentiality,
  addIntegrity,
  ByteStringReader,
  byteStringHead,
  CborTag,
  createBundle,
  decodeBundle,
  decodeCbor,
  decodeSecurityBlock,
  decodeStatusReport,
  encodeBundle,
  encodeCbor,
  encodeSecurityBlock,
  encodeStatusReport,
  fragmentBundle,
  reassembleBundle,
} from '@myelin/dtn'
import type { FuzzTarget } from '@myelin/testkit'
import { decodeFrame, encodeFrame, everyone } from '../../../features/dtn/src/bitchat/frame.ts'
import { verifyMessage } from '../../../features/dtn/src/bitchat/message.ts'
import { Assemblies } from '../../../features/dtn/src/bitchat/shards.ts'
import {
  decodeTcpclMessage,
  encodeTcpclMessage,
  type TcpclMessage,
} from '../../../features/dtn/src/layers/tcpcl-message.ts'
import { examineBundle } from '../../../features/dtn/src/node/examination.ts'
import { decodeNotice, encodeNotice } from '../../../features/dtn/src/routing/notice.ts'
import { boundsWith, texts } from './bounds.ts'

const key = new Uint8Array(32).fill(7)
const random = { fill: <Target extends Uint8Array>(target: Target) => target }
const source = 'dtn://rover/'
const options = {
  source,
  destination: 'ipn:7.42',
  reportTo: 'dtn:none',
  created: { timeMs: 850_000_000_000, sequence: 1 },
  lifetimeMs: 60_000,
  extensions: { previousNode: 'dtn://hop/', ageMs: 5, hops: { limit: 9, count: 2 }, copies: 4 },
  payload: new Uint8Array(300).fill(5),
} as const
// Without checksums changes get further.
const open = createBundle({ ...options, crc: 0 })
const signed = addIntegrity(open, { source, key })
const hidden = addConfidentiality(signed, { source, key, random, wrapWith: key })
const bundles = [
  open,
  createBundle({ ...options, crc: 1 }),
  signed,
  hidden,
  ...fragmentBundle(open, 250),
]
/** Within the life of the samples. */
const nowMs = 850_000_000_000 + 946_684_800_000 + 1_000

const bundle: FuzzTarget = {
  name: 'bundle',
  bounds: boundsWith(),
  samples: () => bundles.map(encodeBundle),
  tokens: [
    Uint8Array.of(0x9f),
    Uint8Array.of(0xff),
    Uint8Array.of(0x1b),
    Uint8Array.of(0x82, 1, 0),
  ],
  decode: (input) => {
    const decoded = decodeBundle(input)
    if (!decoded.ok) return undefined
    assert.ok(equalBytes(encodeBundle(decoded.value), input), 'one bundle has two encodings')
    const examined = examineBundle(input, nowMs, { lifetimeMsMax: 1e9, hasClock: true })
    if (examined.ok) assert.ok(examined.value.expiresMs > nowMs, 'a bundle is kept that is over')
    const whole = reassembleBundle([decoded.value])
    return whole.ok ? input.length : 0
  },
}

const cbor: FuzzTarget = {
  name: 'cbor',
  // Two bytes of input are an empty map, which is made twice here.
  bounds: boundsWith({ allocatedBytesMax: 4096 * kib }),
  samples: () => [
    encodeCbor([1, -1, 2 ** 40, 1.5, 'text', new Uint8Array(3), null, new CborTag(1, 0)]),
    encodeCbor(new Map([['a', new Map([[1, true]])]])),
    Uint8Array.of(0x9f, 0x5f, 0x41, 1, 0xff, 0xbf, 0xff, 0xff),
  ],
  tokens: [Uint8Array.of(0x9b), Uint8Array.of(0xbf), Uint8Array.of(0xff), Uint8Array.of(0xc2)],
  decode: (input) => {
    const decoded = decodeCbor(input)
    if (!decoded.ok) return undefined
    const encoded = encodeCbor(decoded.value)
    const again = decodeCbor(encoded)
    assert.ok(
      again.ok && equalBytes(encodeCbor(again.value), encoded),
      'the encoding is not stable',
    )
    return input.length
  },
}

const parts: FuzzTarget = {
  name: 'bundle-blocks',
  bounds: boundsWith(),
  samples: () => [
    ...hidden.blocks.map(({ data }) => data),
    encodeNotice(['12345678'], [{ node: source, value: 0.5 }]),
    encodeStatusReport({
      events: { delivered: 5, deleted: undefined },
      reason: 'lifetime_expired',
      source,
      created: options.created,
      fragment: { offset: 1, bytes: 2 },
    }),
  ],
  decode: (input) => {
    const security = decodeSecurityBlock(input)
    if (security.ok) assert.ok(decodeSecurityBlock(encodeSecurityBlock(security.value)).ok)
    const report = decodeStatusReport(input)
    if (report.ok) assert.ok(decodeStatusReport(encodeStatusReport(report.value)).ok)
    const notice = decodeNotice(input)
    return security.ok || report.ok || notice.ok ? input.length : undefined
  },
}

const messages: readonly TcpclMessage[] = [
  {
    kind: 'init',
    keepaliveS: 30,
    segmentBytesMax: 2 ** 20,
    transferBytesMax: 2 ** 24,
    node: source,
    extensions: [],
  },
  {
    kind: 'segment',
    isStart: true,
    isEnd: false,
    transfer: 1,
    extensions: [{ type: 1, isCritical: true, value: new Uint8Array(8) }],
    data: new Uint8Array(9),
  },
  { kind: 'ack', isStart: true, isEnd: true, transfer: 1, bytes: 9 },
  { kind: 'refuse', reason: 'completed', transfer: 1 },
  { kind: 'terminate', isReply: false, reason: 'busy' },
]

const tcpcl: FuzzTarget = {
  name: 'tcpcl-message',
  bounds: boundsWith(),
  samples: () => messages.map(encodeTcpclMessage),
  decode: (input) => {
    if (input.length === 0) return undefined
    const decoded = decodeTcpclMessage(input, 64 * kib)
    if ('fault' in decoded) return undefined
    if ('needs' in decoded) {
      assert.ok(decoded.needs > input.length, 'waits for what is there')
      assert.ok(decoded.needs < 80 * kib, 'waits for more than one may announce')
      return 0
    }
    assert.ok(decoded.bytes <= input.length)
    return decoded.bytes
  },
}

const mtcp: FuzzTarget = {
  name: 'mtcp-stream',
  // One byte is an empty byte string, with memory of its own.
  bounds: boundsWith({ allocatedBytesMax: 4096 * kib }),
  samples: () => [Uint8Array.of(...byteStringHead(3), 1, 2, 3, ...byteStringHead(30), 4)],
  tokens: texts('\x5b'),
  decode: (input) => {
    const reader = new ByteStringReader()
    let bytes = 0
    for (const chunk of [input.subarray(0, 2), input.subarray(2)]) {
      const found = reader.push(chunk)
      if (found === undefined) return undefined
      for (const one of found) bytes += one.length
    }
    assert.ok(bytes <= input.length)
    return bytes
  },
}

const radioHead = { source: '0102030405', destination: everyone, id: 1, hopsLeft: 6, hopsMade: 1 }

const radioFrame: FuzzTarget = {
  name: 'bitchat-frame',
  bounds: boundsWith(),
  samples: () =>
    [0, 200].map((index) =>
      encodeFrame({ ...radioHead, length: 40, block: 0, index, shard: new Uint8Array(40) }),
    ),
  decode: (input) => {
    const frame = decodeFrame(input)
    if (!frame.ok) return undefined
    assert.ok(equalBytes(encodeFrame(frame.value), input))
    const whole = new Assemblies().add(frame.value)
    assert.ok(whole === undefined || !verifyMessage(frame.value, whole.bytes).ok)
    return input.length
  },
}

export const bundleTargets: readonly FuzzTarget[] = [bundle, cbor, parts, tcpcl, mtcp, radioFrame]
