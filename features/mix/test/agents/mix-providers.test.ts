// Mail through mixes for an agent that is away: its relay keeps it without learning from whom. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Ed25519KeyPair } from '@myelin/crypto'
import { type Name, names, patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import { agentIdOf, publicKeyOf, sealMail } from '@myelin/identity'
import type { MailRelay, Parcel } from '@myelin/mail'
import type { NodeAgent } from '@myelin/node'
import { Simulation, verifies } from '@myelin/testkit'

const relayOf = (agent: NodeAgent) => agent.network.relay ?? assert.fail('no relay')

/** Ben is the relay of fay. */
async function swarm(seed: number) {
  const simulation = new Simulation({ seed })
  const agents = await privateSwarm(simulation, {
    options: (name, _clock, before) => {
      const use = name === 'fay' ? (before.get('ben')?.addresses.slice(0, 1) ?? []) : []
      return { relay: { isOn: name === 'ben', use } }
    },
  })
  const agent = (name: Name) => agents.get(name) as NodeAgent
  const links = (name: Name) =>
    names.flatMap((other) =>
      other === name ? [] : [[name, other] as const, [other, name] as const],
    )
  const stateOf = (name: Name, at: Name) => agent(at).mesh?.member(agent(name).id)?.state
  const leave = async (name: Name, seenBy: Name) => {
    for (const [from, to] of links(name)) simulation.network.cut(from, to)
    assert.ok(await simulation.until(() => stateOf(name, seenBy) === 'failed', 5 * patienceMs))
  }
  const come = (name: Name, without?: Name) => {
    for (const link of links(name))
      if (!link.some((one) => one === without)) simulation.network.heal(...link)
  }
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, 10 * patienceMs, 'it')
  await simulation.advance(5000)
  return { simulation, agent, leave, come, complete }
}

test('a relay keeps mixed mail once, without its sender, and hands it over while the sender is away', {
  tags: ['slow'],
}, async () => {
  verifies('R252')
  const { simulation, agent, leave, come, complete } = await swarm(1)
  const [ann, fay] = [agent('ann'), agent('fay')]
  const relay = relayOf(agent('ben')).service as MailRelay
  const [seen, keep] = [[] as Parcel[], relay.keep.bind(relay)]
  relay.keep = (from, parcel) => {
    assert.notEqual(from, ann.id)
    seen.push(parcel)
    return keep(from, parcel)
  }
  const arrived: unknown[] = []
  fay.handle(
    'data',
    ({ from, payload }) => void arrived.push([from, (payload as Uint8Array).length]),
  )
  await leave('fay', 'ann')
  // It is longer than other requests through mixes may be.
  await complete(ann.mail.send(fay.id, 'data', new Uint8Array(40_000), { path: 'mix' }))
  await simulation.advance(150_000)
  assert.equal(relay.use.parcels, 1)
  assert.deepEqual(
    seen.map(({ sealed }) => Buffer.from(sealed).includes(Buffer.from(publicKeyOf(ann.id)))),
    [false],
  )

  await leave('ann', 'ben')
  come('fay', 'ann')
  assert.ok(await simulation.until(() => arrived.length > 0, 5 * patienceMs))
  assert.deepEqual(arrived, [[ann.id, 40_000]])

  come('ann')
  assert.ok(await simulation.until(() => ann.mail.box.stats.outbox.length === 0, 10 * patienceMs))
  assert.equal(arrived.length, 1)
  assert.equal(seen.length, 1, 'the receipt has not gone to a relay in the open')
})

test('mail of strangers does not decide the path of any receipt', async () => {
  const { simulation, agent, complete } = await swarm(2)
  const fay = agent('fay')
  const answered: string[] = []
  fay.mail.box.answerBy = (to) => void answered.push(to)
  const { random, clock } = simulation.host('ann').ports
  const record = relayOf(agent('ann')).recordOf(fay.id) ?? assert.fail('no record')
  const signer = Ed25519KeyPair.generate(random)
  const times = {
    createdMs: Math.floor(clock.wallMs()),
    expiresMs: Math.floor(clock.wallMs()) + patienceMs,
  }
  const mail = { id: new Uint8Array(16), type: 'data', payload: new Uint8Array(1), ...times }
  const sealed = (await sealMail(mail, { signer, record, random })) as Uint8Array
  assert.notEqual(await complete(relayOf(fay).takeMixed(sealed)), undefined)
  await complete(agent('ann').mail.send(fay.id, 'data', Uint8Array.of(1), { path: 'mix' }))
  assert.deepEqual(
    [answered.includes(agentIdOf(signer.publicKey)), answered[0]],
    [false, agent('ann').id],
  )
})
