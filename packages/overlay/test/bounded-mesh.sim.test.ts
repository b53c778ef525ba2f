// Members with bounded views on simulated sessions. `npm run -s lab -- bounded-mesh` runs the same with 10,000.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tagOf, topicId } from '@myelin/overlay'
import { Simulation, verifies } from '@myelin/testkit'
import { openAuthority } from '../../../lab/sim/bounded-mesh/authority.ts'
import { measureChurn } from '../../../lab/sim/bounded-mesh/churn.ts'
import { SimulatedMesh } from '../../../lab/sim/bounded-mesh/mesh.ts'

verifies('R282')

async function formed(members: number, { seed = 1, hubs = 3, isBehindNat = false } = {}) {
  const simulation = new Simulation({ seed })
  const authority = await openAuthority(simulation.wallMs)
  const mesh = new SimulatedMesh(simulation, authority.anchor)
  mesh.startHubs(hubs)
  // All start at the same moment.
  while (mesh.living.length < members) mesh.join({ isBehindNat })
  simulation.advanceAtOnce(40_000)
  return { simulation, mesh, authority }
}

/** Returns how many of 100 lookups by id and name fail, and how many members miss a broadcast. */
function failures(mesh: SimulatedMesh) {
  const { random, simulation } = mesh
  const lookups = Array.from({ length: 100 }, (_, at) => {
    const from = random.pick(mesh.settled)
    const wanted = random.pick(mesh.settled.filter((one) => one !== from))
    return mesh.findMember(from, wanted, at % 2 ? 'id' : 'name')
  })
  const { missing } = mesh.publish(random.pick(mesh.settled))
  simulation.advanceAtOnce(10_000)
  return {
    lookups: lookups.filter(({ tookMs }) => tookMs === undefined).length,
    missed: missing.size,
  }
}

const none = { lookups: 0, missed: 0 }

test('members that start together find each other, and need no hub afterwards', async () => {
  const { simulation, mesh } = await formed(100)
  assert.deepEqual(failures(mesh), none)
  for (const hub of mesh.hubs) mesh.stop(hub, 'powerless')
  simulation.advanceAtOnce(60_000)
  assert.deepEqual(failures(mesh), none)
})

test('a newcomer enters while any hub runs, and waits for one if none does', async () => {
  const { simulation, mesh } = await formed(20)
  const [first, second, last] = mesh.hubs as [never, never, (typeof mesh.hubs)[0]]
  mesh.stop(first, 'powerless')
  mesh.stop(second, 'killed')
  const early = Array.from({ length: 5 }, () => mesh.join())
  simulation.advanceAtOnce(15_000)
  assert.ok(early.every(({ membership }) => membership.neighbours().length >= 4))
  mesh.stop(last, 'killed')
  const late = mesh.join()
  simulation.advanceAtOnce(120_000)
  assert.deepEqual(late.membership.neighbours(), [])
  // The hub has lost its memory, so its former neighbours have to call it.
  mesh.join({ name: last.name, keys: last.keys, seeds: [] })
  simulation.advanceAtOnce(300_000)
  assert.deepEqual(failures(mesh), none)
})

test('few call a hub that restarts, however many have entered through it', {
  tags: ['slow'],
}, async () => {
  const { simulation, mesh } = await formed(400, { hubs: 1 })
  simulation.advanceAtOnce(120_000)
  const old = mesh.hubs[0] ?? assert.fail()
  assert.ok(old.calls >= 399)
  mesh.stop(old, 'killed')
  simulation.advanceAtOnce(2000)
  const hub = mesh.join({ name: old.name, keys: old.keys, seeds: [] })
  simulation.advanceAtOnce(60_000)
  assert.ok(hub.calls > 0 && hub.calls <= 40, `${hub.calls} calls`)
})

