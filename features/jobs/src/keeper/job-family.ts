// What the change of one job does to its parent, its children and the jobs with its ordering key.
// At a keeper, one transaction has all of that. For brokers, see broker-family.ts.

import { emptyBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { isCleaningUp } from '../attempt-rules.ts'
import { isEnd, type JobOrder } from '../backend.ts'
import { hasCode, jobError } from '../errors.ts'
import { shortened } from '../handler-errors.ts'
import type { NewEntry } from '../journal.ts'
import { reasonLengthMax } from '../limits.ts'
import type { ChildEnd } from '../steps/entries.ts'
import { type JobEntry, orderingTask } from './job-entry.ts'
import type { JobStates } from './job-states.ts'
import { type ChildLink, childOf, emptyJournal, type NewChild } from './journal-state.ts'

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
    const { queue } = child.order
    startChild(states, { parent, child }, () => {
      // The worker chooses the input, so it gets no right from the submitter either.
      for (const role of ['submitter', 'worker'] as const) {
        const message = `no role of the job's ${role} at the keeper allows "myelin-job-submit" about "job/${queue}"`
        const hint = `to grant it, run there: myelin trust add ${parent[role]} --add-role peer`
        if (!maySubmit(parent[role] as AgentId, queue))
          throw jobError('JOB_FORBIDDEN', `${message}; ${hint}`)
      }
    })
  }
}

/** Starts the child that a schedule has just named. `admit` throws if the keeper would refuse its order. */
export function startScheduled(
  states: JobStates,
  parent: JobEntry,
  admit: (order: JobOrder) => void,
): void {
  const link = parent.journal?.schedule && parent.journal.children[0]
  if (link === undefined || states.find(link.id) !== undefined) return
  const child = scheduledChild(parent, link, states.rows.values.input(parent.seq))
  startChild(states, { parent, child }, () => admit(child.order))
}

export function scheduledChild(
  schedule: JobEntry,
  { id, index }: ChildLink,
  input: Uint8Array,
): NewChild {
  const isAttemptsSet = schedule.history?.extras?.isAttemptsSet
  return {
    order: { ...schedule, id, input, delayMs: 0, idempotencyKey: undefined, isAttemptsSet },
    link: { id: schedule.id, index, name: new Date(index).toISOString(), depth: 0, keys: [] },
    proof: undefined,
  }
}

function startChild(
  states: JobStates,
  { parent, child: { order, link } }: { readonly parent: JobEntry; readonly child: NewChild },
  admit: () => void,
): void {
  try {
    admit()
    const known = states.find(order.id)
    const isLost = known !== undefined && states.rows.values.hasLost(known.seq)
    if (isLost) states.delete(known)
    if (known === undefined || isLost) states.add(order, parent.submitter, link)
    else states.restartChild(known, link)
  } catch (fault) {
    if (!hasCode(fault, 'JOB_FORBIDDEN', 'JOB_FULL')) throw fault
    states.journals.childEnded(parent, { id: order.id, link }, { value: emptyBytes, fault })
  }
}

/** Whether a job has ended, and has yet to cancel its children or to tell its parent. */
export function needsFollowUp({ state, journal }: JobEntry): boolean {
  if (journal === undefined || !isEnd(state)) return false
  return journal.children.length > 0 || (journal.parent !== undefined && !journal.isReported)
}

/** Call it after each change of a job. */
export function followUp(states: JobStates, job: JobEntry): void {
  keepOrder(states, job)
  if (!needsFollowUp(job)) return
  const { children, parent: link } = job.journal ?? emptyJournal
  states.journals.amend(job, { children: [], isReported: true })
  for (const { id } of children) {
    const child = states.find(id)
    if (child !== undefined) cancelFamily(states, child)
  }
  const parent = link && states.find(link.id)
  if (link === undefined || parent === undefined) return
  const result = job.state === 'done' ? states.rows.values.result(job.seq).result : emptyBytes
  states.journals.childEnded(parent, { id: job.id, link }, childEndOf(job, result))
}

/** The children of a job that cleans up do not wait for its end. */
export function cancelFamily(
  states: JobStates,
  job: JobEntry,
  terms?: { readonly isOfUser: boolean },
): void {
  states.askToCancel(job, terms)
  for (const { id } of isCleaningUp(job) ? (job.journal?.children ?? []) : []) {
    const child = states.find(id)
    if (child !== undefined) cancelFamily(states, child)
  }
}

function keepOrder(states: JobStates, job: JobEntry): void {
  const [task, key] = [orderingTask(job), job.journal?.ordering?.key]
  if (task === undefined || key === undefined) return
  const { limits } = states.rows
  limits[task](key, job.id)
  const firstId = limits.first(key)
  states.journals.place(job, task === 'leave' ? 'left' : firstId === job.id ? 'first' : 'blocked')
  const next = task === 'leave' && firstId !== undefined ? states.find(firstId) : undefined
  if (next !== undefined) states.journals.place(next, 'first')
}

export function childEndOf({ id, state, error, journal }: JobEntry, value: Uint8Array): ChildEnd {
  if (state === 'done') return { value, fault: undefined }
  const how = state === 'dead' ? `has failed: ${error}` : 'was cancelled'
  const text = `the child "${journal?.parent?.name}" (${id}) ${how}`
  // Each ancestor adds its words in front, and the cause comes last.
  const message = shortened(text, 0.9 * reasonLengthMax, ' … ').toWellFormed()
  return { value, fault: { code: state === 'dead' ? 'JOB_DEAD' : 'JOB_CANCELLED', message } }
}
