// Membership against losses and against members that lie: nobody speaks for another.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys, agentIdOf } from '@myelin/identity'
import { ClaimBook, Membership, type MembershipEvent } from '@myelin/overlay'
import { Simulation, VirtualClock, verifies } from '@myelin/testkit'
import { MemberCluster } from '../../../lab/sim/mesh/member-cluster.ts'
import { accusationSigningBytes, sealAccusation } from '../src/membership/accusation.ts'
import type { Claim } from '../src/membership/claims.ts'
import { decodeMessage, encodeMessage } from '../src/membership/message.ts'
import { presenceSigningBytes, sealPresence } from '../src/membership/presence.ts'
import { summaryMaskBytes } from '../src/membership/summary.ts'

verifies('R046', 'R083', 'R130')

const [ann, ben, cem, eve] = Array.from({ length: 4 }, () => AgentKeys.generate(systemRandom)) as [
  AgentKeys,
  AgentKeys,
  AgentKeys,
  AgentKeys,
]

/** What `keys` says of itself, or with `signer` what another claims that it does. */
function presence(keys: AgentKeys, incarnation: number, { isLeaving = false, signer = keys } = {}) {
  const said = { name: 'x', addresses: ['/memory/x'], recordSequence: 1, topics: [] }
  const body = { agent: keys.agent, incarnation, isLeaving, ...said }
  return sealPresence(body, signer.sign(presenceSigningBytes(body)))
}

function accusation(accused: AgentKeys, incarnation: number, accuser: AgentKeys, signer = accuser) {
  const body = { accused: accused.agent, incarnation, accuser: accuser.agent }
  return sealAccusation(body, signer.sign(accusationSigningBytes(body)))
}

/** The membership of `ann`, which hears what a test lets others say. */
function scene({ membersMax = 100, progress = (): number => 0 } = {}) {
  const clock = new VirtualClock()
  const events: MembershipEvent[] = []
  const sent: { to: string; message: Uint8Array }[] = []
  const membership = new Membership({
    agent: ann.agent,
    signer: ann,
    clock,
    random: systemRandom,
    options: { membersMax },
    progress,
    send: (to, message) => sent.push({ to, message }),
    tell: (event) => events.push(event),
    describe: () => ({ name: 'ann', addresses: [], recordSequence: 1, topics: [] }),
  })
  membership.start()
  const hear = (from: AgentKeys, ...claims: Claim[]) => {
    const heard = membership.receive(from.agent, encodeMessage('news', { claims }))
    return heard.ok ? 'ok' : heard.fault
  }
  const stateOf = (keys: AgentKeys) => membership.member(keys.agent)?.state
  return { clock, events, sent, membership, hear, stateOf, nowMs: clock.wallMs() }
}

test('nobody says hello or goodbye for another', () => {
  const { hear, stateOf, nowMs } = scene()
  assert.equal(hear(eve, presence(ben, nowMs)), 'ok')
  assert.equal(
    hear(eve, presence(ben, nowMs + 1, { isLeaving: true, signer: eve })),
    'presence_signature',
  )
  assert.equal(hear(eve, presence(cem, nowMs, { signer: eve })), 'presence_signature')
  assert.deepEqual([stateOf(ben), stateOf(cem)], ['alive', undefined])
  assert.equal(hear(eve, presence(ben, nowMs + 1, { isLeaving: true })), 'ok')
  assert.equal(stateOf(ben), 'left')
})

test('a transfer replaces the probes of a member, and its silence afterwards is noticed', async () => {
  let bytes = 0
  const { clock, sent, hear, stateOf, nowMs } = scene({ progress: () => bytes })
  hear(ben, presence(ben, nowMs))
  const transfer = async (seconds: number) => {
    for (let ms = 0; ms < 1000 * seconds; ms += 100) {
      bytes += 1000
      await clock.advance(100)
    }
  }
  await transfer(3)
  sent.length = 0
  await transfer(20)
  const kinds = sent
    .map(({ message }) => decodeMessage(message))
    .map((one) => one.ok && one.value.kind)
  assert.deepEqual([kinds.includes('ping'), stateOf(ben)], [false, 'alive'])
  await clock.advance(3000)
  assert.equal(stateOf(ben), 'suspect')
})

