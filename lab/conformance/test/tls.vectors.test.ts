// JA4 against the captures of its authors, JA3 against Wireshark, and the TLS client against RFC 8448.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { chromiumTemplate, currentChromium, fingerprintOf, templateOf } from '@myelin/htx/tls'
import { runTool, sharedPath, skipWithout, skipWithoutTool, verifies } from '@myelin/testkit'
import type { Suite } from '../src/suite.ts'
import { hellosIn as allHellosIn, ja4 } from '../src/tls/ja4.ts'
import { tls13Rfc8448 } from '../src/tls/tls13-rfc8448.ts'

const folder = sharedPath('vectors/ja4') ?? ''
const skip = skipWithout('vectors/ja4')
const withoutTraces = skipWithout('vectors/tls13-rfc8448')
const hellosIn = (capture: string) =>
  allHellosIn(join(folder, 'pcap', capture)).filter(({ over }) => over === 'tcp')

function countsOf(suite: Suite, directory = sharedPath(`vectors/${suite.name}`) ?? '') {
  const outcomes = Object.groupBy(suite.run(directory), ({ outcome }) => outcome)
  return Object.fromEntries(
    Object.entries(outcomes).map(([outcome, { length }]) => [outcome, length]),
  )
}

test('JA4 is that of its authors for each ClientHello, over TCP and QUIC', { skip }, () => {
  verifies('R223')
  // 104 fingerprints, and no others in 15 captures.
  assert.deepEqual(countsOf(ja4), { passed: 119 })
})

test('keys, proofs and records are those of RFC 8448', { skip: withoutTraces }, () => {
  verifies('R118')
  assert.deepEqual(countsOf(tls13Rfc8448), { passed: 43, skipped: 7 })
})

test('a trace fails if the client has another key', { skip: withoutTraces }, (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'myelin-traces-'))
  t.after(() => rmSync(directory, { recursive: true }))
  const text = readFileSync(
    join(sharedPath('vectors/tls13-rfc8448') ?? '', 'transcripts.json'),
    'utf8',
  )
  writeFileSync(
    join(directory, 'transcripts.json'),
    text.replaceAll(/("Client_RNG_Pool": *"\w+)"/g, '$100"'),
  )
  assert.deepEqual(countsOf(tls13Rfc8448, directory), { failed: 5 })
})

test('JA3 is what Wireshark computes', {
  tags: ['slow'],
  skip: skip || skipWithoutTool('tshark'),
}, async () => {
  verifies('R223')
  const fields = ['tcp.srcport', 'tls.handshake.ja3', 'tls.handshake.ja3_full']
  let count = 0
  for (const capture of [
    'badcurveball.pcap',
    'socks-https-example.pcap',
    'https3-301-get.pcap',
    'tls-alpn-h2.pcap',
    'tls3.pcapng',
  ]) {
    const path = join(folder, 'pcap', capture)
    const filter = ['-Y', 'tls.handshake.type == 1 and tcp', '-T', 'fields']
    const { stdout } = await runTool('tshark', [
      '-r',
      path,
      ...filter,
      ...fields.flatMap((f) => ['-e', f]),
    ])
    const found = hellosIn(capture).map(({ sourcePort, hello }) => {
      const { ja3, ja3Text } = fingerprintOf(hello)
      return [sourcePort, ja3, ja3Text].join('\t')
    })
    assert.deepEqual(found.sort(), stdout.trim().split('\n').sort(), capture)
    count += found.length
  }
  assert.equal(count, 13)
})

test('Chromium 119 sends what its predecessors sent, and ECH', { skip }, () => {
  verifies('R222')
  const ofChromium = hellosIn('tls3.pcapng').find(
    ({ hello }) => fingerprintOf(hello).ja4 === 't13d1516h2_8daaf6152771_e5627efa2ab1',
  )
  const before = templateOf(ofChromium ? [ofChromium.hello] : [], {
    ...currentChromium,
    major: 116,
  })
  const template = chromiumTemplate({ major: 119 })
  assert.ok(before.ok && template !== undefined)
  const written = (parts: readonly (readonly [string, string])[]) =>
    parts.map(([type, body]) => `${type} ${body.replaceAll(' ', '')}`).sort()
  const own = template.extensions.filter(([type]) => type !== 'fe0d')
  assert.deepEqual(written(own), written(before.value.extensions))
  assert.equal(template.suites, before.value.suites)
})
