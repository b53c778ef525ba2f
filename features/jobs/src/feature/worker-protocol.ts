// The methods by which a program in another process works on a queue (spec/sdk-steps.md). Pure.

import type { ErrorReason } from '@myelin/base'
import {
  about,
  anyText,
  anything,
  type Checked,
  count,
  expecting,
  type Fields,
  flag,
  listOf,
  type Optional,
  oneOf,
  optional,
  partial,
  type RecordOf,
  record,
  whole,
} from '@myelin/base/check'
import {
  agentId,
  deferred,
  internal,
  type MethodDeclarations,
  objectOf,
  option,
  shortText,
} from '@myelin/feature/methods'
import type { JobSteps, RunningJob } from '../handler.ts'
import { stepsMax, yieldedPartsMax } from '../limits.ts'
import { idRule, queueRule, span, traceRule, type WorkOptions, workRules } from '../options.ts'

type OptionChecks<Options> = {
  readonly [Name in Exclude<keyof Options, 'signal'>]: Optional<Exclude<Options[Name], undefined>>
}

/** The options of a call of `agent.jobs` as parameters. That call checks them. */
export function optionsOf<Options>({ signal: _, ...rules }: Fields): OptionChecks<Options> {
  return deferred(partial(rules)) as never
}

/** Only the attached client sets it: each value is then bytes in its stored form. */
export const isExact = internal(option)

/** Counts the changes of `job-step` that a program can rely on. Myelin 0.4.0 has 1. */
export const stepsVersion = 2

const yesOrNo = optional(expecting('true or false', flag), false)
const { name, value, options, time } = deferred({
  name: optional(shortText),
  value: optional(anything),
  options: optional(objectOf<object>()),
  time: optional(span),
})
const run = about('The number of the run on this connection.', count)
const worker = about('The number that `job-work` has given as `ready`.', count)
const ending = {
  run,
  error: optional(anyText),
  isFinal: about('True if no further attempt can succeed.', yesOrNo),
}
const names = optional(listOf(anyText, stepsMax))
const finishing = {
  ...ending,
  result: value,
  failedCalls: about('The steps, waits and children whose failures have led to `error`.', names),
  isExact,
}

const stepCall = {
  ...ending,
  action: oneOf(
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
    'stored',
    'replayed',
    'fail',
  ),
  name,
  value,
  queue: name,
  options,
  trace: about('The span that leads to a child.', optional(traceRule)),
  delayMs: time,
  delivered: optional(count),
  isOfSteps: yesOrNo,
  isLive: about(
    'Stands for `stepsVersion` of `job-work`, which an agent of 0.4.0 refuses.',
    yesOrNo,
  ),
  isResumable: about('True if its handler can continue after this sleep.', yesOrNo),
  isLasting: about('True if another attempt of the step would fail in the same way.', yesOrNo),
  untilMs: optional(whole(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER, 'a whole number')),
  cursor: about('That of the last page of `stored`.', optional(count)),
  names,
  isExact,
}

const storedCall = record(
  {
    name: anyText,
    ...partial({
      firstIndex: about('It is set if the handler has to make this call.', count),
      index: about('That of its outcome in the journal.', count),
      kind: about('It is set if the program may answer the call itself.', oneOf('step', 'sleep')),
      order: count,
      value,
    }),
  },
  'JobStoredCall',
)

const stepAnswer = record(
  partial({
    isOpen: flag,
    attempt: about('It is set if the step has to run.', count),
    due: listOf(anyText),
    isCancelled: about('True if the job only cleans up.', flag),
    isAbandoned: about('True if an earlier run has sent `abandon` for this call.', flag),
    order: count,
    index: about('That of a stored outcome in the journal.', count),
    unreachedIndex: about('That of the first stored call that the run has not made.', count),
    graceMs: about('How long to wait for that call.', count),
    value,
    from: agentId,
    code: anyText,
    message: anyText,
    isFinal: flag,
    needsDelivery: flag,
    hasNews: about('True if there has been `news` since the last `due`.', flag),
    calls: listOf(storedCall),
    cursor: about('It is set if `stored` has another page.', count),
    lastOrder: about('The highest `order` in the journal.', count),
  }),
  'JobStepAnswer',
)

