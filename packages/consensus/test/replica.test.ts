import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { eventually, patientMs } from '@myelin/testkit'
import {
  lostReplica,
  memoryStorage,
  Replica,
  type ReplicaStorage,
  type StateMachine,
} from '../src/index.ts'

/** Adds up the numbers that it gets. */
function adder(): StateMachine & { sum: number } {
  return {
    sum: 0,
    apply(command) {
      this.sum += command[0] ?? 0
      return Uint8Array.of(this.sum)
    },
    snapshot() {
      return Uint8Array.of(this.sum)
    },
    restore(snapshot) {
      this.sum = snapshot[0] ?? 0
    },
  }
}

class Cluster implements AsyncDisposable {
  readonly replicas = new Map<string, Replica>()
  readonly machines = new Map<string, ReturnType<typeof adder>>()
  readonly storages = new Map<string, ReplicaStorage>()

  async start(id: string, members = ['a', 'b', 'c']): Promise<void> {
    const machine = adder()
    const storage = this.storages.get(id) ?? memoryStorage()
    this.storages.set(id, storage)
    this.machines.set(id, machine)
    const replica = await Replica.open({
      id,
      members,
      storage,
      machine,
      transport: {
        send: (message, snapshot) =>
          setImmediate(() => this.replicas.get(message.to)?.receive(message, snapshot)),
      },
      clock: systemClock,
      random: systemRandom,
      logger: silentLogger,
      options: { tickMs: 5, timeoutMs: patientMs(5000) },
    })
    this.replicas.set(id, replica)
  }

  async stop(id: string): Promise<void> {
    const replica = this.replicas.get(id)
    this.replicas.delete(id)
    await replica?.[Symbol.asyncDispose]()
  }

  get leader(): string | undefined {
    return [...this.replicas].find(([, { status }]) => status.role === 'leader')?.[0]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of [...this.replicas.keys()]) await this.stop(id)
  }
}

test('commands go on while a leader falls out, and each has its effect once', async () => {
  await using cluster = new Cluster()
  for (const id of ['a', 'b', 'c']) await cluster.start(id)
  const propose = (id: string, number: number) =>
    (cluster.replicas.get(id) as Replica).propose(Uint8Array.of(number))
  assert.deepEqual(await propose('a', 1), Uint8Array.of(1))
  assert.deepEqual(await propose('b', 2), Uint8Array.of(3))
  const leader = cluster.leader as string
  const others = ['a', 'b', 'c'].filter((id) => id !== leader) as [string, string]
  const late = propose(others[0], 4)
  await cluster.stop(leader)
  assert.deepEqual(await late, Uint8Array.of(7))
  assert.deepEqual(await propose(others[1], 8), Uint8Array.of(15))
  await cluster.start(leader)
  await (cluster.replicas.get(leader) as Replica).read()
  assert.equal(cluster.machines.get(leader)?.sum, 15)
})

test('a replica that has lost its log gets it again, and counts only then', {
  tags: ['slow'],
}, async () => {
  await using cluster = new Cluster()
  for (const id of ['a', 'b', 'c']) await cluster.start(id)
  const replicaOf = (id: string) => cluster.replicas.get(id) as Replica
  await replicaOf('a').propose(Uint8Array.of(1))
  await cluster.stop('b')
  await cluster.stop('c')
  const storage = memoryStorage()
  await storage.save(lostReplica())
  cluster.storages.set('c', storage)
  await cluster.start('c')
  // With it, two of three are there, and yet no majority knows what was decided.
  await assert.rejects(replicaOf('a').propose(Uint8Array.of(2)), { code: 'CONSENSUS_NO_QUORUM' })
  assert.equal(replicaOf('c').status.isRecovering, true)
  await cluster.start('b')
  await eventually(() => !replicaOf('c').status.isRecovering)
  await cluster.stop('b')
  await replicaOf('a').propose(Uint8Array.of(4))
  await replicaOf('c').read()
  assert.equal(cluster.machines.get('c')?.sum, cluster.machines.get('a')?.sum)
})

