// Jobs across versions: what the release has stored, its agents beside current ones, and a later format.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { insidesOf } from '@myelin/fixtures/jobs/broker-insides'
import { type BrokerKind, nats, redis } from '@myelin/fixtures/jobs/broker-scene'
import type { JobStatus } from '@myelin/node'
import { patientMs } from '@myelin/testkit'
import { startGraceMs } from '../../features/jobs/src/limits.ts'
import { bundlePrograms } from '../../scripts/bundle.ts'
import {
  type Input,
  type Kind,
  programs,
  resultOf,
  Stage,
  until,
} from '../faults/job-workers/stage.ts'
import { skips } from '../faults/job-workers/suite.ts'
import { bundleReleased, releasedCommit } from '../faults/storm/released.ts'

interface Case {
  readonly title: string
  readonly stores: readonly (BrokerKind | undefined)[]
  readonly kind?: Kind
  readonly needsRelease?: false
  readonly commit?: string
  run(stage: Stage, released: string): Promise<void>
}

/** Version 0.2.0, which wrote the first format, and whose workers know no journal. No session refuses it in a broker. */
const firstFormatCommit = '1aac5f27'
const keeper = [undefined]
const brokers = [redis, nats]
const cases: readonly Case[] = [
  {
    title: 'released and current agents work together',
    stores: [...keeper, ...brokers],
    run: together,
  },
  {
    title: 'a worker of 0.2.0 gets no job with a step or a message',
    stores: brokers,
    commit: firstFormatCommit,
    run: journaledJobs,
  },
  { title: 'current agents use a released keeper', stores: keeper, run: releasedKeeper },
  {
    title: 'the current Python SDK uses a released agent',
    stores: keeper,
    kind: 'Python',
    run: releasedAgent,
  },
  {
    title: 'the current command uses a released agent',
    stores: keeper,
    kind: 'command',
    run: releasedAgent,
  },
  {
    title: 'the jobs that 0.2.0 has stored go on',
    stores: brokers,
    commit: firstFormatCommit,
    run: storedJobs,
  },
  {
    title: 'a record of a later format is left alone and named',
    stores: brokers,
    kind: 'command',
    needsRelease: false,
    run: laterFormat,
  },
  {
    title: 'a newer agent can take back a job of its format from a lost worker',
    stores: brokers,
    needsRelease: false,
    run: lostLaterFormat,
  },
]

const bundle = await bundlePrograms(programs)
/** The first test that needs the release installs it, because only a test may take that long. */
const releases = new Map<string, Promise<string | undefined>>()

for (const {
  title,
  stores,
  kind = 'TypeScript',
  needsRelease = true,
  commit = releasedCommit,
  run,
} of cases)
  for (const store of stores) {
    const options = { skip: store?.skip || skips[kind], tags: ['slow'] }
    test(`${store?.name ?? 'SQLite'}: ${title}`, options, async (t) => {
      const install = () => bundleReleased(programs, commit)
      const released = needsRelease ? await releases.getOrInsertComputed(commit, install) : ''
      if (released === undefined) return t.skip(`this clone lacks the commit ${commit}`)
      await using broker = await store?.start()
      await using stage = await new Stage({ kind, bundle, broker }).open()
      await run(stage, released).catch((error: unknown) => {
        t.diagnostic(stage.output)
        throw error
      })
    })
  }

/** Each version goes on with a job that the other has failed, and runs what the other has submitted. */
async function together(stage: Stage, released: string): Promise<void> {
  const { jobs } = stage.submitter
  const failed = await stage.submit('answer', { backoffMs: 10 })
  const failing = jobs.work('q', () => {
    void failing.close()
    throw new Error('no answer')
  })
  await until('the failure', async () => (await failed.status()).failures === 1)
  await failing.close()
  const old = await stage.start('old', { released, drainMs: 50 })
  assert.equal(await resultOf(failed), 'old')
  const saved = await stage.submit('save')
  await until('the checkpoint', () => stage.read('saved') !== undefined)
  jobs.work('q', ({ checkpoint }) => checkpoint ?? 'current')
  old.signal('SIGTERM')
  assert.equal(await resultOf(saved), 'halfway')
  await until('the end of the worker', () => !old.isRunning)
  assert.equal(await stage.myelin('old', ['job', 'submit', 'q', '--wait'], released), 'current')
}

/** The old worker is also the only agent that sees the loss of the current one. */
async function journaledJobs(stage: Stage, released: string): Promise<void> {
  const stepped = await stage.submit('step')
  const first = await stage.start('a')
  await until('the step', () => stage.read('saved') !== undefined)
  const ids = [stepped.id]
  for (const affinity of [undefined, ...'abcdef']) {
    const job = await stage.submit('answer', { affinity })
    await job.send('go')
    ids.push(job.id)
  }
  await stage.start('old', { released })
  await stage.listed('old')
  await stage.submitter.close()
  await first[Symbol.asyncDispose]()
  // No call could show that the registration is dropped without doing that itself.
  await setTimeout(startGraceMs + 2000)
  const { jobs } = (await stage.open()).submitter
  assert.equal(await resultOf(await stage.submit('answer')), 'old')
  await assert.rejects(jobs.setRateLimit('q', { starts: 100, periodMs: 1000 }), /upgrade/)
  await stage.start('b')
  const results = await Promise.all(ids.map(async (id) => await resultOf(await jobs.get(id))))
  assert.deepEqual([results.join(''), stage.calls('old')], ['abbbbbbb', 1])
}

