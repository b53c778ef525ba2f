// Gossip: how far messages come, and what becomes of those who send what they should not.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { type AgentId, AgentKeys, sealEnvelope, verifyEnvelopeApart } from '@myelin/identity'
import { type Delivery, Gossip, type GossipParts, tagOf, topicId } from '@myelin/overlay'
import { eventually, Simulation, VirtualClock, verifies } from '@myelin/testkit'
import { GossipCluster, keysFor } from '../../../lab/sim/mesh/gossip-cluster.ts'
import { RingDirectory } from '../../../lab/sim/mesh/ring-directory.ts'
import { decodeGossip, encodeGossip, type MessageId } from '../src/gossip/message.ts'

verifies('R039', 'R275', 'R276', 'R277', 'R284')

const news = topicId('news')
const newsTag = tagOf(news)
const peers = Array.from({ length: 20 }, () => AgentKeys.generate(systemRandom))
const [ann, ben, cem] = peers as [AgentKeys, AgentKeys, AgentKeys]
const clock = new VirtualClock()

interface Letter {
  readonly by?: AgentKeys
  readonly signer?: AgentKeys
  readonly timestampMs?: number
  readonly to?: Uint8Array
  readonly size?: number
}

function envelope({ by = ann, signer = by, timestampMs, to = news, size = 10 }: Letter = {}) {
  const message = {
    version: 1,
    id: systemRandom.fill(new Uint8Array(16)),
    from: by.publicKey,
    to,
    type: 'data',
    timestampMs: timestampMs ?? clock.wallMs(),
    payload: new Uint8Array(size),
  }
  const sealed = sealEnvelope({ ...message, from: signer.publicKey }, signer)
  // A forger writes another's name over its own.
  const at = Buffer.from(sealed).indexOf(signer.publicKey)
  sealed.set(by.publicKey, at)
  return sealed
}

/** Gossip that listens to the news, with some peers that a test plays. */
function scene(options: Partial<GossipParts> = {}, listener = {}) {
  const sent: { readonly to: AgentId; readonly kind: string; readonly message: Uint8Array }[] = []
  const heard: Delivery[] = []
  const gossip = new Gossip({
    clock,
    random: systemRandom,
    candidates: () => peers.map(({ agent }) => agent),
    send: (to, message) => {
      const decoded = decodeGossip(message)
      sent.push({ to, message, kind: decoded.ok ? decoded.value.kind : decoded.fault })
    },
    ...options,
  })
  gossip.start()
  const listening = gossip.listen(newsTag, { handle: (it) => heard.push(it), ...listener })
  const say = (from: AgentKeys, sealed: Uint8Array) => {
    const taken = gossip.receive(from.agent, encodeGossip({ kind: 'message', envelope: sealed }))
    return taken.ok ? 'ok' : taken.fault
  }
  const sentOf = (kind: string) => sent.filter((one) => one.kind === kind)
  return { gossip, listening, heard, sent, sentOf, say }
}

test('a message reaches hundreds in steps that grow with the logarithm, and each once', {
  tags: ['slow'],
}, async () => {
  verifies('R282')
  const reach = async (hosts: number) => {
    const simulation = new Simulation({ seed: hosts, link: { delayMs: 10, loss: 0.01 } })
    const cluster = new GossipCluster(simulation)
    const directory = new RingDirectory()
    const all = Array.from({ length: hosts }, (_, i) => keysFor(simulation, `h${i}`))
    for (const keys of all) directory.add(keys)
    for (const [i, keys] of all.entries())
      cluster.add(`h${i}`, keys, () => directory.neighboursOf(keys))
    await simulation.advance(1_000)
    const { arrivals } = cluster.publish(cluster.living[0] ?? assert.fail())
    await simulation.advance(5_000)
    assert.equal(arrivals.size, hosts)
    const { delivered } = [...cluster.living].reduce(
      (sum, { gossip }) => ({ delivered: sum.delivered + gossip.counts.delivered }),
      { delivered: 0 },
    )
    assert.equal(delivered, hosts - 1)
    return Math.max(...[...arrivals.values()].map(({ hops }) => hops))
  }
  assert.ok((await reach(30)) <= 2 * Math.log2(30))
  assert.ok((await reach(500)) <= 2 * Math.log2(500))
})

