// Multicast DNS: agents hear of each other, tools can read it, and nobody in the network can do harm by it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { mdns } from '@myelin/overlay'
import { VirtualClock } from '@myelin/testkit'
import { decode, encode } from 'dns-packet'
import * as fc from 'fast-check'
import { decodeDnsSd } from '../src/discovery/dns-sd.ts'
import { Lan, Listener } from './lan.ts'

const key = MeshKey.generate(systemRandom)
const random = systemRandom

function scene() {
  const [clock, lan] = [new VirtualClock(), new Lan()]
  const start = async (host: string, addresses = [`/ip4/${host}/tcp/4001`]) => {
    const listener = new Listener(key, addresses)
    const way = mdns({ network: lan.network(host), clock, random })
    return { listener, way, speaker: await way.start(listener) }
  }
  return { clock, lan, start }
}

test('two agents hear of each other, and that one has gone', async () => {
  const { start } = scene()
  const alice = await start('192.0.2.1')
  const bob = await start('192.0.2.2')
  const [heard] = alice.listener.seenAgents
  assert.deepEqual(heard?.addresses, ['/ip4/192.0.2.2/tcp/4001'])
  assert.ok(key.isMarkOf(bob.listener.keys.agent, heard?.mark ?? new Uint8Array()))
  await bob.speaker[Symbol.asyncDispose]()
  assert.deepEqual(alice.listener.goneAgents, [bob.listener.keys.agent])
  await alice.speaker[Symbol.asyncDispose]()
})

test('who comes later asks, and is answered within two seconds', async () => {
  const { clock, start } = scene()
  await using alice = (await start('192.0.2.1')).speaker
  const bob = await start('192.0.2.2')
  await clock.advance(2000)
  assert.equal(bob.listener.seenAgents.length > 0, true)
  await bob.speaker[Symbol.asyncDispose]()
  assert.ok(alice)
})

test('addresses of this machine alone are told on its own interface alone', async () => {
  const { start } = scene()
  const addresses = ['/ip4/127.0.0.1/tcp/1', '/ip4/192.0.2.2/tcp/1', '/unix/%2Frun%2Fa.sock']
  const hearing = await start('192.0.2.1')
  const near = await start('127.0.0.1', addresses)
  assert.deepEqual(hearing.listener.seenAgents.at(-1)?.addresses, addresses)
  const far = await start('192.0.2.2', addresses)
  assert.deepEqual(hearing.listener.seenAgents.at(-1)?.addresses, [addresses[1]])
  for (const { speaker } of [hearing, near, far]) await speaker[Symbol.asyncDispose]()
})

test('it is DNS-SD: a tool that asks from a port of its own gets the service, its place and its texts', async () => {
  const { lan, start } = scene()
  const { listener, speaker } = await start('192.0.2.1')
  const { agent } = listener.keys
  lan.sent.length = 0
  const questions = [{ type: 'PTR' as const, name: '_myelin._udp.local' }]
  lan.inject(encode({ type: 'query', id: 77, questions }), '/ip4/192.0.2.9/udp/50000')
  const answer = decode(Buffer.from(lan.sent[0] ?? []))
  assert.deepEqual([answer.id, answer.questions?.[0]?.name], [77, '_myelin._udp.local'])
  const records = [...(answer.answers ?? []), ...(answer.additionals ?? [])]
  const name = `${agent}._myelin._udp.local`
  const dataOf = (type: string, of: string) =>
    records.find((record) => record.type === type && 'data' in record && record.name === of)
  assert.partialDeepStrictEqual(dataOf('PTR', '_myelin._udp.local'), { data: name })
  assert.partialDeepStrictEqual(dataOf('SRV', name), {
    data: { port: 4001, target: `${agent}.local` },
  })
  assert.partialDeepStrictEqual(dataOf('A', `${agent}.local`), { data: '192.0.2.1' })
  const text = dataOf('TXT', name) as unknown as { readonly data: readonly Buffer[] }
  assert.equal(text.data[0]?.toString(), `dnsaddr=/ip4/192.0.2.1/tcp/4001/p2p/${agent}`)
  // RFC 6762 §6.7: no cache-flush bit, which it would take for part of the class.
  for (const record of records) assert.ok(!('flush' in record && record.flush), record.name)
  await speaker[Symbol.asyncDispose]()
})

test('a goodbye withdraws what is of this agent alone', async () => {
  const { lan, start } = scene()
  const { listener, speaker } = await start('192.0.2.1')
  lan.sent.length = 0
  await speaker[Symbol.asyncDispose]()
  const { answers = [], additionals = [] } = decode(Buffer.from(lan.sent[0] ?? []))
  const { agent } = listener.keys
  assert.ok(answers.length > 0)
  for (const record of [...answers, ...additionals]) {
    assert.ok('ttl' in record && record.ttl === 0)
    const isOurs = 'data' in record && [record.name, String(record.data)].join().includes(agent)
    assert.ok(isOurs, record.name)
  }
})

