import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Store, silentLogger, utf8Decode, utf8Encode } from '@myelin/base'
import { memoryStore, systemClock } from '@myelin/base/system'
import {
  defaultPlan,
  firstNetwork,
  PrivacyLedger,
  privacyUse,
  runSwarmCoordinator,
  type SwarmCoordinatorOptions,
  type SwarmPlan,
  saveCheckpoint,
  type TrainingCluster,
  testDigits,
} from '@myelin/learning'
import { accountPath, SwarmBudget } from '../../src/digits/swarm-budget.ts'
import { ScriptedWorkers } from '../scripted-workers.ts'

const size = { workers: 1, rounds: 3, examples: 20, epochs: 1, testExamples: 2, shape: [784, 10] }
const hiding = { clip: 1, noise: 8, delta: 1e-5, epsilon: 100 }
const roomy = { ...defaultPlan, ...size, privacy: hiding }
const measured = testDigits(roomy)
const slow = { tags: ['slow'] }

function epsilonOf(rounds: number, plan: typeof roomy = roomy): number {
  const ledger = new PrivacyLedger(hiding)
  ledger.charge(privacyUse(plan, rounds))
  return ledger.spent
}

/** A plan whose budget lasts for so many rounds. */
function planFor(rounds: number) {
  return { ...roomy, privacy: { ...hiding, epsilon: 1.001 * epsilonOf(rounds) } }
}

function start(plan: SwarmPlan, where: Partial<SwarmCoordinatorOptions>) {
  const workers = new ScriptedWorkers()
  const stop = new AbortController()
  const parts = { agent: workers.agent, clock: systemClock, logger: silentLogger, test: measured }
  const options = { ...parts, plan, signal: stop.signal, store: memoryStore(), ...where }
  const outcome = runSwarmCoordinator(options)
  const ended = outcome.catch(() => {})
  const crash = async () => {
    stop.abort()
    await ended
  }
  return { workers, outcome, crash }
}

/** Starts a coordinator, and ends it when a worker has got its task. */
async function crashWithTask(...how: Parameters<typeof start>): Promise<void> {
  const { workers, crash } = start(...how)
  await workers.register('a')
  assert.equal((await workers.ask('a'))?.kind, 'train')
  await crash()
}

async function finish(...how: Parameters<typeof start>) {
  const { workers, outcome } = start(...how)
  await workers.register('a')
  await workers.work('a')
  return await outcome
}

function clusterInMemory(): TrainingCluster {
  const values = new Map<string, { value: Uint8Array; revision: number }>()
  const nothing = { [Symbol.dispose]: () => {}, [Symbol.asyncDispose]: async () => {} }
  return {
    get: async (key) => values.get(key),
    put: async (key, value, options) => {
      const revision = values.get(key)?.revision ?? 0
      if ((options?.if ?? revision) !== revision) return { isDone: false, revision }
      values.set(key, { value: value.slice(), revision: revision + 1 })
      return { isDone: true, revision: revision + 1 }
    },
    delete: async (key) => values.delete(key),
    lock: async () => ({ fence: 1, signal: new AbortController().signal, ...nothing }),
    watch: () => nothing,
    status: async () => ({ members: { voters: [] } }),
  }
}

for (const [name, open] of [
  ['a restart', () => ({ store: memoryStore() })],
  ['a new leader', () => ({ cluster: clusterInMemory() })],
] as const)
  test(`${name} before the first checkpoint gives a training no new budget`, slow, async () => {
    const [plan, where] = [planFor(3), open()]
    await crashWithTask(plan, where)
    await crashWithTask(plan, where)
    const { rounds, epsilon } = await finish(plan, where)
    assert.equal(rounds.length, 1)
    assert.ok(Math.abs(epsilon! - epsilonOf(3)) < 1e-9)
    // The next training is another one.
    assert.equal((await finish(plan, where)).rounds.length, 3)
  })

test(
  'a training whose budget went on failed attempts fails, however often it is started',
  slow,
  async () => {
    const [plan, store] = [planFor(1), memoryStore()]
    await crashWithTask(plan, { store })
    for (let again = 0; again < 2; again += 1)
      await assert.rejects(finish(plan, { store }), /have spent the privacy budget/)
  },
)

