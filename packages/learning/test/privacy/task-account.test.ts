import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { TaskAccount } from '../../src/privacy/task-account.ts'
import type { TrainingTask } from '../../src/task.ts'

const examples = 100
const openTask: TrainingTask = {
  ...{ source: 'digits', dataSeed: 1, examples, classesPerShard: 0, shard: { index: 0, count: 1 } },
  ...{ shape: [784, 10], round: 0, epochs: 1, batchSize: examples, seed: 1 },
  ...{ learningRate: 0.1, momentum: 0 },
}
// One Gaussian step with noise 4 has ε = 0.93 at δ = 1e-5, two have 1.36 (Balle and Wang 2018, theorem 8).
const task = { ...openTask, privacy: { clip: 1, noise: 4 } }
const budget = { epsilon: 1.2, delta: 1e-5 }
const exceeded = { code: 'LEARNING_TASK_INVALID', message: /exceed the budget/ }

test('a worker with a budget refuses tasks without noise, and those beyond its budget', async () => {
  const account = await TaskAccount.open(budget)
  await assert.rejects(account.enter(openTask, examples), { message: /does not hide/ })
  await account.enter(task, examples)
  await assert.rejects(account.enter(task, examples), exceeded)
})

test('a restart gives a worker no new budget', async () => {
  const store = memoryStore()
  await (await TaskAccount.open(budget, store)).enter(task, examples)
  await assert.rejects((await TaskAccount.open(budget, store)).enter(task, examples), exceeded)
  await (await TaskAccount.open({ ...budget, epsilon: 1.4 }, store)).enter(task, examples)
})

test('a task is not done if its entry cannot be stored', async () => {
  const store = {
    ...memoryStore(),
    get: async () => undefined,
    put: () => Promise.reject(new Error('full')),
  }
  await assert.rejects((await TaskAccount.open(budget, store)).enter(task, examples), /full/)
})

test('a damaged account is not taken for an empty one', async () => {
  const use = (fields: string) => `{"version":1,"uses":[{${fields}}]}`
  const texts = ['', 'null', '{"version":2,"uses":[]}', '{"version":1}', use('"rate":1,"noise":4')]
  for (const text of [
    ...texts,
    use('"rate":1,"noise":4,"steps":-1'),
    use('"rate":2,"noise":4,"steps":1'),
  ]) {
    const store = memoryStore()
    await store.put('privacy-account.json', utf8Encode(text))
    await assert.rejects(TaskAccount.open(budget, store), { message: /is damaged/ }, text)
  }
})
