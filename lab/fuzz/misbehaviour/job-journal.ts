// Well-formed entries of a job's journal, which the liars change.

import { termsOf } from '../../../features/jobs/src/job-order.ts'
import type { JournalEntry } from '../../../features/jobs/src/journal.ts'
import { encodeField } from '../../../features/jobs/src/rpc/fields.ts'
import {
  childEndField,
  childStartField,
  outcomeField,
  timerField,
} from '../../../features/jobs/src/steps/entries.ts'

export function journalOf(queue: string, value: Uint8Array): readonly JournalEntry[] {
  const output = { fence: 1, checkpointAt: 1, parts: [{ index: 2, value }] }
  const end = { value, fault: undefined }
  const order = { ...termsOf(queue, 1, {}), id: '0'.repeat(32), keepMs: 1000 }
  const all = {
    outcome: encodeField(outcomeField, {
      ...end,
      call: 'step',
      order: 1,
      isRefusal: false,
      source: 4,
      output,
    }),
    timer: encodeField(timerField, 1),
    child: encodeField(childStartField, { order, proof: undefined }),
    'child-end': encodeField(childEndField, end),
    message: value,
  }
  return Object.entries(all).map(
    ([kind, data]) => ({ kind, name: 'a', atMs: 1, data }) as JournalEntry,
  )
}
