// A job for the unit tests of a handler.

import { is, type OptionRules } from '@myelin/base/options'
import { systemClock } from '@myelin/base/system'
import type { AgentId } from '@myelin/identity'
import { jobError } from './errors.ts'
import type { RunningJob, StepContext } from './handler.ts'
import {
  checkOptions,
  childRules,
  receiveRules,
  type StepOptions,
  stepRules,
  storable,
} from './options.ts'
import { isParts, streamParts } from './part-stream.ts'
import { decodeValue, encodeValue } from './values.ts'

/** The id of the public key in the first test of RFC 8032 §7.1. */
const testAgent = '12D3KooWQK1wnefoLrcVHbbnf5tLzbopUd3K3bFAoJpA7YJgL5pV' as AgentId

const rules: OptionRules<RunningJob> = {
  id: is.text,
  queue: is.text,
  input: storable,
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
    receive: async (_name, options = {}) => {
      checkOptions('receive', options, receiveRules)
      throw missing('receive')
    },
    child: async (...[, , , options = {}]) => {
      checkOptions('child', options, childRules)
      throw missing('child')
    },
    retryAfter: () => Promise.reject(missing('retryAfter')),
    ...given,
  }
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
