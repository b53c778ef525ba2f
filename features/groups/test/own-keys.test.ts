// Keys to be added by have an end (RFC 9420 §7.2).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { Room } from '@myelin/fixtures/groups/room'
import { AgentKeys } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import { encodeKeyPackage, readMessage } from '../src/epochs/mls-message.ts'
import { isCurrent, makeOwnKeys, ownKeysLifetimeMs } from '../src/joining/own-keys.ts'
import { decodeFrame, encodeFrame, noEpoch } from '../src/messages/frame.ts'
import { cipherSuite } from '../src/suite/cipher-suite.ts'

const dayMs = 24 * 60 * 60_000

test('who is added with keys of last month does not come in', async () => {
  const room = new Room()
  const [alice, bob] = [await room.enter(), await room.enter()]
  const group = await alice.groups.create('room', { suite: 1 })
  await group.invite(bob.agent)
  await room.settle()
  const accepted = bob.groups.accept(group.id)
  const isIn = accepted.then(() => true)
  // Alice adds him; her Welcome does not reach him before he has gone through the month.
  bob.isOnline = false
  await eventually(async () => {
    await room.step()
    return group.members.length >= 2
  })
  await room.clock.advance(ownKeysLifetimeMs + dayMs)
  await room.restart(bob)
  bob.isOnline = true
  await room.settle()
  assert.equal(bob.groups.get(group.id), undefined)
  assert(bob.faults.includes('group_welcome_foreign'), bob.faults.join())
  assert.equal(await Promise.race([isIn, Promise.resolve(false)]), false)
})

test('members add nobody with keys whose time is over, and give keys that have an end', async () => {
  const room = new Room()
  const [alice, bob] = [await room.enter(), await room.enter()]
  const group = await alice.groups.create('room', { suite: 1 })
  const suite = cipherSuite(1, { random: systemRandom, signer: bob.keys })
  const nowMs = room.clock.wallMs()
  await group.invite(bob.agent)
  await room.settle()
  const old = await makeOwnKeys(bob.keys, suite, nowMs - ownKeysLifetimeMs - dayMs)
  const body = encodeKeyPackage(old.keyPackage)
  const frame = encodeFrame({ kind: 'acceptance', group: group.id, epoch: noEpoch, body })
  const refused = await alice.groups.receive(bob.agent, frame)
  assert.deepEqual(refused, { ok: false, fault: 'group_keys_expired' })
  assert.equal(group.members.length, 1)

  await group.invite(bob.agent)
  await room.settle()
  await room.until(bob.groups.accept(group.id))
  assert.equal(group.members.length, 2)
  const given = room.sent.map((sent) => decodeFrame(sent.frame))
  const acceptance = given.find((sent) => sent.ok && sent.value.kind === 'acceptance')
  assert(acceptance?.ok)
  const message = readMessage(acceptance.value.body)
  assert(message?.wireformat === 'mls_key_package')
  assert.equal(isCurrent(message.keyPackage, nowMs), true)
  assert.equal(isCurrent(message.keyPackage, nowMs + ownKeysLifetimeMs + dayMs), false)
})

test('keys say how long they last, and count for no longer', async () => {
  const self = AgentKeys.generate(systemRandom)
  const nowMs = Date.UTC(2026, 11, 1)
  const { keyPackage } = await makeOwnKeys(
    self,
    cipherSuite(1, { random: systemRandom, signer: self }),
    nowMs,
  )
  const { notBefore, notAfter } = keyPackage.leafNode.lifetime as {
    readonly notBefore: bigint
    readonly notAfter: bigint
  }
  assert.equal(notAfter, BigInt(nowMs + ownKeysLifetimeMs) / 1000n)
  assert.ok(notBefore < BigInt(nowMs) / 1000n)
  for (const [atMs, expected] of [
    [nowMs - dayMs / 2, true],
    [nowMs, true],
    [nowMs + ownKeysLifetimeMs, true],
    [nowMs + ownKeysLifetimeMs + 1000, false],
    [nowMs - dayMs, false],
  ] as const)
    assert.equal(isCurrent(keyPackage, atMs), expected, new Date(atMs).toISOString())
})

test('keys that would last for years are refused, and those without an end are their owner’s affair', async () => {
  const self = AgentKeys.generate(systemRandom)
  const { keyPackage } = await makeOwnKeys(
    self,
    cipherSuite(1, { random: systemRandom, signer: self }),
  )
  assert.equal(isCurrent(keyPackage, 0), true)
  const lifetime = { notBefore: 0n, notAfter: BigInt(Date.UTC(2060, 0)) / 1000n }
  const endless = { ...keyPackage, leafNode: { ...keyPackage.leafNode, lifetime } }
  assert.equal(isCurrent(endless, Date.UTC(2026, 0)), false)
})