export interface GivenJob extends Omit<RunningJob, 'signal' | 'save' | 'labels' | keyof JobSteps> {
  readonly kind: 'job'
  /** Left out if the job has none. */
  readonly labels?: RunningJob['labels'] | undefined
  readonly run: number
  readonly isReplay: boolean
  readonly stepsVersion: number
}

export type RunNews = { readonly run: number } & (
  | { readonly kind: 'news' }
  | { readonly kind: 'asleep' }
  | ({ readonly kind: 'awake' } & Pick<RunningJob, 'attempt' | 'fence' | 'trace'>)
  | ({ readonly kind: 'abort'; readonly code: string; readonly message: string } & ErrorReason)
)

export type WorkNews = { readonly kind: 'ready'; readonly worker: number } | GivenJob | RunNews

export const workerMethods = {
  'job-work': {
    describes:
      'Starts a worker. It gives `ready` first, and then each `job` and what happens to its run.',
    caller: 'whole',
    params: {
      ...deferred({ queue: queueRule }),
      ...optionsOf<WorkOptions>(workRules),
      /** Clients of 0.4.0 pass these on. They have no effect. */
      legacySteps: internal(value),
      onChangedCode: internal(value),
      leaseMs: about(
        'How long the program may be silent before its jobs go to other workers.',
        time,
      ),
      replayOf: about(
        'A text of `job-export`. The worker then replays only that job, runs no step, and ends with an error if its code does not fit.',
        optional(anyText),
      ),
      isExact,
      stepsVersion: about(
        'Pass 2 if the worker calls `job-step`.',
        optional(whole(stepsVersion, stepsVersion, `${stepsVersion}`)),
      ),
      /** Attached programs of 0.4.0 pass it in place of `isExact`. Their handlers have no steps here. */
      replays: internal(option),
    },
    yields: objectOf<WorkNews>(),
  },
  'job-yield': {
    describes: 'Stores parts of a run, or of one of its steps.',
    caller: 'whole',
    params: {
      run,
      step: name,
      parts: expecting(
        `a list of at most ${yieldedPartsMax} parts`,
        listOf(anything, yieldedPartsMax),
      ),
      isExact,
    },
    passesOn: 'parts[]',
  },
  'job-save': {
    describes: 'Stores a checkpoint, from which a later attempt continues.',
    caller: 'whole',
    params: { run, checkpoint: value, isExact },
    passesOn: 'checkpoint',
  },
  'job-step': {
    describes: 'Begins or ends a step, wait or child of a workflow.',
    caller: 'whole',
    params: stepCall,
    result: stepAnswer,
    passesOn: 'value',
  },
  'job-finish': {
    describes: 'Ends a run with a `result` or an `error`.',
    caller: 'whole',
    params: finishing,
    passesOn: 'result',
  },
  'job-beat': {
    describes:
      'Renews the lease of a worker. With `mayBlock`, it keeps its jobs until its next beat, however late that is.',
    caller: 'whole',
    params: { worker, mayBlock: yesOrNo },
  },
  'job-drain': {
    describes:
      'Lets a worker take no further jobs, and waits up to `drainMs` for those that are running.',
    caller: 'whole',
    params: { worker, drainMs: time },
  },
  'job-wake': {
    describes: 'Ends the sleep of a job whose handler has gone on by itself.',
    caller: 'whole',
    params: { worker, from: agentId, id: idRule, fence: count },
    result: record({ isWoken: flag }),
  },
} as const satisfies MethodDeclarations

export type Finishing = RecordOf<typeof finishing>
export type StepCall = RecordOf<typeof stepCall>
export type StepAnswer = Checked<typeof stepAnswer>
export type StoredCall = Checked<typeof storedCall>
