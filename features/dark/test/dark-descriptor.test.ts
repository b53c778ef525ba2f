// Descriptors of dark domains: who can read them, and which are refused.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { Ed25519KeyPair, XWingKeyPair } from '@myelin/crypto'
import {
  DescriptorParts,
  DescriptorStore,
  type DescriptorTerms,
  dayKeyOf,
  descriptorsMax,
  encodeDescriptor,
  inspectDescriptor,
  keepersFirst,
  openDayKey,
  openDescriptor,
  periodAt,
  splitDescriptor,
} from '@myelin/dark'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'

const nowMs = 20_000 * 86_400_000 + 43_200_000
const period = periodAt(nowMs)
const bytesOf = (length: number) => systemRandom.fill(new Uint8Array(length))
const sealKey = XWingKeyPair.fromSeed(new Uint8Array(32).fill(4)).publicKey

function domain() {
  const key = Ed25519KeyPair.generate(systemRandom)
  const { publicKey } = key
  const day = openDayKey(key.exportSeed(), publicKey, period)
  const points = [{ agent: bytesOf(32), key: bytesOf(32) }]
  const terms = {
    publicKey,
    day,
    period,
    sealKey,
    points,
    workBits: 3,
    nowMs,
    random: systemRandom,
  }
  const encode = (more: Partial<DescriptorTerms> = {}) => encodeDescriptor({ ...terms, ...more })
  return { publicKey, day, points, encode }
}

test('who knows the name reads the descriptor, and others do not', () => {
  const { publicKey, points, encode } = domain()
  const bytes = encode()
  const read = openDescriptor(bytes, { publicKey }, nowMs)
  assert.ok(read.ok)
  assert.deepEqual(read.value, { workBits: 3, sealKey, points })
  const other = openDescriptor(bytes, { publicKey: domain().publicKey }, nowMs)
  assert.deepEqual(other, { ok: false, fault: 'descriptor_unreadable' })
  // An agent that keeps it sees neither the name nor the introduction points.
  const text = Buffer.from(bytes).toString('hex')
  for (const secret of [publicKey, points[0]?.agent, points[0]?.key])
    assert.ok(!text.includes(Buffer.from(secret as Uint8Array).toString('hex')))
})

test('a domain can be for callers with a key of their own', () => {
  const { publicKey, encode } = domain()
  const [ann, bob, eve] = [bytesOf(28), bytesOf(28), bytesOf(28)]
  const bytes = encode({ callerKeys: [ann, bob] })
  for (const callerKey of [ann, bob])
    assert.ok(openDescriptor(bytes, { publicKey, callerKey }, nowMs).ok)
  const refused = { ok: false, fault: 'descriptor_caller' }
  assert.deepEqual(openDescriptor(bytes, { publicKey, callerKey: eve }, nowMs), refused)
  assert.deepEqual(openDescriptor(bytes, { publicKey }, nowMs), refused)
  assert.equal(
    encode({ callerKeys: [ann] }).length,
    bytes.length,
    'the number of callers is hidden',
  )
  // Without any caller, it is closed to all.
  const closed = encode({ callerKeys: [] })
  assert.deepEqual(openDescriptor(closed, { publicKey, callerKey: ann }, nowMs), refused)
})

test('forged, expired and premature descriptors are refused', () => {
  const { encode, day } = domain()
  const bytes = encode()
  const faultAt = (ms: number, given = bytes) => {
    const inspected = inspectDescriptor(given, ms)
    return inspected.ok ? undefined : inspected.fault
  }
  assert.equal(faultAt(nowMs), undefined)
  assert.equal(faultAt(nowMs + 4 * 3_600_000), 'descriptor_expired')
  assert.equal(faultAt(nowMs - 2 * 3_600_000), 'descriptor_expired')
  assert.equal(faultAt(nowMs + 86_400_000), 'descriptor_day')
  const changed = bytes.slice()
  changed[200] = (changed[200] as number) ^ 1
  assert.equal(faultAt(nowMs, changed), 'descriptor_forged')
  // Another key cannot sign for the key of the day.
  const stranger = domain().day
  const sign = (message: Uint8Array) => stranger.sign(message)
  const forged = encode({ day: { publicKey: day.publicKey, sign } })
  assert.equal(faultAt(nowMs, forged), 'descriptor_forged')
  assert.equal(faultAt(nowMs, bytes.subarray(0, 100)), 'descriptor_malformed')
})

test('no bytes make the reader throw', async () => {
  const { encode } = domain()
  const bytes = encode()
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), fc.nat(bytes.length), (noise, at) => {
      const damaged = bytes.slice()
      damaged.set(noise.subarray(0, damaged.length - at), at)
      inspectDescriptor(damaged, nowMs)
      inspectDescriptor(noise, nowMs)
    }),
    { numRuns: 200 },
  )
})

test('a shelf keeps the newest descriptor of a domain, until it expires', () => {
  const { encode, day } = domain()
  const shelf = new DescriptorStore(bytesOf(32))
  const [old, young] = [encode(), encode({ nowMs: nowMs + 1000 })]
  assert.ok(shelf.put(young, nowMs).ok)
  assert.deepEqual(shelf.put(old, nowMs), { ok: false, fault: 'descriptor_replaced' })
  assert.deepEqual(shelf.get(day.publicKey, nowMs), young)
  assert.equal(shelf.size, 1)
  assert.equal(shelf.get(day.publicKey, nowMs + 4 * 3_600_000), undefined)
  assert.equal(shelf.get(bytesOf(32), nowMs), undefined)
})

test('long descriptors travel in parts, and endless ones are refused', () => {
  const whole = bytesOf(5000)
  const parts = new DescriptorParts()
  const taken = splitDescriptor(whole, 1892).map((part) => parts.take(part))
  assert.deepEqual(taken.slice(0, 2), ['more', 'more'])
  assert.deepEqual(taken[2], whole)
  const flood = Array.from({ length: 20 }, () => parts.take(new Uint8Array(1892).fill(9)))
  assert.ok(flood.includes(undefined))
})

test('all agents agree on who keeps a descriptor', () => {
  verifies('R269')
  const agents = Array.from({ length: 30 }, () => bytesOf(32))
  const key = dayKeyOf(domain().publicKey, period)
  const first = keepersFirst(key, agents)
  assert.deepEqual(keepersFirst(key, agents.toReversed()), first)
  const without = agents.filter((agent) => agent !== first[0])
  assert.deepEqual(keepersFirst(key, without), first.slice(1))
  assert.ok(descriptorsMax > 1000)
})