test('an interface that comes later is used as soon as it is noticed', async () => {
  const { clock, lan, start } = scene()
  const there = await start('192.0.2.1')
  const hosts: string[] = []
  const late = new Listener(key, ['/ip4/192.0.2.2/tcp/4001'])
  const network = { ...lan.network('192.0.2.2'), interfaces: () => hosts }
  const speaker = await mdns({ network, clock, random }).start(late)
  assert.match(late.states[0] ?? '', /no interface/)
  hosts.push('192.0.2.2')
  await clock.advance(2000)
  assert.equal(there.listener.seenAgents.at(-1)?.agent, late.keys.agent)
  assert.equal(late.states.at(-1), undefined)
  for (const one of [speaker, there.speaker]) await one[Symbol.asyncDispose]()
})

test('where multicast reaches nobody, that is said once, and no more when it works', async () => {
  const { clock, lan, start } = scene()
  lan.isSilent = true
  const { listener, speaker } = await start('192.0.2.1')
  await clock.advance(4000)
  assert.match(listener.states[0] ?? '', /multicast does not work/)
  lan.isSilent = false
  await clock.advance(60_000)
  assert.equal(listener.states.at(-1), undefined)
  await speaker[Symbol.asyncDispose]()
})

test('what is wrong is refused by its fault, and a flood is not read', async () => {
  const { lan, start } = scene()
  const { listener, way, speaker } = await start('192.0.2.1')
  const other = new Listener(key, []).keys.agent
  const say = (name: string, text: string) =>
    lan.inject(
      encode({
        type: 'response',
        answers: [{ type: 'TXT', name: `${name}._myelin._udp.local`, ttl: 120, data: [text] }],
      }),
    )
  lan.inject(new Uint8Array(5))
  lan.inject(new Uint8Array(12).fill(255))
  say('nobody', 'dnsaddr=/ip4/192.0.2.3/tcp/1')
  say(other, `dnsaddr=/ip4/192.0.2.3/tcp/1/p2p/${listener.keys.agent}`)
  const { heard, flood, ...faults } = way.counts
  const one = { dns_malformed: 1, dns_many_records: 1, agent_id: 1, agent_address: 1 }
  assert.deepEqual({ ...faults }, one)
  assert.deepEqual([heard, flood, listener.seenAgents.length], [0, 0, 0])
  for (let i = 0; i < 3000; i += 1) lan.inject(new Uint8Array(5))
  assert.ok(way.counts.flood > 900)
  await speaker[Symbol.asyncDispose]()
})

test('no packet makes it throw', async () => {
  const { clock, lan, start } = scene()
  const { speaker } = await start('192.0.2.1')
  const [sample = new Uint8Array()] = lan.sent.slice(1)
  const change = fc.tuple(fc.nat(sample.length - 1), fc.nat(255))
  const packet = fc.oneof(
    fc.uint8Array({ maxLength: 600 }),
    fc.array(change, { maxLength: 8 }).map((changes) => {
      const bytes = sample.slice()
      for (const [at, value] of changes) bytes[at] = value
      return bytes
    }),
  )
  await fc.assert(
    fc.property(packet, async (bytes) => {
      lan.inject(bytes)
      await clock.advance(10)
    }),
    { numRuns: 2000 },
  )
  await speaker[Symbol.asyncDispose]()
})

test('a query cannot make its answer long by asking about other names, too', () => {
  const ours = { type: 'PTR', name: '_myelin._udp.local', class: 'IN' } as const
  const other = { type: 'A', name: `${'x'.repeat(63)}.local` } as const
  const heard = decodeDnsSd(encode({ type: 'query', questions: [other, ours, other, ours] }))
  assert.deepEqual(heard.ok && heard.value.questions, [ours])
})

test('another machine cannot name this one or its link in another spelling', async () => {
  const { clock, lan, start } = scene()
  const near = ['/ip4/0.0.0.0/tcp/22', '/dns4/localhost/tcp/22', '/ip4/169.254.0.7/tcp/80']
  const [own, far] = ['/ip4/169.254.0.2/tcp/1', '/ip4/192.0.2.2/tcp/1']
  const listener = new Listener(key, [])
  const isNear = (address: string) => address !== far
  const way = mdns({ network: lan.network('169.254.0.1'), clock, random, isNear })
  await using _alice = await way.start(listener)
  await using _eve = (await start('169.254.0.2', [own, ...near, far])).speaker
  assert.deepEqual(listener.seenAgents[0]?.addresses, [own, far])
})
