// Parents and children in a broker, which changes one record at a time. A record first says what has to
// follow from it, and says so until that is done. Each of these changes can be repeated by any agent:
//
//   start a child     by the parent's worker before its report counts, or else by the next one
//                     (of a schedule: by the agent that has found it due, or else by any)
//   cancel children   by the agent that has ended the job, or else by any when the job is due
//   tell the parent   the same
//   keep the order    the same, and by the agent that submits a job with a key (broker-ordering.ts)

import { emptyBytes, KeyedMutex } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { isCleaningUp } from '../attempt-rules.ts'
import type { ChildResult } from '../backend.ts'
import { hasCode, jobError } from '../errors.ts'
import { childJobId, submittedMs } from '../job-rules.ts'
import type { NewEntry } from '../journal.ts'
import { adopt, type JobEntry, orderingTask } from '../keeper/job-entry.ts'
import { childEndOf, needsFollowUp, scheduledChild } from '../keeper/job-family.ts'
import { type ChildLink, childOf, emptyJournal, type NewChild } from '../keeper/journal-state.ts'
import { reportedEntriesMax } from '../limits.ts'
import { checkResult, taskDigest } from '../result-proof.ts'
import { encodeField } from '../rpc/fields.ts'
import { childStartField } from '../steps/entries.ts'
import { BrokerOrdering } from './broker-ordering.ts'
import type { JobDraft } from './job-draft.ts'
import { childTask, orderLeaf } from './job-record.ts'
import { followedChildrenMax } from './limits.ts'
import type { Found, RecordStore } from './record-store.ts'
import type { ReadEntry } from './stored-journal.ts'

type Step = (draft: JobDraft) => void

/** A worker signs only what its own handler has asked for, and never what it finds in a record. */
export async function signIfChild(
  parent: JobEntry,
  entry: NewEntry,
  sign: (leaf: Uint8Array) => Promise<Uint8Array>,
): Promise<NewEntry> {
  const order = entry.kind === 'child' ? childOf(parent, entry, 0)?.order : undefined
  if (order === undefined) return entry
  const task = childTask(taskDigest(order.queue, order.input), parent.submitter)
  const proof = await sign(orderLeaf(order, task))
  return { ...entry, data: encodeField(childStartField, { order, proof }) }
}

/** Any agent with the key can work on a child, so its parent checks the result as a submitter would. */
export async function checkChild(
  parent: JobEntry,
  { name, queue, value: result, proof = emptyBytes }: ChildResult,
  mayWork: (worker: AgentId, atMs: number) => Promise<boolean>,
): Promise<void> {
  const proven = checkResult(proof, { id: childJobId(parent, name), task: undefined, result })
  const { worker, fence = 0 } = proven.ok && proven.value.fence > 0 ? proven.value : {}
  // A fence is the time at which its attempt began.
  if (worker !== undefined && (await mayWork(worker, Math.max(fence, submittedMs(parent.id)))))
    return
  const why =
    worker === undefined
      ? 'lacks a valid signature'
      : `is from ${worker}, and no role of that agent here allows "myelin-job-work" about "job/${queue}"`
  throw jobError('JOB_FORBIDDEN', `the result of the child "${name}" ${why}`)
}

export class BrokerFamily {
  readonly ordering: BrokerOrdering
  readonly #records: RecordStore
  readonly #following = new Map<string, Promise<Found | undefined>>()
  readonly #changes = new KeyedMutex<string>({ startsSynchronously: true })
  readonly #batches = new Map<string, { steps: Step[]; done: Promise<Found | undefined> }>()

  constructor(records: RecordStore) {
    this.#records = records
    this.ordering = new BrokerOrdering(records)
  }

  followUp(found: Found): Promise<Found | undefined> {
    const key = `${found.name} ${found.revision}`
    const following =
      this.#following.get(key) ?? this.#followUp(found).finally(() => this.#following.delete(key))
    this.#following.set(key, following)
    return following
  }

  /** The children of a job that cleans up do not wait for its end. */
  async cancelChildren({ record: { entry } }: Found): Promise<void> {
    if (isCleaningUp(entry)) await this.#cancelAll(entry.journal?.children ?? [])
  }

  /** Resolves when nothing is in progress. */
  async idle(): Promise<void> {
    while (this.#following.size > 0) await Promise.allSettled(this.#following.values())
  }

  async #followUp(found: Found): Promise<Found | undefined> {
    const placed = await this.ordering.followUp(found)
    if (placed !== found) return placed && (await this.followUp(placed))
    const { entry: job, tail, group } = found.record
    const { children, parent, schedule } = job.journal ?? emptyJournal
    const length = (children.at(-1)?.index ?? -1) + 1
    const unstarted = children.filter(({ index }) => index >= tail.startedLength)
    const hasEnded = needsFollowUp(job)
    if (unstarted.length === 0 && !hasEnded) return found
    // Also after the end, since a slower agent would otherwise start a child that nothing cancels.
    const inputs = schedule === undefined ? await this.#startAll(found, unstarted) : []
    if (schedule !== undefined)
      for (const link of unstarted) await this.#startScheduled(found, link)
    if (hasEnded) await Promise.all([this.#cancelAll(children), this.#tellParent(found)])
    return await this.#records.change(found, ({ states, entry, record, drops }) => {
      if (record.group !== group) return
      const isSameEnd =
        hasEnded &&
        needsFollowUp(entry) &&
        entry.endedMs === job.endedMs &&
        entry.journal?.parent?.index === parent?.index
      if (!isSameEnd && record.tail.startedLength >= length) return
      // Each child has its own copy now.
      drops.push(...inputs)
      record.tail = { ...record.tail, startedLength: Math.max(length, record.tail.startedLength) }
      states.journals.amend(entry, isSameEnd ? { children: [], isReported: true } : {})
    })
  }

