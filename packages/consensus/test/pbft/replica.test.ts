import assert from 'node:assert/strict'
import { generateKeyPairSync, hash, type KeyObject, sign, verify } from 'node:crypto'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { eventually, patientMs, verifies } from '@myelin/testkit'
import {
  CoordinationStore,
  decodeResult,
  type Evidence,
  encodeCommand,
  memoryStorage,
  type PbftKeys,
  type PbftMessage,
  PbftReplica,
  PbftSigner,
  type ReplicaStorage,
  type StateMachine,
} from '../../src/index.ts'

const members = ['a', 'b', 'c', 'd']

/** Replicas with real signatures, in one process. */
class Cluster implements AsyncDisposable {
  readonly replicas = new Map<string, PbftReplica>()
  readonly stores = new Map<string, CoordinationStore>()
  readonly evidence: Evidence[] = []
  timeoutMs = 20_000
  /** Members whose store has the first version. */
  readonly outdated = new Set<string>()
  readonly #storages = new Map<string, ReplicaStorage>()
  readonly #keys = new Map(members.map((id) => [id, generateKeyPairSync('ed25519')]))
  /** What a member sends in place of a message. */
  change: (from: string, to: string, message: PbftMessage) => PbftMessage = (_from, _to, one) => one

  keysOf(id: string): PbftKeys {
    const keyOf = (node: string, part: 'publicKey' | 'privateKey') =>
      this.#keys.get(node)?.[part] as KeyObject
    return {
      sign: (bytes) => new Uint8Array(sign(null, bytes, keyOf(id, 'privateKey'))),
      verify: (node, bytes, signature) =>
        members.includes(node) && verify(null, bytes, keyOf(node, 'publicKey'), signature),
      hash: (bytes) => new Uint8Array(hash('sha256', bytes, 'buffer')),
    }
  }

  async start(id: string): Promise<PbftReplica> {
    const storage = this.#storages.get(id) ?? memoryStorage()
    this.#storages.set(id, storage)
    const store = new CoordinationStore()
    this.stores.set(id, store)
    const replica = await PbftReplica.open({
      id,
      cluster: 'test',
      members,
      keys: this.keysOf(id),
      storage,
      machine: this.outdated.has(id) ? firstVersionOf(store) : store,
      transport: {
        send: (to, message) =>
          void setImmediate(() => this.replicas.get(to)?.receive(id, this.change(id, to, message))),
      },
      clock: systemClock,
      logger: silentLogger,
      options: { tickMs: 5, timeoutMs: this.timeoutMs, checkpointEvery: 8, window: 16 },
      accuse: (evidence) => void this.evidence.push(evidence),
    })
    this.replicas.set(id, replica)
    return replica
  }

  async stop(id: string): Promise<void> {
    const replica = this.replicas.get(id)
    this.replicas.delete(id)
    await replica?.[Symbol.asyncDispose]()
  }

