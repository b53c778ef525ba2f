// The files of a training on the second day: a restore, a second process, the end.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { fileStore } from '@myelin/base/system'
import { isInStore } from '@myelin/feature'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { defaultPlan } from '@myelin/learning'
import { createAgent, restoreFolder, saveFolder } from '@myelin/node'
import { useOf } from '../../src/digits/shard-trainer.ts'
import { SwarmBudget } from '../../src/digits/swarm-budget.ts'
import type { TrainingTask } from '../../src/digits/task.ts'
import { training } from '../../src/feature/index.ts'
import { accountsIn, lockTraining } from '../../src/feature/training-folder.ts'
import { markRestored } from '../../src/privacy/restored-account.ts'
import { TaskAccount } from '../../src/task-account.ts'

const slow = { tags: ['slow'] }
// One such task has ε = 0.93, two have 1.36, and three 1.70.
const task = { epochs: 1, batchSize: 100, privacy: { clip: 1, noise: 4 } } as TrainingTask
const budget = { epsilon: 1.8, delta: 1e-5 }
const plan = {
  ...defaultPlan,
  examples: 20,
  epochs: 1,
  privacy: { clip: 1, noise: 8, delta: 1e-5, epsilon: 100 },
}

function folderOf(t: TestContext): string {
  const root = mkdtempSync(join(tmpdir(), 'myelin-training-'))
  t.after(() => rmSync(root, { recursive: true }))
  return root
}

test('a restored privacy account is used up until its owner states the total', slow, async (t) => {
  const root = folderOf(t)
  const [home, from, folder] = [join(root, 'home'), join(root, 'saved'), join(root, 'again')]
  await (await createAgent({ home })).close()
  await (await TaskAccount.open(budget, fileStore(home))).spend(useOf(task, 100))
  await new SwarmBudget(plan, fileStore(home)).enter(1)
  await saveFolder({ folder: home, target: from })
  const { todo } = await restoreFolder({ from, folder })
  assert.equal(todo.filter((line) => line.includes('myelin learn spent')).length, 2)
  const store = fileStore(folder)
  await assert.rejects(TaskAccount.open(budget, store), /counts as used up/)
  await assert.rejects(new SwarmBudget(plan, store).resume(1), /counts as used up/)

  assert.equal((await runMyelin(['learn', 'spent', '1.3', '--home', folder])).code, 0)
  await (await TaskAccount.open(budget, store)).spend(useOf(task, 100))
  await assert.rejects((await TaskAccount.open(budget, store)).spend(useOf(task, 100)), /exceed/)
  const coordinator = new SwarmBudget(plan, store)
  await coordinator.resume(1)
  assert.ok(coordinator.spent >= 1.3)
})

test('a training is deleted only when it is over, and has one process', slow, async (t) => {
  const home = folderOf(t)
  const learn = (...words: string[]) => runMyelin(['learn', ...words, '--home', home])
  const record = (state: string) =>
    writeFileSync(join(home, 'training.json'), JSON.stringify({ version: 1, state, results: [] }))
  record('stopped')
  assert.match((await learn('delete')).stderr, /has not ended.*--force/s)
  record('ended')
  {
    using _running = lockTraining(home)
    assert.match((await learn('join')).stderr, /another process has the training/)
  }
  assert.equal((await learn('delete')).code, 0)
  assert.equal(existsSync(join(home, 'training.json')), false)
})

test('the account of a coordinator is a store, and opens the feature', slow, async (t) => {
  const home = folderOf(t)
  await new SwarmBudget(plan, fileStore(home)).enter(1)
  const [name = ''] = await accountsIn(home)
  assert.equal(training.stores?.find((store) => isInStore(store, name))?.restore, 'catches up')
  await markRestored(fileStore(home), name)
  await using agent = await createAgent({ home, features: [{ name: 'other', open: () => ({}) }] })
  const { lines } = await agent.health()
  assert.equal(lines.find(({ check }) => check === 'budget')?.state, 'fault')
  await assert.rejects(agent.features.end(training), /whole privacy budget again/)
})
