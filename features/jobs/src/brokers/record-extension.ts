// What format 2 stores beside the sealed record of a job, so that agents with format 1 can still
// read the record itself.
//
//   extension = version(u8) ‖ sealed history, if the job has one
//
// The history is bound to one record. When an agent with format 1 has replaced that, it is ignored.
// A job has format 3 if it has a journal (job-record.ts), and otherwise format 2.

import { concatBytes, hexEncode } from '@myelin/base'
import type { AttemptHistory, JobExtras } from '../attempt-rules.ts'
import type { JobEntry } from '../keeper/job-entry.ts'
import { failedWorkersMax, isolationMs } from '../limits.ts'
import { stackField } from '../rpc/calls.ts'
import {
  decodeField,
  encodeField,
  flag,
  listOf,
  oneOf,
  optional,
  record,
  text,
  trailing,
  whole,
} from '../rpc/fields.ts'
import type { Stored } from './broker.ts'
import type { QueueKey } from './queue-key.ts'

export const formatVersion = 3

const count = whole()
const historyField = record<AttemptHistory>({
  failures: count,
  excused: count,
  losses: count,
  handovers: count,
  recentLosses: count,
  recentHandovers: count,
  checkpointHash: optional(text(64)),
  failedAt: listOf(text(64), failedWorkersMax),
  lostAt: listOf(text(64), failedWorkersMax),
  readyMs: count,
  isolationMs: whole(0, isolationMs.max),
  lease: optional(oneOf(['unconfirmed', 'reclaimed'])),
  stack: stackField,
  extras: trailing(
    record<JobExtras>({ isAttemptsSet: flag, cleansUp: flag, cancelledMs: optional(count) }),
  ),
})

export function formatOf({ extension }: Stored): number {
  return extension?.[0] ?? 1
}

export function sealExtension(
  key: QueueKey,
  sealed: Uint8Array,
  { history, journal }: JobEntry,
): Uint8Array {
  const versionByte = Uint8Array.of(journal === undefined ? 2 : formatVersion)
  if (history === undefined) return versionByte
  return concatBytes(versionByte, key.seal(bindingOf(sealed), encodeField(historyField, history)))
}

export function openHistory(
  key: QueueKey,
  { sealed, extension }: Stored,
): AttemptHistory | undefined {
  if (extension === undefined || extension.length <= 1) return undefined
  const plain = key.open(bindingOf(sealed), extension.subarray(1))
  return plain && decodeField(historyField, plain)
}

/** A sealed record begins with an HMAC of its content. */
function bindingOf(sealed: Uint8Array): string {
  return `history ${hexEncode(sealed.subarray(0, 16))}`
}
