// Agents in a cluster with a member or peer that writes its own frames, in simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import {
  CoordinationStore,
  decodeMessage,
  encodeCommand,
  encodeMessage,
  type Message,
  membershipOf,
  memoryStorage,
  Replica,
  type StoreCommand,
} from '@myelin/consensus'
import { meshOf } from '@myelin/fixtures/agents/mesh-scene'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'
import { ClusterFrames } from '../../src/cluster-frames.ts'
import { readHead } from '../../src/identity-frames.ts'
import { bareAnswer, encodeRoll } from '../../src/roll-frames.ts'

const slow = { tags: ['slow'] }
const value = Uint8Array.of(1)

async function scene(names: readonly string[]) {
  const simulation = new Simulation({ seed: 5 })
  const agents = (await meshOf(simulation, names)) as [NodeAgent, NodeAgent, NodeAgent, NodeAgent]
  const done = <Value>(work: Promise<Value>) => simulation.complete(work, 60_000, 'the work')
  const framesOf = (agent: NodeAgent) => new ClusterFrames({ agent, logger: silentLogger })
  return { simulation, agents, ids: agents.map(({ id }) => id), done, framesOf }
}

test(
  'an abandoned lock ends in a cluster that tolerates lies, whose others are idle',
  slow,
  async () => {
    const { simulation, agents, ids, done } = await scene(['ann', 'ben', 'cem', 'dan'])
    const [ann, ben] = agents
    await done(Promise.all(agents.map(({ cluster }) => cluster.start(ids, { tolerates: 'lies' }))))
    await simulation.advance(20_000)
    const first = await done(ben.cluster.lock('printer', { ttlMs: 2_000 }))
    assert.equal((await ben.cluster.status()).checksAuthors, true)
    let wasAborted: boolean | undefined
    const waiting = ann.cluster.lock('printer').then(() => {
      wasAborted = first.signal.aborted
    })
    await simulation.advance(6_000)
    assert.deepEqual([wasAborted, first.signal.aborted], [undefined, false])
    for (const other of ['ann', 'cem', 'dan']) simulation.network.partition('ben', other)
    await done(waiting)
    assert.equal(wasAborted, true)
    const { outcome } = await done(ann.cluster.propose('unjudged', value, { timeoutMs: 1_000 }))
    assert.equal(outcome, 'rejected')
  },
)

test('the leader of Raft takes no name, time or voters from a command', slow, async () => {
  const { simulation, agents, ids, done, framesOf } = await scene(['ann', 'ben', 'cem'])
  const [ann, ben, cem] = agents
  await done(Promise.all([ann, ben].map(({ cluster }) => cluster.start(ids))))
  const lock = await done(ann.cluster.lock('printer', { ttlMs: 3_000 }))
  const frames = framesOf(cem)
  let count = 0
  const send = (data: Uint8Array) => {
    const contents = [{ kind: 'data', data }] as const
    for (const { id: to } of [ann, ben])
      frames.send(to, encodeMessage({ kind: 'propose', from: cem.id, to, term: 0, contents }))
  }
  const lie = (command: StoreCommand) =>
    send(Uint8Array.of(...new Uint8Array(16).fill(++count), ...encodeCommand(command)))
  const proposal = { id: 'x', by: cem.id, topic: 't', value, voters: [cem.id], ttlMs: 9_000 }
  lie({ op: 'propose', ...proposal, nowMs: 1e300 })
  for (const by of ids) lie({ op: 'vote', id: 'x', by, isFor: true, nowMs: 2 ** 50 })
  send(Uint8Array.of(1))
  send(Uint8Array.of(...new Uint8Array(16), 0xc0))
  await simulation.advance(4_000)
  const { voters, votes, outcome } = (await ann.cluster.decisions()).get('x') ?? {}
  assert.deepEqual([voters, votes, outcome], [ids.toSorted(), { [cem.id]: true }, 'open'])
  assert.equal(lock.signal.aborted, false)
})

test('a Raft cluster whose time is 1e300 ends an abandoned lock', slow, async () => {
  const { simulation, agents, done, framesOf } = await scene(['ann', 'ben'])
  const [ann, ben] = agents
  // Ann has a bare store, which believes every time as the first version did.
  const frames = framesOf(ann)
  const { clock, random } = simulation.host('ann').ports
  const replica = await Replica.open({
    id: ann.id,
    members: [ann.id],
    clock,
    random,
    logger: silentLogger,
    storage: memoryStorage(),
    machine: new CoordinationStore(),
    transport: { send: (message, data) => frames.send(message.to, encodeMessage(message), data) },
  })
  using _frames = frames.listen({
    isMember: () => true,
    take: (_from, bytes, snapshot) => {
      const decoded = decodeMessage(readHead(bytes)[1])
      return void (decoded.ok && replica.receive(decoded.value, snapshot))
    },
  })
  const lock = { op: 'lock', key: 'printer', owner: 'gone', ttlMs: 1_000, nowMs: 1e300 } as const
  await done(replica.propose(encodeCommand(lock)))
  await done(ben.cluster.start([], { from: [ann.id] }))
  await done(replica.changeMembers([{ kind: 'voter', node: ben.id }]))
  await simulation.advance(1_000)
  replica.transfer(ben.id)
  assert.equal((await done(ben.cluster.lock('printer'))).signal.aborted, false)
})

