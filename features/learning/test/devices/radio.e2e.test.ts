// Phones that have nothing but BitChat, over multicast on loopback, and a beacon that loses its connection in the round.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freeArea, radioAgent, trust } from '@myelin/fixtures/radios/radio-scene'
import { joinSession, runBeacon, runSession } from '@myelin/learning/devices'
import { createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'
import { adding, terms } from './scene.ts'

const slow = { tags: ['slow'] }

test(
  'a beacon gathers phones by radio, and their mean outlasts a broken connection',
  slow,
  async () => {
    verifies('R239')
    const { radio } = await freeArea()
    await using hub = await createAgent({ name: 'hub', listen: ['/ip4/127.0.0.1/tcp/0'] })
    await using beacon = await radioAgent('beacon', [radio])
    await using ann = await radioAgent('ann', [radio])
    await using ben = await radioAgent('ben', [radio])
    await beacon.join(await hub.invite({ roles: ['member'] }), { roles: ['member'] })
    for (const phone of [ann, ben]) await Promise.all([trust(beacon, phone), trust(phone, beacon)])
    const sessionId = 'radio'
    const phone = { sessionId, coordinator: beacon.id }
    const results = await Promise.all([
      runSession(hub, {
        ...terms,
        sessionId,
        roundTimeoutSec: 600,
        targetParticipants: 1,
        minParticipants: 1,
      }),
      runBeacon(beacon, { sessionId, coordinator: hub.id, minParticipants: 2 }),
      joinSession(ann, { ...phone, train: adding(1, 3) }),
      joinSession(ben, {
        ...phone,
        train: async (weights, task) => {
          await beacon.disconnect(hub.id)
          return await adding(5, 1)(weights, task)
        },
      }),
    ])
    for (const { weights } of results) assert.deepEqual(weights, Float32Array.of(2, 2))
    assert.deepEqual([ann.peers(), ben.peers()], [[], []])
  },
)
