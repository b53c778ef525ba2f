// Restores, successors and the health of a register.

import assert from 'node:assert/strict'
import { existsSync, rmSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { base64urlDecode, emptyBytes, silentLogger } from '@myelin/base'
import { systemClock as clock, systemRandom } from '@myelin/base/system'
import { decodeBudget, encodeBudget, encodeOwner, type Vertex } from '@myelin/consensus'
import { homesOf } from '@myelin/fixtures/agents/home-scene'
import { meshOf } from '@myelin/fixtures/agents/mesh-scene'
import { AgentKeys } from '@myelin/identity'
import { createAgentForTask, localControl, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'
import { DagSigner } from '../../../../packages/consensus/src/dag/signer.ts'
import { memberKeys, registerName, verifyClaim } from '../../src/claim-proof.ts'
import { claims } from '../../src/feature/index.ts'
import { signHandover } from '../../src/handover.ts'
import { mergeOpen } from '../../src/heritage.ts'

const slow = { tags: ['slow'] }

async function troubles({ features }: NodeAgent): Promise<string[]> {
  const lines = (await features.health()).filter(({ about }) => about === 'claims')
  return lines.filter(({ state }) => state !== 'ok').map(({ check, state }) => `${check} ${state}`)
}

test('a restored member stays out of its register, and is in its successor', slow, async (t) => {
  const names = ['ann', 'ben', 'cem']
  const { at, home, save, restore, stop, start, ids } = await homesOf(t, names)
  for (const name of names) await at(name).claims.start(ids)
  await at('ann').claims.take('build')
  await save('ann')
  assert.match(await restore('ann'), /register of claims/)
  await assert.rejects(at('ann').claims.start(ids), /count as a liar/)
  await assert.rejects(at('ann').claims.take('other'), /claim end/)
  assert.deepEqual(await troubles(at('ann')), ['restored warning'])
  utimesSync(join(home('ben'), 'claims.lock'), 0, 0)
  {
    await using second = await createAgentForTask({ home: home('ben'), logger: silentLogger })
    await assert.rejects(second.claims.take('other'), /another process/)
  }
  await at('ben').claims.handOver(ids)
  // A crash before the handover is written.
  await stop('ben')
  rmSync(join(home('ben'), 'claims', 'handover.json'))
  await start('ben')
  await assert.rejects(at('ben').claims.take('other'), /has ended/)
  const after = [await at('ben').claims.handOver(ids), await at('cem').claims.handOver(ids)]
  for (const name of ['ben', 'cem', 'ann']) await at(name).claims.start(ids, { after })
  await stop('ben')
  await start('ben')
  assert.equal(await at('ben').claims.take('build'), ids[0])
  await at('ben').features.end(claims)
  await assert.rejects(at('ben').claims.start(ids, { after }), /count as a liar/)
})

test('a handover stays where `claim end` has said, and the advice works', slow, async (t) => {
  const { at, ids } = await homesOf(t, ['ann', 'ben', 'cem'])
  for (const name of ['ann', 'ben', 'cem']) await at(name).claims.start(ids)
  const control = (name: string) => localControl({ agent: at(name), clock })
  const successors = [at('ben').id, at('cem').id]
  const after: string[] = []
  for (const name of ['ann', 'ben'])
    after.push((await control(name).call('claim-end', { successors })).file)
  const advice = async (name: string) =>
    `${(await at(name).features.health()).find(({ about }) => about === 'claims')?.mend}`
  const [leave, start] = [await advice('ann'), await advice('ben')]
  await at('ann').features.end(claims)
  await control('ben').call('claim-start', { members: [at('cem').id], after })
  assert.deepEqual(after.map(existsSync), [true, true])
  assert.match(leave, /myelin end claims --yes$/)
  assert.ok(start.includes(`myelin claim start ${at('cem').id} --after ${after[1]}`), start)
})

test('a member whose backup is older than its register stays out', slow, async (t) => {
  const { at, save, restore, ids } = await homesOf(t, ['ann', 'ben'])
  await save('ann')
  for (const name of ['ann', 'ben']) await at(name).claims.start(ids)
  await at('ben').claims.take('build')
  await restore('ann')
  await assert.rejects(at('ann').claims.start(ids), /may have voted.*claim end/)
})

test('a successor grants nothing again, and needs a quorum of handovers', slow, async () => {
  const simulation = new Simulation({ seed: 5 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem', 'dan', 'eve'])
  type Five = [NodeAgent, NodeAgent, NodeAgent, NodeAgent, NodeAgent]
  const [ann, ben, cem, dan, eve] = agents as Five
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, 60_000, 'the work')
  const [old, next] = [
    [ann, ben, cem, dan],
    [ann, ben, cem, eve],
  ]
  const ids = next.map(({ id }) => id)
  await done(Promise.all(old.map((one) => one.claims.start(old.map(({ id }) => id)))))
  await done(dan.claims.take('build'))
  await done(dan.claims.fund('gpu', 100))
  // The others stop as soon as it is granted, perhaps before they know.
  await done(dan.claims.spend('gpu', 60))
  const after = await done(Promise.all([ann, ben, cem].map((one) => one.claims.handOver(ids))))
  await assert.rejects(done(dan.claims.spend('gpu', 40)), { code: 'CONSENSUS_NO_QUORUM' })
  await simulation.advance(5_000)
  assert.deepEqual(await troubles(dan), ['quorum fault', 'members warning'])
  await assert.rejects(done(ann.claims.handOver([ann.id, dan.id])), /for good/)
  const [first, second, third] = after
  for (const [given, members, fault] of [
    [[first, second, second], ids, /of 3 members/],
    [[first, second, { ...third, claims: [] }], ids, /not signed/],
    [[first, second, null], ids, /malformed/],
    [after, [ann.id], /other members/],
  ] as const)
    await assert.rejects(done(eve.claims.start(members, { after: given })), fault)
  await done(Promise.all(next.map((one) => one.claims.start(ids, { after }))))
  assert.equal(await done(eve.claims.take('build')), dan.id)
  assert.equal((await done(eve.claims.spend('gpu', 41))).isSpent, false)
  assert.equal((await done(eve.claims.spend('gpu', 40))).isSpent, true)
  await done(eve.claims.release('build'))
  assert.equal(await done(eve.claims.take('build')), eve.id)
  assert.equal(verifyClaim(await eve.claims.prove('name', 'build')).ok, true)
  await simulation.advance(20_000)
  assert.deepEqual(await troubles(eve), [])
})

test('a member takes no handovers of another register than its own', slow, async () => {
  const simulation = new Simulation({ seed: 5 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'liar', 'puppet'])
  const [ann, ben, liar, puppet] = agents as [NodeAgent, NodeAgent, NodeAgent, NodeAgent]
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, 60_000, 'the work')
  const ids = [ann.id, ben.id]
  await done(Promise.all([ann, ben].map((one) => one.claims.start(ids))))
  await done(Promise.all([liar, puppet].map((one) => one.claims.start([liar.id, puppet.id]))))
  await done(ann.claims.take('build'))
  const end = (some: NodeAgent[]) => done(Promise.all(some.map((one) => one.claims.handOver(ids))))
  const [own, foreign] = [await end([ann, ben]), await end([liar, puppet])]
  await assert.rejects(done(ben.claims.start(ids, { after: foreign })), /another register/)
  await done(Promise.all([ann, ben].map((one) => one.claims.start(ids, { after: own }))))
  assert.equal(await done(ben.claims.take('build')), ann.id)
})

test('of rival claims that may have been granted, none is granted again', slow, () => {
  const rival = (key: string, author: string, value: Uint8Array) =>
    ({ key, author, value }) as Vertex
  const names = ['ann', 'ben'].map((one) => rival('name/build', one, encodeOwner(one)))
  assert.equal(mergeOpen(names).author, 'disputed')
  const budgets = [
    { total: 100, spent: 70 },
    { total: 80, spent: 10 },
  ].map((one) => rival('budget/gpu', 'ann', encodeBudget({ ...one, owner: 'ann', note: '' })))
  const merged = decodeBudget(base64urlDecode(mergeOpen(budgets).value) ?? emptyBytes)
  assert.deepEqual([merged?.total, merged?.spent], [80, 70])
})

test('a liar with two handovers gives no name two owners', slow, async () => {
  const simulation = new Simulation({ seed: 5 })
  const agents = await meshOf(simulation, ['ann', 'ben', 'cem', 'dan'])
  const [ann, ben, cem, dan] = agents as [NodeAgent, NodeAgent, NodeAgent, NodeAgent]
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, 60_000, 'the work')
  const ids = agents.map(({ id }) => id).sort()
  // The register before had other members. Two of them had an undecided claim that only the liar knows.
  const old = [0, 1, 2, 3].map(() => AgentKeys.generate(systemRandom))
  const [liar, one, other] = old as [AgentKeys, AgentKeys, AgentKeys]
  const members = old.map(({ agent }) => agent).sort()
  const signOf = (keys: AgentKeys) => (bytes: Uint8Array) => keys.sign(bytes)
  const claimOf = (keys: AgentKeys) => {
    const signer = { id: keys.agent, name: registerName(members), members }
    const place = { key: 'name/build', version: 1, sequence: 1, parents: [] }
    const signing = new DagSigner({ ...signer, keys: { ...memberKeys, sign: signOf(keys) } })
    const vertex = signing.vertex({ ...place, value: encodeOwner(keys.agent) })
    return { kind: 'vertex', vertex } as const
  }
  const head = { members, isPostQuantum: false, lineage: '', inherited: [], successors: ids }
  const favouring = (owner: AgentKeys) => ({
    after: [liar, one, other].map((keys) =>
      signHandover(
        { ...head, by: keys.agent },
        keys === liar ? [claimOf(owner)] : [],
        signOf(keys),
      ),
    ),
  })
  await done(ann.claims.start(ids, favouring(one)))
  for (const agent of [ben, cem]) await done(agent.claims.start(ids, favouring(other)))
  for (const { claims } of [ann, ben]) {
    await assert.rejects(done(claims.take('build')), /same handovers/)
    await assert.rejects(done(claims.list()), /same handovers/)
  }
  await simulation.advance(20_000)
  for (const agent of [ann, ben]) assert.ok((await troubles(agent)).includes('successor fault'))

  await done(dan.claims.start(ids, favouring(other)))
  for (const { claims } of [ben, cem, dan])
    assert.equal(await done(claims.take('build')), other.agent)
  await assert.rejects(done(ann.claims.take('build')), /same handovers/)
  await simulation.advance(20_000)
  assert.ok((await troubles(ann)).includes('successor fault'))
  assert.ok(!(await troubles(ben)).includes('successor fault'))

  // The advice brings the member back.
  const after = await done(Promise.all([ben, cem, dan].map(({ claims }) => claims.handOver(ids))))
  await done(ann.features.end(claims))
  await done(Promise.all(agents.map(({ claims }) => claims.start(ids, { after }))))
  assert.equal(await done(ann.claims.take('build')), other.agent)
})
