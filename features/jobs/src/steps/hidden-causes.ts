// The journal of a job as an outsider reads it: its errors have their messages, but no causes. Pure.

import { emptyBytes, withoutCauses } from '@myelin/base'
import type { NewEntry } from '../journal.ts'
import { decodeField, encodeField } from '../rpc/fields.ts'
import { type ChildEnd, childEndField, failureField, outcomeField } from './entries.ts'
import { noteEntry, noteOf } from './notes.ts'

export function entryWithoutCauses<Entry extends NewEntry>(entry: Entry): Entry {
  return { ...entry, data: dataWithoutCauses(entry) ?? entry.data }
}

function dataWithoutCauses(entry: NewEntry): Uint8Array | undefined {
  const { kind, name, data } = entry
  if (kind === 'outcome') {
    const outcome = decodeField(outcomeField, data)
    return outcome?.fault && encodeField(outcomeField, endWithoutCauses(outcome))
  }
  if (kind === 'child-end') {
    const end = decodeField(childEndField, data)
    return end?.fault && encodeField(childEndField, endWithoutCauses(end))
  }
  const note = noteOf(entry)
  if (note?.tag === 'attempt') {
    const message = withoutCauses(note.content.message)
    return noteEntry('attempt', name, { ...note.content, message, cause: emptyBytes }).data
  }
  const { attempt = 0, outcome } = (kind === 'failure' && decodeField(failureField, data)) || {}
  return (
    outcome?.fault && encodeField(failureField, { attempt, outcome: endWithoutCauses(outcome) })
  )
}

/** The value of a failure describes its error. */
function endWithoutCauses<End extends Pick<ChildEnd, 'value' | 'fault'>>(end: End): End {
  const fault = end.fault && { ...end.fault, message: withoutCauses(end.fault.message) }
  return { ...end, value: emptyBytes, fault }
}
