// One process of the bench "jobs": a submitter, a worker or a keeper, of Myelin or of a rival.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { createAgent, type NodeAgent, type RunningJob } from '@myelin/node'
import { serve } from '../../child.ts'
import { median } from '../harness.ts'
import { dbos, type Step, type Workflow } from '../rivals/dbos.ts'
import { bullmq, jetStream, type RunJob } from '../rivals/job-queues.ts'
import { bareRecords } from './bare-records.ts'

export interface Start {
  readonly home: string
  /** The token of the agent that keeps the queue, if that is another. */
  readonly token?: string | undefined
  /** Whether calls name that agent with `at`. */
  readonly namesKeeper?: boolean
  readonly jobs?: { readonly at: string; readonly keyFile: string } | undefined
}

export type Rival = keyof typeof rivals

const rivals = { bullmq, jetStream, bareRecords }
const concurrency = 100
const stepsCount = 50
const inputs = Array.from({ length: 256 }, () => randomBytes(128).toString('hex'))
const handle = (input: string) => input.slice(0, 32)
/** One clock for all processes of a machine. */
const nowMs = () => Number(process.hrtime.bigint()) / 1e6

let agent: NodeAgent
let at: string | undefined
let run: RunJob
let workflow: Workflow = async (input) =>
  await (await agent.jobs.submit('steps', input, { at })).result()
let aborted = Promise.withResolvers<number>()

async function takeSteps(step: Step, input: string): Promise<string> {
  let value = input
  for (let i = 0; i < stepsCount; i += 1) value = await step(`step ${i}`, async () => value)
  return value
}

/** Each turn is a step of 4 kB, and a sleep that ends the run. */
async function takeTurns({ input, step, sleep }: RunningJob<number>): Promise<number> {
  let length = 0
  for (let turn = 0; turn < input; turn += 1) {
    length += (await step(`model ${turn}`, () => 'x'.repeat(4000))).length
    await sleep(`pause ${turn}`, 0)
  }
  return length
}

async function fanOut(
  count: number,
  start: (name: string, input: string) => Promise<unknown>,
): Promise<number> {
  const given = Array.from({ length: count }, (_, at) => inputs[at % inputs.length] as string)
  assert.deepEqual(
    await Promise.all(given.map((input, at) => start(`${at}`, input))),
    given.map(handle),
  )
  return count
}

async function* waitForAbort({ signal, attempt }: RunningJob): AsyncGenerator<unknown> {
  aborted = Promise.withResolvers()
  yield { pid: process.pid, attempt, atMs: nowMs() }
  await once(signal, 'abort')
  aborted.resolve(nowMs())
}

/** Calls `call` from so many loops for a while. Returns the time of each call, and of all. */
async function repeat(
  flying: number,
  isOver: (count: number) => boolean,
  call: (input: string) => Promise<unknown>,
) {
  const times: number[] = []
  const startMs = nowMs()
  let count = 0
  const loop = async () => {
    do {
      const calledMs = nowMs()
      await call(inputs[count++ % inputs.length] as string)
      if (times.length < 100_000) times.push(nowMs() - calledMs)
    } while (!isOver(count))
  }
  await Promise.all(Array.from({ length: flying }, loop))
  return { count, perSecond: (1000 * count) / (nowMs() - startMs), medianMs: median(times) }
}