test('a minority decides nothing, and says so', { tags: ['slow'] }, async () => {
  await using cluster = new Cluster()
  await cluster.start('a')
  const alone = cluster.replicas.get('a') as Replica
  await assert.rejects(alone.propose(Uint8Array.of(1)), { code: 'CONSENSUS_NO_QUORUM' })
})

test('a member is added with everything, and one is removed', async () => {
  await using cluster = new Cluster()
  for (const id of ['a', 'b', 'c']) await cluster.start(id)
  const a = cluster.replicas.get('a') as Replica
  for (let i = 0; i < 5; i += 1) await a.propose(Uint8Array.of(1))
  await cluster.start('d', [])
  const changes = [
    { kind: 'voter', node: 'd' },
    { kind: 'remove', node: 'c' },
  ] as const
  assert.deepEqual((await a.changeMembers(changes)).voters, ['a', 'b', 'd'])
  const d = cluster.replicas.get('d') as Replica
  await d.read()
  assert.equal(cluster.machines.get('d')?.sum, 5)
  assert.deepEqual(d.status.members, a.status.members)
  // The new member counts: the cluster goes on with it and one other.
  await cluster.stop('b')
  assert.deepEqual(await a.propose(Uint8Array.of(1)), Uint8Array.of(6))
})

test('a follower confirms nothing that its disk does not have yet', async () => {
  const storage = memoryStorage()
  const { promise: disk, resolve: diskIsDone } = Promise.withResolvers<void>()
  let isSlow = false
  const sent: string[] = []
  await using follower = await Replica.open({
    id: 'a',
    members: ['a', 'b', 'c'],
    storage: {
      ...storage,
      save: async (saving) => {
        if (isSlow) await disk
        await storage.save(saving)
      },
    },
    machine: adder(),
    transport: { send: ({ kind }) => void sent.push(kind) },
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
    options: { tickMs: 10_000 },
  })
  const turn = () => new Promise((done) => setTimeout(done, 10))
  const before = { term: 1, index: 1 }
  const envelope = { from: 'b', to: 'a', term: 2 } as const
  follower.receive({ ...envelope, kind: 'heartbeat', commit: 1 }, undefined)
  await turn()
  isSlow = true
  const entries = [{ term: 2, index: 2, content: { kind: 'empty' } }] as const
  const append = { ...envelope, kind: 'append', before, entries, commit: 1 } as const
  follower.receive(append, undefined)
  await turn()
  // The leader asks again. Nothing is new in that, and yet nothing is on the disk.
  follower.receive(append, undefined)
  await turn()
  assert.deepEqual(sent, ['heartbeat-answer'])
  diskIsDone()
  await turn()
  assert.deepEqual(sent, ['heartbeat-answer', 'append-answer', 'append-answer'])
})

test('what was asked without a leader goes to the next one at once', async () => {
  const sent: string[] = []
  await using follower = await Replica.open({
    id: 'a',
    members: ['a', 'b', 'c'],
    storage: memoryStorage(),
    machine: adder(),
    transport: { send: ({ kind, to }) => void sent.push(`${kind} ${to}`) },
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
    // No tick comes that could repeat it.
    options: { tickMs: 100_000 },
  })
  const turn = () => new Promise((done) => setTimeout(done, 10))
  const asked = [follower.read(), follower.propose(Uint8Array.of(1))].map((one) =>
    one.catch(() => {}),
  )
  await turn()
  assert.deepEqual(sent, [])
  const heartbeat = { kind: 'heartbeat', to: 'a', commit: 1 } as const
  follower.receive({ ...heartbeat, from: 'b', term: 2 }, undefined)
  await turn()
  assert.deepEqual(sent.splice(0).sort(), ['heartbeat-answer b', 'propose b', 'read b'])
  // The one before may have lost it.
  follower.receive({ ...heartbeat, from: 'c', term: 3 }, undefined)
  await turn()
  assert.deepEqual(sent.sort(), ['heartbeat-answer c', 'propose c', 'read c'])
  await follower[Symbol.asyncDispose]()
  await Promise.all(asked)
})