  /** Resolves with the keys of the values that have their inputs. */
  async #startAll(parent: Found, children: readonly ChildLink[]): Promise<readonly string[]> {
    const job = parent.record.entry
    const keys: string[] = []
    for (let rest = children; rest[0] !== undefined; ) {
      const first = rest[0].index
      const entries = await this.#startsAt(parent, first)
      if (typeof entries === 'number') {
        rest = rest.filter(({ index }) => index >= entries)
        continue
      }
      if (entries.length === 0) throw this.#records.damaged('the start of a child')
      const starts = rest.flatMap(({ index }) => {
        const entry = entries[index - first]
        if (entry?.key !== undefined) keys.push(entry.key)
        return (entry && childOf(job, entry, index)) ?? []
      })
      await Promise.all(starts.map((one) => one.order.orderingKey ?? this.#start(job, one)))
      // These take their places in the order of the handler's calls.
      for (const one of starts) if (one.order.orderingKey) await this.#start(job, one)
      rest = rest.filter(({ index }) => index >= first + entries.length)
    }
    return keys
  }

  /** Or the length up to which another agent has started the children meanwhile, and dropped their inputs. */
  async #startsAt(parent: Found, index: number): Promise<readonly ReadEntry[] | number> {
    try {
      return await this.#records.entries(parent, index, 'children')
    } catch (error) {
      const now = hasCode(error, 'JOB_PROTOCOL') ? await this.#records.get(parent.name) : undefined
      const length = now?.record.tail.startedLength ?? 0
      if (length <= index) throw error
      return length
    }
  }

  async #startScheduled(schedule: Found, link: ChildLink): Promise<void> {
    const { entry, input, order: proof } = schedule.record
    const child = scheduledChild(entry, link, await this.#records.value(schedule, input))
    await this.#start(entry, { ...child, proof })
  }

  async #start(parent: JobEntry, { order, link, proof = emptyBytes }: NewChild): Promise<void> {
    const records = this.#records
    const task = taskDigest(order.queue, order.input)
    const job = records.newJob(order, parent.submitter, { task, order: proof })
    adopt(job.record.entry, link)
    const child =
      (await records.write({ ...job, name: records.nameOf(order.id) })) ??
      (await this.#change(order.id, ({ states, entry }) => states.restartChild(entry, link)))
    if (child === undefined) throw records.undecided()
    if (orderingTask(child.record.entry) === 'join') await this.followUp(child)
  }

  async #cancelAll(children: readonly ChildLink[]): Promise<void> {
    const cancel = ({ id, index }: ChildLink) =>
      this.#change(id, ({ states, entry }) => {
        if (entry.journal?.parent?.index === index) states.askToCancel(entry)
      })
        .then((child) => child && this.cancelChildren(child))
        .catch((error: unknown) => {
          // A damaged child cannot run either.
          if (!hasCode(error, 'JOB_PROTOCOL')) throw error
        })
    for (let at = 0; at < children.length; at += followedChildrenMax)
      await Promise.all(children.slice(at, at + followedChildrenMax).map(cancel))
  }

  async #tellParent(child: Found): Promise<void> {
    const { entry: job, result, proof } = child.record
    const link = job.journal?.parent
    if (link === undefined) return
    const end = childEndOf(job, result ? await this.#records.value(child, result) : emptyBytes)
    await this.#change(link.id, ({ states, entry }) =>
      states.journals.childEnded(entry, { id: job.id, link }, { ...end, proof }),
    )
  }

  /** Undefined if there is no such job. Steps that wait for their turn at one job share a write. */
  #change(id: string, step: Step): Promise<Found | undefined> {
    const waiting = this.#batches.get(id)
    if (waiting !== undefined && waiting.steps.length < reportedEntriesMax) {
      waiting.steps.push(step)
      return waiting.done
    }
    const steps = [step]
    const done = this.#changes.run(id, async () => {
      const found = await this.#records.get(this.#records.nameOf(id)).finally(() => {
        if (this.#batches.get(id)?.steps === steps) this.#batches.delete(id)
      })
      const takeAll = (draft: JobDraft): void => {
        for (const one of steps) one(draft)
      }
      return found && (await this.#records.change(found, takeAll))
    })
    this.#batches.set(id, { steps, done })
    return done
  }
}
