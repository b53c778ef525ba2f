// The options of `agent.jobs`, and their checks. A misspelt option is refused, since it would be
// ignored in silence.

import { utf8Length } from '@myelin/base'
import { anything, type Check, custom, matching, optional, where, whole } from '@myelin/base/check'
import {
  is,
  type OptionCheck,
  type OptionRule,
  type OptionRules,
  optionCheck,
} from '@myelin/base/options'
import { type JobState, jobStates, type RateLimit } from './backend.ts'
import { jobError } from './errors.ts'
import type { JobQuery, Labels } from './job-names.ts'
import { jobIdPattern } from './job-rules.ts'
import * as limits from './limits.ts'

export interface PlaceOptions {
  /** Where the queue lives: an agent, or the address of a broker. The default is the setting `jobs.at`, or this agent. */
  readonly at?: string | undefined
}

export interface WaitOptions {
  /** Ends the wait, and not the job. */
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
}

export interface SubmitOptions extends PlaceOptions, WaitOptions {
  /** Higher ones run first. The default is 0. */
  readonly priority?: number | undefined
  readonly delayMs?: number | undefined
  /**
   * How often the handler may fail, with all its steps. Without it, the handler and each step may fail 5 times.
   * Lost workers are counted apart. With 1, the job runs at most once.
   */
  readonly attempts?: number | undefined
  /** The delay after the first failure, which doubles with each. The default is a second. */
  readonly backoffMs?: number | undefined
  /** How long one attempt may run. There is no limit by default. */
  readonly timeLimitMs?: number | undefined
  /** How long the job is kept after its end. The default is the setting `jobs.keepMs`. */
  readonly keepMs?: number | undefined
  /**
   * While a job with this key is kept in the queue, it is returned in place of a new one. The agents that may
   * manage the queue share their keys, and each other agent has its own.
   */
  readonly idempotencyKey?: string | undefined
  /** Texts by which lists show the job, and searches find it. */
  readonly labels?: Labels | undefined
  /** Jobs with the same key go to the same worker, as long as the workers stay the same. */
  readonly affinity?: string | undefined
  /** Jobs of the queue with the same key run one at a time, in the order of their submission. */
  readonly orderingKey?: string | undefined
  /** Makes the job a schedule, which starts a copy of it at these times until it is deleted. It needs an `idempotencyKey`. */
  readonly cron?: string | undefined
  /** The IANA time zone of `cron`. The default is UTC. */
  readonly timeZone?: string | undefined
  /** The span that leads to the job, as the header `traceparent` has it. */
  readonly trace?: string | undefined
}

export interface WorkOptions extends PlaceOptions {
  /** How many jobs run at once. The default is 1. */
  readonly concurrency?: number | undefined
  /** How long a handler keeps its slot after its signal has aborted. The default is 5 s. */
  readonly graceMs?: number | undefined
  /** How long a sleeping run with many steps stays in memory, so that it need not be replayed. The default is 10 min. */
  readonly keepRunsMs?: number | undefined
  /** A job that is cancelled after its first step or wait still runs its steps with `isCleanUp`. */
  readonly cleansUp?: boolean | undefined
  /** New jobs go to the highest version among the workers, and stay with it from their first step or wait. The default is 1. */
  readonly version?: number | undefined
  /** For tests: sleeps, timeouts and the delays of steps end at once when a job has nothing else to do. */
  readonly skipsTime?: boolean | undefined
}

export interface ListOptions extends PlaceOptions, WaitOptions, JobQuery {
  readonly queue?: string | undefined
  readonly state?: JobState | undefined
  /** The id of the last job of the page before. */
  readonly before?: string | undefined
  /** 100 by default, and at most 1,000. */
  readonly limit?: number | undefined
}

/** A job is deleted if it fits all that is given. At least one of the three is required. */
export interface DeleteOptions extends PlaceOptions, WaitOptions {
  readonly queue?: string | undefined
  /** Without it, only jobs that have ended are deleted. */
  readonly state?: Exclude<JobState, 'running'> | undefined
  /** The time since the job has ended, or else since it was submitted. */
  readonly olderThanMs?: number | undefined
}

