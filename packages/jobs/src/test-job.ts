// A job for the unit tests of a handler.

import { systemClock } from '@myelin/base/system'
import type { AgentId } from '@myelin/identity'
import { jobError } from './errors.ts'
import type { RunningJob } from './handler.ts'
import { isParts, streamParts } from './part-stream.ts'
import { decodeValue, encodeValue } from './values.ts'

/** The id of the public key in the first test of RFC 8032 §7.1. */
const testAgent = '12D3KooWQK1wnefoLrcVHbbnf5tLzbopUd3K3bFAoJpA7YJgL5pV' as AgentId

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
  const missing = (name: string) => (): Promise<never> =>
    Promise.reject(
      jobError('JOB_INPUT', `the handler has called ${name}; pass one to createTestJob`),
    )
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
    receive: missing('receive'),
    child: missing('child'),
    retryAfter: missing('retryAfter'),
    ...given,
  }
}

async function runStep(_name: string, work: () => unknown): Promise<unknown> {
  const returned = await work()
  const sink = { clock: systemClock, isStopped: () => false, add: () => undefined }
  const result = isParts(returned) ? await streamParts(returned, sink) : returned
  return decodeValue('step result', encodeValue('step result', result))
}
