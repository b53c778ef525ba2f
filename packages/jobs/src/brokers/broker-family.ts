// Parents and children in a broker, which changes one record at a time. A record first says what has to
// follow from it, and says so until that is done. Each of these changes can be repeated by any agent:
//
//   start a child     by the parent's worker before its report counts, or else by the next one
//   cancel children   by the agent that has ended the job, or else by any when the job is due
//   tell the parent   the same

import { emptyBytes } from '@myelin/base'
import type { NewEntry } from '../backend.ts'
import { hasCode } from '../errors.ts'
import type { JobEntry } from '../keeper/job-entry.ts'
import { childEndOf, needsFollowUp } from '../keeper/job-family.ts'
import { type ChildLink, childOf, emptyJournal } from '../keeper/journal-state.ts'
import { taskDigest } from '../result-proof.ts'
import { encodeField } from '../rpc/fields.ts'
import { childStartField } from '../steps/entries.ts'
import type { JobDraft } from './job-draft.ts'
import { childTask, orderLeaf } from './job-record.ts'
import { followedChildrenMax } from './limits.ts'
import type { Found, RecordStore } from './record-store.ts'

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

export class BrokerFamily {
  readonly #records: RecordStore
  readonly #following = new Map<string, Promise<Found | undefined>>()
  /** The last change of each job. Children that end together would all compete for their parent. */
  readonly #changing = new Map<string, Promise<unknown>>()

  constructor(records: RecordStore) {
    this.#records = records
  }

  followUp(found: Found): Promise<Found | undefined> {
    const key = `${found.name} ${found.revision}`
    const following =
      this.#following.get(key) ?? this.#followUp(found).finally(() => this.#following.delete(key))
    this.#following.set(key, following)
    return following
  }

  /** Resolves when nothing is under way. */
  async idle(): Promise<void> {
    while (this.#following.size > 0) await Promise.allSettled(this.#following.values())
  }

  async #followUp(found: Found): Promise<Found | undefined> {
    const { entry: job, tail, group } = found.record
    const { children, length, parent } = job.journal ?? emptyJournal
    const unstarted = children.filter(({ index }) => index >= tail.startedLength)
    const hasEnded = needsFollowUp(job)
    if (unstarted.length === 0 && !hasEnded) return found
    // Also after the end, since a slower agent would otherwise start a child that nothing cancels.
    await this.#startAll(found, unstarted)
    if (hasEnded) await Promise.all([this.#cancelAll(children), this.#tellParent(found)])
    return await this.#records.change(found, ({ states, entry, record }) => {
      if (record.group !== group) return
      const isSameEnd =
        hasEnded &&
        needsFollowUp(entry) &&
        entry.endedMs === job.endedMs &&
        entry.journal?.parent?.index === parent?.index
      if (!isSameEnd && record.tail.startedLength >= length) return
      record.tail = { ...record.tail, startedLength: Math.max(length, record.tail.startedLength) }
      states.journals.amend(entry, isSameEnd ? { children: [], isReported: true } : {})
    })
  }

  async #startAll(parent: Found, children: readonly ChildLink[]): Promise<void> {
    for (let rest = children; rest[0] !== undefined; ) {
      const first = rest[0].index
      const entries = await this.#records.entries(parent, first, 'children')
      if (entries.length === 0) throw this.#records.damaged('the start of a child')
      await Promise.all(
        rest.map(({ index }) => this.#start(parent.record.entry, entries[index - first], index)),
      )
      rest = rest.filter(({ index }) => index >= first + entries.length)
    }
  }

  async #start(parent: JobEntry, start: NewEntry | undefined, index: number): Promise<void> {
    const records = this.#records
    const child = start && childOf(parent, start, index)
    if (child === undefined) return
    const { order, link, proof = emptyBytes } = child
    const task = taskDigest(order.queue, order.input)
    const job = records.newJob(order, parent.submitter, { task, order: proof })
    job.record.entry.journal = { ...emptyJournal, parent: link }
    if (await records.write({ ...job, name: records.nameOf(order.id) })) return
    const known = await this.#change(order.id, ({ states, entry }) =>
      states.restartChild(entry, link),
    )
    if (known === undefined) throw records.undecided()
  }

  async #cancelAll(children: readonly ChildLink[]): Promise<void> {
    const cancel = ({ id, index }: ChildLink) =>
      this.#change(id, ({ states, entry }) => {
        if (entry.journal?.parent?.index === index) states.cancel(entry)
      }).catch((error: unknown) => {
        // A damaged child cannot run either.
        if (!hasCode(error, 'JOB_PROTOCOL')) throw error
      })
    for (let at = 0; at < children.length; at += followedChildrenMax)
      await Promise.all(children.slice(at, at + followedChildrenMax).map(cancel))
  }

  async #tellParent(child: Found): Promise<void> {
    const { entry: job, result } = child.record
    const link = job.journal?.parent
    if (link === undefined) return
    const end = childEndOf(job, result ? await this.#records.value(child, result) : emptyBytes)
    await this.#change(link.id, ({ states, entry }) =>
      states.journals.childEnded(entry, { id: job.id, link }, end),
    )
  }

  /** Undefined if there is no such job. */
  async #change(id: string, step: (draft: JobDraft) => void): Promise<Found | undefined> {
    const change = async (): Promise<Found | undefined> => {
      const found = await this.#records.get(this.#records.nameOf(id))
      return found && (await this.#records.change(found, step))
    }
    const changing = this.#changing.get(id)?.then(change, change) ?? change()
    this.#changing.set(id, changing)
    try {
      return await changing
    } finally {
      if (this.#changing.get(id) === changing) this.#changing.delete(id)
    }
  }
}
