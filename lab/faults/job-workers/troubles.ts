// The daily troubles of a queue, and what must come of each (docs/reference/jobs.md#attempts-of-a-job).

import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { ends } from '@myelin/fixtures/command/job-folder'
import type { Job } from '@myelin/node'
import { patientMs } from '@myelin/testkit'
import { type Kind, resultOf, type Stage, until } from './stage.ts'

export interface Trouble {
  readonly title: string
  /** The kinds of workers that can have it; all by default. */
  readonly kinds?: readonly Kind[]
  /** It can use the stage and the worker that the trouble before it has left. */
  readonly sharesStage?: boolean
  readonly leaseMs?: number
  run(stage: Stage): Promise<void>
}

export const troubles: readonly Trouble[] = [
  { title: 'a paused queue starts nothing, and jobs can be deleted', run: pauseAndDelete },
  { title: 'a failure keeps its causes and its stack', sharesStage: true, run: causes },
  { title: 'a helper ends with its job', kinds: ['command'], sharesStage: true, run: helper },
  { title: 'a time limit ends all descendants', kinds: ['command'], sharesStage: true, run: tool },
  { title: 'health tells when all slots wait for their queue', sharesStage: true, run: parents },
  {
    title: 'SIGTERM to the group drains a worker and frees its keys',
    sharesStage: true,
    run: drain,
  },
  { title: 'SIGTERM to every process costs no attempt', kinds: ['Python', 'command'], run: stop },
  { title: 'a broken worker is slowed and named', run: (stage) => broken(stage, false) },
  { title: 'a broken worker loses its affinity keys', run: (stage) => broken(stage, true) },
  { title: 'a result outlasts a store that is away beyond the lease', leaseMs: 4000, run: away },
  { title: 'a job that kills its worker ends, and its neighbours are done', run: crash },
  { title: 'deploys cost no attempts', run: deploys },
  {
    title: 'short blocks do not add up',
    kinds: ['TypeScript', 'Python'],
    leaseMs: 6000,
    run: blocks,
  },
  { title: 'a worker without threads takes no jobs', kinds: ['Python'], run: threads },
]

/** How long a test watches for what must not happen. A slow machine cannot make that fail. */
const watchMs = 1000

async function pauseAndDelete(stage: Stage): Promise<void> {
  const { jobs } = stage.submitter
  await stage.start('a')
  await allDoneBy('a', [await stage.submit('answer')])
  await jobs.pause('q')
  const [kept, deleted] = [await stage.submit('answer'), await stage.submit('answer')]
  await sleep(watchMs)
  await hasStatus(kept, { state: 'waiting', attempt: 0, isPaused: true })
  await deleted.delete()
  await jobs.resume('q')
  await allDoneBy('a', [kept])
  const running = await stage.submit('gate')
  await stage.begun(running)
  await assert.rejects(running.delete(), { code: 'JOB_CONFLICT' })
  assert.equal(await jobs.delete({ olderThanMs: 3_600_000 }), 0)
  assert.equal(await jobs.delete({ queue: 'q' }), 2)
  await running.cancel()
  assert.equal(await jobs.delete({ state: 'cancelled' }), 1)
  assert.deepEqual([await jobs.list(), stage.calls(deleted.id)], [[], 0])
}

async function causes(stage: Stage): Promise<void> {
  await stage.start('a')
  const job = await stage.submit('fail', { attempts: 2, backoffMs: 10 })
  await assert.rejects(resultOf(job), { code: 'JOB_DEAD', message: /no answer.*wrong key/s })
  await hasStatus(job, { attempt: 2, failures: 2 })
  assert.match((await job.status()).stack ?? '', /job-worker\.mjs|worker\.py|handler\.sh/)
}

async function helper(stage: Stage): Promise<void> {
  await stage.start('a')
  await allDoneBy('a', [await stage.submit('helper')])
  await ends(Number(stage.read('helper')))
}

async function tool(stage: Stage): Promise<void> {
  await stage.start('a')
  const job = await stage.submit('tool', { attempts: 1, timeLimitMs: patientMs(3000) })
  await assert.rejects(resultOf(job), { code: 'JOB_DEAD' })
  await ends(Number(stage.read('tool')))
}

async function parents(stage: Stage): Promise<void> {
  await stage.start('a')
  const parent = await stage.submit('parent')
  await stage.begun(parent)
  await stage.warns('a', /all slots of \S+ at this agent wait for jobs of the same queue/)
  await parent.cancel()
  await until('the child', async () => (await stage.submitter.jobs.queues())[0]?.waiting === 0)
}

async function drain(stage: Stage): Promise<void> {
  const old = await stage.start('a')
  const long = await stage.submit('gate', { attempts: 1 })
  await stage.begun(long)
  old.signal('SIGTERM', 'group')
  await stage.start('b')
  await stage.listed('a', 'isDraining')
  await allDoneBy('b', await times(16, (key) => stage.submit('answer', { affinity: key })))
  stage.write('open')
  await allDoneBy('a', [long])
  await until('the end of the worker', () => !old.isRunning)
  assert.equal(await old.exit, 0)
}

