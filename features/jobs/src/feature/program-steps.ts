// The steps and waits of a handler in another program, which calls `job-step` for each.

import type { CallValues } from '@myelin/feature'
import { redactedReasonOf } from '../handler-errors.ts'
import { childTermsOf } from '../job-order.ts'
import type { Outcome, Replay } from '../steps/replay.ts'
import { fromProgram, toProgram } from './program-values.ts'
import type { StepAnswer, StepCall } from './protocol.ts'

type Action = (
  replay: Replay,
  asked: StepCall,
  packed: Uint8Array | undefined,
) => Promise<Outcome | undefined> | undefined

const actions: Readonly<Record<StepCall['action'], Action>> = {
  begin: (replay, { name = '' }) => replay.begin(name),
  finish: (replay, { name = '', error, isFinal = false }, packed) =>
    replay.finish(
      name,
      error === undefined
        ? { result: fromProgram('step result', packed) }
        : { error: redactedReasonOf(new Error(error)), isRefusal: isFinal },
    ),
  sleep: (replay, { name = '', delayMs, untilMs = Number.NaN }) =>
    replay.sleep(name, delayMs ?? new Date(untilMs)),
  receive: (replay, { name = '', options, delivered = 0 }) =>
    replay.receive(name, options, delivered),
  child: (replay, { name = '', queue = '', options }, packed) =>
    replay.child(name, childTermsOf(queue, fromProgram('input', packed), options)),
  deliver: (replay, { name = '' }) => void replay.deliver(name),
  observe: (replay, { name = '' }) => void replay.observe(name),
  suspend: (replay) => void replay.suspend(),
  retry: (replay, { delayMs = Number.NaN, isOfSteps = false }) =>
    void replay.retryAfter(delayMs, { isOfSteps }),
}

export async function takeStep(
  replay: Replay,
  asked: StepCall,
  values: CallValues,
): Promise<StepAnswer> {
  const outcome = await actions[asked.action](replay, asked, values.packed('value'))
  if (outcome === undefined) return {}
  const { order, from, fault, isRefusal, output } = outcome
  return {
    order,
    value: toProgram(values, 'step result', outcome.value),
    from,
    ...(fault && { code: fault.code, message: fault.message, isFinal: isRefusal }),
    needsDelivery: output !== undefined,
  }
}
