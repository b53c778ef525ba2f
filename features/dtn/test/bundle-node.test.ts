import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import {
  addConfidentiality,
  addIntegrity,
  type Bundle,
  type BundleNode,
  bundleFlags,
  createBundle,
  type Delivery,
  decodeBundle,
  dtnEpochMs,
  type Endpoint,
  encodeBundle,
  MemoryBundleStore,
  readExtensions,
  type StatusReport,
  staticRouter,
} from '../src/index.ts'
import { contact, nodeOn, note } from './contacts.ts'

/** What arrives at the endpoint `mail` of a node, as text. */
function mailOf(node: BundleNode): string[] {
  const texts: string[] = []
  node.serve(`${node.node}mail` as Endpoint, ({ payload }: Delivery) => {
    texts.push(utf8Decode(payload) ?? '')
  })
  return texts
}

test('a bundle waits for contact, passes a node between, arrives once and is gone everywhere', async () => {
  const clock = new VirtualClock()
  const [a, b, c] = ['a', 'b', 'c'].map((name) => nodeOn(clock, name)) as [
    BundleNode,
    BundleNode,
    BundleNode,
  ]
  await a.send(note('all well', 'dtn://c/mail'))
  await clock.advance(1_000_000)
  {
    using _ = contact(a, b)
    await clock.advance(5_000)
  }
  assert.equal(b.usage.bundles, 1)
  const mail = mailOf(c)
  {
    using _ = contact(b, c)
    await clock.advance(5_000)
  }
  assert.deepEqual(mail, ['all well'])
  {
    using _ = contact(a, c)
    await clock.advance(5_000)
  }
  assert.deepEqual(mail, ['all well'])
  for (const node of [a, b, c]) assert.equal(node.usage.bundles, 0, node.node)
})

test('a bundle arrives whichever form of an ipn endpoint its sender writes', async () => {
  const clock = new VirtualClock()
  const a = nodeOn(clock, 'a')
  const b = nodeOn(clock, 'b', { node: 'ipn:977000.100.0' })
  const served: string[] = []
  b.serve('ipn:4196183048192100.1', ({ payload }) => {
    served.push(utf8Decode(payload) ?? '')
  })
  await a.send(note('two', 'ipn:4196183048192100.1'))
  await a.send(note('three', 'ipn:977000.100.1'))
  await a.send(note('collected', 'ipn:977000.100.2'))
  using _ = contact(a, b)
  await clock.advance(5_000)
  assert.deepEqual(served.sort(), ['three', 'two'])
  const { delivery } = await b.collect('ipn:4196183048192100.2')
  assert.equal(utf8Decode(delivery.payload), 'collected')
})

test('what passes is older by its wait, one hop further, and says who sent it', async () => {
  const clock = new VirtualClock()
  const a = nodeOn(clock, 'a')
  const b = nodeOn(clock, 'b')
  await a.send(note('x', 'dtn://c/mail'))
  await clock.advance(7_000)
  using _ = contact(a, b)
  await clock.advance(3_000)
  const [held] = b.held()
  const decoded = decodeBundle(b.read(held?.id ?? '') ?? new Uint8Array())
  assert.ok(decoded.ok)
  const {
    previousNode,
    ageMs = 0,
    hops,
  } = readExtensions(decoded.value) as Exclude<ReturnType<typeof readExtensions>, string>
  assert.equal(previousNode, 'dtn://a/')
  assert.ok(ageMs >= 7_000 && ageMs < 10_000)
  assert.deepEqual(hops, { limit: 32, count: 1 })
})

test('without a clock the age alone ends a bundle, through every node', async () => {
  const clock = new VirtualClock()
  const a = nodeOn(clock, 'a', { hasClock: false })
  const b = nodeOn(clock, 'b', { hasClock: false })
  await a.send({ ...note('x', 'dtn://c/mail'), lifetimeMs: 100_000 })
  await clock.advance(60_000)
  {
    using _ = contact(a, b)
    await clock.advance(5_000)
  }
  assert.equal(b.usage.bundles, 1)
  // Not 100 s after it came here, but 100 s after it was made.
  await clock.advance(120_000)
  assert.equal(b.usage.bundles, 0)
  assert.equal(b.counts.expired, 1)
})

