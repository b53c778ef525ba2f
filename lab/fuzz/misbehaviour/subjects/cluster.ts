// A cluster of four that tolerates lies, and a register of claims. The insider is a member of both, and
// has its own replica sign any command.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { PbftReplica } from '@myelin/consensus'
import { encodeMsgpack } from '@myelin/wire'
import { lineageOfName, withLineage } from '../../../../features/cluster/src/cluster-lineage.ts'
import { encodeHead } from '../../../../features/cluster/src/identity-frames.ts'
import { encodeRoll } from '../../../../features/cluster/src/roll-frames.ts'
import { around } from '../around.ts'
import { sendBytes } from '../messages.ts'
import type { Scene } from '../scene.ts'
import { answerMs, checkMs, inTheEnd, type OpenSubject, some } from '../subject.ts'

type Propose = (command: Uint8Array) => Promise<unknown>

const commandsMax = 64

export const openCluster: OpenSubject = async (scene) => {
  const { ann, ben, insider } = scene.cast
  const { random, twister, wiretap } = scene
  const { commands, propose } = tapCommands(scene)
  const members = [scene.agent, ann, ben, insider]
  const ids = members.map(({ id }) => id)
  scene.preparations.push((agent) => agent.cluster.judge('deploy', () => false))
  for (const { cluster } of [scene.agent, ann, ben]) cluster.judge('deploy', () => false)
  await Promise.all(members.map(({ cluster }) => cluster.start(ids, { tolerates: 'lies' })))
  await Promise.all(members.map(({ claims }) => claims.start(ids)))
  await scene.agent.claims.take('captain')
  twister.words.push('captain', 'release', 'deploy')
  const lock = await ann.cluster.lock('release', { ttlMs: 3_600_000 })
  await (await insider.cluster.lock('own'))[Symbol.asyncDispose]()
  await insider.cluster.put('own', some)
  await insider.cluster.delete('own')
  const checkGrants = await openGrants(scene)
  await ben.cluster.propose('deploy', some)
  void insider.cluster
    .propose('deploy', some, { level: 'gossip', timeoutMs: answerMs })
    .catch(() => {})
  let underway = 0
  const limited = async (send: () => Promise<unknown>) => {
    if (underway >= 8) return
    underway += 1
    await send().catch(() => {})
    underway -= 1
  }
  const lie = () => {
    const command = random.pick(random.chance(0.5) ? commands.slice(-8) : commands)
    return random.chance(0.2) ? command : twister.bytes(command)
  }
  const claim = () => {
    const name = twister.text()
    const options = { signal: AbortSignal.timeout(answerMs) }
    return random.pick([
      () => insider.claims.take(name, options),
      () => insider.claims.release(name, options),
      () => insider.claims.fund(name, twister.number(), options),
      () => insider.claims.spend(name, twister.number(), options),
    ])()
  }
  // Forged votes count only if they are faster than the true ones.
  scene.opened.use(
    insider.cluster.watch((event) => {
      if (!wiretap.isLying || event.kind !== 'decision' || event.decision.topic !== 'slow') return
      if (Object.keys(event.decision.votes).length > 0) return
      const vote = { op: 'vote', id: event.id, isFor: true, nowMs: 0 }
      for (const by of ids) void propose(encodeMsgpack({ ...vote, by })).catch(() => {})
    }),
  )
  return {
    generators: [
      { target: 'message cluster-frame', weight: 10, send: () => limited(() => propose(lie())) },
      {
        target: 'message cluster-frame roll',
        weight: 5,
        send: (liar) => sendBytes(scene, liar, { type: 'cluster-frame', bytes: rollLie(scene) }),
      },
      { target: 'message cluster-claim', weight: 2, send: () => limited(claim) },
    ],
    work: () => limited(() => ben.cluster.propose('slow', some, { timeoutMs: answerMs })),
    check: async () => {
      const { cluster, claims } = scene.agent
      await inTheEnd('the cluster', () => cluster.put('works', some))
      for (const { votes } of (await cluster.decisions()).values())
        for (const [voter, isFor] of Object.entries(votes))
          assert.ok(!isFor || voter === insider.id, 'a vote was forged')
      const taken = await cluster
        .lock('release', { signal: AbortSignal.timeout(100) })
        .catch(() => {})
      assert.ok(taken === undefined && !lock.signal.aborted, 'a lock was taken from its owner')
      await checkGrants()
      const signal = AbortSignal.timeout(checkMs)
      const ended = await Promise.race([
        cluster.propose('open', some, { timeoutMs: 50 }),
        once(signal, 'abort'),
      ])
      assert.ok('outcome' in ended, 'the time of the cluster stands still')
      const { members, isRemoved, supersededBy } = await cluster.status()
      assert.deepEqual(new Set(members.voters), new Set(ids))
      assert.ok(!isRemoved && supersededBy === undefined, 'a liar has ended the membership')
      assert.equal(await inTheEnd('a claim', () => claims.take('captain')), scene.agent.id)
    },
  }
}