test('what came before is neither handled nor passed on again', () => {
  const { gossip, heard, sentOf, say } = scene()
  const one = envelope()
  assert.deepEqual([say(ben, one), say(cem, one), say(ben, one)], ['ok', 'ok', 'ok'])
  assert.deepEqual([heard.length, gossip.counts.duplicates], [1, 2])
  const told = new Set(sentOf('message').map(({ to }) => to))
  assert.ok(told.size >= 4 && !told.has(ben.agent) && !told.has(ann.agent))
})

test('a false signature, an old message and nonsense are refused by name, and their bringer in the end', () => {
  const { gossip, heard, sentOf, say } = scene()
  assert.equal(say(ben, envelope({ by: ann, signer: ben })), 'envelope_signature')
  assert.ok(gossip.scoreOf(ben.agent) < 0)
  assert.equal(say(ben, envelope({ timestampMs: clock.wallMs() - 600_000 })), 'message_stale')
  assert.equal(say(ben, new Uint8Array(100)), 'envelope_fields')
  assert.equal(say(ben, envelope({ to: topicId('other') })), 'topic_unknown')
  assert.deepEqual(gossip.receive(ben.agent, Uint8Array.of(9)), {
    ok: false,
    fault: 'gossip_malformed',
  })
  assert.equal(say(ben, envelope()), 'peer_refused')
  assert.deepEqual([heard.length, sentOf('message').length], [0, 0])
  assert.equal(say(cem, envelope()), 'ok')
})

test('what a validator rejects is held against the peer, and what it ignores is not', async () => {
  let verdict: 'accept' | 'reject' | 'ignore' = 'reject'
  const { gossip, heard, sentOf, say } = scene({}, { validate: () => verdict })
  assert.equal(say(ben, envelope()), 'message_rejected')
  assert.ok(gossip.scoreOf(ben.agent) < 0)
  verdict = 'ignore'
  assert.equal(say(cem, envelope()), 'ok')
  assert.ok(gossip.scoreOf(cem.agent) >= 0)
  assert.deepEqual([heard.length, sentOf('message').length], [0, 0])
  const late = scene({}, { validate: async () => 'accept' })
  late.say(cem, envelope())
  await Promise.resolve()
  await new Promise(setImmediate)
  assert.equal(late.heard.length, 1)
})

test('a flood is cut off by peer, by author and by topic', () => {
  const { heard, say } = scene({}, { rate: { perSecond: 1, burst: 5 } })
  const faults = Array.from({ length: 8 }, () => say(ben, envelope()))
  assert.deepEqual(faults.slice(4), ['ok', 'topic_rate', 'topic_rate', 'topic_rate'])
  assert.equal(heard.length, 5)
  const { gossip } = scene()
  const nothing = encodeGossip({ kind: 'want', ids: ['0123456789abcdef'] })
  let refused = 0
  for (let i = 0; i < 10_100; i += 1) if (!gossip.receive(ben.agent, nothing).ok) refused += 1
  assert.equal(refused, 100)
})

test('who missed a message asks for it, and gets it three times at most', async () => {
  const here = scene({ options: { meshLow: 1, meshN: 1, meshHigh: 2 } })
  here.say(ben, envelope())
  await clock.advance(1_000)
  const [offer] = here.sentOf('have')
  const there = scene()
  there.gossip.receive(ann.agent, offer?.message ?? assert.fail('nothing was offered'))
  const [wish] = there.sentOf('want')
  for (let i = 0; i < 5; i += 1) here.gossip.receive(cem.agent, wish?.message ?? assert.fail())
  const given = here.sentOf('message').filter(({ to }) => to === cem.agent)
  assert.ok(given.length === 3 || given.length === 4)
  there.gossip.receive(ann.agent, given[0]?.message ?? assert.fail())
  assert.equal(there.heard.length, 1)
})

test('whoever offers what it does not deliver loses its good name', async () => {
  const { gossip } = scene()
  for (let round = 0; round < 6; round += 1) {
    const ids = Array.from({ length: 3 }, (_, i) => `${round}${i}`.padEnd(16, 'x'))
    gossip.receive(ben.agent, encodeGossip({ kind: 'have', tag: newsTag, ids }))
    await clock.advance(4_000)
  }
  assert.ok(gossip.scoreOf(ben.agent) < 0)
})

test('a mesh has room for twelve, and sends the others to its members', () => {
  const { gossip, sentOf } = scene()
  const graft = encodeGossip({ kind: 'graft', tag: newsTag })
  for (const { agent } of peers) gossip.receive(agent, graft)
  assert.equal(gossip.meshOf(newsTag).length, 12)
  const [refusal] = sentOf('prune')
  const named = decodeGossip(refusal?.message ?? assert.fail())
  assert.ok(named.ok && named.value.kind === 'prune' && named.value.peers.length === 12)
})