async function stop(stage: Stage): Promise<void> {
  const worker = await stage.start('a')
  const job = await stage.submit('gate')
  await stage.begun(job)
  worker.signal('SIGTERM', 'service')
  await sleep(watchMs)
  stage.write('open')
  await until('the end of the worker', () => !worker.isRunning)
  // The signal ends a command itself, so its job can only be handed over.
  const [state, handovers] = stage.kind === 'command' ? ['waiting', 1] : ['done', 0]
  await until('the end of the attempt', async () => (await job.status()).state !== 'running')
  await hasStatus(job, { state, handovers, failures: 0, losses: 0 })
}

/** The sound worker is busy until the end, so only the broken one is free for retries. */
async function broken(stage: Stage, hasKeys: boolean): Promise<void> {
  stage.write('broken-b')
  for (const name of ['a', 'b']) await stage.start(name)
  for (const name of ['a', 'b']) await stage.listed(name)
  // Of 32 keys, a worker owns fewer than three in about one run of a million.
  const jobs = await times(hasKeys ? 32 : 12, (key) =>
    stage.submit('gate', { attempts: 2, backoffMs: 10, ...(hasKeys && { affinity: key }) }),
  )
  await stage.listed('b', 'isFailing')
  await sleep(watchMs)
  // Three failures make it failing, and each further one follows a pause that doubles from 1 s.
  const [calls, { createdMs }] = [stage.calls('b'), await (jobs[0] as Job).status()]
  assert.ok(calls <= 4 + Math.log2(1 + (Date.now() - createdMs) / 1000), `it had ${calls} calls`)
  await stage.warns('b', /fails every job/)
  if (stage.broker === undefined)
    assert.match(JSON.stringify(await stage.submitter.health()), /worker b \(\w+\) fails every job/)
  stage.write('open')
  await allDoneBy('a', jobs)
}

async function away(stage: Stage): Promise<void> {
  await stage.start('a')
  const job = await stage.submit('gate', { attempts: 1 })
  await stage.begun(job)
  await (stage.broker?.kill() ?? stage.submitter.close({ drainMs: 0 }))
  try {
    stage.write('open')
    await until('the result', () => stage.read(`finished-${job.id}`) !== undefined)
    await sleep(stage.leaseMs + watchMs)
  } finally {
    await (stage.broker?.start() ?? stage.open())
  }
  await allDoneBy('a', [await stage.submitter.jobs.get(job.id)])
  assert.equal(stage.calls(job.id), 1)
}

async function crash(stage: Stage): Promise<void> {
  const options = { attempts: 2, backoffMs: 10 }
  const bad = await stage.submit('crash', options)
  const neighbours = await times(3, () => stage.submit('neighbour', options))
  const haveEnded = async () => (await stage.submitter.jobs.list()).every((one) => one.endedMs)
  for (let life = 1; !(await haveEnded()); life += 1) {
    assert.ok(life <= 6, 'the job goes on killing workers')
    const worker = await stage.start('a', { concurrency: 4 })
    for (const job of neighbours) await stage.begun(job)
    stage.write('open')
    await until('a crash, or the end of all jobs', () => !worker.isRunning || haveEnded())
  }
  await allDoneBy('a', neighbours)
  await hasStatus(bad, { state: 'dead', failures: 0, losses: 3 })
}

async function deploys(stage: Stage): Promise<void> {
  const job = await stage.submit('gate', { attempts: 2 })
  for (const deploy of [1, 2, 3]) {
    const worker = await stage.start('a', { drainMs: 50 })
    await stage.begun(job, deploy)
    worker.signal('SIGTERM')
    await until('the end of the worker', () => !worker.isRunning)
  }
  stage.write('open')
  await stage.start('a')
  await allDoneBy('a', [job])
  await hasStatus(job, { handovers: 3, failures: 0, losses: 0 })
}

async function blocks(stage: Stage): Promise<void> {
  const jobs = await times(10, () => stage.submit('block', { attempts: 1 }))
  await stage.start('a', { concurrency: 10 })
  await allDoneBy('a', jobs)
}

async function threads(stage: Stage): Promise<void> {
  const worker = await stage.start('a', { concurrency: 32, hasThreads: true })
  await times(32, () => stage.submit('hang', { attempts: 100, backoffMs: 1, timeLimitMs: 500 }))
  await until('the pause', () => worker.output.includes('takes no more jobs: too many threads'))
  const { jobs } = stage.submitter
  await until('no worker', async () => (await jobs.queues())[0]?.workers.length === 0)
  const sound = await stage.submit('answer', { attempts: 1, priority: 1 })
  await sleep(watchMs)
  await hasStatus(sound, { state: 'waiting', attempt: 0 })
  worker.signal('SIGUSR2')
  await allDoneBy('a', [sound])
}

function times(count: number, submit: (key: string) => Promise<Job>): Promise<Job[]> {
  return Promise.all(Array.from({ length: count }, (_, index) => submit(`key-${index}`)))
}

async function allDoneBy(name: string, jobs: readonly Job[]): Promise<void> {
  for (const job of jobs) assert.equal(await resultOf(job), name)
}

async function hasStatus(job: Job, expected: object): Promise<void> {
  const status = await job.status()
  assert.deepEqual(status, { ...status, ...expected })
}
