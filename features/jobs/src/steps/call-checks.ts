// The misuses of steps and waits that would recur in each attempt. Each function throws `JOB_INPUT`.

import { asMisfit, jobError } from '../errors.ts'
import { stepsMax } from '../limits.ts'
import { check, stepName } from '../options.ts'
import type { CallKind } from './entries.ts'
import type { OpenCall, RunJournal } from './run-journal.ts'

/** A wait that takes plain messages. */
export interface Rival {
  readonly type: string
  /** The number of outcomes that the handler had got before it. */
  readonly delivered: number
}

export function requireJournal({ host }: RunJournal): void {
  if (host.lease.journal === undefined)
    throw jobError('JOB_INPUT', 'the keeper has given this job no journal for steps or waits')
}

/** Records that this run has made the call. */
export function claimName(journal: RunJournal, call: CallKind, name: string): void {
  requireJournal(journal)
  check('the name of a step or wait', stepName, name)
  const stored = journal.index.outcomeOf(name)?.call ?? call
  if (journal.called.has(name))
    throw jobError('JOB_INPUT', `the name "${name}" is used twice; in a loop, add a number to it`)
  if (stored !== call)
    throw asMisfit(
      jobError('JOB_INPUT', `the ${call} "${name}" was stored as a ${stored}; give it a new name`),
    )
  if (journal.called.set(name, call).size > stepsMax)
    throw jobError('JOB_INPUT', `it has more than ${stepsMax} steps and waits`)
}

/** A wait that the handler has left behind, as in a lost race, would swallow the next message. */
export function refuseRival(
  calls: ReadonlyMap<
    string,
    { readonly open: OpenCall | undefined; readonly rival?: Rival | undefined }
  >,
  { type, delivered }: Rival,
): void {
  for (const [name, { open, rival }] of calls)
    if (open !== undefined && rival?.type === type && rival.delivered !== delivered) {
      const advice = 'give it a timeout in place of a race, or use another type'
      throw jobError(
        'JOB_INPUT',
        `the wait "${name}" is still open, and would take the next message "${type}"; ${advice}`,
      )
    }
}
