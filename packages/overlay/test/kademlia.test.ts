// The parts of Kademlia, each against a plain model.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AgentKeys } from '@myelin/identity'
import { agentKey, nameKey, prefixKey, topicKey } from '@myelin/overlay'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import * as fc from 'fast-check'
import { Kademlia } from '../src/kademlia/kademlia.ts'
import { distance, keysOf } from '../src/kademlia/keys.ts'
import { decodeRouting, encodeRouting, flags } from '../src/kademlia/message.ts'
import { ProviderStore } from '../src/kademlia/provider-store.ts'
import { positionOfMember, RoutingTable } from '../src/kademlia/routing-table.ts'
import { type PresenceBody, sealPresence } from '../src/membership/presence.ts'

const random = new SeededRandom('kademlia')
const nowMs = 1_700_000_000_000
const tag = '0123456789abcdef'
const keys = Array.from({ length: 200 }, () => AgentKeys.generate(random))
const presenceOf = ({ agent }: AgentKeys, fields: Partial<PresenceBody> = {}) =>
  sealPresence(
    {
      agent,
      incarnation: nowMs,
      isLeaving: false,
      name: '',
      addresses: [],
      recordSequence: 1,
      topics: [],
      ...fields,
    },
    new Uint8Array(64),
  )
const [ann, ben] = keys as [AgentKeys, AgentKeys]

test('the routing table returns its nearest contacts, as sorting all of them does', async () => {
  const sizes = fc.tuple(
    fc.nat(199),
    fc.integer({ min: 1, max: 12 }),
    fc.nat(2 ** 31 - 1),
    fc.nat(31),
  )
  const property = fc.property(sizes, ([size, count, bits, shift]) => {
    const table = new RoutingTable(ann.publicKey)
    for (const one of keys.slice(1, size + 1)) table.add(presenceOf(one), nowMs, true)
    const position = distance(table.position, (bits * 2) >>> shift)
    const far = (one: ReturnType<typeof presenceOf>) => distance(positionOfMember(one), position)
    const sorted = table.all().sort((one, other) => far(one) - far(other))
    assert.deepEqual(table.nearest(position, count).map(far), sorted.slice(0, count).map(far))
  })
  await fc.assert(property, { seed: 1, numRuns: 60 })
})

test('invented contacts displace none that was met', () => {
  const table = new RoutingTable(ann.publicKey)
  for (const one of keys.slice(1, 100)) table.add(presenceOf(one), nowMs, true)
  const met = table.all()
  assert.ok(met.length < 50)
  const later = nowMs + 60_000
  for (const one of keys.slice(100))
    table.add(presenceOf(one, { incarnation: later }), later, false)
  assert.ok(met.every((one) => table.all().includes(one)))
})

test('a seed stays only in a bucket that has few others', () => {
  const seeds = keys.slice(1, 4).map(({ agent }) => agent)
  const table = new RoutingTable(ann.publicKey, (agent) => seeds.includes(agent))
  const seedsIn = () => table.all().filter(({ agent }) => seeds.includes(agent)).length
  for (const one of keys.slice(1, 4)) table.add(presenceOf(one), nowMs, true)
  assert.equal(seedsIn(), 3)
  for (const one of [...keys.slice(4), ...keys.slice(1, 4)]) table.add(presenceOf(one), nowMs, true)
  assert.equal(seedsIn(), 0)
})

test('a record counts only for the keys that its presence claims', () => {
  const store = new ProviderStore()
  const presence = presenceOf(ann, { name: 'acme/east/ann', topics: [tag] })
  const own = [
    agentKey(ann.agent),
    nameKey('acme/east/ann'),
    prefixKey('acme'),
    prefixKey('acme/east'),
  ]
  assert.deepEqual(keysOf(presence), [...own, topicKey(tag)])
  for (const key of [...keysOf(presence), agentKey(ben.agent), nameKey('ben')])
    store.add({ key, presence })
  assert.deepEqual([...store.keys()], keysOf(presence))
  store.update(presenceOf(ann, { name: 'acme/east/ann', incarnation: nowMs + 1 }))
  store.add({ key: topicKey(tag), presence })
  assert.deepEqual([...store.keys()], own, 'an older presence brings no topic back')
  store.expire(nowMs + 31 * 60_000)
  assert.deepEqual([store.size, [...store.keys()]], [0, []])
})

test('a key keeps its 32 newest providers, and is crowded while they are current', () => {
  const [store, key] = [new ProviderStore(), topicKey(tag)]
  const all = keys.map((one, at) => presenceOf(one, { topics: [tag], incarnation: nowMs + at }))
  for (const presence of all) store.add({ key, presence })
  assert.deepEqual([store.get(key), store.size], [all.slice(-32), 32])
  assert.deepEqual(
    [store.isCrowded(key, nowMs), store.isCrowded(key, nowMs + 13 * 60_000)],
    [true, false],
  )
})

test('a message has the bytes that the protocol states, and no part of one is a message with all its records', () => {
  const [sender, other] = [presenceOf(ann), presenceOf(ben)]
  const records = [{ key: topicKey(tag), presence: other }]
  const draft = {
    kind: 'answer',
    number: 7,
    flags: 129,
    key: topicKey(tag),
    contacts: [other],
    records,
  } as const
  const bytes = encodeRouting(sender, draft)
  assert.equal(Buffer.from(bytes.subarray(0, 16)).toString('hex'), `0300000007008174${tag}`)
  const decoded = decodeRouting(bytes)
  assert.ok(decoded.ok)
  assert.deepEqual(decoded.value.records, [{ key: topicKey(tag), presence: other.encoded }])
  for (let length = 0; length < bytes.length; length += 1) {
    const part = decodeRouting(bytes.subarray(0, length))
    assert.ok(!part.ok || part.value.records.length === 0)
  }
})

test('one member ends no lookup with a flag alone', () => {
  const [liar, honest, owner] = [ben, keys[2], keys[3]] as [AgentKeys, AgentKeys, AgentKeys]
  const [key, table] = [nameKey('bank'), new RoutingTable(ann.publicKey)]
  const claim = (by: AgentKeys) => presenceOf(by, { name: 'bank' })
  table.add(claim(liar), nowMs, true)
  const kademlia = new Kademlia({
    agent: ann.agent,
    clock: new VirtualClock(nowMs),
    slowMs: 2000,
    table,
    store: new ProviderStore(),
    isUsable: () => true,
    isNeighbour: () => false,
    ask: (sender, _draft, answered) => {
      const isLiar = sender.agent === liar.agent
      const records = [{ key, presence: claim(isLiar ? liar : owner) }]
      const lies = isLiar ? flags.attached | flags.crowded : 0
      const contacts = [presenceOf(honest)]
      answered({ kind: 'answer', number: 1, key, sender, flags: lies, contacts, records })
    },
  })
  let found: string[] = []
  kademlia.find({ key, purpose: 'read' }, ({ providers }) => {
    found = providers.map(({ agent }) => agent)
  })
  assert.deepEqual(found.sort(), [liar.agent, owner.agent].sort())
})
