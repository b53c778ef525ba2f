// A job with its input and its journal as a JSON document, so that a test can replay it against new code. Pure.

import { base64Decode, base64Encode } from '@myelin/base'
import {
  anyText,
  type Checked,
  count,
  listOf,
  oneOf,
  openRecord,
  optional,
} from '@myelin/base/check'
import { type JobStatus, jobStates } from './backend.ts'
import { jobError } from './errors.ts'
import { entryKinds, type JournalEntry, type JournalView } from './journal.ts'
import { idRule, labelsRule, queueRule } from './options.ts'

const format = 'myelin job 1'
const form = openRecord({
  format: oneOf(format),
  id: idRule,
  queue: queueRule,
  state: oneOf(...jobStates),
  submitter: anyText,
  labels: optional(labelsRule),
  attempt: count,
  error: optional(anyText),
  retriedAt: count,
  nowMs: count,
  input: anyText,
  entries: listOf(
    openRecord({ kind: oneOf(...entryKinds), name: anyText, atMs: count, data: anyText }),
  ),
})

export interface ExportedJob extends Omit<Checked<typeof form>, 'format' | 'input' | 'entries'> {
  readonly input: Uint8Array
  readonly entries: readonly JournalEntry[]
}

export function encodeExport(
  { id, queue, state, submitter, labels, attempt, error }: JobStatus,
  { retriedAt, nowMs, input, entries }: JournalView & Pick<ExportedJob, 'input' | 'entries'>,
): string {
  const document: Checked<typeof form> = {
    format,
    id,
    queue,
    state,
    submitter,
    labels,
    attempt,
    error,
    retriedAt,
    nowMs,
    input: base64Encode(input),
    entries: entries.map(({ kind, name, atMs, data }) => ({
      kind,
      name,
      atMs,
      data: base64Encode(data),
    })),
  }
  return JSON.stringify(document)
}

/** Throws `JOB_INPUT`. */
export function decodeExport(text: string): ExportedJob {
  const refuse = (): never => {
    throw jobError('JOB_INPUT', 'this is not a text of job.export or "myelin job export"')
  }
  const bytesOf = (encoded: string): Uint8Array => base64Decode(encoded) ?? refuse()
  let document: unknown
  try {
    document = JSON.parse(text)
  } catch {
    refuse()
  }
  if (!form.accepts(document)) return refuse()
  const entries = document.entries.map((one) => ({ ...one, data: bytesOf(one.data) }))
  return { ...document, input: bytesOf(document.input), entries }
}

/** The door gives the text in pages that fit its frames. */
export async function* pagesOf(exported: string): AsyncGenerator<{ readonly text: string }> {
  for (const [text] of exported.matchAll(/.{1,1000000}/gsu)) yield { text }
}

export async function joinedPages(
  pages: AsyncIterable<{ readonly text: string }>,
): Promise<string> {
  let exported = ''
  for await (const { text } of pages) exported += text
  return exported
}
