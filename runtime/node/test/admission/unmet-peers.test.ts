// Ann requires something of her peers, and has never had a session with Ben. What he lacks holds
// messages back, and none is lost when it becomes known.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { emptyBytes, type Logger } from '@myelin/base'
import { type AgentOptions, CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { memberCall } from '@myelin/fixtures/rights/call-features'
import { pin, requires, testedRole, withKey } from '@myelin/fixtures/rights/requirements'
import { befriend, policy, trust } from '@myelin/fixtures/rights/scene'
import type { NodeAgent } from '@myelin/node'
import { coreOf } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

const slow = { tags: ['slow'] }
const withinMs = 120_000
const lifetimeMs = 60_000
const mesh = { isOn: true }
const provable = { key: requires.key, certificate: requires.certificate }

/** All agents have a key and a certificate, and trust each other. */
async function world(t: TestContext) {
  const simulation = new Simulation({ seed: 1 })
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, withinMs, 'a step')
  // The library behind groups compares the lifetime of a key with the real date.
  const skewMs = Date.now() - simulation.wallMs
  const portsOf = (name: string) => {
    simulation.host(name).skew(skewMs)
    return simulation.host(name).ports
  }
  const swarm = await CertifiedSwarm.open(portsOf('authority').clock)
  t.after(() => done(swarm[Symbol.asyncDispose]()))
  const all: NodeAgent[] = []
  const boot = async (name: string, options: AgentOptions = {}) => {
    const { clock, random, transports } = portsOf(name)
    const own = { clock, random, transports, policy, listen: [`/memory/${name}.1`] }
    const { agent } = await swarm.agent(name, { ...own, ...withKey, ...options })
    for (const other of all) await done(befriend(agent, other))
    all.push(agent)
    return agent
  }
  const until = async (holds: () => boolean) => assert.ok(await simulation.until(holds, withinMs))
  return { simulation, done, boot, until }
}

/** Only a relay connects the two, until `meet`. */
async function relayed(t: TestContext, required: AgentOptions, bens: AgentOptions = {}) {
  const scene = await world(t)
  const { simulation, boot, done } = scene
  const hub = await boot('hub', { relay: { isOn: true } })
  const relay = { use: hub.addresses.slice(0, 1) }
  const ann = await boot('ann', { ...required, relay })
  const ben = await boot('ben', { ...bens, relay })
  simulation.network.partition('ann', 'ben')
  await done(pin(ann, hub))
  await simulation.advance(5000)
  const heard: string[] = []
  for (const agent of [ann, ben]) {
    agent.network.relay?.records.learn((agent === ann ? ben : ann).security.record())
    agent.handle('data', () => void heard.push(agent.name))
  }
  const mail = (from: NodeAgent, to: NodeAgent) =>
    done(from.send(to.id, 'data', emptyBytes, { receipt: 'none', path: 'relay' }))
  const meet = async () => {
    simulation.network.healAll()
    await done(ben.connect(ann.addresses[0] as string))
    await done(ben.disconnect(ann.id))
  }
  return { ...scene, hub, ann, ben, heard, mail, meet }
}

for (const [cause, required] of [
  ['a pin', requires.knownKey],
  ['a first session', requires.key],
] as const)
  test(`relayed mail waits for a key in both directions, and goes on after ${cause}`, async (t) => {
    const { simulation, ann, ben, heard, mail, meet, done, until } = await relayed(t, required)
    await mail(ann, ben)
    await mail(ben, ann)
    await simulation.advance(40_000)
    assert.deepEqual(heard, [])
    assert.equal(coreOf(ann).security.access.judge.explain(ben.id, 'data').isAllowed, false)
    await (cause === 'a pin' ? done(pin(ann, ben)) : meet())
    await until(() => heard.length === 2)
    assert.deepEqual(heard.toSorted(), ['ann', 'ben'])
  })