test('a bundle goes no further than its hop limit', async () => {
  const clock = new VirtualClock()
  const names = ['a', 'b', 'c', 'd']
  const nodes = names.map((name) => nodeOn(clock, name))
  await nodes[0]?.send({ ...note('x', 'dtn://z/mail'), hopLimit: 2 })
  for (const [i, node] of nodes.entries()) {
    const next = nodes[i + 1]
    if (next === undefined) continue
    using _ = contact(node, next)
    await clock.advance(5_000)
  }
  // The third node could only pass it on a third hop.
  assert.deepEqual(
    nodes.map((node) => node.usage.bundles),
    [1, 1, 0, 0],
  )
})

test('fragments over short links become one bundle again', async () => {
  const clock = new VirtualClock()
  const router = () => staticRouter({ otherwise: 'dtn://b/' })
  const a = nodeOn(clock, 'a', { router: router() })
  const b = nodeOn(clock, 'b', { router: staticRouter() })
  const text = 'all well '.repeat(1000)
  const mail = mailOf(b)
  await a.send(note(text, 'dtn://b/mail'))
  using _ = contact(a, b, { bundleBytesMax: 1500 })
  await clock.advance(1_000)
  assert.deepEqual(mail, [text])
  assert.equal(a.usage.bundles + b.usage.bundles, 0)
})

test('a bundle stays ours until the neighbour has it: lost contact, lost bundles', async () => {
  const clock = new VirtualClock()
  const a = nodeOn(clock, 'a', { router: staticRouter() })
  const b = nodeOn(clock, 'b', { router: staticRouter() })
  const mail = mailOf(b)
  await a.send(note('x', 'dtn://b/mail'))
  {
    using _ = contact(a, b, { tamper: () => undefined })
    await clock.advance(1_000)
  }
  assert.equal(a.usage.bundles, 1)
  using _ = contact(a, b)
  await clock.advance(1_000)
  assert.deepEqual(mail, ['x'])
  assert.equal(a.usage.bundles, 0)
})

test('what a neighbour had no room for is offered again in the same contact', async () => {
  const clock = new VirtualClock()
  const a = nodeOn(clock, 'a', { router: staticRouter() })
  const limits = { bundlesMax: 1, neighbourShareMax: 1 }
  const b = nodeOn(clock, 'b', { router: staticRouter(), limits })
  await b.send({ ...note('mine', 'dtn://z/mail'), lifetimeMs: 100_000 })
  await a.send(note('yours', 'dtn://b/mail'))
  const mail = mailOf(b)
  using _ = contact(a, b)
  await clock.advance(60_000)
  assert.deepEqual(mail, [])
  await clock.advance(600_000)
  assert.deepEqual(mail, ['yours'])
})

test('whoever asks hears what became of a bundle', async () => {
  const clock = new VirtualClock()
  const reports: StatusReport[] = []
  const a = nodeOn(clock, 'a', { reported: (report) => reports.push(report) })
  const b = nodeOn(clock, 'b')
  mailOf(b)
  const flags = bundleFlags.reportDelivery | bundleFlags.reportReception | bundleFlags.reportTime
  await a.send({ ...note('x', 'dtn://b/mail'), flags })
  using _ = contact(a, b)
  await clock.advance(5_000)
  const events = reports.flatMap((report) => Object.keys(report.events)).sort()
  assert.deepEqual(events, ['delivered', 'received'])
  assert.equal(reports[0]?.source, 'dtn://a/')
  assert.equal(a.usage.bundles + b.usage.bundles, 0)
})

test('a node goes on where its store was left, and knows what it has had', async () => {
  const clock = new VirtualClock()
  const store = new MemoryBundleStore()
  const a = nodeOn(clock, 'a')
  const before = nodeOn(clock, 'b', { store })
  await a.send(note('x', 'dtn://b/mail'))
  const [held] = a.held()
  const bytes = a.read(held?.id ?? '') ?? new Uint8Array()
  assert.deepEqual(await before.take(bytes, a.node), { ok: true, value: 'stored' })
  await before.close()
  const between = nodeOn(clock, 'b', { store })
  const mail = mailOf(between)
  await clock.advance(1)
  assert.deepEqual(mail, ['x'])
  await between.close()
  const after = nodeOn(clock, 'b', { store })
  assert.deepEqual(await after.take(bytes, a.node), { ok: true, value: 'known' })
  assert.equal(after.usage.bundles, 0)
})

