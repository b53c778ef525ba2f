// Each limit of jobs is the same in the library, the commands and Python: its value passes, and the
// next one is refused by name.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { folder, shell } from '@myelin/fixtures/command/job-folder'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { createAgent, type NodeAgent } from '@myelin/node'
import * as limits from '../../../features/jobs/src/limits.ts'
import { skipWithoutPython as skip, startPython } from './python-program.ts'

const cases = {
  queue: [limits.queueBytesMax, /queue .* 128 bytes/],
  input: [limits.valueBytesMax, /input .* 8 MiB/],
  idempotencyKey: [limits.keyBytesMax, /idempotency.* 512 bytes/],
  affinity: [limits.keyBytesMax, /affinity.* 512 bytes/],
  attempts: [limits.attemptsMax, /attempts.* 1000/],
  priority: [limits.priorityMax, /priority.* 1000000/],
  delayMs: [limits.spanMsMax, /delay.* (?:316224000000|3660)/],
  limit: [limits.listedMax, /limit.* 1000/],
  concurrency: [limits.concurrencyMax, /concurrency.* 10000/],
  result: [limits.valueBytesMax, /result .* 8 MiB/],
  checkpoint: [limits.checkpointBytesMax, /checkpoint .* 4 MiB/],
  part: [limits.partBytesMax, /part .* 1 MiB/],
  parts: [limits.partsMax, /more than 1000000 parts/],
  queues: [limits.queuesMax, /1000 queues/],
} as const

type Name = keyof typeof cases

const tags = ['slow']
/** Bytes that have this size as MessagePack. */
const valueOfSize = (size: number) => new Uint8Array(size - 5)

async function assertLimits(
  t: TestContext,
  attemptOf: (name: Name) => ((size: number) => Promise<unknown>) | undefined,
): Promise<void> {
  for (const [name, [limit, message]] of Object.entries(cases)) {
    const attempt = attemptOf(name as Name)
    if (attempt === undefined) continue
    await t.test(`${name} at its limit`, async () => void (await attempt(limit)))
    await t.test(`${name} above it`, () => assert.rejects(attempt(limit + 1), message))
  }
}

async function fillQueues({ jobs }: NodeAgent, count: number): Promise<void> {
  const unfinished = (await jobs.queues()).filter((one) => one.waiting + one.delayed + one.running)
  for (let at = unfinished.length; at < count; at += 1) await jobs.submit(`q${at}`)
}

test('the library keeps each limit', { tags }, async (t) => {
  const agent = await scene(t).boot('solo')
  const { jobs } = agent
  jobs.work<[Name, number]>('produce', async function* ({ input: [name, size], save }) {
    if (name === 'checkpoint') await save(valueOfSize(size))
    if (name === 'part') yield valueOfSize(size)
    if (name === 'parts') for (let at = 0; at < size; at += 1) yield at
    return name === 'result' ? valueOfSize(size) : undefined
  })
  await assertLimits(t, (name) => async (size) => {
    if (name === 'queue') return await jobs.submit('q'.repeat(size))
    if (name === 'input') return await jobs.submit('idle', valueOfSize(size))
    if (name === 'idempotencyKey' || name === 'affinity')
      return await jobs.submit('idle', 0, { [name]: 'k'.repeat(size) })
    if (name === 'attempts' || name === 'priority' || name === 'delayMs')
      return await jobs.submit('idle', 0, { [name]: size })
    if (name === 'limit') return await jobs.list({ limit: size })
    if (name === 'concurrency') return await jobs.work('idle', () => {}, { [name]: size }).close()
    if (name === 'queues') return await fillQueues(agent, size)
    return await (await jobs.submit('produce', [name, size], { attempts: 1 })).result()
  })
})

test('the commands keep each limit', { tags }, async (t) => {
  const { start, place } = await folder(t)
  const worker = start(...shell)
  await worker.line(/working on/)
  const run = async (words: string, input: string | Uint8Array = '') => {
    const { code, stderr } = await runMyelin(words.split(' '), { ...place, input })
    if (code !== 0) throw new Error(stderr)
  }
  // A command has no checkpoint, its parts are cut to fit, and a larger result stays in its parts.
  const attempts: Partial<Record<Name, (size: number) => Promise<void>>> = {
    queue: (size) => run(`job submit ${'q'.repeat(size)}`),
    input: (size) => run('job submit idle -', valueOfSize(size)),
    idempotencyKey: (size) => run(`job submit idle --idempotency-key ${'k'.repeat(size)}`),
    affinity: (size) => run(`job submit idle --affinity ${'k'.repeat(size)}`),
    attempts: (size) => run(`job submit idle --attempts ${size}`),
    priority: (size) => run(`job submit idle --priority ${size}`),
    delayMs: (size) => run(`job submit idle --delay-ms ${size}`),
    limit: (size) => run(`job list --limit ${size}`),
    concurrency: (size) => run(`work idle --check --concurrency ${size} -- cat`),
    parts: (size) => run('job submit q - --wait', `yes | head -n ${size}`),
    queues: async (size) => {
      await worker[Symbol.asyncDispose]()
      await using agent = await createAgent({ home: join(place.cwd, '.myelin') })
      await fillQueues(agent, size - 1)
      await agent.close()
      await run(`job submit last${size}`)
    },
  }
  await assertLimits(t, (name) => attempts[name])
})

test('Python keeps each limit', { skip, tags }, async (t) => {
  await using opened = new AsyncDisposableStack()
  const python = startPython(['job_limits.py'], opened)
  await assertLimits(t, (name) => async (size) => {
    python.tell(JSON.stringify([name, size]))
    const refusal = await python.read()
    if (refusal !== null) throw new Error(refusal)
  })
})
