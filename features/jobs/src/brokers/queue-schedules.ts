// Schedules that belong to their queue, in a broker. Each has the signature of the agent that has
// submitted it last, so it outlives the others.

import type { AgentId } from '@myelin/identity'
import type { JobOrder } from '../backend.ts'
import type { JobEntry } from '../keeper/job-entry.ts'
import type { Found, RecordStore } from './record-store.ts'

interface Taking {
  readonly order: JobOrder
  readonly submitter: AgentId
  /** The submitter's signature under the order. */
  readonly signed: Uint8Array
}

const refusedNote = 'its child waits, because a worker refuses it: '

/** Undefined if the schedule has changed meanwhile. Its terms are those of the order. */
export async function takeOver(
  records: RecordStore,
  before: Found,
  { order: { keepMs, trace }, submitter, signed }: Taking,
): Promise<Found | undefined> {
  const { entry: known } = before.record
  if (known.submitter === submitter) return before
  const entry: JobEntry = { ...known, submitter, keepMs, trace }
  const record = { ...before.record, entry, order: signed }
  const values = new Map<string, Uint8Array>()
  const after = await records.write({ name: before.name, before, record, values, drops: [] })
  const child = known.error?.startsWith(refusedNote) ? known.journal?.children[0] : undefined
  if (after !== undefined && child !== undefined) await cancelWaiting(records, child.id)
  return after
}

/**
 * A schedule starts no child while its last one waits, so it has to say why that does. If another agent has
 * taken the schedule over, the child makes room for the next.
 */
export async function noteRefusal(
  records: RecordStore,
  child: JobEntry,
  why: string,
): Promise<void> {
  const link = child.journal?.parent
  const schedule = link?.depth === 0 ? await records.get(records.nameOf(link.id)) : undefined
  if (schedule === undefined) return
  const after = await records.change(schedule, ({ states, entry }) => {
    const isCurrent = entry.journal?.children[0]?.id === child.id
    if (!isCurrent || entry.submitter !== child.submitter || entry.error === refusedNote + why)
      return
    entry.error = refusedNote + why
    states.journals.amend(entry, {})
  })
  if (after !== undefined && after.record.entry.submitter !== child.submitter)
    await cancelWaiting(records, child.id)
}

async function cancelWaiting(records: RecordStore, id: string): Promise<void> {
  const child = await records.get(records.nameOf(id))
  if (child === undefined) return
  await records.change(child, ({ states, entry }) => {
    if (entry.state === 'waiting') states.cancel(entry)
  })
}
