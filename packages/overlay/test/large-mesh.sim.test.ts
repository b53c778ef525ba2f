// Two real memberships in a mesh of 10,000. The others are only their signed announcements, because one
// process cannot hold 10,000 tables of 10,000 members.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AgentKeys } from '@myelin/identity'
import { Simulation, verifies } from '@myelin/testkit'
import { MemberCluster } from '../../../lab/sim/mesh/member-cluster.ts'
import { encodeMessage } from '../src/membership/message.ts'
import { presenceSigningBytes, sealPresence } from '../src/membership/presence.ts'
import { summaryMaskBytes } from '../src/membership/summary.ts'

function announcement(simulation: Simulation, name: string) {
  using keys = AgentKeys.generate(simulation.random(name))
  const body = {
    agent: keys.agent,
    name,
    addresses: [`/memory/${name}.1`],
    recordSequence: 1,
    topics: [],
    incarnation: simulation.host('door').clock.wallMs(),
    isLeaving: false,
  }
  return sealPresence(body, keys.sign(presenceSigningBytes(body)))
}

async function enter(members: number) {
  const simulation = new Simulation({ seed: members, link: { delayMs: 10 } })
  const cluster = new MemberCluster(simulation)
  const door = cluster.add('door')
  const others = Array.from({ length: members - 2 }, (_, i) => announcement(simulation, `h${i}`))
  const body = new Uint8Array(summaryMaskBytes)
  for (let i = 0; i < others.length; i += 100) {
    const claims = others.slice(i, i + 100)
    door.membership.receive(
      others[i]?.agent ?? assert.fail(),
      encodeMessage('state', { body, claims }),
    )
  }
  assert.ok(await simulation.until(() => door.membership.living === members - 2, 1000))
  const bytesBefore = door.bytesSent
  const newcomer = cluster.add('newcomer', [door])
  assert.ok(await simulation.until(() => newcomer.membership.living === members - 1, 1000))
  const neighbours = newcomer.membership.neighbours().length
  return { bytesEach: (door.bytesSent - bytesBefore) / members, neighbours }
}

test('a newcomer learns of 10,000 members in bytes that grow linearly, and watches few', {
  tags: ['slow'],
}, async () => {
  verifies('R282')
  const [small, large] = [await enter(1000), await enter(10_000)]
  assert.ok(large.bytesEach <= 1.1 * small.bytesEach)
  assert.ok(large.neighbours <= 16)
})
