// What a mail store in memory needs to survive its process: a place that keeps entries by their keys.
// A key is an array of text and numbers, as databases such as IndexedDB have them.

import type { AgentId } from '@myelin/identity'
import type { Priority } from '@myelin/session'

/** The key of an entry. The first part says what its value is. */
export type MailKey =
  | readonly ['note', string]
  /** The number of the next mail to an agent. */
  | readonly ['next', AgentId, Priority]
  | readonly ['out', AgentId, Priority, number]
  | readonly ['in', number]
  /** Whether the mail with this cursor was read. */
  | readonly ['read', number]
  | readonly ['dead', number]
  /** The number of the last dead letter. */
  | readonly ['letters']

/** One entry of a journal. */
export interface MailEntry {
  readonly key: MailKey
  readonly value: unknown
}

/** Keeps the entries of a mail store. `MailStore` says what its changes promise. */
export interface MailJournal {
  /** 8 random bytes, which stay as long as the entries. */
  readonly epoch: Uint8Array
  /** Returns what was written before, ordered by the keys. Called once. */
  takeEntries(): readonly MailEntry[]
  /** Writes or replaces an entry, and removes it without a value. */
  write(key: MailKey, value?: unknown): void
  /** Whether a value that was written would survive a crash. */
  isWritten(value: object): boolean
  /** Resolves when everything written so far would survive a crash. */
  settled(): Promise<void>
  /** Calls `failed` once when the journal accepts nothing more. One that catches up by itself lacks this. */
  watchFailure?(failed: (error: Error) => void): void
  /** Why a further mail of this size does not fit at present. */
  shortageOf?(bytes: number): Error | undefined
}
