// The workflow of one order. Each step is stored, so a later run gets its result without a call.

import type { RunningJob } from 'myelin'
import { charge } from './billing.ts'
import { note, type Order, type Report } from './contracts.ts'
import { complete } from './model.ts'

/** Raise it when you rename, remove or reorder a step, or change the question. */
export const version: number = 1

const reviewMs = 3 * 86_400_000

export async function writeReport(job: RunningJob<Order>): Promise<Report> {
  const { customer, question, deliverAt } = job.input

  const plan = await ask(job, 'plan', `List ten topics for: ${question}`)
  const children = plan.split('\n').map((topic, at) => job.child(`note ${at}`, note, { topic }))
  const notes = (await Promise.all(children)).map(({ text }) => text)

  const review = await job.receive('review', {
    question: `Do these notes answer "${question}"?\n${notes.join('\n')}`,
    choices: ['approve', 'reject'],
    timeoutMs: reviewMs,
  })
  if (review === undefined) return { outcome: 'expired' }
  if (review.value === 'reject') return { outcome: 'rejected' }

  const answer = await ask(job, 'answer', `Answer "${question}" with: ${notes.join(' ')}`)
  // A step that a crash interrupts runs again. With the key, the provider still charges once.
  const receipt = await job.step('charge', () => charge(customer, `${job.id}/charge`))

  if (deliverAt !== undefined) await job.sleep('delivery', new Date(deliverAt))
  return { outcome: 'delivered', answer, receipt }
}

/** Calls the model in a step. At a rate limit, the job sleeps and keeps all its attempts. */
function ask(job: RunningJob<Order>, name: string, prompt: string): Promise<string> {
  return job.step(name, async () => {
    const response = await complete(prompt)
    if (response.status === 429)
      await job.retryAfter(1000 * Number(response.headers.get('retry-after') ?? 60))
    if (!response.ok) throw new Error(`the model has answered with ${response.status}`)
    return await response.text()
  })
}
