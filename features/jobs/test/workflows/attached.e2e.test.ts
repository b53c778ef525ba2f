// The workflow suite with workers and handles of `attachAgent`.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import type { RunningJob } from '@myelin/node'
import { eventually } from '@myelin/testkit'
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