/** A child is kept for as long as its parent would be, and has the same keeper. */
export type ChildOptions = Pick<
  SubmitOptions,
  'priority' | 'delayMs' | 'attempts' | 'backoffMs' | 'timeLimitMs' | 'affinity' | 'orderingKey'
>

export interface StepOptions {
  /** How often the step may fail before the handler gets its error. The default is 5, unless the job has `attempts`. */
  readonly attempts?: number | undefined
  /** The delay after its first failure, which doubles with each. The default is that of the job. */
  readonly backoffMs?: number | undefined
  /** How long one attempt of the step may run. There is no limit by default. */
  readonly timeLimitMs?: number | undefined
  /** Each attempt takes a start from the limit that `jobs.setRateLimit` has given this name. */
  readonly rateLimit?: string | undefined
  /** The step also runs after a cancellation. Its worker needs the option `cleansUp`. */
  readonly isCleanUp?: boolean | undefined
}

export interface RetryOptions extends WaitOptions {
  /** The name of a step or wait. It runs again, as do all that were stored after it. */
  readonly from?: string | undefined
}

export interface ReceiveOptions {
  /** What is to be decided. The wait then takes only an answer that signs it, and no plain message. */
  readonly question?: unknown
  /** The only values that the wait takes. The dashboard shows them as buttons. */
  readonly choices?: readonly string[] | undefined
  /** The type of the message. The default is the name of the wait. */
  readonly type?: string | undefined
  /** The ids of the agents whose message counts. By default, the roles at the worker decide. */
  readonly from?: readonly string[] | undefined
  /** There is no limit by default. */
  readonly timeoutMs?: number | undefined
}

export const deletableStates = jobStates.filter((state) => state !== 'running')

export const queuePattern = /^[\p{L}\p{N}_][\p{L}\p{M}\p{N}_.:/-]*$/u
export const namePattern = /^[^\p{Cc}\p{Cs}]+$/u
export const agentPattern = /^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/
export const cronPattern = /^(?:@[a-z]+|[!-~]+(?: +[!-~]+){4,5})$/
export const zonePattern = /^[\w/+-]+$/
export const tracePattern = /^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}$/

export function text(expects: string, pattern: RegExp, bytesMax = 2048): Check<string> {
  return where(matching(pattern, expects), (value) => utf8Length(value) <= bytesMax)
}

const key = text(`text of 1 to ${limits.keyBytesMax} bytes`, /^\P{Cs}+$/u, limits.keyBytesMax)
export const idRule = text('the id of a job, which has 32 hexadecimal digits', jobIdPattern)
export const queueRule = text(
  `a name of up to ${limits.queueBytesMax} bytes: letters and digits, and inside it _ . : / -`,
  queuePattern,
  limits.queueBytesMax,
)
export const traceRule = text('the value of a header traceparent', tracePattern)
export const span = whole(0, limits.spanMsMax)

export const waitRules: OptionRules<WaitOptions> = {
  signal: is.signal,
  timeoutMs: span,
}

const at = text('an agent, or the address of a broker', /^.+$/)
export const callRules: OptionRules<PlaceOptions & WaitOptions> = { ...waitRules, at }

export const stepName = text(
  `one line of 1 to ${limits.stepNameBytesMax} bytes`,
  namePattern,
  limits.stepNameBytesMax,
)

export const labelNamePattern = /^(?!__proto__$)[\p{L}\p{N}_][\p{L}\p{M}\p{N}_./-]*$/u
const labelName = text('a name', labelNamePattern, limits.labelNameBytesMax)
const labelValue = text('a value', namePattern, limits.labelBytesMax)
export const labelsRule = custom<Labels>(
  `an object with up to ${limits.labelsMax} names of letters, digits and _ . / -, each with one line of text of up to ${limits.labelBytesMax} bytes`,
  (given) => {
    const isObject = Object.prototype.toString.call(given) === '[object Object]'
    const pairs = isObject ? Object.entries(given as object) : undefined
    const isLabel = ([name, value]: [string, unknown]): boolean =>
      labelName.accepts(name) && labelValue.accepts(value)
    return pairs !== undefined && pairs.length <= limits.labelsMax && pairs.every(isLabel)
  },
)
const version = whole(limits.firstVersion, limits.versionMax)