serve({
  pid: () => process.pid,
  async start({ home, token, namesKeeper, jobs }: Start) {
    const listen = token === undefined ? ['/ip4/127.0.0.1/tcp/0'] : []
    agent = await createAgent({ home, listen, ...(jobs && { jobs }) })
    const keeper = token === undefined ? undefined : await agent.join(token, { roles: ['member'] })
    at = namesKeeper ? keeper : undefined
    run = async (input) => await (await agent.jobs.submit('bench', input, { at })).result()
  },
  invite: () => agent.invite({ roles: ['member'] }),
  work() {
    agent.jobs.work<string>('bench', ({ input }) => handle(input), { concurrency, at })
    agent.jobs.work<string>('steps', ({ step, input }) => takeSteps(step, input), {
      concurrency,
      at,
    })
    agent.jobs.work<number>('turns', takeTurns, { at })
    agent.jobs.work<number>(
      'fan-out',
      ({ input, child }) => fanOut(input, (name, text) => child(name, 'bench', text)),
      { at },
    )
    agent.jobs.work('wait', waitForAbort, { at })
    agent.jobs.work<number>(
      'parts',
      async function* ({ input }) {
        for (let i = 0; i < input; i += 1) yield `token ${i}`
      },
      { at },
    )
  },
  rivalWork: ({ rival, address }: { rival: Rival; address: string }) =>
    rivals[rival].work(address, concurrency, handle),
  async rivalSubmit({ rival, address }: { rival: Rival; address: string }) {
    run = await rivals[rival].submitter(address)
  },
  jobs({ flying, turnMs }: { flying: number; turnMs: number }) {
    const untilMs = nowMs() + turnMs
    return repeat(
      flying,
      () => nowMs() >= untilMs,
      async (input) => assert.equal(await run(input), handle(input)),
    )
  },
  async dbos(address: string) {
    workflow = await dbos(address, takeSteps)
  },
  /** Returns steps a second. */
  async steps({ flying, turnMs }: { flying: number; turnMs: number }) {
    const untilMs = nowMs() + turnMs
    const call = async (input: string) => assert.equal(await workflow(input), input)
    return stepsCount * (await repeat(flying, () => nowMs() >= untilMs, call)).perSecond
  },
  async turns(count: number) {
    assert.equal(await (await agent.jobs.submit('turns', count, { at })).result(), 4000 * count)
  },
  async children(count: number) {
    assert.equal(await (await agent.jobs.submit('fan-out', count, { at })).result(), count)
  },
  plainJobs: (count: number) => fanOut(count, (_, input) => run(input)),
  /** Lets so many more jobs sleep, half of them with a deadline, and lists them. The worker stays. */
  async sleep(count: number) {
    const { jobs } = agent
    const delayed = async () =>
      (await jobs.queues()).find(({ queue }) => queue === 'sleep')?.delayed ?? 0
    const wanted = count + (await delayed())
    if (wanted === count)
      jobs.work<string>(
        'sleep',
        ({ input, receive }) => receive('go', { timeoutMs: input < '8' ? 86_400_000 : undefined }),
        { concurrency },
      )
    await repeat(
      100,
      (done) => done >= count,
      (input) => jobs.submit('sleep', input),
    )
    while ((await delayed()) < wanted) await setTimeout(1000)
    assert.ok((await jobs.list({ queue: 'sleep', limit: 1000 })).every(({ sleep }) => sleep))
  },
  /** Returns parts a second. */
  async parts(count: number) {
    const startMs = nowMs()
    let read = 0
    for await (const part of await agent.jobs.submit('parts', count, { at }))
      assert.equal(part, `token ${read++}`)
    assert.equal(read, count)
    return (1000 * count) / (nowMs() - startMs)
  },
  /** Returns when `cancel` was called. */
  async cancel() {
    const job = await agent.jobs.submit('wait', undefined, { at })
    await job.parts().next()
    const calledMs = nowMs()
    await job.cancel()
    return calledMs
  },
  abortedMs: () => aborted.promise,
  /** Kills the worker of a job, and returns the time until another one has begun it. */
  async failOver() {
    const job = await agent.jobs.submit<void, { pid: number; atMs: number }>('wait', undefined, {
      at,
    })
    const parts = job.parts({ onRewind: () => {} })
    const pid = (await parts.next()).value?.pid as number
    const killedMs = nowMs()
    process.kill(pid, 'SIGKILL')
    const againMs = (await parts.next()).value?.atMs as number
    await job.cancel()
    return againMs - killedMs
  },
  /** Submits jobs that no worker takes. */
  fill: ({ count, flying }: { count: number; flying: number }) =>
    repeat(
      flying,
      (done) => done >= count,
      (input) => agent.jobs.submit('backlog', input),
    ),
  /** Returns the processor time in ms to page through so many jobs with keys, and to run them. */
  async growth(count: number) {
    const { jobs } = agent
    const queue = 'keyed'
    const processorMs = async (work: () => Promise<void>) => {
      const before = process.cpuUsage()
      await work()
      const { user, system } = process.cpuUsage(before)
      return (user + system) / 1000
    }
    await repeat(
      100,
      (done) => done >= count,
      (input) => jobs.submit(queue, input, { affinity: input }),
    )
    const pagingMs = await processorMs(async () => {
      let listed = 0
      for (let page = await jobs.list({ queue }); page.length > 0; ) {
        listed += page.length
        page = await jobs.list({ queue, before: page.at(-1)?.id })
      }
      assert.equal(listed, count)
    })
    const drainingMs = await processorMs(async () => {
      const { promise, resolve } = Promise.withResolvers<void>()
      let left = count
      await using _ = jobs.work(queue, () => void (--left === 0 && resolve()), { concurrency })
      await promise
    })
    assert.equal(await jobs.delete({ queue, state: 'done' }), count)
    return [pagingMs, drainingMs]
  },
  memory() {
    globalThis.gc?.()
    const { heapUsed, rss } = process.memoryUsage()
    return [heapUsed / 1e6, rss / 1e6]
  },
})
