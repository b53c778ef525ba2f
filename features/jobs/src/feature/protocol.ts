// The control methods of jobs, which commands and programs at the door share (docs/reference/jobs.md). Pure.

import type { MethodSchemas } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { type Check, checks, type Schema } from '@myelin/wire'
import type { JobStatus, QueueStatus, RateLimit } from '../backend.ts'
import type { JobSteps, RunningJob } from '../handler.ts'
import type { JobEvent } from '../job.ts'
import { yieldedPartsMax } from '../limits.ts'
import {
  callRules,
  type DeleteOptions,
  deleteRules,
  type ListOptions,
  listRules,
  type PlaceOptions,
  type SubmitOptions,
  submitRules,
  type WorkOptions,
  workRules,
} from '../options.ts'
import type { HistoryEntry } from '../steps/history.ts'

export type Asking = PlaceOptions & { readonly timeoutMs?: number | undefined }
export type AboutJob = Asking & { readonly id: string }

/** `parent` is the job whose handler waits, so that health can tell when a queue waits for itself. */
export type Awaiting = AboutJob & { readonly parent?: string | undefined }

export type Submitting = Omit<SubmitOptions, 'signal'> & {
  readonly queue: string
  readonly input?: unknown
}

export interface Working extends WorkOptions {
  readonly queue: string
  /** How long the program may be silent before its jobs go to other workers. */
  readonly leaseMs?: number | undefined
}

export interface Finishing {
  readonly run: number
  readonly result?: unknown
  readonly error?: string | undefined
  readonly isFinal?: boolean | undefined
}

const stepActions = [
  'begin',
  'finish',
  'sleep',
  'receive',
  'child',
  'deliver',
  'observe',
  'suspend',
  'retry',
  'due',
  'again',
  'postpone',
  'abandon',
] as const

export interface StepCall extends Omit<Finishing, 'result'> {
  readonly action: (typeof stepActions)[number]
  readonly name?: string | undefined
  readonly value?: unknown
  readonly queue?: string | undefined
  readonly options?: object | undefined
  readonly delayMs?: number | undefined
  readonly delivered?: number | undefined
  readonly isOfSteps?: boolean | undefined
  /** Whether the program takes `news` and open steps. */
  readonly isLive?: boolean | undefined
  /** Whether its handler can go on after this sleep. */
  readonly isResumable?: boolean | undefined
  /** Whether another attempt of the step would fail in the same way. */
  readonly isLasting?: boolean | undefined
  readonly untilMs?: number | undefined
}

/** Without `isLive`, it is empty if the step has to run, or the wait is open. */
export interface StepAnswer {
  readonly isOpen?: boolean
  /** Set if the step has to run. */
  readonly attempt?: number
  readonly due?: readonly string[]
  /** Whether the job only cleans up. */
  readonly isCancelled?: boolean
  /** Whether an earlier run has sent `abandon` for this call. */
  readonly isAbandoned?: boolean
  readonly order?: number
  readonly value?: unknown
  readonly from?: AgentId | undefined
  readonly code?: string
  readonly message?: string
  readonly isFinal?: boolean
  readonly needsDelivery?: boolean
}

export interface GivenJob extends Omit<RunningJob, 'signal' | 'save' | keyof JobSteps> {
  readonly kind: 'job'
  readonly run: number
}

export type WorkNews =
  | { readonly kind: 'ready'; readonly worker: number }
  | GivenJob
  | { readonly kind: 'news' | 'asleep'; readonly run: number }
  | ({ readonly kind: 'awake'; readonly run: number } & Pick<
      RunningJob,
      'attempt' | 'fence' | 'trace'
    >)
  | {
      readonly kind: 'abort'
      readonly run: number
      readonly code: string
      readonly message: string
    }