for (const sender of ['ann', 'ben'])
  test(`relayed mail of ${sender} goes on with the certificate that the relay knows`, async (t) => {
    const { ann, ben, heard, mail, until } = await relayed(t, requires.certificate)
    await (sender === 'ann' ? mail(ann, ben) : mail(ben, ann))
    await until(() => heard.length === 1)
  })

test('a group message waits for the key of its author', slow, async (t) => {
  const { simulation, hub, ann, ben, done, until } = await relayed(t, requires.knownKey)
  const group = await done(hub.groups.create('team', {}))
  const enter = async ({ id, groups }: NodeAgent) => {
    await done(group.invite(id))
    await simulation.advance(2000)
    return await done(groups.join('team'))
  }
  const [anns, bens] = [await enter(ann), await enter(ben)]
  const authors: string[] = []
  void (async () => {
    for await (const { from } of anns.messages()) authors.push(from)
  })()
  await done(bens.send('data', emptyBytes))
  await until(() => ann.security.log.counts['author-refused'] !== undefined)
  await simulation.advance(60_000)
  assert.equal(authors.length, 0)
  await done(pin(ann, ben))
  await until(() => authors.includes(ben.id))
})

test('the role of a recipient holds after its certificate has lapsed', async (t) => {
  const scene = await relayed(t, requires.certificate, { lifetimeMs })
  await scene.meet()
  await scene.done(trust(scene.ann, scene.ben.id, ['observer']))
  await scene.simulation.advance(2 * lifetimeMs)
  await assert.rejects(scene.mail(scene.ann, scene.ben), { code: 'FABRIC_FORBIDDEN' })
})

for (const [what, required, isServed] of [
  ['only a certificate', requires.certificate, true],
  ['the consent of an engine', requires.engine, false],
  ['attestation', requires.attestation, false],
] as const) {
  const lapsed = async (t: TestContext) => {
    const scene = await relayed(t, required, { lifetimeMs })
    await scene.meet()
    await scene.done(trust(scene.ann, scene.ben.id, [testedRole]))
    await scene.simulation.advance(2 * lifetimeMs)
    assert.partialDeepStrictEqual(coreOf(scene.ann).security.access.judge.of(scene.ben.id), {
      reason: 'certificate_expired',
    })
    return scene
  }

  test(`after a lapse, mail ${isServed ? 'leaves' : 'does not leave'} for a peer that lacks ${what}`, async (t) => {
    const { simulation, ann, ben } = await lapsed(t)
    let isStored = false
    const options = { receipt: 'stored', path: 'relay' } as const
    ann.send(ben.id, 'data', emptyBytes, options).then(
      () => {
        isStored = true
      },
      () => {},
    )
    await simulation.advance(20_000)
    assert.equal(isStored, isServed)
  })

  test(`a side session ${isServed ? 'serves' : 'does not serve'} a member that lacks ${what}`, async (t) => {
    const { ann, ben, done } = await lapsed(t)
    const calling = done((await done(memberCall(ben, ann)))())
    await (isServed ? calling : assert.rejects(calling, { code: /^SESSION_CERT|FORBIDDEN/ }))
  })
}

