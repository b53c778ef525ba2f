// What the end of an attempt costs its job, in every backend. Pure.
//
// Failures of the handler, lost workers and handovers are counted apart. A lost worker kills a job
// only if the job ran alone, because until then any of its neighbours may have been the cause.

import { backoffMs, hexEncode, type Random } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type Isolation, isEnd, type JobState, type Outcome, type Report } from './backend.ts'
import type { StepTerms } from './journal.ts'
import * as limits from './limits.ts'

/** How the earlier attempts of a job have ended. */
export interface AttemptHistory {
  readonly failures: number
  /** Failures that do not count, because their worker fails all jobs. */
  readonly excused: number
  readonly losses: number
  readonly handovers: number
  /** The losses and handovers since the last new checkpoint. */
  readonly recentLosses: number
  readonly recentHandovers: number
  readonly checkpointHash: string | undefined
  /** The workers that have failed the job, and those that were lost with it, by `workerKey`. */
  readonly failedAt: readonly string[]
  readonly lostAt: readonly string[]
  /** When the job became ready for its next attempt. */
  readonly readyMs: number
  readonly isolationMs: number
  /** `unconfirmed` is an isolated attempt before its first report. A `reclaimed` one may be resumed. */
  readonly lease: 'unconfirmed' | 'reclaimed' | undefined
  readonly stack: string | undefined
  readonly extras?: JobExtras | undefined
}

/** What few jobs have. */
export interface JobExtras {
  /** That of its order. */
  readonly isAttemptsSet: boolean
  /** Whether a worker has said that the handler cleans up after a cancellation, and when that came. */
  readonly cleansUp: boolean
  readonly cancelledMs: number | undefined
}

export interface AttemptedJob {
  readonly state: JobState
  readonly attempt: number
  readonly attempts: number
  readonly backoffMs: number
  readonly lane: number
  readonly startedMs: number | undefined
  /** Undefined until there is something to remember, and for jobs in format 1. */
  readonly history: AttemptHistory | undefined
}

/** The end of an attempt without a result. */
export interface Failure {
  readonly outcome: Exclude<Outcome, 'running' | 'done' | 'asleep'>
  readonly reason: string | undefined
  readonly stack?: string | undefined
  /** The `workerKey` of its worker, where that is known. */
  readonly worker?: string | undefined
  /** Whether the worker fails all jobs, or was lost while the keeper itself was away. */
  readonly isExcused?: boolean | undefined
}

export interface Verdict {
  readonly history: AttemptHistory
  /** How long the job waits for its next attempt. Undefined if it is dead. */
  readonly delayMs: number | undefined
}

const blank: AttemptHistory = {
  failures: 0,
  excused: 0,
  losses: 0,
  handovers: 0,
  recentLosses: 0,
  recentHandovers: 0,
  checkpointHash: undefined,
  failedAt: [],
  lostAt: [],
  readyMs: 0,
  isolationMs: 0,
  lease: undefined,
  stack: undefined,
}

/** Format 1 has counted every earlier attempt as a failure. */
export function historyOf({ history, state, attempt }: AttemptedJob): AttemptHistory {
  if (history !== undefined) return history
  const hasLastFailed = state === 'waiting' || state === 'delayed' || state === 'dead'
  const failures = hasLastFailed ? attempt : attempt - 1
  return failures > 0 ? { ...blank, failures } : blank
}

export function withExtras(history: AttemptHistory, changes: Partial<JobExtras>): AttemptHistory {
  const none = { isAttemptsSet: false, cleansUp: false, cancelledMs: undefined }
  return { ...history, extras: { ...none, ...history.extras, ...changes } }
}

/** Whether the job was cancelled, and has not ended because its handler cleans up. */
export function isCleaningUp({ state, history }: AttemptedJob): boolean {
  return history?.extras?.cancelledMs !== undefined && !isEnd(state)
}

/** That of a job that is new or retried. */
export function firstHistory(isAttemptsSet: boolean | undefined): AttemptHistory | undefined {
  return isAttemptsSet ? withExtras(blank, { isAttemptsSet }) : undefined
}

/** Steps have attempts of their own unless a program has limited those of the job. */
export function stepTermsOf(job: AttemptedJob): StepTerms {
  const { attempts, backoffMs, history } = job
  const isSet = attempts !== limits.attemptsDefault || history?.extras?.isAttemptsSet
  return { attempts: isSet ? undefined : attempts, backoffMs }
}

/** What a report says about its worker. Where steps have their own attempts, each stored one is a success. */
export function assessedOutcome(job: AttemptedJob, { outcome, entries }: Report): Outcome {
  const hasStep = entries?.some(({ kind }) => kind === 'outcome')
  return hasStep && stepTermsOf(job).attempts !== undefined ? 'done' : outcome
}

/** The delay after the failure with this number. */
export function retryDelayMs(failures: number, firstMs: number, random: Random): number {
  const terms = { firstMs, maxMs: Math.max(firstMs, limits.backoffMsMax), jitter: 0.25 }
  return Math.round(backoffMs(failures, random, terms))
}

/** A step has failed that has attempts left. Another worker is preferred for the next. */
export function afterStepFailure(
  job: AttemptedJob,
  { worker, stack }: Pick<Failure, 'worker' | 'stack'>,
  readyMs: number,
): AttemptHistory {
  const history = historyOf(job)
  const others = history.failedAt.filter((one) => one !== worker)
  const failedAt = others.concat(worker ?? []).slice(-limits.failedWorkersMax)
  return { ...history, failedAt, readyMs, stack }
}

