// The journal of a job in a broker. The record has its newest entries, and the older ones are in pages.
//
// NATS stores values before the record that names them, also for a change that then loses. So a page
// has only entries that an earlier record had, and large data has a random key: no key gets two values.

import { emptyBytes, hexEncode, type Random } from '@myelin/base'
import { jobError } from '../errors.ts'
import { jobIdPattern } from '../job-rules.ts'
import { entryKinds, type JournalEntry } from '../journal.ts'
import {
  type ChildLink,
  type JournalState,
  type Ordering,
  orderingPhases,
  type ParentLink,
} from '../keeper/journal-state.ts'
import { childDepthMax, childrenMax, reportedEntriesMax } from '../limits.ts'
import {
  bytes,
  decodeField,
  encodeField,
  type Field,
  flag,
  listOf,
  oneOf,
  optional,
  record,
  text,
  whole,
} from '../rpc/fields.ts'
import { expectedField, nameField, scheduleField } from '../rpc/records.ts'
import { inlineEntryBytesMax, journalPageLength, journalPagesMax } from './limits.ts'

export interface KeptEntry extends JournalEntry {
  /** If so, `data` names the value that has the data. */
  readonly isApart: boolean
}

export interface ReadEntry extends JournalEntry {
  /** That of the value which has its data, if that is large. */
  readonly key?: string
}

export interface JournalTail {
  /** The index of the first of `entries`. */
  readonly first: number
  readonly entries: readonly KeptEntry[]
  /** The children with a lower index have their records. */
  readonly startedLength: number
}

/** Returns the opened values of the job. */
export type Fetch = (keys: readonly string[]) => Promise<readonly Uint8Array[]>

export const emptyTail: JournalTail = { first: 0, entries: [], startedLength: 0 }

const count = whole()
const link = { id: text(32, jobIdPattern), index: count }
const entriesField = listOf(
  record<KeptEntry>({
    kind: oneOf(entryKinds),
    name: nameField,
    atMs: count,
    isApart: flag,
    data: bytes(inlineEntryBytesMax),
  }),
  journalPageLength + reportedEntriesMax,
)

export const tailField: Field<JournalTail> = record<JournalTail>({
  first: count,
  entries: entriesField,
  startedLength: count,
})

export const journalField: Field<JournalState> = record<Omit<JournalState, 'version'>>({
  length: count,
  bytes: count,
  steps: count,
  messages: count,
  retriedAt: count,
  freeRetries: count,
  hasNews: flag,
  sleep: expectedField,
  children: listOf(record<ChildLink>(link), childrenMax),
  parent: optional(
    record<ParentLink>({
      ...link,
      name: nameField,
      depth: count,
      keys: listOf(link.id, childDepthMax),
    }),
  ),
  isReported: flag,
  schedule: scheduleField,
  ordering: optional(
    record<Ordering>({ key: link.id, phase: oneOf(orderingPhases), round: count, readyMs: count }),
  ),
})

const pageKey = (first: number): string => `journal-${first}`
const dataKey = (name: Uint8Array): string => `entry-${hexEncode(name)}`

/** It adds to `values` what leaves the record. Only the entries below `storedLength` can. */
export function appendTo(
  tail: JournalTail,
  added: readonly JournalEntry[],
  {
    values,
    random,
    storedLength,
  }: {
    readonly values: Map<string, Uint8Array>
    readonly random: Random
    readonly storedLength: number
  },
): JournalTail {
  const entries = [...tail.entries]
  let { first } = tail
  for (; storedLength - first >= journalPageLength; first += journalPageLength)
    values.set(pageKey(first), encodeField(entriesField, entries.splice(0, journalPageLength)))
  for (const entry of added) {
    const isApart = entry.data.length > inlineEntryBytesMax
    const data = isApart ? random.fill(new Uint8Array(12)) : entry.data
    if (isApart) values.set(dataKey(data), entry.data)
    entries.push({ ...entry, isApart, data })
  }
  return { ...tail, first, entries }
}

/** A batch from the index on. Only the entries that `isWanted` chooses get their data. */
export async function readJournal(
  tail: JournalTail,
  { index, isWanted }: { readonly index: number; isWanted(entry: JournalEntry): boolean },
  fetch: Fetch,
): Promise<readonly ReadEntry[]> {
  const kept =
    index < tail.first
      ? await readPages(tail, index, fetch)
      : tail.entries.slice(index - tail.first)
  const apart = kept.filter((entry) => entry.isApart && isWanted(entry))
  const fetched = apart.length === 0 ? [] : await fetch(apart.map(({ data }) => dataKey(data)))
  return kept.map((entry) =>
    entry.isApart
      ? { ...entry, key: dataKey(entry.data), data: fetched[apart.indexOf(entry)] ?? emptyBytes }
      : entry,
  )
}

async function readPages(
  { first }: JournalTail,
  index: number,
  fetch: Fetch,
): Promise<readonly KeptEntry[]> {
  const start = index - (index % journalPageLength)
  const length = Math.min(journalPagesMax, Math.ceil((first - start) / journalPageLength))
  const pages = await fetch(
    Array.from({ length }, (_, at) => pageKey(start + at * journalPageLength)),
  )
  const entries = pages.flatMap((page) => decodeField(entriesField, page) ?? [])
  if (entries.length === length * journalPageLength) return entries.slice(index - start)
  throw jobError('JOB_PROTOCOL', 'the stored steps of the job do not fit its record')
}
