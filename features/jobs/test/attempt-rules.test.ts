// The numbers of docs/reference/jobs.md#attempts-of-a-job, and the isolation of jobs in a worker.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes, noTracer, silentLogger } from '@myelin/base'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import { Admission, type Applicant } from '../src/admission.ts'
import {
  type AttemptedJob,
  type Failure,
  isolationOf,
  judgeFailure,
  withCheckpoint,
} from '../src/attempt-rules.ts'
import type { JobSource, Lease } from '../src/backend.ts'
import { ChildWaits } from '../src/child-waits.ts'
import { QueueWorker } from '../src/worker.ts'
import { type Candidate, FailureStreak, takesRetry } from '../src/worker-choice.ts'

const random = new SeededRandom(1)
const fresh = (attempts: number): AttemptedJob => ({
  state: 'running',
  attempt: 1,
  attempts,
  backoffMs: 0,
  lane: 0,
  startedMs: 0,
  history: undefined,
})

/** Ends each attempt in the same way, until the job is dead. */
function runsOf(
  attempts: number,
  failure: Omit<Failure, 'reason'>,
  saves?: (run: number) => number,
) {
  let job = fresh(attempts)
  for (let run = 1; run < 1000; run += 1) {
    const wasAlone = isolationOf(job)?.isAlone
    if (saves) job = { ...job, history: withCheckpoint(job, Uint8Array.of(saves(run))) }
    const { history, delayMs } = judgeFailure(
      job,
      { ...failure, reason: '' },
      { nowMs: 60_000, random },
    )
    if (delayMs === undefined) return wasAlone ? `${run}, alone` : `${run}`
    job = { ...job, history }
  }
  return 'endless'
}

test('each way in which attempts end has its own limit', () => {
  for (const outcome of ['failed', 'lost', 'handover'] as const)
    assert.equal(
      runsOf(1, { outcome, isExcused: true }, (run) => run),
      '1',
    )
  assert.equal(
    runsOf(5, { outcome: 'failed' }, (run) => run),
    '5',
  )
  assert.equal(runsOf(5, { outcome: 'failed', isExcused: true }), '105')
  assert.equal(runsOf(5, { outcome: 'lost' }), '5, alone')
  assert.equal(runsOf(2, { outcome: 'lost' }), '3, alone')
  assert.equal(
    runsOf(5, { outcome: 'lost' }, () => 7),
    '5, alone',
  )
  assert.equal(
    runsOf(5, { outcome: 'lost' }, (run) => run),
    '25, alone',
  )
  assert.equal(runsOf(5, { outcome: 'lost', isExcused: true }), '50, alone')
  assert.equal(runsOf(5, { outcome: 'handover' }), '100')
  assert.equal(
    runsOf(5, { outcome: 'handover' }, (run) => run),
    'endless',
  )
})

test('only a last attempt waits for a busy worker, and at most ten minutes', () => {
  const own: Candidate = { key: 'a', standing: 'unknown', hasRoom: true }
  const takes = (attempts: number, hasRoom: boolean, nowMs: number) => {
    const failure = { outcome: 'failed', reason: '', worker: 'a' } as const
    const { history } = judgeFailure(fresh(attempts), failure, { nowMs: 0, random })
    return takesRetry(
      own,
      { ...fresh(attempts), history },
      { others: [{ ...own, key: 'b', hasRoom }], nowMs },
    )
  }
  assert.deepEqual([takes(5, true, 0), takes(5, false, 0)], [false, true])
  assert.deepEqual([takes(2, false, 599_999), takes(2, false, 600_000)], [false, true])
})

test('a worker is slowed for three different jobs, beside one that is not failing', () => {
  const streak = new FailureStreak()
  const other: Candidate = { key: 'b', standing: 'unknown', hasRoom: false }
  for (const id of ['a', 'a', 'a', 'b']) streak.failed(id)
  assert.equal(streak.blame([other], 0), false)
  streak.failed('c')
  assert.equal(streak.blame([{ ...other, standing: 'failing' }], 0), false)
  assert.deepEqual(
    [streak.blame([other], 0), streak.isCooling(999), streak.isCooling(1000)],
    [true, true, false],
  )
  streak.succeeded()
  assert.deepEqual([streak.standing, streak.isCooling(0)], ['sound', false])
})

function admitting() {
  const clock = new VirtualClock()
  const admission = new Admission(clock)
  const started: string[] = []
  const usual = { concurrency: 4 }
  const enter = (name: string, isAlone?: boolean, worker = usual) => {
    const isolation = isAlone === undefined ? undefined : { halvings: 1, isAlone, durationMs: 1000 }
    const applicant: Applicant = { worker, isolation, admit: () => void started.push(name) }
    admission.enter(applicant)
    return () => admission.leave(applicant)
  }
  const after = (ms: number) => clock.advance(ms).then(() => started.join(''))
  return { admission, enter, after }
}

test('the jobs of a lost worker fill half of the slots, until their isolation ends', async () => {
  const { enter, after } = admitting()
  const [leave] = [...'abcd'].map((name) => enter(name, false))
  assert.equal(await after(0), 'ab')
  leave?.()
  assert.deepEqual([await after(999), await after(1)], ['abc', 'abcd'])
})

test('a last try waits for the jobs of all queues in its process', async () => {
  const { admission, enter, after } = admitting()
  const [other, first] = [
    enter('a', undefined, { concurrency: 1 }),
    enter('b', true),
    enter('c', true),
  ]
  assert.deepEqual([await after(0), admission.isExclusive], ['a', true])
  other()
  assert.equal(await after(0), 'ab')
  first()
  assert.deepEqual(
    [await after(0), await after(1000), admission.isExclusive],
    ['abc', 'abc', false],
  )
})

for (const cause of ['waits for a child', 'has a keeper that accepts no report'])
  test(`a job that runs alone and ${cause} lets others run`, async () => {
    const clock = new VirtualClock()
    const [admission, waits] = [new Admission(clock), new ChildWaits(clock)]
    const worker = new QueueWorker({
      queue: 'q',
      concurrency: 2,
      number: 0,
      keepRunsMs: 0,
      graceMs: 0,
      sharesStacks: () => false,
      mayAnswer: async () => false,
      random,
      clock,
      admission,
      waits,
      logger: silentLogger,
      tracer: noTracer,
      handler: () => new Promise(() => waits.begin('children')),
      sign: async () => emptyBytes,
      ended: () => {},
    })
    const isolation = { halvings: 2, isAlone: true, durationMs: 3_600_000 }
    const report = async () => cause === 'waits for a child' || new Promise(() => {})
    worker.take(
      {} as JobSource,
      { id: 'a', input: emptyBytes, isolation, report } as unknown as Lease,
    )
    assert.equal(admission.isExclusive, true)
    await clock.advance(30_000)
    assert.equal(admission.isExclusive, false)
  })
