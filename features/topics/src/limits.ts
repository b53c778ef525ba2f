// The bounds of retained topics (docs/reference/limits.md#retained-topics).

import { kib, mib } from '@myelin/base'

/** Topics and prefixes that one agent retains. */
export const retainedMax = 1024
/** Readers with different names or topics whose cursors one agent stores. */
export const readersMax = 4096
/** The name of a reader, in characters. */
export const readerNameMax = 128
/** The default size of a retained topic, in bytes. */
export const bytesMaxDefault = 256 * mib
/** The smallest size of a retained topic, in bytes. */
export const bytesMaxMin = kib
/** The default age at which a publication is deleted, in ms. */
export const keepMsDefault = 7 * 24 * 3_600_000
/** The shortest age at which a publication is deleted, in ms. */
export const keepMsMin = 1000
/** The longest age at which a publication is deleted, in ms. */
export const keepMsMax = 3660 * 24 * 3_600_000
/** Every cursor in the agent's own database is lower. */
export const cursorsMax = 2 ** 42
/** A restore skips at least so many cursors. */
export const restoreLeap = 10 ** 9
/** Forgotten topics whose last cursors are stored. Beyond that, every new topic begins behind the highest. */
export const skipsMax = 4096
/** The time between two searches for expired publications, in ms. Readers never get one. */
export const sweepMs = 60_000

/** Publications in one answer to a reader. */
export const pageEntriesMax = 1024
/** Bytes at which an answer to a reader ends. */
export const pageBytesMax = 256 * kib
/** Publications that one read of NATS or Redis fetches. */
export const brokerPageMax = 256
/** Publications that one script deletes in Redis, which serves no other client meanwhile. */
export const trimEntriesMax = 1000
/** Bytes of publications at which such a script ends. */
export const trimBytesMax = 4 * mib
/** How long a reader's question waits for a publication, in ms. */
export const pollMs = 20_000
/** While a reader has so many unfinished publications, it fetches no more. */
export const unfinishedMax = 4096
/** While a reader has so many bytes of unfinished publications, it fetches no more. */
export const unfinishedBytesMax = 16 * mib
/** Dead letters of one reader. Beyond that, the oldest is deleted. */
export const deadLettersMax = 1024
/** Bytes of the dead letters of one reader. */
export const deadLettersBytesMax = 64 * mib
/** The pause after an answer without a publication, in ms. */
export const idlePauseMs = 20
/** The shortest time between two log lines about the gaps of a reader, in ms. */
export const gapLogMs = 10_000
/** How long `next` waits beyond its `timeoutMs` for publications that are known to exist, in ms. */
export const catchUpMs = 3000
/** How long the list of topics waits for their sizes in a broker, in ms. */
export const listingMs = 3000
/** The longest pause before a reader asks an absent publisher or broker again, in ms. */
export const retryMsMax = 15_000
/** How long a gap is a warning in the health report, in ms. */
export const gapWarningMs = 3_600_000
/** One retained publication with its topic and type, in bytes. */
export const publicationBytesMax = 8 * mib

/** How often a reader tries to go on while the database fails. */
export const reopenMs = 500