test('an agent that waits is added only by a member that it has named', slow, async () => {
  const { simulation, agents, done } = await scene(['ann', 'ben', 'cem'])
  const [ann, ben, cem] = agents
  await done(ben.cluster.start([], { from: [ann.id] }))
  const add = async ({ id, cluster }: typeof ann) => {
    await cluster.start([id])
    await cluster.change([{ kind: 'learner', node: ben.id }])
  }
  const refused = assert.rejects(add(cem), /not added.*--from/)
  await simulation.advance(20_000)
  assert.deepEqual((await ben.cluster.status()).members.voters, [])
  await done(refused)
  await done(add(ann))
  assert.deepEqual((await ben.cluster.status()).members.voters, [ann.id])
})

test('a stream of a peer that is no member is stopped before it has ended', slow, async () => {
  const { agents, done, framesOf } = await scene(['ann', 'ben'])
  const [ann, ben] = agents
  await done(ann.cluster.start([ann.id]))
  framesOf(ben)
  const stream = await done(ben.stream(ann.id, 'cluster-frame'))
  stream.write(value)
  await done(stream.closed().catch(() => {}))
})

test('a malformed snapshot or an extreme term leaves a member as it was', slow, async () => {
  const { simulation, agents, ids, done, framesOf } = await scene(['ann', 'ben', 'cem'])
  const [ann, ben, cem] = agents
  await done(Promise.all([ann, ben].map(({ cluster }) => cluster.start(ids))))
  await done(ann.cluster.put('kept', value))
  const frames = framesOf(cem)
  const envelope = { from: cem.id, to: ann.id }
  const snapshot = { term: 9, index: 99, members: membershipOf(ids) }
  const garbage: Message = { kind: 'snapshot', ...envelope, term: 9, snapshot }
  frames.send(ann.id, encodeMessage(garbage), new Uint8Array(9))
  frames.send(
    ann.id,
    encodeMessage({ kind: 'heartbeat', ...envelope, term: 2 ** 53 - 1, commit: 0 }),
  )
  await simulation.advance(5_000)
  assert.deepEqual((await done(ann.cluster.get('kept')))?.value, value)
})

test('a proposal by gossip does not get the vote on one of the cluster', slow, async () => {
  const { simulation, agents, done } = await scene(['ann', 'ben', 'cem'])
  const [ann, ben, cem] = agents
  await done(Promise.all([ann, ben].map(({ cluster }) => cluster.start([ann.id, ben.id]))))
  void ann.cluster.propose('deploy', value, { timeoutMs: 30_000 })
  await simulation.advance(5_000)
  const [id = ''] = (await ben.cluster.decisions()).keys()
  const judged = Promise.withResolvers<boolean>()
  ben.cluster.judge('harmless', () => judged.promise)
  await done(cem.send(ben.id, 'cluster-proposal', { id, topic: 'harmless', value, forMs: 1_000 }))
  await simulation.advance(500)
  assert.equal((await ben.cluster.decisions()).get(id)?.topic, 'deploy')
  await simulation.advance(1_000)
  await ben.cluster.decisions()
  judged.resolve(true)
  await simulation.advance(1_000)
  assert.deepEqual((await ann.cluster.decisions()).get(id)?.votes, {})
})

test(
  'a follower of Raft cannot tell those with a leader that they were removed',
  slow,
  async () => {
    const { simulation, agents, ids, done, framesOf } = await scene(['ann', 'ben', 'cem'])
    await done(Promise.all(agents.map(({ cluster }) => cluster.start(ids))))
    await done(agents[0].cluster.put('key', value))
    await simulation.advance(3_000)
    const { leader } = await agents[0].cluster.status()
    const liar = agents.find(({ id }) => id !== leader) as NodeAgent
    const honest = agents.filter((one) => one !== liar)
    for (const { id } of honest) framesOf(liar).send(id, encodeRoll(bareAnswer('removed')))
    await simulation.advance(1_000)
    for (const { cluster } of honest) assert.equal((await cluster.status()).isRemoved, false)
  },
)
