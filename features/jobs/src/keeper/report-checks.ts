// Why the parts or the result in the report of a worker cannot be true, or cannot be stored. Pure.

import { emptyBytes } from '@myelin/base'
import type { Report } from '../backend.ts'
import { partsBytesMax, partsMax } from '../limits.ts'
import { checkResult } from '../result-proof.ts'
import type { JobEntry } from './job-entry.ts'
import type { Objection } from './journal-state.ts'

/** `bytes` are those of its parts, and `task` gives the `taskDigest` of the job unless its proof needs no check. */
export function reportObjection(
  entry: JobEntry,
  { outcome, index, parts, checkpoint, serial, result = emptyBytes, proof = emptyBytes }: Report,
  { bytes, task }: { readonly bytes: number; readonly task: (() => Uint8Array) | undefined },
): Objection | undefined {
  // An attempt replaces neither its own parts nor those before the checkpoint.
  const floor = entry.marks.at(-1)?.fence === entry.fence ? entry.parts : (entry.checkpointAt ?? 0)
  const isInOrder =
    index >= floor &&
    index <= entry.parts &&
    (checkpoint === undefined ||
      (checkpoint.index >= (entry.checkpointAt ?? 0) &&
        checkpoint.index <= index + parts.length)) &&
    (outcome !== 'returned' || (serial === 1 && parts.length === 0 && checkpoint === undefined))
  if (!isInOrder)
    return { outcome: 'failed', reason: 'the report of its worker does not fit its stored parts' }
  if (parts.length > 0 && index + parts.length > partsMax)
    return { outcome: 'refused', reason: `it has more than ${partsMax} parts; write larger ones` }
  if (entry.partBytes + bytes > partsBytesMax)
    return { outcome: 'refused', reason: `its parts exceed the limit of ${partsBytesMax} bytes` }
  if (outcome !== 'done' || task === undefined) return undefined
  const proven = checkResult(proof, { id: entry.id, task: task(), result })
  if (proven.ok && proven.value.worker === entry.worker && proven.value.fence === entry.fence)
    return undefined
  return { outcome: 'failed', reason: 'its worker has sent a result without its valid signature' }
}
