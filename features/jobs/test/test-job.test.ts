import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createTestJob, type RunningJob } from '../src/index.ts'

test('a handler runs on a test job with only the members that it needs', async () => {
  async function handler(job: RunningJob<number, { page: number }>) {
    await job.save({ page: job.attempt })
    await job.sleep('rest', 86_400_000)
    return await job.step('double', function* () {
      yield 'working'
      return 2 * job.input
    })
  }
  const saved: unknown[] = []
  const save = async (checkpoint: { page: number }) => void saved.push(checkpoint)
  assert.equal(await handler(createTestJob({ input: 21, attempt: 3, save })), 42)
  assert.deepEqual(saved, [{ page: 3 }])
  assert.equal(await handler(createTestJob({ input: 1 })), 2)
})

test('a test job has the labels that it is given, or none', () => {
  const labels = { shop: 'north' }
  assert.deepEqual([createTestJob({ labels }).labels, createTestJob().labels], [labels, {}])
})

test('a test job invents no answer, and stores nothing that a real one refuses', async () => {
  const job = createTestJob()
  await assert.rejects(job.receive('approval'), /called receive; pass one/)
  await assert.rejects(
    job.step('odd', () => Symbol('odd')),
    { code: 'JOB_INPUT' },
  )
})
