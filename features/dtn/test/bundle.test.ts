import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteWriter, equalBytes, hexDecode, utf8Encode } from '@myelin/base'
import { CborReader } from '@myelin/wire/cbor'
import { crc16, crc32c } from '../src/bundle/crc.ts'
import { plainEndpoint, readEndpoint, writeEndpoint } from '../src/bundle/endpoint.ts'
import {
  type Bundle,
  blockFlags,
  bundleFlags,
  createBundle,
  DtnError,
  decodeBundle,
  decodeStatusReport,
  type Endpoint,
  encodeBundle,
  encodeCbor,
  encodeStatusReport,
  fragmentBundle,
  isEndpoint,
  nodeOf,
  payloadOf,
  readExtensions,
  reassembleBundle,
  reportFlags,
  withExtensions,
} from '../src/index.ts'

const payload = Uint8Array.from({ length: 1000 }, (_, i) => i * 7)
const options = {
  source: 'dtn://rover/mail',
  destination: 'dtn://gate/mail',
  created: { timeMs: 850_000_000_000, sequence: 3 },
  lifetimeMs: 60_000,
  payload,
} as const

function reencoded(bundle: Bundle): Bundle {
  const decoded = decodeBundle(encodeBundle(bundle))
  assert.ok(decoded.ok, decoded.ok ? '' : decoded.fault)
  return decoded.value
}

test('the checksums are CRC-16/X-25 and CRC-32C', () => {
  // The check values of the catalogue of parametrised CRC algorithms; RFC 3720 §B.4 for longer input.
  assert.equal(crc16(utf8Encode('123456789')), 0x906e)
  assert.equal(crc32c(utf8Encode('123456789')), 0xe3069283)
  assert.equal(crc32c(new Uint8Array(32)), 0x8a9136aa)
  assert.equal(crc32c(new Uint8Array(32).fill(0xff)), 0x62a8ab43)
})

test('any changed bit of a block with a checksum is seen', () => {
  for (const crc of [1, 2] as const) {
    const encoded = encodeBundle(createBundle({ ...options, crc, payload: payload.slice(0, 20) }))
    for (let bit = 0; bit < encoded.length * 8; bit += 1) {
      const changed = encoded.slice()
      changed[bit >> 3] = (changed[bit >> 3] ?? 0) ^ (1 << (bit & 7))
      assert.equal(decodeBundle(changed).ok, false, `bit ${bit}`)
    }
  }
})

test('endpoints have one form', () => {
  for (const text of [
    'dtn:none',
    'dtn://a/',
    'dtn://a/b/c',
    'dtn://a',
    'ipn:0.0',
    `ipn:${2n ** 64n - 1n}.1`,
    'ipn:977000.100.1',
  ]) {
    assert.ok(isEndpoint(text), text)
  }
  for (const text of [
    '',
    'dtn:',
    'dtn://',
    'dtn:///x',
    'dtn://a b/',
    'ipn:1',
    'ipn:01.1',
    'ipn:1.-1',
    `ipn:${2n ** 64n}.1`,
    `ipn:${2n ** 32n}.1.1`,
    `ipn:1.${2n ** 32n}.1`,
    'ipn:1.2.3.4',
    'http://a/',
  ]) {
    assert.equal(isEndpoint(text), false, text)
  }
  const nodes: readonly (readonly [Endpoint, string])[] = [
    ['dtn://a/b/c', 'dtn://a/'],
    ['dtn://a', 'dtn://a/'],
    ['ipn:7.42', 'ipn:7.0'],
    ['ipn:0.7.42', 'ipn:7.0'],
    ['ipn:977000.100.1', 'ipn:4196183048192100.0'],
    ['dtn:none', 'dtn:none'],
  ]
  for (const [endpoint, node] of nodes) assert.equal(nodeOf(endpoint), node)
})

test('an id in the form of the drafts is read and passed on as it came, but never made', () => {
  const read = (rest: string) => readEndpoint(new CborReader(encodeCbor([1, rest])))
  assert.equal(read('n2/inbox'), 'dtn:n2/inbox')
  for (const rest of ['', 'none', '/n2', 'n 2']) assert.equal(read(rest), undefined, rest)
  const writer = new ByteWriter()
  writeEndpoint(writer, 'dtn:n2/inbox')
  assert.deepEqual(writer.finish(), encodeCbor([1, 'n2/inbox']))
  assert.equal(plainEndpoint('dtn:n2/inbox'), 'dtn://n2/inbox')
  assert.deepEqual([nodeOf('dtn:n2/inbox'), nodeOf('dtn:n')], ['dtn://n2/', 'dtn://n/'])
  const destination = 'dtn:n2/inbox'
  assert.throws(() => createBundle({ ...options, destination }), { code: 'DTN_BUNDLE' })
})

test('both forms of an ipn endpoint are read, mean the same, and are written as they came', () => {
  // RFC 9758 has these for ipn:977000.100.1: two numbers as programs before it write them, and three.
  const forms = [
    ['82 02 82 1b 000ee86800000064 01', 'ipn:4196183048192100.1'],
    ['82 02 83 1a 000ee868 18 64 01', 'ipn:977000.100.1'],
  ] as const
  for (const [drawn, text] of forms) {
    const bytes = hexDecode(drawn.replaceAll(' ', '')) as Uint8Array
    const endpoint = readEndpoint(new CborReader(bytes))
    assert.equal(endpoint, text)
    assert.equal(plainEndpoint(text), forms[0][1])
    const writer = new ByteWriter(32)
    writeEndpoint(writer, text)
    assert.deepEqual(writer.finish(), bytes)
  }
  for (const wrong of ['82028101', '82028401020304', '8202831b00000001000000000101'])
    assert.equal(readEndpoint(new CborReader(hexDecode(wrong) as Uint8Array)), undefined)
})

