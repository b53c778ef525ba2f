// One attempt in an attached program. It is the `Attempt` of a worker of `createAgent`, over a lease
// whose calls the agent relays (feature/relayed-attempt.ts), so that both replay steps with the same code.

import { emptyBytes } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { programTracer } from '@myelin/base/tracing'
import type { DoorMethods, ProgramDoor } from '@myelin/feature'
import type { Admission } from '../../admission.ts'
import { Attempt } from '../../attempt.ts'
import type { Lease } from '../../backend.ts'
import { hasCode, type JobError, jobError } from '../../errors.ts'
import type { JournalView, StepTerms } from '../../journal.ts'
import type { KeptRuns } from '../../kept-runs.ts'
import { runOptionsOf } from '../../run-options.ts'
import type { WorkTerms } from '../../work-terms.ts'
import type { JobMethods } from '../protocol.ts'
import type { LeaseQuery, RelayedLease } from '../relay-protocol.ts'
import { asJobError, currentJob } from './job-calls.ts'
import { RelayedReports } from './relayed-reports.ts'

export interface RunParts {
  readonly door: ProgramDoor<JobMethods>
  readonly methods: DoorMethods<JobMethods>
  /** The number of the worker at its agent. */
  readonly worker: number
  readonly terms: WorkTerms
  readonly admission: Admission
  readonly kept: KeptRuns
  /** The reason with which an attempt ends when the agent has gone. */
  readonly loss: JobError
  /** Called once, when the handler has ended or has used up its grace. */
  vacated(): void
}

type Ask = (
  query: Omit<LeaseQuery, 'run'>,
  signal?: AbortSignal,
) => Promise<JobMethods['job-lease']['result']>

/** If the agent does not get its end, the job runs again. */
export function relayedAttempt(given: RelayedLease, parts: RunParts): Attempt {
  const { door, methods, terms, admission, kept, loss } = parts
  const { run, sharesStacks } = given
  const fail = (thrown: unknown): never => {
    const error = asJobError(door, thrown)
    if (hasCode(error, 'JOB_UNREACHABLE')) attempt.lose(loss)
    throw hasCode(error, 'JOB_UNREACHABLE') ? loss : error
  }
  const ask: Ask = (query, signal) =>
    methods.call('job-lease', { ...query, run }, signal).catch(fail)
  const wake: Lease['wake'] = async (hold) =>
    (
      await methods
        .call('job-wake', { ...hold, worker: parts.worker, from: given.from })
        .catch(fail)
    ).isWoken
  const lease = { ...leaseOf(given, ask), wake }
  const reports = new RelayedReports({
    lease,
    send: (report) => methods.call('job-report', { ...report, run }).catch(fail),
    isHandlerRunning: () => attempt.isRunning,
    refused: (error) => attempt.lose(error),
  })
  const attempt: Attempt = new Attempt(lease, {
    ...runOptionsOf(terms.options),
    queue: terms.queue,
    handler: terms.handler,
    contract: terms.contract,
    clock: door.clock,
    logger: door.logger,
    random: systemRandom,
    waits: { parent: currentJob },
    admission,
    kept,
    sharesStacks: () => sharesStacks,
    reports,
    tracer: programTracer,
    // The agent signs the result and checks the senders of messages.
    sign: async () => emptyBytes,
    mayAnswer: async () => false,
    vacated: () => {
      reports.leave()
      parts.vacated()
    },
    ended: () => {},
  })
  return attempt
}

function leaseOf(given: RelayedLease, ask: Ask): Lease {
  const services: Lease['services'] = () => ({
    news: async (after, signal) => (await ask({ news: { after } }, signal)).view as JournalView,
    stepTerms: async () => (await ask({ stepTerms: true })).terms as StepTerms,
    takeStart: async (limit) => (await ask({ takeStart: limit })).waitMs,
  })
  const checkChild: Lease['checkChild'] = async ({ name, queue, value, proof }) =>
    void (await ask({ child: { name, queue, value, proof } }))
  const unrelayed = () => Promise.reject(jobError('JOB_PROTOCOL', 'only the agent sends reports'))
  return {
    ...given.assignment,
    from: given.from,
    ageMs: given.ageMs,
    mayTrace: () => given.mayTrace,
    timeLimitMs: undefined,
    isolation: undefined,
    services: given.hasServices ? services : undefined,
    checkChild: given.checksChildren ? checkChild : undefined,
    entries: async (index) => (await ask({ entriesFrom: index })).entries ?? [],
    acceptsSender: async (sender) => (await ask({ sender })).isAccepted === true,
    stored: unrelayed,
    report: unrelayed,
  }
}
