// The limits of the audit log.

import { assertLimits, kib, mib } from '@myelin/base'

/** Size of one entry in bytes, because C2SP tlog-tiles stores the length in two bytes. */
export const auditEntryBytesMax = 65_535
/** Entries that wait to be written, and their bytes. */
export const auditQueueEntriesMax = 65_536
export const auditQueueBytesMax = 64 * mib
/** Entries that are written together. */
export const auditBatchEntriesMax = 8192
export const auditBatchBytesMax = 8 * mib
/** How long a log waits before it tries a failed disk again, in ms. */
export const auditReopenMs = 1000
/** Entries of a log in memory. */
export const auditMemoryEntriesMax = 262_144
/** A checkpoint is signed after this many entries or this much time, whichever comes first. */
export const checkpointEntriesDefault = 256
export const checkpointIntervalMsDefault = 1000

/** C2SP requires support for at least 16 signatures. One with ML-DSA-44 takes 3.3 KiB. */
export const noteSignaturesMax = 100
export const noteBytesMax = 512 * kib
/** Size of the names in an ML-DSA-44 cosignature, in bytes. */
export const cosignedNameBytesMax = 255
/** Hashes in a proof. A tree of 2^63 entries needs no more. */
export const proofHashesMax = 63
/** Size of additional data in a proof (`extra`). */
export const proofExtraBytesMax = 256 * kib

/** Random bytes in a commitment. */
export const commitmentSaltBytes = 32

/** Logs that one witness follows. */
export const witnessLogsMax = 1024
/**
 * How long a log waits before it asks again if there are too few cosignatures, in ms. The time
 * doubles with each attempt, up to the second value.
 */
export const witnessAgainMs = 5000
export const witnessAgainMsMax = 300_000
/** How long a log waits for the last cosignatures when it closes. */
export const witnessWaitMsAtEnd = 2000

assertLimits(auditEntryBytesMax <= auditBatchBytesMax, 'every entry fits a batch')
assertLimits(auditBatchBytesMax <= auditQueueBytesMax, 'a batch fits the queue')
