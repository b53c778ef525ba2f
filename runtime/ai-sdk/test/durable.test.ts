import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { contract } from '@myelin/base/contracts'
import type { RunningJob } from '@myelin/jobs'
import { eventually } from '@myelin/testkit'
import {
  APICallError,
  generateText,
  isStepCount,
  jsonSchema,
  streamText,
  ToolLoopAgent,
  tool,
} from 'ai'
import { MockLanguageModelV4 } from 'ai/test'
import { z } from 'zod'
import { durable, jobTool } from '../src/index.ts'
import { never, openAgent, scriptedModel, usage } from './scene.ts'

const inputSchema = jsonSchema<object>({ type: 'object' })
const loop = { stopWhen: isStepCount(5), prompt: 'go', onError: () => {} }

function failure(statusCode: number, responseHeaders = {}): APICallError {
  return new APICallError({
    message: 'no',
    url: '',
    requestBodyValues: {},
    statusCode,
    responseHeaders,
  })
}

async function submitted(t: TestContext, handler: (job: RunningJob) => unknown) {
  const agent = await openAgent(t, { listen: [] })
  agent.jobs.work('write', handler)
  return await agent.jobs.submit('write', undefined, { backoffMs: 1 })
}

test('a later attempt repeats no model call and no tool, also none that has failed', async (t) => {
  const ran: string[] = []
  const tools = {
    count: tool({ inputSchema, execute: () => ran.push('count') }),
    fail: tool({ inputSchema, execute: (): number => assert.fail(`broken ${ran.push('fail')}`) }),
  }
  const model = scriptedModel((count) =>
    count < 4 ? [{ call: count < 3 ? 'count' : 'fail', input: {} }] : ['all ', 'done'],
  )
  const runs: unknown[] = []
  const job = await submitted(t, async function* (job) {
    const result = streamText(durable(job, { ...loop, model, tools }))
    yield* result.textStream
    runs.push([(await result.response).timestamp, await result.responseMessages])
    if (job.attempt === 1) throw new Error('a crash')
  })
  assert.deepEqual(await Array.fromAsync(job), ['all ', 'done'])
  assert.deepEqual([model.doStreamCalls.length, ran], [4, ['count', 'count', 'fail']])
  assert.deepEqual(runs[1], runs[0])
})

test('generations side by side, and those of an agent with prepareCall, keep their own results', async (t) => {
  let calls = 0
  const model = new MockLanguageModelV4({
    doGenerate: async () => ({
      content: [{ type: 'text', text: `call ${++calls}` }],
      finishReason: { unified: 'stop', raw: 'stop' },
      response: { timestamp: new Date(7), headers: { 'set-cookie': 'private' } },
      usage,
      warnings: [],
    }),
  })
  const runs: unknown[] = []
  const job = await submitted(t, async (job) => {
    const agent = new ToolLoopAgent(
      durable(job, { model, prepareCall: (call) => ({ ...call, model }) }),
    )
    const results = await Promise.all([
      generateText(durable(job, { model, prompt: 'a' })),
      generateText(durable(job, { model, prompt: 'a' })),
      agent.generate({ prompt: 'b' }),
    ])
    runs.push(results.map(({ text, response }) => [text, response.timestamp.getTime()]))
    if (job.attempt === 1) throw new Error('a crash')
  })
  await job.result()
  assert.deepEqual([calls, runs[1]], [3, runs[0]])
  assert.doesNotMatch(JSON.stringify(await job.history({ withResults: true })), /private/)
})

function streaming(model: MockLanguageModelV4, settings = {}) {
  return async function* (job: RunningJob) {
    yield* streamText(durable(job, { ...loop, model, ...settings })).textStream
  }
}

test('an error in mid-stream repeats the call, and its half is taken back', async (t) => {
  const model = scriptedModel((count) => (count === 1 ? ['wrong', failure(503)] : ['right']))
  const job = await submitted(t, streaming(model))
  await job.result()
  assert.deepEqual(await Array.fromAsync(job), ['right'])
})

for (const [status, settings, calls] of [
  [400, {}, 1],
  [500, {}, 5],
  [500, { maxRetries: 1 }, 2],
] as const)
  test(`a job is dead after ${calls} calls that fail with ${status}`, async (t) => {
    const model = scriptedModel(() => assert.fail(failure(status)))
    const job = await submitted(t, streaming(model, settings))
    await assert.rejects(job.result(), { code: 'JOB_DEAD' })
    assert.equal(model.doStreamCalls.length, calls)
  })

for (const [form, headers] of Object.entries({
  'in seconds': { 'Retry-After': '3600' },
  'in ms': { 'retry-after-ms': '3600000', 'retry-after': '1' },
  'as a date': { 'retry-after': new Date(Date.now() + 3_600_000).toUTCString() },
}))
  test(`the job sleeps for the hour that a provider asks for ${form}`, async (t) => {
    const model = scriptedModel(() => assert.fail(failure(429, headers)))
    const job = await submitted(t, streaming(model))
    await eventually(async () => (await job.status()).state === 'delayed')
    const { dueMs = 0, failures } = await job.status()
    assert.deepEqual([Math.round((dueMs - Date.now()) / 600_000), failures], [6, 0])
    assert.equal(model.doStreamCalls.length, 1)
  })

test('a remote job outlasts the worker that waits for it, and each call has its own', async (t) => {
  const agent = await openAgent(t, { listen: [] })
  const goOn = Promise.withResolvers<void>()
  const review = contract({ name: 'review', input: z.object({ page: z.number() }) })
  const inputs: unknown[] = []
  agent.jobs.work(review, async ({ input }) => {
    inputs.push(input)
    await goOn.promise
    return `fine ${inputs.length}`
  })
  const tools = { review: jobTool(agent, review, { description: 'Reviews.' }) }
  const model = scriptedModel((_, { prompt }) =>
    prompt.length < 4 ? [{ call: 'review', input: { page: 1 } }] : ['done'],
  )
  const handler = async (job: RunningJob) => {
    const steps = await streamText(durable(job, { ...loop, model, tools })).steps
    return steps.flatMap(({ toolResults }) => toolResults.map(({ output }) => output))
  }
  const first = agent.jobs.work('write', handler)
  const job = await agent.jobs.submit('write')
  await eventually(() => inputs.length === 1)
  await first.close({ drainMs: 0 })
  agent.jobs.work('write', handler)
  goOn.resolve()
  assert.deepEqual(await job.result(), ['fine 1', 'fine 2'])
  assert.deepEqual(await (await agent.jobs.submit('write')).result(), ['fine 3', 'fine 4'])
  assert.deepEqual(inputs, Array(4).fill({ page: 1 }))
})

test('outside of a job, an abort cancels the remote one, and a dead one is an error of the tool', async (t) => {
  const agent = await openAgent(t, { listen: [] })
  const signals: AbortSignal[] = []
  agent.jobs.work(
    'review',
    ({ input, signal }) =>
      input === 'bad' ? assert.fail('unreadable') : signals.push(signal) && never,
    { graceMs: 0 },
  )
  const tools = { review: jobTool(agent, 'review', { description: 'Reviews.', attempts: 1 }) }
  const model = scriptedModel((count) => [
    { call: 'review', input: { input: count === 1 ? 'bad' : 'long' } },
  ])
  const stop = new AbortController()
  void streamText({ ...loop, model, tools, abortSignal: stop.signal }).consumeStream()
  await eventually(() => signals.length === 1)
  assert.match(JSON.stringify(model.doStreamCalls[1]?.prompt), /error-text.*unreadable/)
  stop.abort()
  await eventually(() => signals[0]?.aborted === true)
})