export interface JobMethods {
  /** For commands only, as is the next. `isLent` says that the agent runs inside a `myelin work`. */
  'job-place': {
    /** With `keyFile`, an absolute path, it fails if the agent uses another for that backend. */
    params: PlaceOptions & { readonly keyFile?: string | undefined }
    result: { readonly isOwn: boolean; readonly isLent: boolean }
  }
  /** Cancels the jobs that have not ended, or retries the dead ones. */
  'job-change-all': {
    params: Asking & { readonly step: 'cancel' | 'retry'; readonly queue?: string | undefined }
    result: { readonly changed: number }
  }
  'job-submit': { params: Submitting; result: { readonly id: string; readonly queue: string } }
  'job-status': { params: AboutJob; result: JobStatus }
  'job-cancel': { params: AboutJob; result: JobStatus }
  'job-retry': { params: AboutJob & { readonly from?: string | undefined }; result: JobStatus }
  'job-history': {
    params: AboutJob & { readonly withResults?: boolean | undefined }
    result: AsyncIterable<{ readonly entries: readonly HistoryEntry[] }>
  }
  'job-waits': { params: AboutJob; result: { readonly waits: readonly HistoryEntry[] } }
  'job-answer': {
    params: AboutJob & {
      readonly wait: string
      readonly digest?: string | undefined
      readonly value?: unknown
    }
    result: object
  }
  'job-send': {
    params: AboutJob & { readonly type: string; readonly value?: unknown }
    result: object
  }
  'job-result': {
    params: Awaiting
    result: { readonly value: unknown; readonly worker: AgentId; readonly proof: Uint8Array }
  }
  'job-events': {
    params: Omit<Awaiting, 'timeoutMs'> & { readonly after?: string | undefined }
    result: AsyncIterable<{ readonly events: readonly JobEvent[] }>
  }
  'job-list': {
    params: Omit<ListOptions, 'signal'>
    result: { readonly jobs: readonly JobStatus[] }
  }
  'job-queues': { params: Asking; result: { readonly queues: readonly QueueStatus[] } }
  /** With `id` it deletes one job, and takes no filter. */
  'job-delete': {
    params: Omit<DeleteOptions, 'signal'> & { readonly id?: string | undefined }
    result: { readonly deleted: number }
  }
  'job-pause': { params: Asking & { readonly queue: string }; result: object }
  'job-resume': { params: Asking & { readonly queue: string }; result: object }
  'job-limit': {
    params: Asking & { readonly queue: string; readonly limit: RateLimit | null }
    result: object
  }
  'job-work': { params: Working; result: AsyncIterable<WorkNews> }
  'job-yield': {
    params: {
      readonly run: number
      readonly parts: readonly unknown[]
      readonly step?: string | undefined
    }
    result: object
  }
  'job-save': { params: { readonly run: number; readonly checkpoint?: unknown }; result: object }
  'job-step': { params: StepCall; result: StepAnswer }
  'job-finish': { params: Finishing; result: object }
  /** With `mayBlock`, the program keeps its jobs until its next beat, however late that is. */
  'job-beat': {
    params: { readonly worker: number; readonly mayBlock?: boolean | undefined }
    result: object
  }
  'job-drain': {
    params: { readonly worker: number; readonly drainMs?: number | undefined }
    result: object
  }
}

const { count, optional } = checks
/** What the feature checks itself, so that every language gets the errors of `agent.jobs`. */
const later = {
  expects: 'anything',
  isOptional: true,
  accepts: () => true,
} as unknown as Check<never>

function kind<Value>(expects: string, accepts: (value: unknown) => boolean): Check<Value> {
  return { expects, isOptional: false, accepts: (value): value is Value => accepts(value) }
}

function named<Options>(rules: Options): Schema<Record<Exclude<keyof Options, 'signal'>, never>> {
  const names = Object.keys(rules as object).filter((name) => name !== 'signal')
  return Object.fromEntries(names.map((name) => [name, later])) as never
}

const aboutJob = { ...named(callRules), id: later }
const ending = {
  run: count,
  error: optional(kind<string>('a text', (value) => typeof value === 'string')),
  isFinal: optional(kind<boolean>('true or false', (value) => typeof value === 'boolean')),
}

export const jobSchemas: MethodSchemas<JobMethods> = {
  'job-place': { at: later, keyFile: later },
  'job-change-all': { ...named(callRules), queue: later, step: checks.oneOf('cancel', 'retry') },
  'job-submit': { ...named(submitRules), queue: later, input: later },
  'job-status': aboutJob,
  'job-cancel': aboutJob,
  'job-retry': { ...aboutJob, from: later },
  'job-history': { ...aboutJob, withResults: later },
  'job-waits': aboutJob,
  'job-answer': { ...aboutJob, wait: later, digest: later, value: later },
  'job-send': { ...aboutJob, type: later, value: later },
  'job-result': { ...aboutJob, parent: later },
  'job-events': { id: later, at: later, after: later, parent: later },
  'job-list': named(listRules),
  'job-queues': named(callRules),
  'job-delete': { ...named(deleteRules), id: later },
  'job-pause': { ...named(callRules), queue: later },
  'job-resume': { ...named(callRules), queue: later },
  'job-limit': { ...named(callRules), queue: later, limit: later },
  'job-work': { ...named(workRules), queue: later, leaseMs: later },
  'job-yield': {
    run: count,
    step: later,
    parts: kind(
      `a list of at most ${yieldedPartsMax} parts`,
      (value) => Array.isArray(value) && value.length <= yieldedPartsMax,
    ),
  },
  'job-save': { run: count, checkpoint: later },
  'job-step': {
    ...ending,
    action: checks.oneOf(...stepActions),
    name: later,
    value: later,
    queue: later,
    options: later,
    delayMs: later,
    delivered: optional(count),
    isOfSteps: ending.isFinal,
    isLive: ending.isFinal,
    isResumable: ending.isFinal,
    isLasting: ending.isFinal,
    untilMs: optional(kind<number>('a whole number', Number.isSafeInteger)),
  },
  'job-finish': { ...ending, result: later },
  'job-beat': { worker: count, mayBlock: ending.isFinal },
  'job-drain': { worker: count, drainMs: later },
}
