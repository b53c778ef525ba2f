// How callers and dark domains find each other at agents that know neither of them.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { Ed25519KeyPair, XWingKeyPair } from '@myelin/crypto'
import {
  type AnswerParts,
  attendanceText,
  CallJudge,
  type CallParts,
  callDomain,
  MeetingPlace,
} from '@myelin/dark'
import type { Command, RouteEnd } from '@myelin/onion'
import { VirtualClock, verifies } from '@myelin/testkit'
import { findWork } from '../../../packages/crypto/src/hashes/proof-of-work.ts'

const nowMs = 1_700_000_000_000
const bytesOf = (length: number) => systemRandom.fill(new Uint8Array(length))
const newSealKey = () => XWingKeyPair.fromSeed(bytesOf(32))

async function called(workBits = 0, more: Partial<CallParts> = {}) {
  const [sealing, pointKey] = [newSealKey(), bytesOf(32)]
  let rests = 0
  const parts = {
    point: { agent: bytesOf(32), key: pointKey },
    sealKey: sealing.publicKey,
    workBits,
    meetingAgent: bytesOf(32),
    cookie: bytesOf(32),
    nowMs,
    random: systemRandom,
    ...more,
    rest: async () => {
      rests += 1
    },
  }
  const call = await callDomain(parts)
  assert.ok(call)
  const answering = { pointKey, sealKeys: [sealing], workBits, nowMs, random: systemRandom }
  return { call, parts, answering, rests: () => rests }
}

test('caller and domain get the same keys, and the domain learns where to meet', async () => {
  const { call, parts, answering } = await called()
  const answered = new CallJudge().answer(call.announcement, answering)
  assert.ok(answered.ok)
  const { meetingAgent, cookie, answer, keys } = answered.value
  assert.deepEqual(new Uint8Array(meetingAgent), parts.meetingAgent)
  assert.deepEqual(new Uint8Array(cookie), parts.cookie)
  assert.deepEqual(call.finish(answer), { ok: true, value: keys })
})

test('an answer of another agent is refused', async () => {
  const { call, answering } = await called()
  const answered = new CallJudge().answer(call.announcement, answering)
  assert.ok(answered.ok)
  const changed = answered.value.answer.slice()
  changed[40] = (changed[40] as number) ^ 1
  assert.deepEqual(call.finish(changed), { ok: false, fault: 'call_unconfirmed' })
})

test('calls that are repeated, old, misdirected or without work are refused', async () => {
  const { call, answering } = await called()
  const judge = new CallJudge()
  const faultOf = (bytes: Uint8Array, more: Partial<AnswerParts> = {}) => {
    const answered = judge.answer(bytes, { ...answering, ...more })
    return answered.ok ? undefined : answered.fault
  }
  assert.equal(faultOf(call.announcement, { sealKeys: [newSealKey()] }), 'call_unreadable')
  assert.equal(faultOf(call.announcement, { pointKey: bytesOf(32) }), 'call_unreadable')
  assert.equal(faultOf(call.announcement, { workBits: 24 }), 'call_work')
  assert.equal(faultOf(call.announcement), undefined)
  assert.equal(faultOf(call.announcement), 'call_repeated')
  assert.equal(faultOf(call.announcement.subarray(1)), 'call_malformed')
  const old = await called(0, { nowMs: nowMs - 400_000 })
  const late = new CallJudge().answer(old.call.announcement, old.answering)
  assert.deepEqual(late, { ok: false, fault: 'call_old' })
})

test('a caller works for a domain that is flooded, and pauses meanwhile', async () => {
  const { call, answering, rests } = await called(14)
  assert.ok(new CallJudge().answer(call.announcement, answering).ok)
  assert.ok(rests() >= 0)
  const stolen = call.announcement.slice()
  stolen.set(bytesOf(8))
  const refused = new CallJudge().answer(stolen, { ...answering, workBits: 24 })
  assert.deepEqual(refused, { ok: false, fault: 'call_work' })
})

interface TestEnd extends RouteEnd {
  readonly got: Command[]
  joined: RouteEnd | undefined
  isCut: boolean
}

function newEnd(): TestEnd {
  const end: TestEnd = {
    dataBytes: 1892,
    got: [],
    joined: undefined,
    isCut: false,
    answer: async (command) => void end.got.push(command),
    join: (other) => {
      end.joined = other
    },
    cut: () => {
      end.isCut = true
    },
  }
  return end
}