for (const [what, required] of Object.entries(provable)) {
  /** Both require it, and each knows the address of the other. */
  const pair = async (t: TestContext) => {
    const scene = await world(t)
    const [ann, ben] = [await scene.boot('ann', required), await scene.boot('ben', required)]
    ann.sessions.learn({ agent: ben.id, addresses: ben.addresses })
    ben.sessions.learn({ agent: ann.id, addresses: ann.addresses })
    return { ...scene, ann, ben }
  }

  test(`a keeper finds a worker whose ${what} it has not seen`, async (t) => {
    const { simulation, boot, done } = await world(t)
    const ben = await boot('ben', required)
    ben.jobs.work('q', () => 7)
    const ann = await boot('ann', { ...required, listen: [] })
    await simulation.advance(1000)
    ann.sessions.learn({ agent: ben.id, addresses: ben.addresses })
    assert.equal(await done((await done(ann.jobs.submit('q'))).result()), 7)
  })

  test(`agents found a cluster before they have seen each other's ${what}`, async (t) => {
    const { ann, ben, done } = await pair(t)
    await done(Promise.all([ann, ben].map(({ cluster }) => cluster.start([ann.id, ben.id]))))
    await done(ann.cluster.put('key', emptyBytes))
  })

  test(`an agent that names no cluster also asks a peer whose ${what} it has not seen`, async (t) => {
    const { ann, ben, boot, done } = await pair(t)
    const dan = await boot('dan')
    dan.sessions.learn({ agent: ann.id, addresses: ann.addresses })
    for (const { cluster, id } of [ben, dan]) await done(cluster.start([id]))
    await done(ann.cluster.start([]))
    await done(assert.rejects(dan.cluster.change([{ kind: 'voter', node: ann.id }]), /--from/))
  })

  /** A mesh so large that some of its members never meet. */
  const apart = async (t: TestContext) => {
    const scene = await world(t)
    const all: NodeAgent[] = []
    for (let number = 0; number < 20; number += 1) {
      const agent = await scene.boot(`m${number}`, { ...required, mesh })
      agent.mesh?.join(all[0]?.addresses ?? [])
      all.push(agent)
    }
    await scene.until(() => all.every((agent) => agent.mesh?.members().length === 19))
    const strangers = () => {
      for (const ann of all)
        for (const ben of all)
          if (ann !== ben && !coreOf(ann).security.access.judge.of(ben.id).isAdmitted)
            return { ann, ben }
      return assert.fail('all members have met')
    }
    return { ...scene, strangers }
  }

  test(`topics and mixed mail reach members whose ${what} is not known yet`, slow, async (t) => {
    const { simulation, strangers, done, until } = await apart(t)
    await simulation.advance(10_000)
    const heard: string[] = []
    const first = strangers()
    first.ann.mesh?.subscribe('news', () => void heard.push('topic'))
    await simulation.advance(3000)
    await done(Promise.resolve(first.ben.mesh?.publish('news', emptyBytes)))
    await until(() => heard.includes('topic'))
    const { ann, ben } = strangers()
    ben.handle('data', () => void heard.push('mail'))
    // A search for his record would open a session with Ben.
    ann.network.relay?.records.learn(ben.security.record())
    ann.sessions.learn({ agent: ben.id, addresses: ben.addresses, record: ben.security.record() })
    await done(ann.send(ben.id, 'data', emptyBytes, { receipt: 'none', path: 'mix' }))
    await until(() => heard.includes('mail'))
  })
}

for (const [required, named] of [
  [requires.key, 'session.postQuantumPeers'],
  [requires.certificate, 'certificates.admission'],
  [requires.attestation, 'certificates.attestedRoles'],
  [requires.engine, 'policyEngine'],
  [requires.network, 'access.deny'],
  [{}, undefined],
] as const)
  test(`anonymous services warn once each of ${named ?? 'nothing, if nothing is required'}`, async (t) => {
    const { boot, done } = await world(t)
    const warned: unknown[] = []
    const logger: Logger = {
      log: (_level, event, fields) =>
        void (event === 'requirement-not-applied' && warned.push(fields?.settings)),
      child: () => logger,
    }
    const { network } = await boot('ann', { ...required, mesh, logger })
    assert.equal(warned.length, 0)
    for (const service of ['one', 'two']) network.mix?.handle(service, (payload) => payload)
    await done(network.dark.open({ name: 'shop' }))
    assert.deepEqual(warned, named ? [named, named] : [])
  })

test('an owner can refuse anonymous services', async (t) => {
  const { boot } = await world(t)
  const ann = await boot('ann', { access: { anonymousPaths: 'refuse' }, mesh })
  const refusal = { code: 'NODE_CONFIGURATION', message: /access\.anonymousPaths is "refuse"/ }
  assert.throws(() => ann.network.mix?.handle('one', (payload) => payload), refusal)
  await assert.rejects(ann.network.dark.open({ name: 'shop' }), refusal)
  assert.deepEqual(ann.network.dark.domains, [])
})