test('the peers of one network beyond the third have no place in a mesh', async () => {
  const crowd = new Set(peers.slice(0, 15).map(({ agent }) => agent))
  const networkOf = (peer: AgentId) => (crowd.has(peer) ? 'one' : peer)
  for (let round = 0; round < 5; round += 1) {
    const { gossip } = scene({ networkOf })
    for (let i = 0; i < 5; i += 1) await clock.advance(1_000)
    const inMesh = gossip.meshOf(newsTag).filter((peer) => crowd.has(peer)).length
    assert.ok(inMesh <= 3, `${inMesh} of one network`)
    gossip.close()
  }
})

test('who stops listening says so, and is sent nothing', () => {
  const { gossip, listening, heard, sentOf, say } = scene()
  const mesh = gossip.meshOf(newsTag).length
  listening?.[Symbol.dispose]()
  assert.equal(sentOf('prune').length, mesh)
  assert.equal(say(ben, envelope()), 'topic_unknown')
  assert.equal(heard.length, 0)
})

test('who leaves a topic may come back at once, and whom the mesh has sent away may not', () => {
  const { gossip } = scene({ candidates: () => [] })
  const graft = encodeGossip({ kind: 'graft', tag: newsTag })
  const prune = encodeGossip({ kind: 'prune', tag: newsTag, backoffSeconds: 60, peers: [] })
  for (const message of [graft, prune, graft]) gossip.receive(ben.agent, message)
  assert.deepEqual(gossip.meshOf(newsTag), [ben.agent])
  for (const { agent } of peers.slice(2, 14)) gossip.receive(agent, graft)
  const [late] = peers.slice(13) as [AgentKeys]
  assert.ok(!gossip.meshOf(newsTag).includes(late.agent))
  gossip.receive(ben.agent, prune)
  gossip.receive(late.agent, graft)
  assert.ok(!gossip.meshOf(newsTag).includes(late.agent))
})

test('where many come at once, other threads verify them, and false ones are refused all the same', async () => {
  const refused: string[] = []
  const { gossip, heard, say } = scene({
    verifyApart: verifyEnvelopeApart,
    refused: (by, fault) => refused.push(`${by} ${fault}`),
  })
  for (let i = 0; i < 300; i += 1) assert.equal(say(ben, envelope()), 'ok')
  assert.equal(heard.length, 100)
  assert.equal(say(cem, envelope({ by: ann, signer: cem })), 'ok')
  await eventually(() => heard.length >= 300 && refused.length >= 1)
  assert.deepEqual(refused, [`${cem.agent} envelope_signature`])
  assert.ok(gossip.scoreOf(cem.agent) < 0)
})

test('a mesh that is full enough takes in others all the same, so that halves grow together', async () => {
  let near = peers.slice(0, 10)
  const { gossip } = scene({ candidates: () => near.map(({ agent }) => agent) })
  await clock.advance(2_000)
  near = peers.slice(10)
  await clock.advance(12_000)
  assert.ok(gossip.meshOf(newsTag).some((peer) => near.some(({ agent }) => agent === peer)))
})

test('a validator that throws refuses one message', () => {
  let isBroken = true
  const validate = () => (isBroken ? assert.fail('an odd payload') : 'accept')
  const { gossip, heard, say } = scene({}, { validate })
  assert.equal(say(ben, envelope()), 'ok')
  assert.deepEqual([heard.length, gossip.scoreOf(ben.agent) >= 0], [0, true])
  isBroken = false
  say(ben, envelope())
  assert.equal(heard.length, 1)
  gossip.close()
})

test('a peer that may not receive a message cannot get it by asking', async () => {
  const own = new VirtualClock()
  const { gossip, sentOf } = scene({
    clock: own,
    candidates: () => [ben.agent, cem.agent],
    mayReceive: (peer, { type }) => peer === ben.agent && type === 'data',
  })
  gossip.publish(newsTag, envelope())
  await own.advance(1000)
  const [offer, ...others] = sentOf('have')
  const decoded = decodeGossip(offer?.message ?? assert.fail())
  assert.ok(decoded.ok && decoded.value.kind === 'have')
  assert.deepEqual([offer?.to, others], [ben.agent, []])
  for (const { agent } of [ben, cem])
    gossip.receive(agent, encodeGossip({ kind: 'want', ids: decoded.value.ids }))
  assert.deepEqual(
    sentOf('message').map(({ to }) => to),
    [ben.agent, ben.agent],
  )
  gossip.close()
})

