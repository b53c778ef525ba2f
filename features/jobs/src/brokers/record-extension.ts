// What format 2 stores beside the sealed record of a job, so that agents with format 1 can still
// read the record itself.
//
//   extension = version(u8) ‖ sealed history, if the job has one
//
// The history is bound to one record. When an agent with format 1 has replaced that, it is ignored.
// A job has format 3 if it has a journal (job-record.ts), 4 if that has a version, and otherwise 2.

import { concatBytes, hexEncode } from '@myelin/base'
import type { BrokerKey } from '@myelin/engines/brokers'
import type { AttemptHistory, JobExtras } from '../attempt-rules.ts'
import type { JobEntry } from '../keeper/job-entry.ts'
import { failedWorkersMax, isolationMs } from '../limits.ts'
import {
  absent,
  decodeField,
  encodeField,
  listOf,
  oneOf,
  optional,
  record,
  text,
  whole,
} from '../rpc/fields.ts'
import { stackField } from '../rpc/records.ts'
import type { Stored } from './broker.ts'

export const formatVersion = 4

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
  extras: absent<JobExtras | undefined>(undefined),
})

export function formatOf({ extension }: Stored): number {
  return extension?.[0] ?? 1
}

export function sealExtension(
  key: BrokerKey,
  sealed: Uint8Array,
  { history, journal }: JobEntry,
): Uint8Array {
  const versionByte = Uint8Array.of(journal === undefined ? 2 : journal.version ? 4 : 3)
  if (history === undefined) return versionByte
  return concatBytes(
    versionByte,
    key.seal(bindingOf(sealed), encodeField(historyField, packed(history))),
  )
}

export function openHistory(
  key: BrokerKey,
  { sealed, extension }: Stored,
): AttemptHistory | undefined {
  if (extension === undefined || extension.length <= 1) return undefined
  const plain = key.open(bindingOf(sealed), extension.subarray(1))
  const history = plain && decodeField(historyField, plain)
  return history && unpacked(history)
}

/** The extras follow the hash of the checkpoint, because earlier versions keep that text as it is. */
function packed(history: AttemptHistory): AttemptHistory {
  if (history.extras === undefined) return history
  const { isAttemptsSet, cleansUp, cancelledMs } = history.extras
  const words = [history.checkpointHash, Number(isAttemptsSet), Number(cleansUp), cancelledMs]
  return { ...history, checkpointHash: words.join(' ') }
}

function unpacked(history: AttemptHistory): AttemptHistory {
  const [hash, isSet, cleansUp, cancelled] = history.checkpointHash?.split(' ') ?? []
  if (isSet === undefined) return history
  const cancelledMs = cancelled ? Number(cancelled) : undefined
  const extras = { isAttemptsSet: isSet === '1', cleansUp: cleansUp === '1', cancelledMs }
  return { ...history, checkpointHash: hash || undefined, extras }
}

/** A sealed record begins with an HMAC of its content. */
function bindingOf(sealed: Uint8Array): string {
  return `history ${hexEncode(sealed.subarray(0, 16))}`
}
