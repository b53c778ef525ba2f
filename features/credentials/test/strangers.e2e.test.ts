// Visitors that do not keep to the protocol.

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { concatBytes, emptyBytes } from '@myelin/base'
import type { Credential } from '@myelin/bbs'
import { some, visitScene } from '@myelin/fixtures/certificates/credential-scene'
import { AgentKeys } from '@myelin/identity'
import { coreOf } from '@myelin/node'
import type { Session, SessionStream } from '@myelin/session'
import { eventually, SeededRandom, verifies } from '@myelin/testkit'
import { dialVisit } from '../src/feature/visit.ts'
import { unprovedBytesMax, unprovedOfCarrierMax } from '../src/limits.ts'
import { bindingOf, decodeOffer, proofType, termsType } from '../src/visit-messages.ts'

verifies('R199')

const scene = await visitScene()
after(() => scene[Symbol.asyncDispose]())
const { eva, ben, parts, clock } = scene
const credential = parts.wallet.of(parts.wallet.today) as Credential
const { signal } = new AbortController()
const dial = () => dialVisit(parts.host, { to: eva.id, shown: 1, signal, ended: () => {} })
const invalid = { remoteMessage: 'the proof is not valid' }
const ended = { code: /^SESSION_(?!REQUEST)/ }

async function greeted(): Promise<Session> {
  const session = await dial()
  assert.equal(decodeOffer((await session.request(termsType, emptyBytes)).payload)?.accepted, 0x0b)
  return session
}

async function proofFor(session: Session, shown = 1, own = credential): Promise<Uint8Array> {
  const proof = await parts.scheme.prove(own, { shown, binding: bindingOf(session) })
  return concatBytes(Uint8Array.of(shown), proof)
}

test('a proof is of no use in another session, and there is no second try', async () => {
  await using one = await greeted()
  await using other = await greeted()
  const proof = await proofFor(one)
  await assert.rejects(other.request(proofType, proof), invalid)
  await assert.rejects(other.request(proofType, await proofFor(other)), ended)
  await one.request(proofType, proof)
  await one.request('predict', some)
  for (const type of ['mail', 'delivery', 'publication', 'access', proofType])
    await assert.rejects(one.request(type, some), { remoteMessage: /may send only types/ })
})

test('a capability that is not granted, or not accepted, is refused', async () => {
  await using one = await greeted()
  const raised = { ...credential, capabilities: 0xff }
  await assert.rejects(one.request(proofType, await proofFor(one, 0x02, raised)), invalid)
  await using other = await greeted()
  const unwanted = { remoteMessage: /does not accept/ }
  await assert.rejects(other.request(proofType, await proofFor(other, 0x40)), unwanted)
})

test('nothing is taken before the proof, and no more bytes than it needs', async () => {
  await assert.rejects((await dial()).request('predict', some), ended)
  await assert.rejects(Array.fromAsync((await greeted()).openStream('predict')))
  await using short = await greeted()
  await assert.rejects(short.request(proofType, emptyBytes), invalid)
  const large = parts.host.random.fill(new Uint8Array(unprovedBytesMax))
  await assert.rejects((await greeted()).request(proofType, large), ended)
})

test('a visitor cannot use the id of an agent whose post-quantum key is pinned', async () => {
  const { agent } = AgentKeys.generate(new SeededRandom(7))
  const host = { ...parts.host, random: new SeededRandom(7) }
  await coreOf(eva).security.access.postQuantum.pins.put({
    agent,
    key: 'ab'.repeat(32),
    source: 'manual',
  })
  const visit = dialVisit(host, { to: eva.id, shown: 1, signal, ended: () => {} })
  await assert.rejects(
    visit.then((session) => session.request(termsType, emptyBytes)),
    { code: 'SESSION_NOT_TRUSTED' },
  )
})

test('a proof of another day is refused', async () => {
  await scene.served.stop()
  clock.skipHours(24)
  await using early = await dial()
  await assert.rejects(early.request(termsType, emptyBytes), { remoteMessage: /no key of today/ })
  await scene.served.restart()
  await eva.network.credentials.fetch()
  await using session = await greeted()
  await assert.rejects(session.request(proofType, await proofFor(session)), invalid)
})

test('one member cannot bring more than its share of silent strangers', async () => {
  const streams: SessionStream[] = []
  for (let count = 0; count < 3 * unprovedOfCarrierMax; count += 1)
    streams.push(await ben.stream(eva.id, 'onion-visit'))
  const first = streams.map((stream) => stream[Symbol.asyncIterator]().next())
  const taken = (await Promise.allSettled(first)).filter(({ status }) => status === 'fulfilled')
  assert.ok(taken.length > 0 && taken.length <= unprovedOfCarrierMax, `${taken.length} were taken`)
  const figures = async () =>
    (await eva.features.health()).find(({ check }) => check === 'credential')?.figures
  await eventually(async () => (await figures())?.turned_away === streams.length - taken.length)
})