test('an answer that comes after its probe has ended counts for nothing', async () => {
  let bytes = 0
  const { clock, sent, membership, hear, nowMs } = scene({ progress: () => bytes })
  hear(ben, presence(ben, nowMs))
  const pings = () =>
    sent.flatMap(({ message }) => {
      const decoded = decodeMessage(message)
      return decoded.ok && decoded.value.kind === 'ping' ? [decoded.value.number] : []
    })
  while (pings().length === 0) await clock.advance(100)
  bytes += 100_000
  await clock.advance(1600)
  membership.receive(ben.agent, encodeMessage('ack', { number: pings()[0] ?? 0 }))
  assert.equal(membership.member(ben.agent)?.roundTripMs, undefined)
})

test('old words are no news, and after a day nobody can repeat them', () => {
  const { clock, hear, stateOf, nowMs } = scene()
  const [hello, goodbye] = [presence(ben, nowMs), presence(ben, nowMs + 1, { isLeaving: true })]
  hear(ben, hello)
  hear(ben, goodbye)
  hear(eve, hello)
  assert.equal(stateOf(ben), 'left')
  hear(ben, presence(ben, nowMs + 2))
  hear(eve, goodbye)
  assert.equal(stateOf(ben), 'alive')
  clock.skew(25 * 3_600_000)
  hear(eve, presence(cem, nowMs))
  assert.equal(stateOf(cem), undefined)
})

test('an accusation is a claim of its accuser, who must be a member', async () => {
  const { clock, hear, stateOf, nowMs } = scene()
  hear(ben, presence(ben, nowMs), presence(cem, nowMs))
  assert.equal(hear(eve, accusation(ben, nowMs, cem, eve)), 'accusation_signature')
  hear(eve, accusation(ben, nowMs, eve))
  assert.equal(stateOf(ben), 'alive')
  hear(eve, accusation(ben, nowMs - 1, cem))
  assert.equal(stateOf(ben), 'alive')
  hear(cem, accusation(ben, nowMs, cem))
  assert.equal(stateOf(ben), 'suspect')
  await clock.advance(1000)
  hear(ben, presence(ben, nowMs + 1))
  assert.equal(stateOf(ben), 'alive')
})

test('whoever is accused says at once that it is there', () => {
  const { membership, hear, nowMs } = scene()
  const { incarnation } = membership
  hear(ben, presence(ben, nowMs), accusation(ann, incarnation, ben))
  assert.ok(membership.incarnation > incarnation)
  const refuted = membership.incarnation
  hear(ben, accusation(ann, incarnation, ben))
  assert.equal(membership.incarnation, refuted)
})

test('a peer that talks nonsense is not heard for a while, and nobody else suffers for it', async () => {
  const { clock, membership, hear, stateOf, nowMs } = scene()
  for (let i = 0; i < 11; i += 1) {
    const heard = membership.receive(eve.agent, Uint8Array.of(i, 1, 2))
    assert.deepEqual(heard, { ok: false, fault: 'message_malformed' })
  }
  assert.equal(hear(eve, presence(eve, nowMs)), 'peer_muted')
  assert.equal(hear(ben, presence(ben, nowMs)), 'ok')
  await clock.advance(61_000)
  assert.equal(hear(eve, presence(eve, nowMs)), 'ok')
  assert.equal(stateOf(eve), 'alive')
})

test('a full table takes a new member in the place of one that is gone, and of nobody else', () => {
  const { membership, hear, stateOf, nowMs } = scene({ membersMax: 2 })
  hear(ben, presence(ben, nowMs), presence(cem, nowMs), presence(eve, nowMs))
  assert.deepEqual([stateOf(ben), stateOf(cem), stateOf(eve)], ['alive', 'alive', undefined])
  hear(ben, presence(cem, nowMs + 1, { isLeaving: true }), presence(eve, nowMs))
  assert.deepEqual(
    membership.members().map(({ state }) => state),
    ['alive', 'alive'],
  )
  assert.equal(stateOf(eve), 'alive')
})

test('everything is told to one that asks a few times, and not to one that asks on and on', () => {
  const { membership, hear, sent, nowMs } = scene()
  hear(ben, presence(ben, nowMs), presence(cem, nowMs))
  sent.length = 0
  const question = encodeMessage('summary', { body: new Uint8Array(2048) })
  for (let i = 0; i < 100; i += 1) membership.receive(eve.agent, question)
  assert.equal(sent.length, 4)
})

