import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { defaultPlan, noiseFor, roundCost } from '@myelin/learning'
import { accountPath } from '../../src/digits/swarm-budget.ts'
import { keepingEarlierNoise } from '../../src/feature/migrations/earlier-noise.ts'

const even = { ...defaultPlan, workers: 2, rounds: 1, epochs: 1, examples: 200, batchSize: 100 }

test('a round costs as many steps as the largest shard has batches', () => {
  const steps = [199, 200, 201].map((examples) => roundCost({ ...even, examples }).steps)
  assert.deepEqual(steps, [2, 1, 2])
})

test('a training that was begun with the noise for a step too many finds its account again', {
  tags: ['slow'],
}, async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'myelin-noise-'))
  t.after(() => rm(home, { recursive: true }))
  const budget = { epsilon: 3, delta: 1e-5 }
  const [plan, earlier] = [1, 2].map((steps) => ({
    ...even,
    privacy: { ...budget, clip: 1, noise: noiseFor({ rate: 1, steps }, budget) },
  }))
  assert.deepEqual(await keepingEarlierNoise(plan!, { home }), plan)
  assert.deepEqual(await keepingEarlierNoise(plan!, { standbys: '2' }), earlier)
  await writeFile(join(home, accountPath(earlier!)), '')
  assert.deepEqual(await keepingEarlierNoise(plan!, { home }), earlier)
})
