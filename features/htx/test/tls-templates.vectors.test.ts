// What the TLS client sends first, beside what browsers send.

import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { profileOf } from '@myelin/fixtures/htx/hello-profile'
import {
  type ClientHello,
  chromiumTemplate,
  chromiumTemplates,
  currentChromium,
  decodeClientHello,
  decodeTemplate,
  encodeClientHello,
  encodeTemplate,
  fingerprintOf,
  type HelloTemplate,
  isGrease,
  parseChromeVersion,
  type SessionTicket,
  stableMinusTwo,
  TlsClient,
  templateOf,
} from '@myelin/htx/tls'
import { SeededRandom, sharedPath, skipWithout, verifies } from '@myelin/testkit'

const captures = 'data/chromium156-clienthello'
const skip = skipWithout(captures)
const chromium156 = chromiumTemplate({ major: 156 }) as HelloTemplate

function captured(): ClientHello[] {
  const folder = sharedPath(captures) ?? ''
  const files = readdirSync(folder).filter((name) => name.endsWith('.bin'))
  return files.map((name) => decoded(new Uint8Array(readFileSync(join(folder, name)))))
}

function decoded(bytes: Uint8Array): ClientHello {
  const hello = decodeClientHello(bytes)
  if (!hello.ok) throw new Error(hello.fault)
  return hello.value
}

interface Visit {
  readonly seed?: number
  readonly host?: string
  readonly ticket?: SessionTicket
}

/** The first record of a connection. */
function sent(
  template: HelloTemplate,
  { seed = 1, host = 'example.com', ticket }: Visit = {},
): Uint8Array {
  const written: Uint8Array[] = []
  const none = () => {}
  const events = { opened: none, data: none, ticket: none, ended: none }
  using client = new TlsClient(
    {
      template,
      host,
      ticket,
      random: new SeededRandom(seed),
      nowMs: () => 0,
      verifyServer: () => undefined,
    },
    { ...events, write: (bytes) => void written.push(bytes) },
  )
  client.start()
  assert.equal(written.length, 1)
  return written[0] as Uint8Array
}

test('a connection begins like those of Chromium 156, byte by byte', { skip }, () => {
  verifies('R222', 'R226')
  const own = profileOf(decoded(sent(chromium156)))
  for (const hello of captured()) assert.deepEqual(own, profileOf(hello))
})

test('a template that is made from captures sends the same', { skip }, () => {
  const made = templateOf(captured(), currentChromium)
  assert.ok(made.ok && made.value.isShuffled)
  const read = decodeTemplate(encodeTemplate(made.value))
  assert.ok(read.ok)
  const own = profileOf(decoded(sent(read.value)))
  for (const hello of captured()) assert.deepEqual(own, profileOf(hello))
})

test('a template with words that cannot be filled is refused', () => {
  const text = encodeTemplate(chromium156)
  const faults = {
    template_malformed: ['', '[]', text.replace('"0033"', '"0034"'), text.replace('156.0', 'x')],
    template_word: [text.replace('share-001d', 'share-0001'), text.replace(' 1301 ', ' 130 ')],
  }
  for (const [fault, texts] of Object.entries(faults))
    for (const wrong of texts) {
      const read = decodeTemplate(wrong)
      assert.equal(!read.ok && read.fault, fault)
    }
})

test('a captured message encodes to the same bytes', { skip }, () => {
  for (const name of readdirSync(sharedPath(captures) ?? '')) {
    const record = new Uint8Array(readFileSync(join(sharedPath(captures) ?? '', name)))
    assert.deepEqual(encodeClientHello(decoded(record)), record.slice(5))
  }
})

test('each version has the fingerprint that is published for it', () => {
  verifies('R222', 'R223')
  const short = 't13d1516h2_8daaf6152771_02713d6af862'
  // A message that would have less than 512 bytes has one more extension.
  const padded = 't13d1517h2_8daaf6152771_b1ff8ab2d16f'
  const known: Readonly<Record<number, readonly string[]>> = {
    119: [short, padded],
    120: [short, padded],
    131: [short],
    133: ['t13d1516h2_8daaf6152771_d8a2da3f94cd'],
    156: ['t13d1517h2_8daaf6152771_cb7bf5808d99'],
  }
  for (const template of chromiumTemplates) {
    const found = new Set<string>()
    for (let seed = 0; seed < 20; seed += 1) {
      const record = sent(template, { seed })
      assert.ok(record.length - 5 >= 512)
      found.add(fingerprintOf(decoded(record)).ja4)
    }
    assert.deepEqual([...found].sort(), known[template.version.major], `${template.version.major}`)
  }
})

test('a resumed connection begins as published, without data that could be repeated', () => {
  verifies('R215')
  const [key, ticket] = [new Uint8Array(32), new Uint8Array(200)]
  const times = { ageAdd: 7, receivedMs: 0, expiresMs: 1 }
  const resumed = { hash: 'sha256', key, ticket, ...times } as const
  const known = {
    120: 't13d1517h2_8daaf6152771_b0da82dd1658',
    // Captured from Chromium 156, when it came back to a site.
    156: 't13d1518h2_8daaf6152771_e2d80978ab2e',
  }
  for (const [major, ja4] of Object.entries(known)) {
    const template = chromiumTemplate({ major: Number(major) }) as HelloTemplate
    const hello = decoded(sent(template, { ticket: resumed }))
    assert.equal(fingerprintOf(hello).ja4, ja4)
    const types = hello.extensions.map(({ type }) => type)
    assert.equal(types.at(-1), 0x29)
    assert.ok(!types.includes(0x2a))
  }
})

test('extensions come in another order each time, between two that have no meaning', () => {
  verifies('R224')
  const orders = new Set<string>()
  for (let seed = 0; seed < 50; seed += 1) {
    const { extensions, suites } = decoded(sent(chromium156, { seed }))
    const types = extensions.map(({ type }) => type)
    const [first = 0, last = 0] = [types[0], types.at(-1)]
    assert.ok(isGrease(first) && isGrease(last) && first !== last)
    assert.equal(types.filter(isGrease).length, 2)
    assert.ok(isGrease(suites[0] ?? 0))
    orders.add(types.slice(1, -1).join())
  }
  assert.equal(orders.size, 50)
})

test('values without a meaning are those of RFC 8701', () => {
  verifies('R224')
  const all = Array.from({ length: 2 ** 16 }, (_, value) => value).filter(isGrease)
  const text = '0A0A 1A1A 2A2A 3A3A 4A4A 5A5A 6A6A 7A7A 8A8A 9A9A AAAA BABA CACA DADA EAEA FAFA'
  assert.deepEqual(
    all,
    text.split(' ').map((value) => Number.parseInt(value, 16)),
  )
})

test('a site that is called by its address gets no name', () => {
  const { ja4 } = fingerprintOf(decoded(sent(chromium156, { host: '192.0.2.1' })))
  assert.equal(ja4, 't13i1516h2_8daaf6152771_cb7bf5808d99')
})

test('the release before the last one is known by its number', () => {
  verifies('R225')
  assert.deepEqual(parseChromeVersion('119.0.6045.123'), {
    major: 119,
    minor: 0,
    build: 6045,
    patch: 123,
  })
  assert.equal(parseChromeVersion('119.0'), undefined)
  assert.equal(stableMinusTwo(currentChromium).major, currentChromium.major - 2)
  const template = chromiumTemplate(stableMinusTwo(currentChromium))
  assert.equal(template?.version.major, currentChromium.major - 2)
  assert.equal(template?.suites, chromium156.suites)
  assert.equal(chromiumTemplate({ major: 90 }), undefined)
})
