// The steps and waits as a handler calls them.

import type { JobSteps } from '../handler.ts'
import { childTermsOf } from '../job-order.ts'
import type { ChildOptions, ReceiveOptions, StepOptions } from '../options.ts'
import { declaredBy, parsedBy, type Queue, queueParts, refusal } from '../queue-contracts.ts'
import { replayedValue } from '../values.ts'
import type { HandlerSteps } from './handler-steps.ts'

/** `open` is called by each of them. */
export function stepMethods(open: () => HandlerSteps): JobSteps {
  return {
    step: (name: string, work: () => unknown, options?: StepOptions) =>
      open().step(name, work, options),
    sleep: (name, time) => open().wait(name, (replay) => replay.sleep(name, time)),
    receive: (name: string, options?: ReceiveOptions) =>
      open().wait(name, (replay) => replay.receive(name, options, open().delivered)),
    child: (name: string, given: Queue, input?: unknown, options?: ChildOptions) => {
      const { queue, contract } = queueParts(given)
      const parse =
        contract && ((result: unknown) => parsedBy(contract, ['output', result], refusal))
      return open().wait(
        name,
        async (replay, trace) => {
          const terms = {
            ...childTermsOf(queue, replay.knows(name) ? replayedValue(input) : input, options),
            trace,
          }
          // A child that has started keeps its input.
          if (contract && !replay.knows(name))
            terms.input = await declaredBy(contract, ['input', terms.input])
          return await replay.child(name, terms, options)
        },
        { parse, isChild: true },
      )
    },
    retryAfter: (delayMs) => open().retryAfter(delayMs),
  } as JobSteps
}