/** Gives a friend and the insider a list each, by commands of every kind. Returns the check of the friend's. */
async function openGrants(scene: Scene): Promise<() => Promise<void>> {
  const { ann, insider } = scene.cast
  const agent = insider.id
  for (const { cluster, name, id } of [insider, ann]) {
    await cluster.changeGrants(name, { action: 'create' })
    await cluster.changeGrants(name, { action: 'grant', agent, capabilities: 3 })
    await cluster.changeGrants(name, { action: 'withdraw', agent, capabilities: 2 })
    await cluster.changeGrants(name, { action: 'hand-over', agent: id })
  }
  return async () => {
    const forged = { action: 'grant', agent, capabilities: 4 } as const
    await Promise.race([
      insider.cluster.changeGrants(ann.name, forged).catch(() => {}),
      once(AbortSignal.timeout(answerMs), 'abort'),
    ])
    const { owner, grants } = await inTheEnd('grants', () => scene.agent.cluster.grants(ann.name))
    assert.deepEqual([owner, grants], [ann.id, [{ agent, capabilities: 1 }]], 'a grant was forged')
  }
}

/** Says that the agent was removed or its cluster recovered, asks for its standing, or names another cluster. */
function rollLie({ random, twister, wiretap }: Scene): Uint8Array {
  const count = () => random.pick([0, 1, random.between(2, 5000), 2 ** 32, 2 ** 53 - 1])
  const named = lineageOfName(random.pick(twister.words))
  const frame = random.pick([
    () => withLineage(named, random.pick(wiretap.samples('cluster-frame'))),
    () => {
      const [origin, identity] = [random.pick([undefined, named]), random.pick([undefined, named])]
      const head = encodeHead({ origin, identity, isWitness: random.chance(0.5) })
      return Uint8Array.from([...head, ...random.pick([[], ...wiretap.samples('cluster-frame')])])
    },
    () => {
      const lineage = random.pick(['', named, twister.text().toWellFormed()])
      return encodeRoll({ kind: 'question', lineage, committed: count() })
    },
    () =>
      encodeRoll({
        kind: 'answer',
        standing: random.pick(['stranger', 'member', 'removed', 'superseded'] as const),
        isLed: random.chance(0.5),
        isHeir: random.chance(0.5),
        committed: count(),
        last: { term: count(), index: count() },
        absent: random.pick([[], twister.ids, [twister.text().toWellFormed()]]),
      }),
  ])()
  return random.chance(0.3) ? twister.bytes(frame) : frame
}

/** Collects the commands of all members. `propose` sends one in the name of the insider. */
function tapCommands({ cast, opened }: Scene): { commands: Uint8Array[]; propose: Propose } {
  const commands: Uint8Array[] = []
  let own: Propose | undefined
  const opening = around(PbftReplica, 'open', async (_, [parts], open) => {
    const replica = await open(parts)
    if (parts.id === cast.insider.id) own = replica.propose.bind(replica)
    around(replica, 'propose', (_, given, propose) => {
      if (commands.push(given[0]) > commandsMax) commands.splice(commandsMax / 2, 1)
      return propose(...given)
    })
    return replica
  })
  opened.use(opening)
  return { commands, propose: (command) => (own as Propose)(command) }
}
