// Side sessions carry one type of request between agents whose certificates have lapsed, and nothing else.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import type { SideSessions } from '@myelin/fabric/lone-session'
import { defineFeature } from '@myelin/feature'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import type { AgentId } from '@myelin/identity'
import type { Session } from '@myelin/session'
import { eventually } from '@myelin/testkit'
import type { LapseCalls } from '../src/certificates/lapse-calls.ts'

interface Core {
  openLapseCalls(type: string, isParty: (peer: AgentId) => boolean): Promise<LapseCalls>
}

const hello = Uint8Array.of(7)

/** Two agents that require certificates and trust each other. */
async function pair() {
  const time = { aheadMs: 0 }
  const clock = { ...systemClock, wallMs: () => Date.now() + time.aheadMs }
  const swarm = await CertifiedSwarm.open(clock)
  const start = async (name: string) => {
    const own = {
      isParty: true,
      sides: new Set<SideSessions>(),
      calls: undefined as unknown as LapseCalls,
    }
    const feature = defineFeature({
      name: 'signers',
      messageTypes: ['signers-call'],
      isConfigured: () => true,
      open: async (host) => {
        own.calls = await (host.core as Core).openLapseCalls('signers-call', () => own.isParty)
        own.sides = host.fabric.sides.accepted
        host.handle<Uint8Array>('signers-call', ({ payload }) => payload)
        return { close: () => own.calls[Symbol.dispose]() }
      },
    })
    const certificates = { admission: 'require' } as const
    return Object.assign(own, await swarm.agent(name, { features: [feature], certificates }))
  }
  const [ann, bob] = [await start('ann'), await start('bob')]
  await ann.agent.join(await bob.agent.invite({ roles: ['member'] }), { roles: ['member'] })
  const lapse = async () => {
    time.aheadMs = 7 * 86_400_000
    await ann.agent.disconnect(bob.agent.id)
    await eventually(() => bob.agent.peers().length === 0)
  }
  const call = () => ann.calls.request(bob.agent.id, hello, 10_000)
  return { ann, bob, swarm, lapse, call, [Symbol.asyncDispose]: () => swarm[Symbol.asyncDispose]() }
}

test('a peer with an expired certificate answers the one type, and can do nothing else', async () => {
  await using scene = await pair()
  const { ann, bob, call } = scene
  bob.agent.handle('echo', ({ payload }) => payload)
  await scene.lapse()
  const { handlers } = [...ann.sides][0] ?? assert.fail()
  const { opened } = handlers
  const side = Promise.withResolvers<Session>()
  handlers.opened = (session) => {
    opened?.(session)
    side.resolve(session)
  }
  assert.deepEqual(await call(), hello)
  assert.deepEqual(await bob.calls.request(ann.agent.id, hello, 10_000), hello)
  assert.deepEqual([ann.agent.peers(), bob.agent.peers()], [[], []])
  await assert.rejects(ann.agent.request(bob.agent.id, 'echo', hello), {
    code: 'SESSION_CERTIFICATE_EXPIRED',
  })
  await assert.rejects((await side.promise).request('echo', hello, {}), {
    code: 'SESSION_GOING_AWAY',
  })
})

for (const end of ['its part', 'trust'])
  test(`a side session ends when the peer loses ${end}`, async () => {
    await using scene = await pair()
    const { ann, bob, call } = scene
    await scene.lapse()
    await call()
    if (end === 'trust') await bob.agent.trust.remove(ann.agent.id)
    else bob.isParty = false
    for (const _ of ['the open one', 'a new one']) await assert.rejects(call())
  })

test('a revoked certificate is no lapse', async () => {
  await using scene = await pair()
  const { ann, bob, swarm, call } = scene
  const list = await swarm.authority.revoke(ann.issued.certificate.serialNumber)
  assert.ok(list.ok && bob.agent.security.certificates.verifier?.updateCrl(list.value.encoded).ok)
  await eventually(() => ann.agent.peers().length === 0)
  await assert.rejects(call(), { code: 'SESSION_CERTIFICATE_REVOKED' })
})
