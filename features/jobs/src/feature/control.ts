// The implementation of the methods in protocol.ts.

import { resolve } from 'node:path'
import { whole } from '@myelin/base/check'
import { type MethodCalls, NodeError } from '@myelin/feature'
import { controlOf, type HandledMethods, memberCalls } from '@myelin/feature/methods'
import type { JobStatus } from '../backend.ts'
import { jobError } from '../errors.ts'
import { pagesOf } from '../exported-job.ts'
import { Job } from '../job.ts'
import type { JobParts } from '../job-parts.ts'
import { JournalReader } from '../journal-reader.ts'
import { programLeaseMsMin, spanMsMax } from '../limits.ts'
import {
  callRules,
  checkId,
  checkOptions,
  checkQueue,
  type PlaceOptions,
  retryRules,
  span,
  workRules,
} from '../options.ts'
import { Trial } from '../trial.ts'
import type { Jobs } from './agent-jobs.ts'
import { changeAll } from './change-all.ts'
import { lending } from './lending.ts'
import { isBrokerAddress } from './names.ts'
import type { ProgramRun } from './program-run.ts'
import { exactValues, fromProgram, lazyValue, toProgram } from './program-values.ts'
import { type ProgramCall, ProgramWorker, programOf } from './program-worker.ts'
import { type AboutJob, type Awaiting, jobMethods } from './protocol.ts'

type Call = ProgramCall & { readonly slot: { open(): Promise<Jobs> } }

const programRules = { ...workRules, leaseMs: whole(programLeaseMsMin, spanMsMax) }

const calls: MethodCalls<HandledMethods<typeof jobMethods>, Call> = {
  'job-place': async ({ at, keyFile }, call) => {
    checkOptions('jobs', { at }, callRules)
    if (keyFile !== undefined) requireKeyFile(keyFile, at, call)
    return { isOwn: await (await call.slot.open()).isOwn(at), isLent: lending.isOn }
  },
  'job-change-all': async ({ step, ...options }, call) => ({
    changed: await changeAll(await call.slot.open(), step, permitted(options, call)),
  }),
  'job-submit': async ({ queue, input: _, keyScope: __, ...options }, call) => {
    const input = fromProgram('input', call.values.packed('input'))
    const { id } = await (await call.slot.open()).submit(queue, input, permitted(options, call))
    return { id, queue }
  },
  'job-status': (asked, call) => ask('status', asked, call),
  'job-cancel': (asked, call) => ask('cancel', asked, call),
  'job-retry': async ({ from, ...asked }, call) => {
    const options = { from, timeoutMs: asked.timeoutMs, signal: call.signal }
    const parts = await partsOf(asked, call)
    checkOptions('job.retry', options, retryRules)
    return await new JournalReader(parts, options).retry(from)
  },
  'job-history': async ({ withResults, ...asked }, call) => {
    const options = { withResults, timeoutMs: asked.timeoutMs, signal: call.signal }
    const history = await (await jobOf(asked, call)).history(options)
    // A frame holds one result, or this many questions and messages.
    const length = withResults ? 1 : 16
    return (async function* () {
      for (let at = 0; at < history.length; at += length)
        yield { entries: history.slice(at, at + length) }
    })()
  },
  'job-export': async (asked, call) => {
    const job = new Job(await partsOf(asked, call))
    return pagesOf(await job.export({ timeoutMs: asked.timeoutMs, signal: call.signal }))
  },
  'job-waits': async (asked, call) => ({
    waits: await (await jobOf(asked, call)).waits({
      timeoutMs: asked.timeoutMs,
      signal: call.signal,
    }),
  }),
  'job-answer': async ({ wait: name, digest, by, value: _, ...asked }, call) => {
    const value = fromProgram('message', call.values.packed('value'))
    const job = await jobOf(asked, call)
    await job.answer({ name, digest }, value, {
      by,
      timeoutMs: asked.timeoutMs,
      signal: call.signal,
    })
    return {}
  },
  'job-send': async ({ type, value: _, ...asked }, call) => {
    const value = fromProgram('message', call.values.packed('value'))
    const job = new Job(await partsOf(asked, call))
    await job.send(type, value, { timeoutMs: asked.timeoutMs, signal: call.signal })
    return {}
  },
  'job-result': async (asked, call) => {
    const job = await jobOf(asked, call)
    return await job.signedResult({ timeoutMs: asked.timeoutMs, signal: call.signal })
  },
  'job-events': async ({ after, ...asked }, call) => {
    const job = new Job(await partsOf(asked, call))
    return (async function* () {
      for await (const stored of Job.storedEvents(job, { after, signal: call.signal })) {
        const events = stored.map((one) =>
          one.kind === 'part' ? { ...one, value: toProgram(call.values, 'part', one.value) } : one,
        )
        yield { events }
      }
    })()
  },
  'job-delete': async ({ id, ...options }, call) => {
    if (id === undefined)
      return { deleted: await (await call.slot.open()).delete(permitted(options, call)) }
    checkOptions<PlaceOptions>('job.delete', options, callRules)
    const job = new Job(await partsOf({ ...options, id }, call))
    await job.delete({ timeoutMs: options.timeoutMs, signal: call.signal })
    return { deleted: 1 }
  },
  'job-work': async ({ queue, isExact: __, replays, replayOf, stepsVersion, ...sent }, call) => {
    const { onChangedCode: _changed, legacySteps: _legacy, ...given } = sent
    checkQueue(queue)
    checkOptions('jobs.work', given, programRules)
    const { leaseMs, signal: _, ...options } = permitted(given, call)
    const trial = replayOf === undefined ? undefined : new Trial(queue, replayOf)
    const hasStepsVersion = stepsVersion !== undefined
    const terms = {
      queue,
      options: trial ? Trial.options : options,
      leaseMs,
      hasStepsVersion,
      isStepless: replays === true,
      trial,
    }
    const values = replays ? exactValues(call.values) : call.values
    return await new ProgramWorker(await call.slot.open(), { ...call, values }, terms).open()
  },
  'job-yield': async ({ run, parts, step }, call) => {
    const packed = parts.map((_, at) => call.values.packed('parts', at))
    if (step === undefined) await runOf(run, call).add(packed)
    // All are added at once, so that no later call overtakes one.
    else
      await runOf(run, call).replay((replay) =>
        Promise.all(packed.map((part) => replay.steps.add(step, lazyValue('part', part)))),
      )
    return {}
  },
  'job-save': async ({ run }, call) => {
    await runOf(run, call).save(call.values.packed('checkpoint'))
    return {}
  },
  'job-step': (asked, call) => runOf(asked.run, call).step(asked, call.values),
  'job-finish': async (asked, call) => {
    if (asked.error === undefined ? asked.isFinal === true : (asked.result ?? null) !== null)
      throw jobError('JOB_INPUT', 'pass a "result", or an "error" with or without "isFinal"')
    const run = runOf(asked.run, call)
    programOf(call).runs.delete(asked.run)
    await run.finish(asked, call.values.packed('result'))
    return {}
  },
  'job-wake': async ({ worker, from, ...hold }, call) => ({
    isWoken: await workerOf(worker, call).wake(from, hold),
  }),
  'job-beat': ({ worker, mayBlock = false }, call) => {
    workerOf(worker, call).beat(mayBlock)
    return {}
  },
  'job-drain': async ({ worker, drainMs }, call) => {
    checkOptions('worker.close', { drainMs }, { drainMs: span })
    await workerOf(worker, call).drain(drainMs)
    return {}
  },
}