test('blocks and flags that the standard forbids are refused', () => {
  const whole = createBundle(options)
  const { primary, blocks } = whole
  const [block] = blocks
  assert.ok(block)
  const refused: readonly (readonly [Bundle, RegExp])[] = [
    [{ primary, blocks: [] }, /payload_missing/],
    [{ primary, blocks: [block, block] }, /block_number/],
    [{ primary, blocks: [{ ...block, type: 7, number: 0 }, block] }, /block_number/],
    [
      { primary: { ...primary, flags: bundleFlags.administrative | reportFlags }, blocks },
      /bundle_flags/,
    ],
    [{ primary: { ...primary, source: 'dtn:none' }, blocks }, /bundle_flags/],
    [{ primary: { ...primary, flags: bundleFlags.fragment }, blocks }, /bundle_flags/],
    [
      {
        primary: { ...primary, flags: 1, fragment: { offset: 1, totalBytes: payload.length } },
        blocks,
      },
      /fragment_range/,
    ],
  ]
  for (const [bundle, message] of refused) assert.throws(() => encodeBundle(bundle), message)
})

test('extension blocks are written once and read again', () => {
  const extensions = { previousNode: 'dtn://hop/', ageMs: 5, hops: { limit: 9, count: 1 } } as const
  const bundle = reencoded(createBundle({ ...options, extensions }))
  assert.deepEqual(readExtensions(bundle), extensions)
  const next = withExtensions(bundle, { ageMs: 70_000 })
  assert.deepEqual(readExtensions(next), { ...extensions, ageMs: 70_000 })
  const [first, ...rest] = next.blocks
  assert.ok(first)
  const twice = { ...next, blocks: [{ ...first, number: 99 }, first, ...rest] }
  assert.equal(readExtensions(twice), 'extension_twice')
})

test('fragments, and fragments of fragments, make the same bundle again in any order', () => {
  const whole = createBundle({ ...options, extensions: { hops: { limit: 9, count: 1 } } })
  const fragments = fragmentBundle(whole, 400).flatMap((part) =>
    fragmentBundle(reencoded(part), 250),
  )
  assert.ok(fragments.length > 5)
  for (const fragment of fragments) {
    assert.ok(encodeBundle(fragment).length <= 400)
    assert.ok(fragment.blocks.some(({ flags }) => flags & blockFlags.replicate))
  }
  const together = reassembleBundle(fragments.toReversed())
  assert.ok(together.ok)
  assert.ok(equalBytes(encodeBundle(together.value), encodeBundle(whole)))
})

test('fragments that lie, or are not all there, make nothing', () => {
  const [a, b, c] = fragmentBundle(createBundle(options), 600)
  assert.ok(a && b && c === undefined)
  const changed = { ...payloadOf(b), data: payloadOf(b).data.map((byte) => byte + 1) }
  const liar = { ...b, blocks: b.blocks.with(-1, changed) }
  const longer = { ...b.primary, fragment: { offset: 0, totalBytes: 2 ** 40 } }
  assert.deepEqual(reassembleBundle([a]), { ok: false, fault: 'fragment_missing' })
  assert.deepEqual(reassembleBundle([a, b, liar]), { ok: false, fault: 'fragment_conflict' })
  assert.deepEqual(reassembleBundle([a, { ...b, primary: longer }]).ok, false)
  assert.deepEqual(reassembleBundle([createBundle(options)]), {
    ok: false,
    fault: 'fragment_stranger',
  })
  const whole = createBundle({ ...options, flags: bundleFlags.wholeOnly })
  assert.throws(() => fragmentBundle(whole, 600), { code: 'DTN_BUNDLE' })
  assert.throws(() => fragmentBundle(createBundle(options), 80), { code: 'DTN_BUNDLE' })
})

test('a status report survives its encoding, and is what RFC 9171 §6.1.1 says', () => {
  const report = {
    events: { received: 5, deleted: undefined },
    reason: 'lifetime_expired',
    source: 'ipn:2.1',
    created: { timeMs: 0, sequence: 40 },
    fragment: { offset: 1, bytes: 2 },
  } as const
  const encoded = encodeStatusReport(report)
  assert.deepEqual(decodeStatusReport(encoded), { ok: true, value: report })
  const expected = '8201868482f50581f481f481f50182028202018200182801 02'.replace(' ', '')
  assert.ok(equalBytes(encoded, hexDecode(expected) ?? new Uint8Array()))
  assert.deepEqual(decodeStatusReport(encoded.subarray(0, 9)).ok, false)
  assert.deepEqual(decodeStatusReport(new Uint8Array([0x82, 9, 0])), {
    ok: false,
    fault: 'report_kind',
  })
})

test('the error of the CBOR codec is an error of this package too', () => {
  assert.throws(() => encodeCbor({} as never), DtnError)
  assert.ok(new DtnError('DTN_NODE', 'closed') instanceof DtnError)
  assert.ok(!(new Error('other') instanceof DtnError))
})
