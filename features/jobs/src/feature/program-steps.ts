// The steps and waits of a handler in another program, which calls `job-step` for each.

import type { CallValues } from '@myelin/feature'
import { jobError } from '../errors.ts'
import { reasonOf, redactedReasonOf } from '../handler-errors.ts'
import { childTermsOf } from '../job-order.ts'
import { storedPageBytes } from '../limits.ts'
import { abandonmentOf, type Decision, type Replay } from '../steps/replay.ts'
import type { StepFailure } from '../steps/step-calls.ts'
import { causeFrom } from '../steps/step-errors.ts'
import { programFailure } from './program-failure.ts'
import { fromProgram, lazyValue, toProgram } from './program-values.ts'
import type { StepAnswer, StepCall, StoredCall } from './worker-protocol.ts'

type Action = (
  replay: Replay,
  asked: StepCall,
  packed: Uint8Array | undefined,
) => Promise<Decision | undefined> | undefined

const actions: Readonly<Record<Exclude<StepCall['action'], 'due' | 'stored'>, Action>> = {
  begin: (replay, { name = '', options }) => replay.begin(name, options),
  finish: (replay, asked, packed) =>
    replay.finish(
      asked.name ?? '',
      asked.error === undefined ? { result: lazyValue('step result', packed) } : failureOf(asked),
    ),
  sleep: (replay, { name = '', delayMs, untilMs = Number.NaN }) =>
    replay.sleep(name, delayMs ?? new Date(untilMs)),
  receive: (replay, { name = '', options, delivered = 0 }, packed) =>
    replay.receive(
      name,
      packed === undefined ? options : { ...options, question: fromProgram('question', packed) },
      delivered,
    ),
  child: (replay, { name = '', queue = '', options, trace, error }, packed) => {
    // The input does not fit the program's contract. A child that has started keeps its own.
    if (error !== undefined && !replay.knows(name)) throw jobError('JOB_INPUT', reasonOf(error))
    const terms = childTermsOf(queue, fromProgram('input', packed), options)
    return replay.child(name, { ...terms, trace })
  },
  again: (replay, { name = '' }) => replay.again(name),
  postpone: (replay, { name = '' }) => void replay.postpone(name),
  abandon: (replay, { name = '' }) => replay.abandon(name).then(() => undefined),
  deliver: (replay, { name = '' }) => void replay.deliver(name),
  observe: (replay, { name = '' }) => void replay.observe(name),
  suspend: (replay, { isResumable = false }) => void replay.suspend({ isResumable }),
  retry: (replay, { delayMs = Number.NaN, isOfSteps = false, isResumable = false }) =>
    void replay.retryAfter(delayMs, { isOfSteps, isResumable }),
  replayed: (replay, { names = [] }) =>
    Promise.all(names.map((name) => replay.noteReplayed(name))).then(() => undefined),
  fail: (replay, { error = '', isFinal }) =>
    void replay.fail(isFinal ? jobError('JOB_INPUT', reasonOf(error)) : new Error(reasonOf(error))),
}

export async function takeStep(
  replay: Replay,
  asked: StepCall,
  values: CallValues,
): Promise<StepAnswer> {
  const { action, name = '' } = asked
  if (action === 'stored') return storedPage(replay, asked.cursor ?? 0, values)
  if (action === 'due') {
    replay.stayAwake()
    return { due: replay.due(), isCancelled: replay.isCancelled }
  }
  const isFailure = action === 'finish' && asked.error !== undefined
  const decision = await actions[action](
    replay,
    asked,
    isFailure ? undefined : values.packed('value'),
  )
  if (decision === undefined) return {}
  const { index: unreachedIndex, graceMs } = replay.unreached ?? {}
  const answer = answerTo(decision, { replay, name, values })
  return unreachedIndex === undefined
    ? answer
    : { ...answer, index: replay.indexOf(name), unreachedIndex, graceMs }
}

function storedPage(replay: Replay, cursor: number, values: CallValues): StepAnswer {
  const left = replay.earlierCalls().slice(cursor)
  const calls: StoredCall[] = []
  let bytes = 0
  for (const { name, firstIndex, outcome } of left) {
    bytes += name.length + (outcome?.value.length ?? 0)
    if (bytes > storedPageBytes && calls.length > 0) break
    const answer = outcome && {
      kind: outcome.call as StoredCall['kind'],
      order: outcome.order,
      value: toProgram(values, 'step result', outcome.value),
    }
    calls.push({ name, firstIndex, index: replay.indexOf(name), ...answer })
  }
  const { isCancelled, lastOrder, unreached } = replay
  const next = calls.length < left.length ? cursor + calls.length : undefined
  return { calls, cursor: next, isCancelled, lastOrder, graceMs: unreached?.graceMs }
}

function answerTo(
  decision: Decision,
  { replay, name, values }: { replay: Replay; name: string; values: CallValues },
): StepAnswer {
  if (decision === 'open') return { isOpen: true }
  if (decision === 'run') return { attempt: replay.steps.attemptOf(name) }
  const { order, from, fault, isRefusal, output } = decision
  if (fault?.code === 'JOB_CANCELLED' && fault.message === abandonmentOf(name))
    return { order, isAbandoned: true, message: fault.message }
  return {
    order,
    value: toProgram(values, 'step result', decision.value),
    from,
    ...(fault && { code: fault.code, message: fault.message, isFinal: isRefusal }),
    ...(fault?.code === 'JOB_CANCELLED' && replay.isCancelled && { isCancelled: true }),
    needsDelivery: output !== undefined,
  }
}

/** The `value` of the call describes the error as the journal does (steps/step-errors.ts). */
function failureOf({
  error = '',
  value,
  isFinal = false,
  isLasting = false,
}: StepCall): StepFailure {
  const told = programFailure(error, false)
  const thrown = Object.assign(causeFrom(value) ?? told, { stack: told.stack ?? '' })
  return { error: redactedReasonOf(told), thrown, isRefusal: isFinal, isLasting }
}