test('a handler that fails gets the bundle again, but not for ever', async () => {
  const clock = new VirtualClock()
  const a = nodeOn(clock, 'a')
  let calls = 0
  a.serve('dtn://a/mail', () => {
    calls += 1
    if (calls < 3) throw new Error('not now')
  })
  a.serve('dtn://a/broken', () => Promise.reject(new Error('never')))
  await a.send(note('x', 'dtn://a/mail'))
  await a.send(note('x', 'dtn://a/broken'))
  await clock.advance(10_000)
  assert.equal(calls, 3)
  assert.equal(a.usage.bundles, 1)
  await clock.advance(1_000_000)
  assert.equal(a.usage.bundles, 0)
})

test('lies about age, time, length, hops and place are refused by name', async () => {
  const clock = new VirtualClock()
  const node = nodeOn(clock, 'b')
  const nowMs = clock.wallMs() - dtnEpochMs
  const made = (changes: Partial<Parameters<typeof createBundle>[0]>) =>
    createBundle({
      source: 'dtn://a/',
      destination: 'dtn://b/mail',
      created: { timeMs: nowMs, sequence: 0 },
      lifetimeMs: 1000,
      payload: new Uint8Array(10),
      ...changes,
    })
  const whole = made({})
  const foreign = { type: 200, number: 9, flags: 4, crc: 0, data: new Uint8Array() } as const
  const part = (offset: number): Bundle => ({
    ...whole,
    primary: { ...whole.primary, flags: 1, fragment: { offset, totalBytes: 15 } },
  })
  const liar = encodeBundle(part(0))
  // The fragment's offset, in the head of the primary block that has no checksum to mend.
  const cases: readonly (readonly [Uint8Array, string])[] = [
    [encodeBundle(made({ created: { timeMs: nowMs - 5000, sequence: 0 } })), 'bundle_expired'],
    [encodeBundle(made({ extensions: { ageMs: 2000 } })), 'bundle_expired'],
    [encodeBundle(made({ created: { timeMs: 0, sequence: 0 } })), 'bundle_age_missing'],
    [encodeBundle(made({ created: { timeMs: nowMs + 1e9, sequence: 0 } })), 'bundle_from_future'],
    [encodeBundle(made({ extensions: { hops: { limit: 2, count: 3 } } })), 'hop_limit_exceeded'],
    [encodeBundle({ ...whole, blocks: [foreign, ...whole.blocks] }), 'block_unsupported'],
    [liar.with(liar.length - 2, 0), 'block_crc'],
    [encodeBundle(whole).subarray(0, 40), 'cbor_truncated'],
    [encodeBundle(made({ source: 'dtn://c/', destination: 'dtn://b/notice' })), 'notice_refused'],
  ]
  for (const [bytes, fault] of cases) {
    assert.deepEqual(await node.take(bytes, 'dtn://a/'), { ok: false, fault })
  }
  assert.equal(node.usage.bundles, 0)
  assert.equal(node.counts.refused, cases.length)
})

test('a flood from one neighbour leaves room for others', async () => {
  const clock = new VirtualClock()
  const node = nodeOn(clock, 'b', { limits: { bundlesMax: 10 } })
  const from = async (neighbour: Endpoint, sequence: number) => {
    const bundle = createBundle({
      source: neighbour,
      destination: 'dtn://z/mail',
      created: { timeMs: clock.wallMs() - dtnEpochMs, sequence },
      lifetimeMs: 60_000,
      payload: new Uint8Array(10),
    })
    const taken = await node.take(encodeBundle(bundle), neighbour)
    return taken.ok ? taken.value : taken.fault
  }
  const flood = await Promise.all(Array.from({ length: 8 }, (_, i) => from('dtn://a/', i)))
  assert.deepEqual(flood.slice(4), [
    'stored',
    'neighbour_quota',
    'neighbour_quota',
    'neighbour_quota',
  ])
  assert.equal(await from('dtn://c/', 0), 'stored')
  assert.equal(await from('dtn://a/', 0), 'known')
})

test('fragments that never become whole are bounded, and one that lies about the length spoils no other', {
  tags: ['slow'],
}, async () => {
  const clock = new VirtualClock()
  const node = nodeOn(clock, 'b')
  const whole = createBundle({
    source: 'dtn://a/',
    destination: 'dtn://b/mail',
    created: { timeMs: clock.wallMs() - dtnEpochMs, sequence: 0 },
    lifetimeMs: 60_000,
    payload: new Uint8Array(1),
  })
  const part = (offset: number, totalBytes: number) =>
    encodeBundle({
      ...whole,
      primary: { ...whole.primary, flags: bundleFlags.fragment, fragment: { offset, totalBytes } },
    })
  const offsets = Array.from({ length: 4097 }, (_, i) => 2 * i)
  const taken = await Promise.all(offsets.map((offset) => node.take(part(offset, 1e6), 'dtn://a/')))
  assert.deepEqual(taken.at(-2), { ok: true, value: 'stored' })
  assert.deepEqual(taken.at(-1), { ok: false, fault: 'fragment_count' })
  const mail = mailOf(node)
  for (const offset of [0, 1]) await node.take(part(offset, 2), 'dtn://a/')
  await clock.advance(1)
  assert.deepEqual(mail, ['\0\0'])
})