test('two halves that have given each other up come together again', {
  tags: ['slow'],
}, async () => {
  const simulation = new Simulation({ seed: 7, link: { delayMs: 5 } })
  const cluster = new MemberCluster(simulation)
  for (let i = 0; i < 20; i += 1) cluster.add(`m${i}`, cluster.members.slice(0, 1))
  const agree = async (withinMs: number) => {
    for (let waitedMs = 0; !cluster.isAgreed(); waitedMs += 500) {
      assert.ok(waitedMs < withinMs)
      await simulation.advance(500)
    }
  }
  await agree(10_000)
  const [even, odd] = [0, 1].map((rest) => cluster.members.filter((_, i) => i % 2 === rest))
  for (const { name } of even ?? [])
    for (const { name: other } of odd ?? []) simulation.network.partition(name, other)
  await simulation.advance(120_000)
  const [first] = cluster.members
  const states = first?.membership.members().map(({ state }) => state) ?? []
  assert.deepEqual(states.filter((state) => state === 'failed').length, 10)
  simulation.network.healAll()
  await agree(60_000)
})

test('neighbours that have conspired cannot keep a new member from one of us for long', {
  tags: ['slow'],
}, async () => {
  const simulation = new Simulation({ seed: 11, link: { delayMs: 5 } })
  const cluster = new MemberCluster(simulation)
  for (let i = 0; i < 40; i += 1) cluster.add(`m${i}`, cluster.members.slice(0, 1))
  await simulation.advance(20_000)
  const victim = cluster.members[7] ?? assert.fail()
  const isLiar = ({ keys }: typeof victim) => victim.membership.neighbours().includes(keys.agent)
  cluster.withholds = (from, to, message) => {
    const said = decodeMessage(message)
    return to === victim && isLiar(from) && said.ok && said.value.claims.length > 0
  }
  const comers = [1, 2, 3, 4, 5].map((i) => cluster.add(`n${i}`, cluster.members.slice(0, 1)))
  await simulation.advance(5_000)
  // Who stands beside the victim on a ring talks to it.
  const isFar = ({ membership }: (typeof comers)[0]) =>
    !membership.neighbours().includes(victim.keys.agent)
  const late = comers.find(isFar) ?? assert.fail('choose another seed')
  assert.equal(cluster.opinion(victim, late), undefined)
  await simulation.advance(180_000)
  assert.equal(cluster.opinion(victim, late), 'alive')
})

test('a key that takes its time signs hello, refutation and goodbye all the same', async () => {
  const told: boolean[] = []
  const slow = new Membership({
    agent: ann.agent,
    signer: { publicKey: ann.publicKey, sign: async (bytes) => ann.sign(bytes) },
    clock: new VirtualClock(),
    random: systemRandom,
    send: (_to, message) => {
      const said = decodeMessage(message)
      for (const { bytes, isAccusation } of said.ok ? said.value.claims : []) {
        const claim = new ClaimBook().open(bytes, isAccusation)
        if (claim.ok && 'isLeaving' in claim.value && claim.value.agent === ann.agent)
          told.push(claim.value.isLeaving)
      }
    },
    tell: () => {},
    describe: () => ({ name: 'ann', addresses: [], recordSequence: 1, topics: [] }),
  })
  slow.start()
  assert.equal(slow.incarnation, 0)
  await Promise.resolve()
  const first = slow.incarnation
  assert.ok(first > 0)
  const claims = [presence(ben, first), accusation(ann, first, ben)]
  slow.receive(ben.agent, encodeMessage('news', { claims }))
  await Promise.resolve()
  assert.ok(slow.incarnation > first)
  await slow.leave()
  slow.close()
  assert.equal(told.at(-1), true)
})

test('who finds many members at once calls a few of them, and those it knows not at all', async () => {
  const { clock, membership, hear, sent, nowMs } = scene()
  for (const { agent } of [ben, cem, eve]) membership.join(agent)
  assert.equal(new Set(sent.map(({ to }) => to)).size, 1)
  await clock.advance(2_000)
  assert.equal(new Set(sent.map(({ to }) => to)).size, 3)
  hear(ben, presence(ben, nowMs))
  sent.length = 0
  membership.join(ben.agent)
  assert.equal(sent.length, 0)
})

test('an accusation cannot choose the incarnation of the accused', () => {
  const { membership, hear, nowMs } = scene()
  for (const incarnation of [2 ** 53 - 1, 2 ** 53 - 2, nowMs + 3_600_000, nowMs + 1]) {
    assert.equal(hear(eve, accusation(ann, incarnation, eve)), 'ok')
    assert.equal(membership.incarnation, nowMs)
  }
  // A presence that it signed once while its clock was wrong.
  assert.equal(hear(eve, presence(ann, 2 ** 53 - 1)), 'ok')
  membership.announce()
  assert.equal(membership.incarnation, nowMs + 1)
})

