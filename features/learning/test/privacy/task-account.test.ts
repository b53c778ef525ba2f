import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { useOf } from '../../src/digits/shard-trainer.ts'
import type { TrainingTask } from '../../src/digits/task.ts'
import { markRestored, stateSpent } from '../../src/privacy/restored-account.ts'
import { sumCost } from '../../src/privacy/summed-gradients.ts'
import { TaskAccount } from '../../src/task-account.ts'

const examples = 100
const openTask: TrainingTask = {
  source: 'digits',
  dataSeed: 1,
  examples,
  classesPerShard: 0,
  shard: { index: 0, count: 1 },
  shape: [784, 10],
  round: 0,
  epochs: 1,
  batchSize: examples,
  seed: 1,
  learningRate: 0.1,
  momentum: 0,
}
// One Gaussian step with noise 4 has ε = 0.93 at δ = 1e-5, two have 1.36 (Balle and Wang 2018, theorem 8).
const task = { ...openTask, privacy: { clip: 1, noise: 4 } }
const budget = { epsilon: 1.2, delta: 1e-5 }
const exceeded = { code: 'LEARNING_TASK_INVALID', message: /exceed the budget/ }

test('a worker with a budget refuses tasks without noise, and those beyond its budget', async () => {
  const account = await TaskAccount.open(budget)
  await assert.rejects(
    account.spend(() => useOf(openTask, examples)),
    { message: /does not hide/ },
  )
  await account.spend(() => useOf(task, examples))
  await assert.rejects(
    account.spend(() => useOf(task, examples)),
    exceeded,
  )
})

test('a restart gives a worker no new budget', async () => {
  const store = memoryStore()
  await (await TaskAccount.open(budget, store)).spend(() => useOf(task, examples))
  await assert.rejects(
    (await TaskAccount.open(budget, store)).spend(() => useOf(task, examples)),
    exceeded,
  )
  await (await TaskAccount.open({ ...budget, epsilon: 1.4 }, store)).spend(() =>
    useOf(task, examples),
  )
})

test('a task is not done if its entry cannot be stored', async () => {
  const store = {
    ...memoryStore(),
    get: async () => undefined,
    put: () => Promise.reject(new Error('full')),
  }
  await assert.rejects(
    (await TaskAccount.open(budget, store)).spend(() => useOf(task, examples)),
    /full/,
  )
})

test('a damaged account is not taken for an empty one', async () => {
  const use = (fields: string) => `{"version":1,"uses":[{${fields}}]}`
  const texts = ['', 'null', '{"version":2,"uses":[]}', '{"version":1}', use('"rate":1,"noise":4')]
  for (const text of [
    ...texts,
    use('"rate":1,"noise":4,"steps":-1'),
    use('"rate":1,"noise":1e999,"steps":1'),
    use('"rate":2,"noise":4,"steps":1'),
  ]) {
    const store = memoryStore()
    await store.put('privacy-account.json', utf8Encode(text))
    await assert.rejects(TaskAccount.open(budget, store), { message: /is damaged/ }, text)
  }
})

test('an account in which a digit has changed is damaged', async () => {
  const store = memoryStore()
  await (await TaskAccount.open(budget, store)).spend(() => useOf(task, examples))
  const text = utf8Decode((await store.get('privacy-account.json'))!)!
  await store.put('privacy-account.json', utf8Encode(text.replace('"noise":4', '"noise":9')))
  await assert.rejects(TaskAccount.open(budget, store), { message: /is damaged/ })
})

test('two trainings at once have one budget', async () => {
  const store = memoryStore()
  const accounts = [await TaskAccount.open(budget, store), await TaskAccount.open(budget, store)]
  const entered = await Promise.allSettled(
    accounts.map((one) => one.spend(() => useOf(task, examples))),
  )
  assert.deepEqual(
    entered.map(({ status }) => status),
    ['fulfilled', 'rejected'],
  )
})

const summed = { ...openTask, gradient: { clip: 1, noise: 4 } }

test('shared noise counts only as far as the worker can rely on it', async () => {
  const enter = async (share?: number) =>
    (await TaskAccount.open(budget)).spend(() => useOf(summed, examples, share))
  await enter(1)
  await assert.rejects(enter(1 / 2), exceeded)
  await assert.rejects(enter(), { message: /does not hide/ })
})

test('an account of version 1 goes on, and its shared noise counts as the smallest share', async () => {
  const open = async (use: object, epsilon: number) => {
    const store = memoryStore()
    await store.put('privacy-account.json', utf8Encode(JSON.stringify({ version: 1, uses: [use] })))
    return await TaskAccount.open({ ...budget, epsilon }, store)
  }
  const own = { rate: 1, noise: 4, steps: 1 }
  await (await open(own, 1.4)).spend(() => useOf(task, examples))
  await assert.rejects(
    (await open(own, 1.2)).spend(() => useOf(task, examples)),
    exceeded,
  )
  const shared = { ...sumCost(7850, examples), noise: 4 }
  await assert.rejects(
    (await open(shared, 8)).spend(() => useOf(task, examples)),
    exceeded,
  )
})

test('a worker with a budget does not let the coordinator choose its examples by their labels', async () => {
  const byLabel = { ...task, source: 'idx' as const, classesPerShard: 2 }
  await assert.rejects(
    (await TaskAccount.open(budget)).spend(() => useOf(byLabel, examples)),
    /by their labels/,
  )
})

test('a stated total beyond the budget is not reported as a smaller figure', async () => {
  const store = memoryStore()
  await (await TaskAccount.open(budget, store)).spend(() => useOf(task, examples))
  await markRestored(store, 'privacy-account.json')
  await stateSpent(store, 'privacy-account.json', 20)
  const account = await TaskAccount.open(budget, store)
  await assert.rejects(
    account.spend(() => useOf(task, examples)),
    /all of 1.2 is spent/,
  )
})