  async put(id: string, key: string, value: number) {
    const replica = this.replicas.get(id) as PbftReplica
    const command = { op: 'put', key, value: Uint8Array.of(value), nowMs: 1 } as const
    return decodeResult(await replica.propose(encodeCommand(command)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of [...this.replicas.keys()]) await this.stop(id)
  }
}

function firstVersionOf(store: CoordinationStore): StateMachine {
  return {
    apply: (command, index) => store.apply(command, index),
    snapshot: () => store.snapshot(),
    restore: (snapshot) => store.restore(snapshot),
  }
}

test('two versions agree until three of four members have the later one, which then holds', {
  tags: ['slow'],
}, async () => {
  await using cluster = new Cluster()
  cluster.outdated.add('c').add('d')
  for (const id of members) await cluster.start(id)
  for (let i = 0; i < 24; i += 1) await cluster.put(members[i % 4] as string, 'key', i)
  const replica = cluster.replicas.get('a') as PbftReplica
  assert.deepEqual([replica.status.version, replica.status.stable > 0], [1, true])
  // The later version helps to order no forged command meanwhile.
  const forged = encodeCommand({ op: 'lock', key: 'k', owner: 'b 1', ttlMs: 9, nowMs: 1 })
  const signer = new PbftSigner({ id: 'd', cluster: 'test', members, keys: cluster.keysOf('d') })
  const request = signer.request(2 ** 40, forged)
  assert.equal(replica.receive('d', { kind: 'request', request }), 'pbft_command_refused')
  await cluster.stop('c')
  cluster.outdated.delete('c')
  await cluster.start('c')
  await eventually(() => replica.status.version === 5)
  await cluster.put('a', 'key', 0)
  assert.equal(cluster.stores.get('a')?.checksAuthors, true)
})

test('three members agree although their primary tells them different things', async () => {
  verifies('R042', 'R093')
  await using cluster = new Cluster()
  for (const id of members) await cluster.start(id)
  const liar = new PbftSigner({ id: 'a', cluster: 'test', members, keys: cluster.keysOf('a') })
  cluster.change = (from, to, message) => {
    if (from !== 'a' || to !== 'd' || message.kind !== 'propose') return message
    const { view, sequence } = message
    const digest = liar.digestOf([])
    const { signature } = liar.vote({ kind: 'prepare', view, sequence, digest })
    return { ...message, batch: [], signature }
  }
  const results = await Promise.all(['b', 'c', 'd'].map((id, i) => cluster.put(id, id, i)))
  assert.ok(results.every(({ isDone }) => isDone))
  for (const id of ['b', 'c', 'd']) await cluster.replicas.get(id)?.read()
  const [b, c, d] = ['b', 'c', 'd'].map((id) => cluster.stores.get(id)?.snapshot())
  assert.deepEqual(c, b)
  assert.deepEqual(d, b)
  // All who know the key of the liar can check the proof.
  const [proof] = cluster.evidence
  const judge = new PbftSigner({ id: 'd', cluster: 'test', members, keys: cluster.keysOf('d') })
  assert.equal(proof?.first.node, 'a')
  assert.ok(judge.isEvidence(proof))
})

test('a member that was away takes the state from the others, and one that restarts its own', async () => {
  verifies('R094')
  await using cluster = new Cluster()
  for (const id of ['a', 'b', 'c']) await cluster.start(id)
  for (let i = 0; i < 40; i += 1) await cluster.put('a', `key-${i}`, i)
  const late = await cluster.start('d')
  await late.read()
  assert.deepEqual(cluster.stores.get('d')?.snapshot(), cluster.stores.get('a')?.snapshot())
  assert.ok(late.status.stable >= 32)
  await cluster.stop('b')
  assert.equal(cluster.stores.get('d')?.get('key-39')?.value[0], 39)
  await cluster.put('d', 'last', 7)
  const again = await cluster.start('b')
  assert.ok(again.status.executed >= 32, 'it begins with its own checkpoint')
  await again.read()
  assert.equal(cluster.stores.get('b')?.get('last')?.value[0], 7)
})

test('a member that alone asks for a change hears how many have to', {
  tags: ['slow'],
}, async () => {
  await using cluster = new Cluster()
  cluster.timeoutMs = patientMs(3_000)
  for (const id of members) await cluster.start(id)
  const replica = cluster.replicas.get('a') as PbftReplica
  await assert.rejects(replica.changeMembers([...members, 'e']), {
    code: 'CONSENSUS_NO_QUORUM',
    message: /^2 members have to ask for this, and 1 did/,
  })
  assert.deepEqual(replica.status.members, members)
})

test('with too few members, a proposal fails and says so', async () => {
  await using cluster = new Cluster()
  for (const id of ['a', 'b']) await cluster.start(id)
  const signal = AbortSignal.timeout(200)
  const replica = cluster.replicas.get('a') as PbftReplica
  await assert.rejects(replica.propose(Uint8Array.of(1), { signal }), { name: 'TimeoutError' })
  const huge = new Uint8Array(2 ** 20 + 1)
  await assert.rejects(replica.propose(huge), { code: 'CONSENSUS_TOO_LARGE' })
})

test('values that are stored in one turn share a request, and each has its own revision', async () => {
  await using cluster = new Cluster()
  for (const id of members) await cluster.start(id)
  const requests = new Set<number>()
  cluster.change = (from, _to, message) => {
    // An empty request shows the version of its member.
    if (from === 'b' && message.kind === 'request' && message.request.command.length > 0)
      requests.add(message.request.number)
    return message
  }
  const results = await Promise.all(Array.from({ length: 20 }, (_, i) => cluster.put('b', 'x', i)))
  assert.equal(requests.size, 1)
  assert.equal(new Set(results.map(({ revision }) => revision)).size, 20)
  const { revision = 0, value } = cluster.stores.get('b')?.get('x') ?? {}
  assert.deepEqual(value, Uint8Array.of(19))
  assert.equal(revision, Math.max(...results.map((one) => one.revision)))
})