/** `isExact` chooses the form of the values of a call. */
const exactCalls = Object.entries(calls).map(([name, run]) => [
  name,
  ({ isExact, ...params }: { readonly isExact?: boolean }, call: Call) =>
    run(params as never, isExact ? { ...call, values: exactValues(call.values) } : call),
])

export const jobControl = controlOf<typeof jobMethods, Call>(jobMethods, {
  ...(Object.fromEntries(exactCalls) as typeof calls),
  ...memberCalls(jobMethods, async (call: Call, options) => [
    await call.slot.open(),
    permitted(options, call),
  ]),
})

/** The address of a broker makes the agent dial a host with its login, and can name files. */
function permitted<Options extends PlaceOptions>(
  options: Options,
  { isOwner, host, signal }: Call,
): Options & { readonly signal: AbortSignal } {
  const { at } = options
  if (isOwner || typeof at !== 'string' || at === host.settings.jobs.at || !isBrokerAddress(at))
    return { ...options, signal }
  const message = 'this program has no right to name another broker than that of "jobs.at"'
  throw new NodeError('NODE_DOOR_FORBIDDEN', message, { kind: 'usage' })
}

function requireKeyFile(wished: string, at: string | undefined, { host }: Call): void {
  const { keyFile, at: usual } = host.settings.jobs
  if (!isBrokerAddress(at ?? usual ?? '')) return
  if (keyFile !== undefined && resolve(keyFile) === wished) return
  const has = keyFile === undefined ? 'no' : 'another'
  const mend = 'start it again with that of this command'
  throw jobError('JOB_INPUT', `the agent is running with ${has} jobs.keyFile; ${mend}`)
}

async function partsOf({ id, parent, ...options }: Awaiting, call: Call): Promise<JobParts> {
  const jobs = await call.slot.open()
  const parts = await jobs.partsOf(id, permitted(options, call))
  if (parent === undefined) return parts
  checkId(parent)
  // The wait itself must not depend on this answer.
  const status = parts.backend.status(id).catch(() => undefined)
  const waiting = () => {
    const wait = status.then((child) => child && jobs.workers.waits.begin(child.queue, parent))
    return { [Symbol.dispose]: () => void wait.then((one) => one?.[Symbol.dispose]()) }
  }
  return { ...parts, waiting }
}

/** Its values are those of the program. */
async function jobOf(asked: Awaiting, call: Call): Promise<Job> {
  const parts = await partsOf(asked, call)
  return new Job({ ...parts, decode: (kind, bytes) => toProgram(call.values, kind, bytes) })
}

async function ask(method: 'status' | 'cancel', asked: AboutJob, call: Call): Promise<JobStatus> {
  const { id, backend, retrier } = await partsOf(asked, call)
  const options = { timeoutMs: asked.timeoutMs, signal: call.signal }
  return await retrier.call(backend, () => backend[method](id), options)
}

function runOf(number: number, call: Call): ProgramRun {
  const run = programOf(call).runs.get(number)
  if (run !== undefined) return run
  throw jobError('JOB_LOST', `this connection has no run ${number}, or has finished it`)
}

function workerOf(number: number, call: Call): ProgramWorker {
  const worker = programOf(call).workers.get(number)
  if (worker !== undefined) return worker
  throw jobError('JOB_CLOSED', `this connection has no worker ${number}, or has closed it`)
}