test('a peer cannot drive an incarnation into the future by accusing each next one', () => {
  const { membership, hear, nowMs } = scene()
  hear(eve, ...Array.from({ length: 100 }, (_, step) => accusation(ann, nowMs + step, eve)))
  assert.equal(membership.incarnation, nowMs + 20)
  hear(ben, accusation(ann, nowMs + 20, ben))
  assert.equal(membership.incarnation, nowMs + 21, 'others are still answered')
})

test('a member that is alone neither probes nor repeats its news, and does both when another joins', async () => {
  const { clock, sent, membership, nowMs } = scene()
  await clock.advance(2000)
  assert.equal(clock.timersPending, 2, 'only the renewal of its presence and the exchange')
  // What a new member learns in an exchange is no news, so nothing is spread here.
  const state = { claims: [presence(ben, nowMs)], body: new Uint8Array(summaryMaskBytes) }
  assert.ok(membership.receive(ben.agent, encodeMessage('state', state)).ok)
  await clock.advance(200)
  const kinds = () =>
    sent.map(({ message }) => decodeMessage(message)).map((it) => it.ok && it.value)
  assert.ok(kinds().some((message) => message && message.kind === 'news'))
  await clock.advance(800)
  assert.ok(kinds().some((message) => message && message.kind === 'ping'))
  membership.close()
  assert.equal(clock.timersPending, 0)
})

test('the answer to a probe refutes its outdated accusations, and no others', async () => {
  const { clock, sent, membership, hear, nowMs } = scene()
  const newer = presence(ben, nowMs + 1)
  const accusedIncarnation = membership.incarnation
  hear(cem, newer, presence(cem, nowMs), accusation(ann, accusedIncarnation, cem))
  await clock.advance(900)
  const answerTo = (claim: Claim) => {
    membership.receive(cem.agent, encodeMessage('ping', { number: 7, claims: [claim] }))
    const answer = decodeMessage(sent.at(-1)?.message ?? assert.fail())
    assert.ok(answer.ok && answer.value.kind === 'ack')
    return answer.value.claims.flatMap(({ bytes, isAccusation }) => {
      const opened = new ClaimBook().open(bytes, isAccusation)
      assert.ok(opened.ok)
      return 'agent' in opened.value ? [[opened.value.agent, opened.value.incarnation]] : []
    })
  }
  assert.deepEqual(answerTo(accusation(ben, nowMs, cem)), [[ben.agent, nowMs + 1]])
  assert.deepEqual(answerTo(accusation(ann, accusedIncarnation, cem)), [
    [ann.agent, membership.incarnation],
  ])
  assert.deepEqual(answerTo(accusation(ben, nowMs + 1, cem)), [])
})

for (const size of [2, 5, 9, 30])
  test(`one of ${size} members that has missed a refutation does not declare the member failed`, async () => {
    for (let seed = 0; seed < 5; seed += 1) {
      const simulation = new Simulation({ seed, link: { delayMs: 150 } })
      const cluster = new MemberCluster(simulation)
      const first = cluster.add('first')
      const suspect = cluster.add('suspect', [first])
      for (let at = 2; at < size; at += 1) cluster.add(`member-${at}`, [first])
      await simulation.advance(60_000)
      const accusers = cluster.members.filter((one) => one !== suspect).slice(-3)
      const { incarnation } = suspect.membership
      const claims = accusers.map(({ keys }) => accusation(suspect.keys, incarnation, keys))
      const news = encodeMessage('news', { claims })
      cluster.withholds = (_from, to) => to === first
      cluster.say(first, suspect, news)
      await simulation.advance(1500)
      cluster.withholds = () => false
      cluster.say(suspect, first, news)
      await simulation.advance(30_000)
      assert.equal(cluster.falseFailures, 0, `seed ${seed}`)
      assert.equal(cluster.opinion(first, suspect), 'alive')
    }
  })

test('each of 40 suspects is rechecked within three probe periods', async () => {
  const { clock, sent, hear, nowMs } = scene()
  const others = Array.from({ length: 98 }, () => AgentKeys.generate(systemRandom))
  hear(ben, ...[ben, cem, ...others].map((keys) => presence(keys, nowMs)))
  const suspects = others.slice(0, 40)
  hear(ben, ...suspects.map((keys, at) => accusation(keys, nowMs, at % 2 ? ben : cem)))
  await clock.advance(3000)
  const rechecked = sent.flatMap(({ message }) => {
    const decoded = decodeMessage(message)
    if (!decoded.ok || decoded.value.kind !== 'ping' || decoded.value.number !== 0) return []
    return decoded.value.claims.map(({ bytes }) => agentIdOf(bytes.subarray(0, 32)))
  })
  assert.ok(suspects.every(({ agent }) => rechecked.includes(agent)))
})
