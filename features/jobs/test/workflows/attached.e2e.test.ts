// The workflow suite with workers and handles of `attachAgent`.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import type { RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { ProgramRun } from '../../src/feature/program-run.ts'
import { attachedCast } from './attached-cast.ts'
import { workflowSuite } from './suite.ts'

workflowSuite('attached', attachedCast, {})

test('an agent that stops with drainMs lets the running steps of its programs end', async (t) => {
  const { submitter, hand, worker } = await attachedCast(t)
  const paid: string[] = []
  const paying = (job: RunningJob) =>
    job.step('pay', () => setTimeout(500, paid.push(job.id)), { attempts: 1 })
  hand.jobs.work('q', paying)
  const job = await submitter.jobs.submit('q')
  await eventually(() => paid.length)
  await hand.close({ drainMs: 30_000 })
  ;(await worker()).jobs.work('q', paying)
  assert.deepEqual([await job.result(), paid], [1, [job.id]])
})

test('a replay reads its finished steps in pages, and not one by one', async (t) => {
  const { submitter, hand } = await attachedCast(t)
  const steps = t.mock.method(ProgramRun.prototype, 'step')
  const work = async ({ step, receive }: RunningJob) => {
    let length = 0
    for (let at = 0; at < 150; at += 1)
      length += (await step(`${at}`, () => 'x'.repeat(10_000))).length
    await receive('go', { from: [submitter.id] })
    return length
  }
  hand.jobs.work('q', work, { keepRunsMs: 0 })
  const job = await submitter.jobs.submit('q')
  await eventually(async () => (await job.status()).sleep)
  steps.mock.resetCalls()
  await job.send('go')
  assert.equal(await job.result(), 1_500_000)
  const actions = steps.mock.calls.map((call) => call.arguments[0].action)
  assert.deepEqual(actions, ['stored', 'stored', 'replayed', 'receive', 'due'])
})
