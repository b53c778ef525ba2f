// Wireshark's dissectors as the judge: they know nothing of us, and mark whatever is not as the RFCs have it.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { ok } from '@myelin/base'
import { runTool, SeededRandom, skipWithoutTool, VirtualClock } from '@myelin/testkit'
import {
  addConfidentiality,
  addIntegrity,
  type BundleLink,
  bundleFlags,
  createBundle,
  encodeBundle,
  encodeStatusReport,
  fragmentBundle,
  TcpclSession,
} from '../src/index.ts'
import { Capture } from './capture.ts'

const skip = skipWithoutTool('tshark')
const key = new Uint8Array(32).fill(5)
const random = new SeededRandom('tshark')

const plain = createBundle({
  source: 'dtn://rover/mail',
  destination: 'ipn:7.42',
  reportTo: 'dtn://rover/',
  created: { timeMs: 850_000_000_000, sequence: 1 },
  lifetimeMs: 60_000,
  flags: bundleFlags.reportDelivery,
  extensions: { previousNode: 'dtn://hop/', ageMs: 5, hops: { limit: 9, count: 2 } },
  payload: new Uint8Array(3000).fill(0x61),
})
const signed = addIntegrity(plain, { source: 'dtn://rover/', key, bits: 256 })
const hidden = addConfidentiality(signed, { source: 'dtn://rover/', key, random, wrapWith: key })
const report = createBundle({
  source: 'dtn://gate/',
  destination: 'dtn://rover/',
  created: { timeMs: 850_000_000_000, sequence: 2 },
  lifetimeMs: 60_000,
  flags: bundleFlags.administrative,
  crc: 1,
  payload: encodeStatusReport({
    events: { delivered: 850_000_001_000, received: 850_000_001_000 },
    reason: 'no_information',
    source: 'dtn://rover/mail',
    created: plain.primary.created,
  }),
})

function fileIn(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-tshark-'))
  t.after(() => rmSync(folder, { recursive: true }))
  return join(folder, 'capture.pcap')
}

/** What the dissectors say of each packet, by field; several values of one are joined by commas. */
async function dissect<Field extends string>(path: string, ...fields: readonly Field[]) {
  const all = ['_ws.malformed', '_ws.expert.severity', '_ws.expert.message', ...fields]
  // In two passes: at a segment they then know of its acknowledgement.
  const words = ['-2', '-r', path, '-T', 'fields', ...all.flatMap((field) => ['-e', field])]
  const { stdout } = await runTool('tshark', words)
  const packets = stdout.split('\n').slice(0, -1)
  assert.ok(packets.length > 0)
  return packets.map((line) => {
    const values = line.split('\t')
    return Object.fromEntries(all.map((field, i) => [field, values[i] ?? ''])) as Packet<Field>
  })
}

type Packet<Field extends string> = Readonly<Record<Field | MarkField, string>>
type MarkField = '_ws.malformed' | '_ws.expert.severity' | '_ws.expert.message'

const warning = 0x60_0000

/** Malformed packets, and whatever is worth a warning or an error. */
function marksOf(packets: readonly Packet<never>[]): readonly string[] {
  const marks = packets.flatMap((packet) => {
    const texts = packet['_ws.expert.message'].split(',')
    const severities = packet['_ws.expert.severity'].split(',')
    const heavy = texts.filter((_, i) => Number(severities[i]) >= warning)
    return packet['_ws.malformed'] === '' ? heavy : ['malformed', ...heavy]
  })
  // The payload is for an endpoint that no dissector knows.
  return marks.filter((text) => text !== 'Unknown type code')
}

test('bundles, their fragments, reports and security blocks have no mark', { skip }, async (t) => {
  const capture = new Capture()
  const bundles = [plain, signed, hidden, report, ...fragmentBundle(plain, 1400)]
  for (const bundle of bundles) capture.udp(encodeBundle(bundle))
  const path = fileIn(t)
  capture.write(path)
  const packets = await dissect(
    path,
    'bpv7.primary.src_uri',
    'bpv7.primary.dst_uri',
    'bpsec.asb.ctxid',
    'bpsec.asb.target',
    'bpv7.status_rep.subj_src_uri',
  )
  assert.deepEqual(marksOf(packets), [])
  assert.equal(packets.length, bundles.length)
  assert.equal(packets[0]?.['bpv7.primary.src_uri'], 'dtn://rover/mail')
  assert.equal(packets[0]?.['bpv7.primary.dst_uri'], 'ipn:7.42')
  assert.equal(packets[1]?.['bpsec.asb.ctxid'], '1')
  assert.equal(packets[1]?.['bpsec.asb.target'], '0,1')
  assert.equal(packets[2]?.['bpsec.asb.ctxid'], '1,2')
  assert.equal(packets[3]?.['bpv7.status_rep.subj_src_uri'], 'dtn://rover/mail')
})

test('a TCPCL session has no mark, from its first byte to its last', { skip }, async (t) => {
  const capture = new Capture()
  const clock = new VirtualClock()
  const sessions: TcpclSession[] = []
  const links: BundleLink[] = []
  for (const side of [0, 1] as const) {
    sessions[1 - side] = new TcpclSession({
      node: side === 1 ? 'dtn://rover/' : 'dtn://gate/',
      isActive: side === 1,
      clock,
      stream: {
        write(bytes) {
          capture.tcp(side === 1 ? 0 : 1, bytes)
          queueMicrotask(() => sessions[side]?.data(bytes.slice()))
          return true
        },
        pause() {},
        resume() {},
        end() {},
        destroy() {},
        secure: async () => {},
      },
      take: async () => ok('stored'),
      opened: (link) => links.push(link),
      closed: () => {},
    })
  }
  await clock.advance(40_000)
  const long = createBundle({ ...plainOptions, payload: new Uint8Array(1_100_000) })
  for (const link of links) {
    for (const bundle of [signed, hidden, long]) {
      assert.equal(await link.send(encodeBundle(bundle)), 'taken')
    }
  }
  sessions[0]?.close()
  await clock.advance(1_000)
  const path = fileIn(t)
  capture.write(path)
  const packets = await dissect(path, 'tcpcl.v4.mhdr.type', 'bpv7.primary.version')
  assert.deepEqual(marksOf(packets), [])
  const types = packets.flatMap((packet) => packet['tcpcl.v4.mhdr.type'].split(','))
  // Segments, acknowledgements, keepalives, the end and the beginning.
  assert.deepEqual(
    [...new Set(types.filter((type) => type !== '').map(Number))].sort(),
    [1, 2, 4, 5, 7],
  )
  assert.equal(packets.filter((packet) => packet['bpv7.primary.version'] !== '').length, 6)
})

const plainOptions = {
  source: 'dtn://rover/mail',
  destination: 'dtn://gate/mail',
  created: { timeMs: 850_000_000_000, sequence: 9 },
  lifetimeMs: 60_000,
} as const
