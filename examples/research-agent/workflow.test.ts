// Tests of the workflow, which need no running agent: node --test workflow.test.ts

import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { createAgent } from 'myelin'
import { replayJob } from 'myelin/node/jobs'
import { note, type Report, research } from './contracts.ts'
import { version, writeReport } from './workflow.ts'

test('an approved order is charged, and delivered a week later', async () => {
  const { report, steps } = await runOrder('approve')
  assert.partialDeepStrictEqual(report, { outcome: 'delivered', answer: 'An answer.' })
  assert.deepEqual(steps, ['plan', 'answer', 'charge'])
})

test('a rejected order is not charged', async () => {
  assert.deepEqual(await runOrder('reject'), { report: { outcome: 'rejected' }, steps: ['plan'] })
})

test('an order without a review expires', async () => {
  assert.deepEqual(await runOrder(), { report: { outcome: 'expired' }, steps: ['plan'] })
})

test('the code fits the stored jobs of its version', async () => {
  const folder = join(import.meta.dirname, 'exports', `version-${version}`)
  const files = readdirSync(folder)
  assert.notEqual(files.length, 0)
  for (const file of files)
    await replayJob(research, writeReport, readFileSync(join(folder, file), 'utf8'))
})

/** Runs the whole workflow with skipped time, and gives the reviewer's choice if there is one. */
async function runOrder(choice?: string): Promise<{ report: Report; steps: string[] }> {
  await using agent = await createAgent()
  agent.jobs.work(research, writeReport, { skipsTime: true })
  agent.jobs.work(note, ({ input }) => ({ text: `A note on ${input.topic}.` }))

  const deliverAt = new Date(Date.now() + 7 * 86_400_000).toISOString()
  const order = { number: '4711', customer: 'north', question: 'Why?', deliverAt }
  const job = await agent.jobs.submit(research, order)
  if (choice !== undefined) {
    while ((await job.waits()).length === 0) await setTimeout(10)
    for (const wait of await job.waits()) await job.answer(wait, choice)
  }

  const report = await job.result()
  const steps = (await job.history()).filter(({ kind }) => kind === 'step')
  return { report, steps: steps.map(({ name }) => name) }
}