test('protected bundles open with the key, and changed ones reach nobody', async () => {
  const clock = new VirtualClock()
  const key = new Uint8Array(32).fill(3)
  const random = new SeededRandom(1n)
  const keys = () => key
  const a = nodeOn(clock, 'a')
  const b = nodeOn(clock, 'b', { keys })
  const proofs: (string | undefined)[] = []
  b.serve('dtn://b/mail', ({ provedBy, payload }) => {
    assert.deepEqual(payload, utf8Encode('secret'))
    proofs.push(provedBy)
  })
  const protect = (bundle: Bundle) => {
    const signed = addIntegrity(bundle, { source: 'dtn://a/', key })
    return addConfidentiality(signed, { source: 'dtn://a/', key, random })
  }
  await a.send({ ...note('secret', 'dtn://b/mail'), protect })
  const wrong = (bundle: Bundle) =>
    addIntegrity(bundle, { source: 'dtn://a/', key: key.with(0, 1) })
  await a.send({ ...note('forged', 'dtn://b/mail'), protect: wrong })
  using _ = contact(a, b)
  await clock.advance(5_000)
  assert.deepEqual(proofs, ['dtn://a/'])
  assert.equal(b.usage.bundles, 0)
})

test('a store that fails keeps nothing it cannot promise', async () => {
  const clock = new VirtualClock()
  const store = new MemoryBundleStore()
  const a = nodeOn(clock, 'a', { store })
  store.commit = () => Promise.reject(new Error('disk full'))
  await assert.rejects(a.send(note('x', 'dtn://b/mail')), { code: 'DTN_STORE' })
  await assert.rejects(a.send(note('y', 'dtn://b/mail')), { code: 'DTN_NODE' })
})

test('a store that comes back has what was promised, and nothing that was refused or is done', async () => {
  const clock = new VirtualClock()
  const store = new MemoryBundleStore()
  let isFull = false
  const commit = store.commit.bind(store)
  store.commit = async (changes) => {
    // As a disk may: the changes are there, and nobody can say so.
    await commit(changes)
    if (isFull) throw new Error('disk full')
  }
  const reopen = () => {
    if (isFull) throw new Error('disk full')
  }
  const a = nodeOn(clock, 'a', { store: Object.assign(store, { reopen }) })
  await a.send(note('before', 'dtn://a/box'))
  const collected = await a.collect('dtn://a/box')
  isFull = true
  await assert.rejects(a.send(note('refused', 'dtn://a/box')), { code: 'DTN_STORE' })
  await assert.rejects(a.send(note('refused', 'dtn://a/box')), /disk full/)
  collected.done()
  assert.equal(a.usage.bundles, 0)
  await clock.advance(5_000)
  isFull = false
  await clock.advance(1_000)
  await a.send(note('after', 'dtn://a/box'))
  await a.close()
  const again = nodeOn(clock, 'a', { store })
  const { delivery } = await again.collect('dtn://a/box')
  assert.deepEqual([utf8Decode(delivery.payload), again.usage.bundles], ['after', 1])
})

test('who comes for bundles gets the oldest first, or waits for one', async () => {
  const clock = new VirtualClock()
  const a = nodeOn(clock, 'a')
  for (const text of ['one', 'two']) await a.send(note(text, 'dtn://a/box'))
  const first = await a.collect('dtn://a/box')
  const second = await a.collect('dtn://a/box')
  assert.deepEqual(
    [first, second].map(({ delivery }) => utf8Decode(delivery.payload)),
    ['one', 'two'],
  )
  first.done()
  assert.equal(a.usage.bundles, 1)
  const stop = new AbortController()
  const given = a.collect('dtn://a/box', stop.signal)
  stop.abort(new Error('enough'))
  await assert.rejects(given, /enough/)
  const waiting = a.collect('dtn://a/box')
  await a.send(note('three', 'dtn://a/box'))
  assert.equal(utf8Decode((await waiting).delivery.payload), 'three')
})