test('a publisher that does not subscribe offers its message to the other subscribers, and then falls silent', async () => {
  const own = new VirtualClock()
  const subscribers = peers.slice(1, 10).map(({ agent }) => agent)
  const { gossip, sent, sentOf } = scene({
    clock: own,
    candidates: (tag) => (tag === newsTag ? [] : subscribers),
  })
  const to = topicId('weather')
  assert.equal(gossip.publish(tagOf(to), envelope({ to })), 6)
  await own.advance(1000)
  for (const { to, message } of sentOf('have')) {
    const offer = decodeGossip(message)
    assert.ok(offer.ok && offer.value.kind === 'have')
    gossip.receive(to, encodeGossip({ kind: 'want', ids: offer.value.ids }))
  }
  const served = sentOf('message').map(({ to }) => to)
  assert.deepEqual(served.sort(), subscribers.toSorted())
  await own.advance(2000)
  sent.length = 0
  await own.advance(60_000)
  assert.deepEqual(sent, [])
  gossip.close()
})

test('direct peers get every message without a graft, and a message does not go back to its sender', async () => {
  const own = new VirtualClock()
  const direct = [ben.agent, cem.agent]
  const { gossip, sent, sentOf } = scene({
    clock: own,
    candidates: () => [],
    directPeers: () => direct,
  })
  assert.equal(gossip.reach(newsTag), 2)
  assert.equal(gossip.publish(newsTag, envelope()), 2)
  gossip.receive(ben.agent, encodeGossip({ kind: 'message', envelope: envelope() }))
  await own.advance(60_000)
  assert.deepEqual(
    sentOf('message').map(({ to }) => to),
    [ben.agent, cem.agent, cem.agent],
  )
  assert.equal(sent.length, 3)
  gossip.close()
})

/** Gossip without candidates, whose heartbeat has gone to sleep if it may. */
async function lonelyScene(options: Partial<GossipParts> = { sleepsWhenIdle: true }) {
  const own = new VirtualClock()
  const candidates: AgentId[] = []
  const made = scene({ clock: own, candidates: () => candidates, ...options })
  await own.advance(2000)
  return { ...made, own, candidates }
}

test('the heartbeat sleeps without candidates, until it is woken', async () => {
  const { gossip, own, candidates } = await lonelyScene()
  assert.equal(own.timersPending, 0)
  candidates.push(ben.agent)
  gossip.wake()
  await own.advance(1000)
  assert.deepEqual(gossip.meshOf(newsTag), [ben.agent])
  gossip.close()
  gossip.wake()
  assert.equal(own.timersPending, 0)
})

test('a program that never wakes gossip keeps its heartbeat', async () => {
  const { gossip, own, candidates } = await lonelyScene({})
  candidates.push(ben.agent)
  await own.advance(1000)
  assert.deepEqual(gossip.meshOf(newsTag), [ben.agent])
  gossip.close()
})

test('the heartbeat runs while a message is kept or awaited, and then sleeps despite direct peers', async () => {
  const directPeers = () => [ben.agent]
  const { gossip, own } = await lonelyScene({ sleepsWhenIdle: true, directPeers })
  const offer = encodeGossip({ kind: 'have', tag: newsTag, ids: ['x'.repeat(16) as MessageId] })
  const causes = [
    () => gossip.publish(newsTag, envelope()),
    () => gossip.receive(ben.agent, encodeGossip({ kind: 'message', envelope: envelope() })),
    () => gossip.receive(ben.agent, offer),
  ]
  for (const cause of causes) {
    cause()
    await own.advance(2000)
    assert.equal(own.timersPending, 1)
    await own.advance(10_000)
    assert.equal(own.timersPending, 0)
  }
})

test('a bad score recovers as fast while the heartbeat sleeps', async () => {
  const scores = []
  for (const sleepsWhenIdle of [true, false]) {
    const { gossip, own, say } = await lonelyScene({ sleepsWhenIdle })
    say(ben, envelope({ signer: cem }))
    assert.ok(gossip.scoreOf(ben.agent) <= -10)
    await own.advance(100_000)
    scores.push(gossip.scoreOf(ben.agent).toFixed(6))
    gossip.close()
  }
  assert.equal(scores[0], scores[1])
})