/** A checkpoint that differs from the last one is progress. */
export function withCheckpoint(job: AttemptedJob, value: Uint8Array): AttemptHistory {
  const history = historyOf(job)
  const checkpointHash = hexEncode(sha256(value).subarray(0, 8))
  if (checkpointHash === history.checkpointHash) return history
  return { ...history, checkpointHash, recentLosses: 0, recentHandovers: 0 }
}

/** So is a stored step. */
export function withStep(job: AttemptedJob): AttemptHistory | undefined {
  if (job.history === undefined) return undefined
  const isOwn = stepTermsOf(job).attempts !== undefined
  const failedAt = isOwn && job.history.failures === 0 ? [] : job.history.failedAt
  return { ...job.history, failedAt, recentLosses: 0, recentHandovers: 0 }
}

/** A run that has reached a sleep has not failed, so any worker may have the next. */
export function afterSleep(job: AttemptedJob): AttemptHistory {
  return { ...(withStep(job) ?? historyOf(job)), failedAt: [], lostAt: [], stack: undefined }
}

/** Whether one more failure of the handler kills the job. */
export function isAtLastFailure(job: AttemptedJob): boolean {
  return historyOf(job).failures + 1 >= job.attempts
}

/** Whether one more lost worker can kill the job. */
export function isAtLastLoss(job: AttemptedJob): boolean {
  const { losses, recentLosses } = historyOf(job)
  const limit = lossLimit(job)
  return recentLosses + 1 >= limit || losses + 1 >= limits.progressFactor * limit
}

export function isolationOf(job: AttemptedJob): Isolation | undefined {
  const { recentLosses: halvings, isolationMs: durationMs } = historyOf(job)
  const isAlone = isAtLastLoss(job)
  return halvings > 0 || isAlone ? { halvings, isAlone, durationMs } : undefined
}

/** A job with an affinity key stays with its worker for one retry, unless that is its last. */
export function waitingLane(job: AttemptedJob): number {
  const { failures, excused, recentLosses, failedAt, lostAt } = historyOf(job)
  if (failedAt.length + lostAt.length === 0) return job.lane
  const leavesKey = excused > 0 || failures + recentLosses > 1 || isAtLastFailure(job)
  return job.lane === 0 || leavesKey ? limits.retryLane : job.lane
}

/** Call it while the job is still running, and not for an attempt that has not begun. */
export function judgeFailure(
  job: AttemptedJob,
  failure: Failure,
  { nowMs, random }: { readonly nowMs: number; readonly random: Random },
): Verdict {
  const { outcome, worker, stack } = failure
  const { history, delayMs } =
    outcome === 'handover'
      ? afterHandover(job)
      : outcome === 'lost'
        ? afterLoss(job, failure, nowMs)
        : afterError(job, failure, random)
  const including = (workers: readonly string[], when: Outcome) =>
    outcome !== when || worker === undefined || workers.includes(worker)
      ? workers
      : [...workers, worker].slice(-limits.failedWorkersMax)
  return {
    history: {
      ...history,
      failedAt: including(history.failedAt, 'failed'),
      lostAt: including(history.lostAt, 'lost'),
      readyMs: nowMs + (delayMs ?? 0),
      lease: undefined,
      stack,
    },
    delayMs: job.attempts === 1 ? undefined : delayMs,
  }
}

function afterHandover(job: AttemptedJob): Verdict {
  const before = historyOf(job)
  const recentHandovers = before.recentHandovers + 1
  return {
    history: { ...before, handovers: before.handovers + 1, recentHandovers },
    delayMs: recentHandovers < Math.max(limits.handoversMax, job.attempts) ? 0 : undefined,
  }
}

function afterLoss(job: AttemptedJob, { isExcused }: Failure, nowMs: number): Verdict {
  const before = historyOf(job)
  const ranMs = Math.max(0, nowMs - (job.startedMs ?? nowMs))
  const [losses, recentLosses] = [before.losses + 1, before.recentLosses + 1]
  const isGuilty = isAtLastLoss(job) && ranMs <= before.isolationMs && isExcused !== true
  const isHopeless = losses >= 2 * limits.progressFactor * lossLimit(job)
  // A first loss is mostly that of a machine, so it delays jobs only briefly. A job that crashes
  // its worker tends to do so after the same time, which later isolations outlast.
  const { min, max } = limits.isolationMs
  const isBrief = recentLosses === 1 && losses + 1 < limits.progressFactor * lossLimit(job)
  const isolationMs = isBrief ? min : Math.min(min + 2 * ranMs, max)
  return {
    history: { ...before, losses, recentLosses, isolationMs },
    delayMs: isGuilty || isHopeless ? undefined : 0,
  }
}

function afterError(job: AttemptedJob, { outcome, isExcused }: Failure, random: Random): Verdict {
  const before = historyOf(job)
  if (outcome === 'failed' && isExcused && job.attempts > 1 && before.excused < limits.excusedMax)
    return { history: { ...before, excused: before.excused + 1 }, delayMs: job.backoffMs }
  const history = { ...before, failures: before.failures + 1 }
  if (outcome === 'refused' || isAtLastFailure(job)) return { history, delayMs: undefined }
  return { history, delayMs: retryDelayMs(history.failures, job.backoffMs, random) }
}

function lossLimit({ attempts }: AttemptedJob): number {
  return Math.max(attempts, limits.lossesMin)
}