async function releasedKeeper(stage: Stage, released: string): Promise<void> {
  const { jobs } = stage.submitter
  const at = await stage.enrol('old', released)
  await stage.start('old', { released, isKeeper: true })
  // It has no address, so this waits until it has called.
  assert.equal(await resultOf(await stage.submit('answer')), 'old')
  assert.equal(await resultOf(await stage.submit('answer', { at })), 'old')
  jobs.work(
    'other',
    async function* ({ checkpoint, save }) {
      if (checkpoint !== undefined) return checkpoint
      yield 'part'
      await save('halfway')
      throw new Error('no answer')
    },
    { at },
  )
  const job = await jobs.submit('other', undefined, { at, backoffMs: 10 })
  assert.deepEqual([await resultOf(job), await Array.fromAsync(job)], ['halfway', ['part']])
  assert.partialDeepStrictEqual(await job.status(), { attempt: 2, failures: 1 })
  jobs.work('steps', ({ step }) => step('a', () => 1), { at })
  const terms = { at, orderingKey: 'a', attempts: 2 }
  assert.equal(await resultOf(await jobs.submit('steps', 0, terms)), 1)
}

async function releasedAgent(stage: Stage, released: string): Promise<void> {
  await stage.start('old', { released, concurrency: 2 })
  assert.equal(await resultOf(await stage.submit('parent', { attempts: 1 })), 'old')
  const failed = await stage.submit('fail', { attempts: 1 })
  await assert.rejects(resultOf(failed), { code: 'JOB_DEAD' })
  assert.match((await failed.status()).error ?? '', /^[^\0]*wrong key$/)
}

async function storedJobs(stage: Stage, released: string): Promise<void> {
  for (const name of ['old', 'reader']) await stage.enrol(name, released)
  await stage.submitter.close()
  const submit = (input: Input, ...words: string[]) =>
    stage.myelin('old', ['job', 'submit', 'q', input, ...words], released)
  const ids = {
    done: await submit('answer'),
    dead: await submit('fail-once', '--attempts', '1'),
    delayed: await submit('fail-once', '--backoff-ms', `${patientMs(30_000)}`),
    running: await submit('save'),
    waiting: await submit('answer'),
  }
  const old = await stage.start('old', { released })
  await until('the checkpoint', () => stage.read('saved') !== undefined)
  const listed = await stage.myelin('reader', ['job', 'list', '--json'], released)
  const stored: JobStatus[] = JSON.parse(listed).jobs
  assert.deepEqual(Object.fromEntries(stored.map(({ state, id }) => [state, id])), ids)
  await old[Symbol.asyncDispose]()

  const { jobs } = (await stage.open()).submitter
  await stage.start('old')
  const dead = await jobs.get(ids.dead)
  await assert.rejects(resultOf(dead), { code: 'JOB_DEAD', message: /no answer/ })
  await dead.retry()
  await stage.begun(dead, 2)
  for (const [id, result, calls, failures] of [
    [ids.done, 'old', 1, 0],
    [ids.waiting, 'old', 1, 0],
    [ids.running, 'halfway', 2, 0],
    [ids.delayed, 'old', 2, 1],
  ] as const) {
    const job = await jobs.get(id)
    const found = [await resultOf(job), stage.calls(id), (await job.status()).failures]
    assert.deepEqual(found, [result, calls, failures])
  }
}

async function laterFormat(stage: Stage): Promise<void> {
  const later = await stage.submit('answer')
  await using insides = await insidesOf(stage.at ?? '')
  const [key = ''] = await insides.keys()
  await insides.setFormat(key, 5)
  const before = await insides.get(key)
  const worker = await stage.start('a')
  assert.equal(await resultOf(await stage.submit('answer')), 'a')
  await until('the warning', () => /job-damaged.*format\W+5/.test(worker.output))
  for (const call of ['status', 'cancel', 'delete'] as const)
    await assert.rejects(later[call](), { code: 'JOB_PROTOCOL', message: /format 5 .*upgrade/ })
  assert.equal(await stage.submitter.jobs.delete({ state: 'waiting' }), 0)
  assert.deepEqual([await insides.get(key), stage.calls(later.id)], [before, 0])
}

async function lostLaterFormat(stage: Stage): Promise<void> {
  const { jobs } = stage.submitter
  const later = await stage.submit('gate')
  const worker = await stage.start('a')
  await until('the heartbeat', async () => (await jobs.queues())[0]?.workers[0]?.running === 1)
  await using insides = await insidesOf(stage.at ?? '')
  const [key = ''] = await insides.keys()
  await insides.setFormat(key, 5)
  await worker[Symbol.asyncDispose]()
  jobs.work('q', () => 'next')
  // Some of these keys move only when the loss has been noticed.
  for (const affinity of 'abcdefghijklmnop')
    assert.equal(await resultOf(await stage.submit('answer', { affinity })), 'next')
  // This stands for the arrival of an agent that can read the record.
  await insides.setFormat(key, 2)
  assert.equal(await resultOf(later), 'next')
}