test('the clients of a hub that fails move to the others over some seconds', async () => {
  const { simulation, mesh } = await formed(106, { hubs: 6, isBehindNat: true })
  const [failed, ...others] = mesh.hubs as [(typeof mesh.hubs)[0], ...typeof mesh.hubs]
  const clients = mesh.living.filter(({ membership }) =>
    membership.neighbours().includes(failed.agent),
  )
  simulation.advanceAtOnce(240_000)
  mesh.stop(failed, 'killed')
  const calls = () => others.reduce((sum, hub) => sum + hub.calls, 0)
  const perSecond = Array.from({ length: 10 }, () => {
    const before = calls()
    simulation.advanceAtOnce(1000)
    return calls() - before
  })
  assert.ok(Math.max(...perSecond) < clients.length / 2, `${perSecond} of ${clients.length}`)
  assert.ok(clients.every(({ membership }) => membership.neighbours().length >= 4))
  assert.deepEqual(failures(mesh), none)
})

for (const minutes of [2, 45])
  test(`halves that were apart for ${minutes} minutes reunite, with what each has learned`, {
    tags: minutes > 2 ? ['slow'] : [],
  }, async () => {
    const { simulation, mesh, authority } = await formed(60, { seed: minutes })
    const news = tagOf(topicId('news'))
    for (const [at, member] of mesh.living.entries()) {
      member.side = at % 2
      if (at % 3 === 0) member.subscribe(news)
    }
    const { verifier, revocations } = mesh.living[7] ?? assert.fail()
    verifier.updateCrl(authority.list)
    revocations.changed()
    simulation.advanceAtOnce(minutes * 60_000)
    const knowing = () => mesh.living.filter((one) => authority.isRevokedAt(one.verifier)).length
    assert.equal(knowing(), 30)
    for (const member of mesh.living) member.side = 0
    simulation.advanceAtOnce(180_000)
    assert.equal(knowing(), 60)
    const { missing } = mesh.publish(mesh.living[0] ?? assert.fail(), 'news')
    assert.deepEqual({ ...failures(mesh), news: missing.size }, { ...none, news: 0 })
  })

test('an idle member costs as much among 300 as among 30, within a half', {
  tags: ['slow'],
}, async () => {
  const idleBytes = async (members: number) => {
    const { simulation, mesh } = await formed(members)
    const bytes = () => mesh.living.reduce((sum, member) => sum + member.bytes, 0)
    simulation.advanceAtOnce(600_000)
    const before = bytes()
    simulation.advanceAtOnce(1_800_000)
    assert.deepEqual(failures(mesh), none)
    return (bytes() - before) / members / 1810
  }
  const [few, many] = [await idleBytes(30), await idleBytes(300)]
  assert.ok(many < 1.5 * few, `${few} and ${many} bytes a second`)
})

test('while members come and go, publications and lookups succeed, and a revocation reaches all', {
  tags: ['slow'],
}, async () => {
  const figures = await measureChurn({
    members: 200,
    minutes: 3,
    seed: 1,
    churn: 0.03,
    behindNat: 0.3,
  })
  const { publicationsSucceeded = 0, lookupsSucceeded = 0, membersWithoutRevocation } = figures
  assert.ok(publicationsSucceeded > 0.99 && lookupsSucceeded > 0.99, JSON.stringify(figures))
  assert.equal(membersWithoutRevocation, 0)
})

test('clients stay findable when all hubs restart in turn, and after they were cut off', {
  tags: ['slow'],
}, async () => {
  const { simulation, mesh } = await formed(153, { isBehindNat: true })
  simulation.advanceAtOnce(480_000)
  for (const old of mesh.hubs.splice(0).map((hub, _, all) => ({ hub, all }))) {
    const { name, keys } = old.hub
    mesh.stop(old.hub, 'killed')
    simulation.advanceAtOnce(8000)
    mesh.join({ name, keys, seeds: old.all })
    simulation.advanceAtOnce(120_000)
  }
  assert.deepEqual(failures(mesh), none)
  const cut = mesh.living.slice(20, 80)
  for (const member of cut) member.side = 1
  simulation.advanceAtOnce(100_000)
  for (const member of cut) member.side = 0
  simulation.advanceAtOnce(60_000)
  assert.deepEqual(failures(mesh), none)
})
