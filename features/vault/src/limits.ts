// The bounds of this package.

import { assert, kib, mib } from '@myelin/base'

const dayMs = 86_400_000

/** Changes in one batch. A larger transaction is refused. */
export const batchChangesMax = 4096
/** The encrypted part of a batch. */
export const contentBytesMax: number = mib
/** Without some small values, it can be longer than before. */
export const trimmedBytesMax: number = contentBytesMax + kib
export const keyBytesMax = 1024
export const valueBytesMax: number = 512 * kib
export const vaultNameLengthMax = 64
/** Writers whose latest batches one batch can name as seen. */
export const seenMax = 1024
/** Batches that one batch can withdraw. */
export const withdrawnMax = 4096
/** Changes of permissions in one batch. */
export const permitsMax = 64
/** Rules for one agent. */
export const rulesMax = 64
/** How far the clock of a writer may be ahead of the reader's. */
export const aheadMsMax = 60_000
/** Places in all logs of a vault where batches are gone. */
export const gapsMax = 65_536
export const gapsBytesMax: number = 2 * mib
/** Signed lists of what is gone that a copy keeps beside the newest, until an owner has joined them. */
export const olderListsMax = 16
/** Permits that lead from the founder to the owner that signs such a list. */
export const grantsMax = 256
/** Values for which a copy remembers which updates they end. */
export const snapshotsMax = 256
/** Logs that one message can name. */
export const headsMax = 65_536
/** Logs and branches that one writer can begin. An honest one begins a log after a restore. */
export const endsOfWriterMax = 1024
/** Logs of an agent that one permit names. What it has written in others does not count. */
export const cutsMax = 8192
/** Data keys of a vault. Each revocation of a reader adds one. */
export const dataKeysMax = 0xffff
/** Changes of permissions in a vault, as the head of a batch can count them. */
export const permitVersionMax = 0xffff_ffff
/** Requests in one comparison. The next comparison gets the rest. */
export const comparisonRoundsMax = 256
/** How often the batches of one message can make a copy compute all entries anew before its end. */
export const mergesAtOnceMax = 4
/** In a parcel of an owner with so many batches, only the last signature of each run is verified. */
export const chainedBatchesMin = 32
/** Batches that travel in one message. */
export const parcelBytesMax: number = 4 * mib
/** More bytes of batches than this travel in an upload, which sends none of them twice. */
export const uploadBytesMin: number = 16 * kib
/** The batches in one parcel of an upload, and in all that wait for their answers. */
export const uploadParcelBytes: number = 256 * kib
export const uploadWindowBytes: number = 4 * mib
/** News that a member has not confirmed. Further changes wait for the upload. */
export const unconfirmedNewsBytesMax: number = 16 * mib
/** After so many uploads in a row have failed, comparisons carry the batches for so long. */
export const uploadFailuresMax = 2
export const uploadPauseMs = 60_000
/** For so long after an upload, what a member says of its copy may be older than the last parcel. */
export const staleHeadsMs = 5000
/** Agents whose faults are remembered. */
export const suspectsMax = 1024
/** After so many things that no sound copy sends, an agent is not heard for so long. */
export const wrongSendingsMax = 16
export const ignoredMs = 600_000
/** Decrypted batches that stay in memory. */
export const openBatchesMax = 64
/** Sums that were counted anew after a reset, and stay in memory. */
export const recountsMax = 4096
/** Branches of forked logs whose ids stay in memory. */
export const branchesMax = 16
/** Entries that one revocation, late key or repair can change for readers. More cause a reset. */
export const correctedEntriesMax = 100_000
/** A reader of changes gets a page of them at a time, and looks at so many batches for it. */
export const pageChangesMax = 1024
export const pageBytesMax: number = mib
export const pageStepsMax = 256
/** The index of keys is saved after about so many changes. A restart reads the rest from the log. */
export const unindexedChangesMax = 8192
/** Or after so many batches of others, if they have changed fewer entries than that. */
export const unindexedBatchesMax = 32_768
/** Decrypted pages of that index that stay in memory. */
export const keyNodesMax = 64
export const keyTreeShape: {
  readonly leafWeightMax: number
  readonly bufferWeightMax: number
  readonly childrenMax: number
} = { leafWeightMax: 32 * kib, bufferWeightMax: 96 * kib, childrenMax: 16 }
/** Encrypted names of keys that stay in memory. */
export const nameIdsMax = 16_384

/** One mail of a letter. Radios, brokers and agents with little memory all take this much. */
export const pieceBytesMax: number = 40 * kib
export const piecesMax = 255
/** The batches of a letter, unless one alone is larger, and what the smallest letter counts as. */
export const letterBytes: number = 32 * kib
export const letterBytesMin: number = 8 * kib
/** Batches that are posted at once although no path can take them. A session would bring them twice. */
export const pathlessBytesMax: number = 16 * kib
/** Data keys in a letter, and batches whose values it asks for. */
export const letterKeysMax = 1024
export const wantedMax = 1024
/** Mail of a vault that its members have not answered. Each has its share, and half at most. */
export const unreadBytesMax: number = 16 * mib
export const unreadBatchesMax = 32_768
/** Reminders for a member that has never answered, and may never join. */
export const greetingsMax = 3
/** How long changes are collected for a letter. */
export const postDelayMs = 300
/** How long a copy leaves what it lacks to comparisons in sessions, before it also asks by mail. */
export const comparingMsMax = 120_000
/** Repeats are counted anew after so long without one. */
export const repeatsKeptMs: number = 7 * dayMs

/** How long `sync` tries to open a session with a member, and waits for its first answer. */
export const connectMs = 5000

/** How long an owner asks the other members for an agent's work before it ends the agent's rights. */
export const askingMsMax = 30_000

/** Until `sync` calls the members again, after so many rounds. */
export function syncPauseMs(rounds: number): number {
  return Math.min(15_000, 500 * 2 ** rounds)
}

/** Between letters to a member, after so many without an answer. */
export function postPauseMs(postings: number): number {
  return postings < 8 ? 0 : Math.min(dayMs / 4, Math.ceil(1000 * 2 ** ((postings - 8) / 2)))
}

/** Until a member is asked for its answer, after so many reminders. */
export function remindPauseMs(reminders: number): number {
  return Math.min(7 * dayMs, 600_000 * 4 ** reminders)
}

/** Until a member gets again what it says it lacks, after so many repeats. */
export function repeatPauseMs(repeats: number): number {
  return repeats < 3 ? 0 : Math.min(dayMs, 15_000 * 4 ** (repeats - 3))
}

assert(
  contentBytesMax * 2 + gapsBytesMax + headsMax * 64 + mib < piecesMax * pieceBytesMax,
  'a letter must fit in its pieces',
)
assert(valueBytesMax + keyBytesMax < contentBytesMax, 'a value must fit in a batch')
assert(contentBytesMax * 2 < parcelBytesMax, 'a batch must fit in a message')
assert(cutsMax * 64 <= contentBytesMax, 'a revocation must fit in a batch')
