// A member that asks again and again, and an agent that closes in the middle of its role.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { joinSession, runBeacon, runSession } from '@myelin/learning/devices'
import { repeatsMax } from '../../src/devices/limits.ts'
import {
  type Downward,
  decodeMessage,
  encodeMessage,
  type Upward,
} from '../../src/devices/messages.ts'
import { adding, Scene, terms } from './scene.ts'

test('a member cannot make the coordinator send notices or the result without bound', () =>
  Scene.play(async (scene) => {
    const hub = await scene.agent('hub')
    const [liar, honest] = [await scene.agent('liar', hub), await scene.agent('honest', hub)]
    const got = { notice: 0, end: 0 }
    const called = Promise.withResolvers<number>()
    const ended = Promise.withResolvers<void>()
    const flooded = Promise.withResolvers<void>()
    liar.handle('coordination', async ({ payload }) => {
      const message = decodeMessage(payload)!
      if (message.kind === 'call') called.resolve(message.attempt)
      if (message.kind === 'notice' || message.kind === 'end') got[message.kind] += 1
      if (message.kind === 'end') ended.resolve()
      // The farewell waits for this answer.
      if (message.kind === 'end') await flooded.promise
      return payload
    })
    let sent = 0
    const say = async (message: Upward, times: number) => {
      for (const last = sent + times; sent < last; sent += 1) {
        const payload = encodeMessage({ ...message, sessionId: 'test', id: `${sent}` })
        await liar.request(hub.id, 'coordination', payload)
      }
    }
    const session = runSession(hub, { ...scene.role(hub), ...terms, minParticipants: 1 })
    const device = joinSession(honest, { ...scene.role(honest, hub), train: adding(1) })
    await say({ kind: 'join' }, 1)
    const update = { kind: 'update', round: 1, examples: 1, weights: new Uint8Array(8) } as const
    await say({ ...update, attempt: 0 }, 20)
    await say({ ...update, attempt: await called.promise }, 20)
    await ended.promise
    await say({ kind: 'join' }, 20)
    flooded.resolve()
    await Promise.all([session, device])
    assert.deepEqual(got, { notice: 2 * (1 + repeatsMax), end: 1 + repeatsMax })
  }))

test('closing an agent ends its role', () =>
  Scene.play(async (scene) => {
    const hub = await scene.agent('hub')
    const beacon = await scene.agent('beacon', hub)
    const phone = await scene.agent('phone', beacon)
    const { onEvent: _, ...role } = scene.role(beacon, hub)
    const joined = Promise.withResolvers<void>()
    const roles = [
      runSession(hub, { ...scene.role(hub), ...terms }),
      runBeacon(beacon, { ...role, onEvent: () => joined.resolve() }),
      joinSession(phone, { ...scene.role(phone, beacon), train: adding(1) }),
    ].map((one) => assert.rejects(one, { code: 'FABRIC_CLOSED' }))
    await joined.promise
    await Promise.all([...[hub, beacon, phone].map((agent) => agent.close()), ...roles])
  }))

test('a coordinator cannot make a beacon pass on notices without bound', () =>
  Scene.play(async (scene) => {
    const liar = await scene.agent('liar')
    const beacon = await scene.agent('beacon', liar)
    const phone = await scene.agent('phone', beacon)
    liar.handle('coordination', ({ payload }) => payload)
    const joined = Promise.withResolvers<void>()
    const roles = [
      runBeacon(beacon, { ...scene.role(beacon, liar), onEvent: () => joined.resolve() }),
      joinSession(phone, { ...scene.role(phone, beacon), train: adding(1) }),
    ]
    await joined.promise
    const say = (message: Downward, id: number) =>
      liar.request(
        beacon.id,
        'coordination',
        encodeMessage({ ...message, sessionId: 'test', id: `${id}` }),
      )
    const roundMs = 60_000
    for (let round = 1; round <= 20; round += 1)
      await say({ kind: 'notice', round, roundMs, reason: 'not_chosen' }, round)
    await say(
      { kind: 'end', status: 'finished', rounds: 1, roundMs, weights: new Uint8Array(8) },
      0,
    )
    await Promise.all(roles)
    assert.equal(scene.told(phone).length, 1 + repeatsMax)
  }))