test(
  'a task that is asked for again is paid for before it leaves, also over a restart',
  slow,
  async () => {
    const store = memoryStore()
    const { workers, crash } = start(roomy, { store })
    await workers.register('a')
    for (let times = 0; times < 3; times += 1) assert.equal((await workers.ask('a'))?.round, 0)
    await crash()
    assert.ok(Math.abs((await finish(roomy, { store })).epsilon! - epsilonOf(6)) < 1e-9)
  },
)

test(
  'a task is not repeated beyond the budget, and the training ends with what it has',
  slow,
  async () => {
    const { workers, outcome } = start(planFor(2), {})
    await workers.register('a')
    await workers.send('a', (await workers.ask('a'))!)
    assert.equal((await workers.ask('a'))?.round, 1)
    assert.equal(await workers.ask('a'), undefined)
    assert.equal((await workers.ask('a'))?.kind, 'end')
    const { rounds, epsilon } = await outcome
    assert.deepEqual([rounds.length, epsilon! <= planFor(2).privacy.epsilon], [1, true])
  },
)

test(
  'one worker cannot use up the budget by asking for its task again and again',
  slow,
  async () => {
    const plan = { ...roomy, workers: 2 }
    const { workers, outcome } = start(plan, {})
    await Promise.all([workers.register('liar'), workers.register('honest')])
    let tasks = 0
    while (tasks < 20 && (await workers.ask('liar')) !== undefined) tasks += 1
    await workers.work('honest')
    const { rounds, epsilon } = await outcome
    assert.deepEqual([tasks, rounds.length], [3, 3])
    assert.ok(Math.abs(epsilon! - epsilonOf(5, plan)) < 1e-9)
  },
)

test('no task leaves if its cost cannot be stored', async () => {
  for (const writesMax of [0, 1]) {
    const disk = memoryStore()
    let writes = 0
    const put: Store['put'] = (key, value) =>
      writes++ < writesMax ? disk.put(key, value) : Promise.reject(new Error('the disk is full'))
    const { workers, outcome } = start(roomy, { store: { ...disk, put } })
    await workers.register('a')
    for (let task = 0; task < writesMax; task += 1) assert.ok(await workers.ask('a'))
    assert.equal(await workers.ask('a'), undefined)
    await assert.rejects(outcome, /the disk is full/)
  }
})

test('a damaged account stops the coordinator before any task', async () => {
  const store = memoryStore()
  await crashWithTask(roomy, { store })
  const whole = utf8Decode((await store.get(accountPath(roomy)))!)!
  const smaller = whole.replace(/"steps":\d+/, '"steps":0')
  assert.notEqual(smaller, whole)
  for (const text of [
    '',
    'null',
    '{}',
    whole.slice(0, -5),
    smaller,
    '{"version":1,"round":1,"steps":1}',
  ]) {
    await store.put(accountPath(roomy), utf8Encode(text))
    await assert.rejects(start(roomy, { store }).outcome, /swarm-account-.*json is damaged/, text)
  }
})

test(
  'a checkpoint without an account counts with one more round, and with no less than was reported',
  slow,
  async () => {
    for (const [epsilonBefore, paid] of [
      [undefined, 4],
      [epsilonOf(4), 6],
    ] as const) {
      const store = memoryStore()
      const rounds = [{ round: 1, accuracy: 0, bytes: 0, messages: 0 }]
      await saveCheckpoint(store, roomy, { weights: firstNetwork(roomy).weights, rounds })
      const { epsilon } = await finish(roomy, { store, epsilonBefore })
      assert.ok(Math.abs(epsilon! - epsilonOf(paid)) < 1e-9)
    }
  },
)

test(
  'a tree of noise goes on after a restart, but not after its checkpoint has gone back',
  slow,
  async () => {
    const tree = { ...roomy, rounds: 4, privacy: { ...hiding, noiseBy: 'tree' as const } }
    const plan = { ...tree, privacy: { ...tree.privacy, epsilon: 1.001 * epsilonOf(4, tree) } }
    const store = memoryStore()
    const first = new SwarmBudget(plan, store)
    for (const round of [1, 2, 3]) assert.ok((await first.enter(round)).isAllowed)
    for (const [rounds, isAllowed] of [
      [2, true],
      [1, false],
      [0, false],
    ] as const) {
      const later = new SwarmBudget(plan, store)
      await later.resume(rounds)
      assert.equal((await later.enter(rounds + 1)).isAllowed, isAllowed)
    }
  },
)
