// Parents and children at a keeper, where one transaction changes both. For brokers, see broker-family.ts.

import { emptyBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { isEnd, type NewEntry } from '../backend.ts'
import { hasCode, jobError } from '../errors.ts'
import { reasonLengthMax } from '../limits.ts'
import type { ChildEnd } from '../steps/entries.ts'
import type { JobEntry } from './job-entry.ts'
import type { JobStates } from './job-states.ts'
import { childOf, emptyJournal } from './journal-state.ts'

/** Starts the children among the entries that a worker has just appended. */
export function startChildren(
  states: JobStates,
  { parent, entries }: { readonly parent: JobEntry; readonly entries: readonly NewEntry[] },
  maySubmit: (agent: AgentId, queue: string) => boolean,
): void {
  const first = (parent.journal?.length ?? 0) - entries.length
  for (const [at, entry] of entries.entries()) {
    const child = entry.kind === 'child' ? childOf(parent, entry, first + at) : undefined
    if (child === undefined) continue
    const { order, link } = child
    try {
      // The worker chooses the input, so it gets no right from the submitter either.
      for (const role of ['submitter', 'worker'] as const) {
        const message = `no role of the job's ${role} at the keeper allows "myelin-job-submit" about "job/${order.queue}"`
        if (!maySubmit(parent[role] as AgentId, order.queue))
          throw jobError('JOB_FORBIDDEN', message)
      }
      const known = states.find(order.id)
      if (known === undefined)
        states.add(order, parent.submitter, { ...emptyJournal, parent: link })
      else states.restartChild(known, link)
    } catch (fault) {
      if (!hasCode(fault, 'JOB_FORBIDDEN', 'JOB_FULL')) throw fault
      states.journals.childEnded(parent, { id: order.id, link }, { value: emptyBytes, fault })
    }
  }
}

/** Whether a job has ended, and has yet to cancel its children or to tell its parent. */
export function needsFollowUp({ state, journal }: JobEntry): boolean {
  if (journal === undefined || !isEnd(state)) return false
  return journal.children.length > 0 || (journal.parent !== undefined && !journal.isReported)
}

/** Call it after each change of a job. */
export function followUp(states: JobStates, job: JobEntry): void {
  if (!needsFollowUp(job)) return
  const { children, parent: link } = job.journal ?? emptyJournal
  states.journals.amend(job, { children: [], isReported: true })
  for (const { id } of children) {
    const child = states.find(id)
    if (child !== undefined) states.cancel(child)
  }
  const parent = link && states.find(link.id)
  if (link === undefined || parent === undefined) return
  const result = job.state === 'done' ? states.rows.values.result(job.seq).result : emptyBytes
  states.journals.childEnded(parent, { id: job.id, link }, childEndOf(job, result))
}

export function childEndOf({ id, state, error, journal }: JobEntry, value: Uint8Array): ChildEnd {
  if (state === 'done') return { value, fault: undefined }
  const how = state === 'dead' ? `has failed: ${error}` : 'was cancelled'
  const text = `the child "${journal?.parent?.name}" (${id}) ${how}`
  const message = text.slice(0, reasonLengthMax).toWellFormed()
  return { value, fault: { code: state === 'dead' ? 'JOB_DEAD' : 'JOB_CANCELLED', message } }
}
