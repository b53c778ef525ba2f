// A job for the unit tests of a handler.

import type { Contract } from '@myelin/base/contracts'
import { is, type OptionRules } from '@myelin/base/options'
import { systemClock } from '@myelin/base/system'
import type { AgentId } from '@myelin/identity'
import { jobError } from './errors.ts'
import type { ContractHandler, JobHandler, RunningJob, StepContext } from './handler.ts'
import {
  type ChildOptions,
  checkOptions,
  childRules,
  labelsRule,
  receiveRules,
  type StepOptions,
  stepRules,
  storable,
} from './options.ts'
import { isParts, streamParts } from './part-stream.ts'
import { decodeValue, encodeValue } from './values.ts'
import { workTerms } from './work-terms.ts'

/** The id of the public key in the first test of RFC 8032 §7.1. */
const testAgent = '12D3KooWQK1wnefoLrcVHbbnf5tLzbopUd3K3bFAoJpA7YJgL5pV' as AgentId

const rules: OptionRules<RunningJob> = {
  id: is.text,
  queue: is.text,
  input: storable,
  labels: labelsRule,
  signal: is.signal,
  from: is.text,
  submitter: is.text,
  attempt: is.number,
  fence: is.number,
  checkpoint: storable,
  trace: is.text,
  save: is.callback,
  step: is.callback,
  sleep: is.callback,
  receive: is.callback,
  child: is.callback,
  retryAfter: is.callback,
}

/**
 * Makes a job to pass to a handler in a unit test. It has every member that `given` lacks, also those of
 * later versions. A step runs at once and returns a copy as a stored one does, but its exception is not
 * wrapped. `sleep` and `save` do nothing. `receive`, `child` and `retryAfter` reject unless you pass them.
 *
 * @example
 * const result = await handler(createTestJob({ input: 'a question', attempt: 2 }))
 */
export function createTestJob<Input = undefined, Saved = unknown>(
  given: Partial<RunningJob<Input, Saved>> = {},
): RunningJob<Input, Saved> {
  checkOptions('createTestJob', given, rules)
  return {
    id: '0'.repeat(32),
    queue: 'test',
    input: undefined as Input,
    labels: {},
    signal: new AbortController().signal,
    from: testAgent,
    submitter: testAgent,
    attempt: 1,
    fence: 1,
    checkpoint: undefined,
    trace: undefined,
    save: async () => {},
    step: runStep as RunningJob['step'],
    sleep: async () => {},
    receive: async (_name: string, options = {}) => {
      checkOptions('receive', options, receiveRules)
      throw missing('receive')
    },
    child: async (...[, , , options = {}]: readonly [string, unknown, unknown?, ChildOptions?]) => {
      checkOptions('child', options, childRules)
      throw missing('child')
    },
    retryAfter: () => Promise.reject(missing('retryAfter')),
    ...given,
  }
}

/**
 * Replays a job of `job.export()` against a handler, to test before a deploy that the new code fits it.
 * No step runs and nothing is stored, but the code outside of steps does run. It needs no agent.
 *
 * It rejects with `JOB_CONFLICT` if the handler does not come to all stored steps and waits, or fails
 * where the job has not, and with `JOB_INPUT` for a malformed argument.
 *
 * @example
 * await replayJob('refund', handler, await readFile('refund.json', 'utf8'))
 */
export function replayJob<Input = unknown, Saved = unknown>(
  queue: string,
  handler: JobHandler<Input, Saved>,
  exported: string,
): Promise<void>
/** Does the same for the queue of a contract, which the stored input has to fit. */
export function replayJob<Of extends Contract, Saved = unknown>(
  contract: Of,
  handler: ContractHandler<Of, Saved>,
  exported: string,
): Promise<void>
export async function replayJob(
  given: string | Contract,
  work: unknown,
  exported: string,
): Promise<void> {
  const { queue, contract, handler } = workTerms(given, work, {})
  const { Trial } = await import('./trial.ts')
  await new Trial(queue, exported).run({ handler, contract })
}

function missing(name: string): Error {
  return jobError('JOB_INPUT', `the handler has called ${name}; pass one to createTestJob`)
}

async function runStep(
  _name: string,
  work: (step?: StepContext) => unknown,
  options?: StepOptions,
): Promise<unknown> {
  if (options !== undefined) checkOptions('step', options, stepRules)
  const returned = await (options
    ? work({ signal: new AbortController().signal, attempt: 1 })
    : work())
  const sink = { clock: systemClock, isStopped: () => false, add: () => undefined }
  const result = isParts(returned) ? await streamParts(returned, sink) : returned
  return decodeValue('step result', encodeValue('step result', result))
}
