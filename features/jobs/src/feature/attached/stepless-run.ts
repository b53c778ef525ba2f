// One call of a handler in a program that is attached to an agent of 0.3.0, which relays no lease.

import { type Clock, emptyBytes, type Logger, mib } from '@myelin/base'
import type { Contract } from '@myelin/base/contracts'
import { exceptionFields } from '@myelin/base/exceptions'
import { programTracer } from '@myelin/base/tracing'
import { Refusal } from '@myelin/fabric'
import type { DoorMethods } from '@myelin/feature'
import { jobError } from '../../errors.ts'
import type { JobHandler, RunningJob } from '../../handler.ts'
import { detailsOf, reasonOf } from '../../handler-errors.ts'
import { encodeOrRefuse } from '../../handler-run.ts'
import { isParts, streamParts } from '../../part-stream.ts'
import { declaredBy, parsedBy, refusal } from '../../queue-contracts.ts'
import { decodeValue, encodeValue } from '../../values.ts'
import { failureText } from '../program-failure.ts'
import type { JobMethods } from '../protocol.ts'
import type { Finishing, GivenJob } from '../worker-protocol.ts'
import { currentJob } from './job-calls.ts'

/** How far a generator runs ahead of the agent. */
const unconfirmed = { partsMax: 256, bytesMax: mib }

interface RunParts {
  readonly methods: DoorMethods<JobMethods>
  readonly stop: AbortController
  /** The reason of `stop` when the channel of the worker has ended. */
  readonly loss: Error
  readonly handler: JobHandler
  readonly contract?: Contract | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/** Never rejects. If the agent does not get the end, the job runs again. */
export async function runJob(given: GivenJob, parts: RunParts): Promise<void> {
  const { methods, stop, logger } = parts
  const { run, queue, id: job, attempt } = given
  let ending: Omit<Finishing, 'run'>
  try {
    const result = await currentJob.run(job, () =>
      programTracer.run(given.trace, () => work(given, parts)),
    )
    stop.signal.throwIfAborted()
    const stored = encodeOrRefuse('result', result)
    ending = { result: await declaredBy(parts.contract, ['output', stored], refusal) }
  } catch (thrown) {
    const isFinal = thrown instanceof Refusal
    if (!isFinal && !stop.signal.aborted)
      logger.log('warn', 'job-handler-failed', { queue, job, attempt, ...exceptionFields(thrown) })
    const { error, stack } = isFinal ? { error: reasonOf(thrown), stack: '' } : detailsOf(thrown)
    ending = { error: failureText(given, error, stack), isFinal }
  }
  // The agent hands the job over, and would count an error that came first as a failure.
  if (stop.signal.reason === parts.loss) return
  await methods.call('job-finish', { run, ...ending, isExact: true }).catch(() => {})
}

async function work(given: GivenJob, parts: RunParts): Promise<unknown> {
  const { methods, stop, handler, contract, clock } = parts
  const asleep = Promise.withResolvers<never>()
  const ahead = { parts: 0, bytes: 0, last: Promise.resolve() }
  const add = (value: unknown): Promise<void> | undefined => {
    const part = encodeOrRefuse('part', value)
    const count = (sign: number): void => {
      ahead.parts += sign
      ahead.bytes += sign * part.length
    }
    count(1)
    ahead.last = methods.call('job-yield', { run: given.run, parts: [part], isExact: true }).then(
      () => count(-1),
      (error: unknown) => stop.abort(error),
    )
    const isFull = ahead.parts >= unconfirmed.partsMax || ahead.bytes >= unconfirmed.bytesMax
    return isFull ? ahead.last : undefined
  }
  const call = async (): Promise<unknown> => {
    const job = describe(given, parts, asleep)
    const input = contract ? await parsedBy(contract, ['input', job.input], refusal) : job.input
    const returned = await handler({ ...job, input })
    if (!isParts(returned)) return returned
    const result = await streamParts(returned, { clock, add, isStopped: () => stop.signal.aborted })
    await ahead.last
    return result
  }
  return await Promise.race([call(), asleep.promise])
}

function describe(
  given: GivenJob,
  { methods, stop }: RunParts,
  asleep: PromiseWithResolvers<never>,
): RunningJob {
  const { run, id, queue, from, submitter, attempt, fence, trace } = given
  const missing = (name: string) => () =>
    Promise.reject(
      new Refusal(`job.${name} needs a newer agent; upgrade it, start it again, and retry the job`),
    )
  return {
    id,
    queue,
    from,
    submitter,
    attempt,
    fence,
    trace,
    input: decodeValue('input', given.input as Uint8Array),
    checkpoint: decodeValue('checkpoint', (given.checkpoint ?? emptyBytes) as Uint8Array),
    signal: stop.signal,
    save: (value) => {
      const saving = (async () => {
        await methods.call('job-save', {
          run,
          checkpoint: encodeValue('checkpoint', value),
          isExact: true,
        })
      })()
      // A handler may leave the promise alone. The loss of its lease must not end the process then.
      saving.catch(() => {})
      return saving
    },
    retryAfter: async (delayMs) => {
      await methods.call('job-step', { run, action: 'retry', delayMs })
      stop.abort(jobError('JOB_ASLEEP', `the job ${id} has gone to sleep`))
      asleep.reject(stop.signal.reason)
      return await new Promise<never>(() => {})
    },
    step: missing('step'),
    sleep: missing('sleep'),
    receive: missing('receive'),
    child: missing('child'),
  }
}