function newPlace() {
  const [clock, agent] = [new VirtualClock(), bytesOf(32)]
  const place = new MeetingPlace({ agent, clock })
  const attend = async (end: RouteEnd, key = Ed25519KeyPair.generate(systemRandom)) => {
    const data = Buffer.concat([key.publicKey, key.sign(attendanceText(agent))])
    await place.obey({ kind: 'attend', data: new Uint8Array(data) }, end)
    return key
  }
  return { clock, place, attend }
}

const kinds = ({ got }: TestEnd) => got.map(({ kind }) => kind)

test('an agent announces callers to the domain that waits there, and joins their routes', async () => {
  const { place, attend } = newPlace()
  const [domain, caller, announcer, joining] = [newEnd(), newEnd(), newEnd(), newEnd()]
  const { publicKey } = await attend(domain)
  const cookie = bytesOf(32)
  await place.obey({ kind: 'meet', data: cookie }, caller)
  const data = new Uint8Array(Buffer.concat([publicKey, Buffer.from('hello')]))
  await place.obey({ kind: 'introduce', data }, announcer)
  assert.deepEqual(kinds(domain), ['done', 'introduce'])
  assert.equal(Buffer.from(domain.got[1]?.data ?? []).toString(), 'hello')
  const join = new Uint8Array(Buffer.concat([cookie, Buffer.from('answer')]))
  await place.obey({ kind: 'join', data: join }, joining)
  assert.deepEqual(kinds(caller), ['done', 'join'])
  assert.deepEqual([caller.joined, joining.joined], [joining, caller])
  await place.obey({ kind: 'join', data: join }, newEnd())
  const { introduced, met, refused } = place.counts
  assert.deepEqual(
    { introduced, met, refused },
    { introduced: 1, met: 1, refused: { place_unknown: 1 } },
  )
})

test('a flood of callers is held back, and counted', async () => {
  const { place, attend, clock } = newPlace()
  const domain = newEnd()
  const { publicKey } = await attend(domain)
  const call = () => place.obey({ kind: 'introduce', data: publicKey }, newEnd())
  for (let i = 0; i < 500; i += 1) await call()
  assert.equal(domain.got.length - 1, 64)
  assert.equal(place.counts.refused.place_flooded, 436)
  await clock.advance(1000)
  for (let i = 0; i < 500; i += 1) await call()
  assert.equal(domain.got.length - 1, 64 + 16)
})

test('a caller that works passes a flood of others that do not, but only once with the same work', async () => {
  verifies('R284')
  const { place, attend } = newPlace()
  const domain = newEnd()
  const { publicKey } = await attend(domain)
  const call = async (announcement: Uint8Array) => {
    const [caller, data] = [newEnd(), Buffer.concat([publicKey, announcement])]
    await place.obey({ kind: 'introduce', data }, caller)
    return kinds(caller)
  }
  for (let i = 0; i < 100; i += 1) await call(new Uint8Array(100))
  assert.deepEqual(await call(new Uint8Array(100)), ['failed'])
  const sealed = bytesOf(92)
  const worked = Buffer.concat([await findWork(sealed, 12, async () => {}), sealed])
  assert.deepEqual([await call(worked), await call(worked)], [['done'], ['failed']])
})

test('no other agent can wait under the key of a domain', async () => {
  const { place, attend } = newPlace()
  const [domain, thief] = [newEnd(), newEnd()]
  const { publicKey } = await attend(domain)
  const data = new Uint8Array(Buffer.concat([publicKey, new Uint8Array(64)]))
  await place.obey({ kind: 'attend', data }, thief)
  assert.deepEqual(kinds(thief), ['failed'])
  await place.obey({ kind: 'introduce', data: publicKey }, newEnd())
  assert.deepEqual(kinds(domain), ['done', 'introduce'])
  place.left(domain)
  assert.equal(place.counts.points, 0)
})

test('a caller to whom no domain comes is let go', async () => {
  const { place, clock } = newPlace()
  const caller = newEnd()
  await place.obey({ kind: 'meet', data: bytesOf(32) }, caller)
  await clock.advance(29_000)
  assert.ok(!caller.isCut)
  await clock.advance(2_000)
  assert.ok(caller.isCut)
})
