// The methods by which a program in another process works on a queue (docs/reference/jobs.md). Pure.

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
import type { Outcome } from '../backend.ts'
import type { JobSteps, RunningJob } from '../handler.ts'
import { yieldedPartsMax } from '../limits.ts'
import { queueRule, span, traceRule, type WorkOptions, workRules } from '../options.ts'
import { type RelayedLease, relayMethods } from './relay-protocol.ts'

type OptionChecks<Options> = {
  readonly [Name in Exclude<keyof Options, 'signal'>]: Optional<Exclude<Options[Name], undefined>>
}

/** The options of a call of `agent.jobs` as parameters. That call checks them. */
export function optionsOf<Options>({ signal: _, ...rules }: Fields): OptionChecks<Options> {
  return deferred(partial(rules)) as never
}

/** Only the attached client sets it: each value is then bytes in its stored form. */
export const isExact = internal(option)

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
const finishing = { ...ending, result: value, isExact }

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
  ),
  name,
  value,
  queue: name,
  options,
  trace: about('The span that leads to a child.', optional(traceRule)),
  delayMs: time,
  delivered: optional(count),
  isOfSteps: yesOrNo,
  isLive: about('True if the program takes `news` and open steps.', yesOrNo),
  isResumable: about('True if its handler can continue after this sleep.', yesOrNo),
  isLasting: about('True if another attempt of the step would fail in the same way.', yesOrNo),
  untilMs: optional(whole(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER, 'a whole number')),
}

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
  }),
  'JobStepAnswer',
)

export interface GivenJob extends Omit<RunningJob, 'signal' | 'save' | keyof JobSteps> {
  readonly kind: 'job'
  readonly run: number
}

export type WorkNews =
  | { readonly kind: 'ready'; readonly worker: number }
  | GivenJob
  | RelayedLease
  | { readonly kind: 'news' | 'asleep' | 'closing'; readonly run: number }
  | ({ readonly kind: 'awake'; readonly run: number } & Pick<
      RunningJob,
      'attempt' | 'fence' | 'trace'
    >)
  | {
      readonly kind: 'abort'
      readonly run: number
      readonly code: string
      readonly message: string
      /** For a `lease`: what the agent reports of the attempt, unless it has lost the job. */
      readonly outcome?: Outcome | undefined
    }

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
      /** The program gets a `lease` instead of each `job`, and replays its steps itself. */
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
  ...relayMethods,
} as const satisfies MethodDeclarations

export type Finishing = RecordOf<typeof finishing>
export type StepCall = RecordOf<typeof stepCall>
export type StepAnswer = Checked<typeof stepAnswer>