export const storable = where(
  anything,
  (value) => typeof value !== 'symbol' && typeof value !== 'function',
  'a value that a job can store',
)

export const receiveRules: OptionRules<ReceiveOptions> = {
  type: stepName,
  question: storable,
  choices: custom(
    `a list of 1 to ${limits.choicesMax} different texts, each ${stepName.expects}`,
    (all) =>
      Array.isArray(all) &&
      all.length > 0 &&
      all.length <= limits.choicesMax &&
      new Set(all).size === all.length &&
      all.every(stepName.accepts),
  ),
  from: custom(
    'a list of one or more agent ids',
    (ids) => Array.isArray(ids) && ids.length > 0 && ids.every((one) => agentPattern.test(one)),
  ),
  timeoutMs: span,
}

export const childRules: OptionRules<ChildOptions> = {
  priority: optional(whole(-limits.priorityMax, limits.priorityMax), 0),
  delayMs: optional(span, 0),
  attempts: whole(1, limits.attemptsMax),
  backoffMs: span,
  timeLimitMs: whole(1, limits.spanMsMax),
  affinity: key,
  orderingKey: key,
}

export const stepRules: OptionRules<StepOptions> = {
  attempts: childRules.attempts,
  backoffMs: span,
  timeLimitMs: childRules.timeLimitMs,
  rateLimit: queueRule,
  isCleanUp: is.flag,
}

export const retryRules: OptionRules<RetryOptions> = { ...waitRules, from: stepName }

export const submitRules: OptionRules<SubmitOptions> = {
  ...callRules,
  ...childRules,
  keepMs: whole(limits.keepMsMin, limits.spanMsMax),
  idempotencyKey: key,
  labels: labelsRule,
  cron: text(
    `a cron expression of up to ${limits.cronBytesMax} bytes with five or six fields, such as "30 2 * * *"`,
    cronPattern,
    limits.cronBytesMax,
  ),
  timeZone: text(
    'the name of a time zone, such as "Europe/Berlin"',
    zonePattern,
    limits.cronBytesMax,
  ),
  trace: traceRule,
}

export const workRules: OptionRules<WorkOptions> = {
  at,
  concurrency: whole(1, limits.concurrencyMax),
  graceMs: span,
  keepRunsMs: span,
  cleansUp: optional(is.flag, false),
  skipsTime: optional(is.flag, false),
  version,
}

export const listRules: OptionRules<ListOptions> = {
  ...callRules,
  queue: queueRule,
  state: is.oneOf(...jobStates),
  before: idRule,
  idempotencyKey: key,
  labels: labelsRule,
  search: key,
  version,
  limit: whole(1, limits.listedMax),
}

export const deleteRules: OptionRules<DeleteOptions> = {
  ...callRules,
  queue: queueRule,
  state: is.oneOf(...deletableStates),
  olderThanMs: span,
}

export const rateRules = {
  starts: whole(1, limits.rateStartsMax),
  periodMs: whole(limits.ratePeriodMsMin, limits.ratePeriodMsMax),
}

/** Throws `JOB_INPUT`, as do the other checks. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => jobError('JOB_INPUT', message),
  true,
)

export function checkQueue(name: unknown): void {
  check('the queue', queueRule, name)
}

export function checkRateLimit(limit: RateLimit): void {
  checkOptions('jobs.setRateLimit', limit, rateRules)
  check('"starts"', rateRules.starts, limit?.starts)
  check('"periodMs"', rateRules.periodMs, limit?.periodMs)
}

export function checkId(given: unknown): void {
  check('the id', idRule, given)
}

export function check(name: string, { accepts, expects }: OptionRule, value: unknown): void {
  if (!accepts(value)) throw jobError('JOB_INPUT', `${name} must be ${expects}`)
}
