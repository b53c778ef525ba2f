// The interfaces of a mailbox: the store that keeps mail, and the paths by which it travels. Each
// mail has a number within one sender's store, one recipient and one priority. Numbers begin with 1
// and have no gaps, so the recipient knows which mail is next and which it already has, whichever
// path they took.

import type { AgentId } from '@myelin/identity'
import type { Priority } from '@myelin/session'
import type { RouteCost } from './navigator.ts'

/**
 * The priorities in the order in which mail is sent and handled. The index is the priority's number
 * on the wire and on disk. Do not change the order.
 */
export const mailPriorities = ['critical', 'high', 'normal', 'low'] as const satisfies Priority[]

/** Whether mail of this priority has reserved room. */
export function isUrgentPriority(priority: Priority): boolean {
  return priority === 'critical' || priority === 'high'
}

/**
 * How far a mail has come. `sent`: a path has taken it. `stored`: it is durable at the recipient or
 * at a relay. `delivered`: a handler or reader has received it. `read`: the handler or reader has
 * finished with it. `failed`: it will not be handled.
 */
export const receiptLevels = ['none', 'sent', 'stored', 'delivered', 'read', 'failed'] as const
/** One of `receiptLevels`. */
export type ReceiptLevel = (typeof receiptLevels)[number]
/** The levels that a sender may ask for. */
export type WantedReceipt = Exclude<ReceiptLevel, 'failed'>

/** A stored message. */
export interface Mail {
  /** 16 bytes: random, or derived from the sender's idempotency key. */
  readonly id: Uint8Array
  /** Empty if the sender has given up the mail with this number. */
  readonly type: string
  readonly priority: Priority
  /** The mail's number, counted from 1 for each sender's store, recipient and priority. */
  readonly sequence: number
  /** Unix time in milliseconds. */
  readonly createdMs: number
  /** When the mail expires, as Unix time in ms; 8.64e15 if it has no time to live. */
  readonly expiresMs: number
  /** How far the mail has to come before its sender gets a receipt. */
  readonly receipt: WantedReceipt
  /**
   * True if the mail has an idempotency key: then its id is recognised even under another number.
   */
  readonly isKeyed: boolean
  readonly payload: Uint8Array
}

/**
 * Mails from one agent to another, as they travel. `encodeMailBatch` makes the bytes that a path
 * encrypts and carries.
 */
export interface MailBatch {
  readonly from: AgentId
  readonly to: AgentId
  /** 8 bytes that identify the sender's store. A new store begins its numbers anew. */
  readonly epoch: Uint8Array
  /**
   * For each priority, in the order of `mailPriorities`: the recipient need not wait for numbers
   * below this one.
   */
  readonly floors: readonly number[]
  readonly mails: readonly Mail[]
}

// ── Paths ────────────────────────────────────────────────────────────────────────────────────────────────

/** The names of all paths. `onion` is for a path of your own that hides who writes. */
export const mailPathNames = [
  'direct',
  'relay',
  'bundle',
  'group',
  'mix',
  'onion',
  'circuit',
] as const
/** One of `mailPathNames`. */
export type MailPathName = (typeof mailPathNames)[number]

/** Whether a path can take mail at the moment. */
export interface PathState {
  readonly isOpen: boolean
  /**
   * True if the path is being opened and will soon be open or have failed. Mail waits for it rather
   * than take a worse path.
   */
  readonly isOpening?: boolean
  /** A readable explanation of the state. */
  readonly reason: string
}

/**
 * A path by which mail travels. Register it with `mailbox.addPath`, and pass the mail that it
 * receives to `mailbox.take`.
 */
export interface MailPath {
  readonly name: MailPathName
  /**
   * Whether the path can take mail for the agent now. Called for every batch, so it must answer
   * from memory.
   */
  reaches(agent: AgentId): PathState
  /**
   * What mail of this size to the agent would cost now, from memory. Without an answer, the path
   * costs what is usual for its name.
   */
  cost?(agent: AgentId, bytes: number): RouteCost | undefined
  /**
   * Size of the largest message that the recipient accepts, encrypted or not; undefined if the path
   * does not know.
   */
  batchBytesMax?(agent: AgentId): number | undefined
  /**
   * Carries a batch. Resolves with signed receipts (`signReceipts`) if they are available at once.
   * They have to come from the recipient, or from an agent that keeps the mail and for which the
   * path vouches. Otherwise it resolves with undefined when the path has taken the batch, and the
   * recipient's receipts arrive as mail. Rejects if the batch may not have arrived; then it is sent
   * again. Rejects with `FABRIC_MAIL_FAILED` if the batch is too large for the path.
   */
  carry(batch: MailBatch, signal: AbortSignal): Promise<Uint8Array | undefined>
  /** No larger payload fits, whatever its recipient. A smaller one may still be too large. */
  readonly payloadBytesMax?: number
  /** False if nothing is set up by which the closed path could reach the agent. The default is true. */
  mayOpen?(agent: AgentId): boolean
  /** Why mail that the open path takes may not arrive for now. */
  caveat?(agent: AgentId): string | undefined
  /** Whether the path is far, and would be idle without further batches in flight. */
  hasRoom?(agent: AgentId): boolean
  /** How long the recipient's receipts take at most, if that is less than `mailAgainMs`. */
  receiptMs?(): number
  /**
   * Called when there is mail for the agent, until the result is disposed. The path can open
   * connections for it.
   */
  need?(agent: AgentId): Disposable
  /** Called each time that mail asks for this path by its name and finds it closed. */
  seek?(agent: AgentId): void
  /**
   * Calls `changed` when `reaches` may return something else for an agent, or for all agents. With
   * `hasLost`, the path has lost what it had taken, and unconfirmed mail leaves again.
   */
  watch?(changed: (agent?: AgentId, hasLost?: boolean) => void): Disposable
}

// ── Store ────────────────────────────────────────────────────────────────────────────────────────────────

/** Identifies a sequence of mails: one recipient and one priority. */
export interface LaneName {
  readonly to: AgentId
  readonly priority: Priority
}

/** The state of one sequence in the outbox. */
export interface OutboxLane extends LaneName {
  /** The number of the next mail. */
  readonly next: number
  /** The number of unconfirmed mails. */
  readonly messages: number
  readonly bytes: number
  /** Those of them that are empty, and only keep the recipient from waiting for their number. */
  readonly standIns?: readonly number[] | undefined
}

/** A mail in the inbox. */
export interface InboxMail extends Mail {
  readonly from: AgentId
  /** Rises with every mail that enters the inbox. A reader can continue from here after a pause. */
  readonly cursor: number
}

/** Unread mail of one sender. */
export interface InboxUse {
  readonly from: AgentId
  readonly messages: number
  readonly bytes: number
}

/** A mail that ended without being handled. */
export interface DeadLetter {
  /** Rises with every dead letter. */
  readonly number: number
  /** `in`: this agent should have handled it. `out`: this agent sent it. */
  readonly side: 'in' | 'out'
  /** The sender of an incoming mail, or the recipient of an outgoing one. */
  readonly peer: AgentId
  /** Why the mail was not handled. */
  readonly reason: string
  /** The message of the handler's last error or refusal, or of the signal that cancelled the mail. */
  readonly detail?: string | undefined
  /** When the mail became a dead letter, as Unix time in ms. */
  readonly atMs: number
  readonly mail: Mail
}

/** Limits for one read from the store. */
export interface ReadLimits {
  readonly messagesMax: number
  readonly bytesMax: number
}

/** Where reading continues: after a cursor, among mails of one type and priority. */
export interface UnreadPosition {
  readonly type: string
  readonly priority: Priority
  /** Mails with a cursor above this one are returned. */
  readonly after: number
}

/**
 * Stores the mail of one agent. Changes take effect at once and in order. Those of one turn of the
 * event loop survive a crash together or not at all. After a failed write, every change throws and
 * `settled` rejects. What is on disk is known only after the store is opened again, which it may do
 * itself. A store in memory whose journal catches up keeps its changes instead: it can be read,
 * and `settled` rejects until they are written.
 */
export interface MailStore {
  /** Why the store cannot be used at the moment, if it can tell. */
  readonly failure?: Error | undefined
  /** Whether the failure is damage that the store cannot repair by itself. @internal */
  readonly isDamaged?: boolean
  /** The number of stored rows that it has found unreadable since the start. */
  readonly setAside?: number
  /** 8 random bytes that identify the store. */
  readonly epoch: Uint8Array
  /** Resolves when all changes made so far would survive a crash. */
  settled(): Promise<void>
  /**
   * Resolves when the disk has begun what `settled` waits for, so that other work can run meanwhile.
   * It never rejects.
   */
  syncBegun?(): Promise<void> | undefined
  /** Calls `failed` once when the store stops accepting changes. */
  watchFailure?(failed: (error: Error) => void): void
  /**
   * Calls `recovered` each time the store works again after a failure. It then contains what was
   * durable, or nothing and another epoch. A store without this method does not recover.
   */
  watchRecovery?(recovered: () => void): void
  /**
   * Lets `outgoing` return mails while they are being synced, if no crash can give their numbers to
   * other mails. The store calls `sendable` then. A later function replaces an earlier one.
   */
  watchSendable?(sendable: (to: AgentId) => void): void
  /** Why a further mail of this size does not fit at present. A store without this method has no limit of its own. */
  shortageOf?(bytes: number): Error | undefined
  close(): Promise<void>

  /** Stores a short text under a key and replaces the previous one; undefined removes it. */
  note(key: string, value: string | undefined): void
  /** Returns the notes whose keys begin with `prefix`, by key. */
  notes(prefix: string): ReadonlyMap<string, string>

  /** Returns the state of each sequence in the outbox. */
  outboxLanes(): readonly OutboxLane[]
  /** Stores a mail under its number, and replaces the one that was there. */
  post(to: AgentId, mail: Mail): void
  /**
   * Takes a new mail like `post`, and lets `outgoing` return it at once, but does not write it if it is
   * confirmed within milliseconds. `settled` writes it. Returns false if the mail needs `post`.
   */
  postLazily?(to: AgentId, mail: Mail): boolean
  /**
   * Returns mails in order, starting at a number, and at least one if there is any. Only durable
   * mails are returned, and those of `watchSendable` and `postLazily`: a number must not be sent if a crash could give
   * it to another mail.
   */
  outgoing(lane: LaneName, from: number, limits: ReadLimits): readonly Mail[]
  /** The lowest unconfirmed number; the next number if all mails are confirmed. */
  outboxFloor(lane: LaneName): number
  /** Deletes mails that their recipient has, or will never get. */
  confirm(lane: LaneName, sequences: readonly number[]): void

  /** Puts a mail into the inbox and returns its cursor. */
  accept(from: AgentId, mail: Mail): number
  /** The types of unread mails. */
  unreadTypes(): readonly string[]
  /** Returns how much unread mail there is from each sender. */
  unreadUse(): readonly InboxUse[]
  /**
   * Returns unread mails of a place in order, and at least one if there is any. Only durable mails
   * are returned.
   */
  unread(position: UnreadPosition, limits: ReadLimits): readonly InboxMail[]
  /** Marks a mail as read. Returns false if it was read already or does not exist. */
  finish(cursor: number): boolean
  /** Returns mails after a cursor, including read ones as long as they are kept. */
  history(after: number, limits: ReadLimits): readonly (InboxMail & { readonly isRead: boolean })[]

  /** Stores a dead letter and returns its number. */
  bury(letter: Omit<DeadLetter, 'number'>): number
  /** Returns dead letters with numbers above `after`, in order. */
  deadLetters(after: number, messagesMax: number): readonly DeadLetter[]
  /** Deletes a dead letter. Returns false if there is none with this number. */
  forget(number: number): boolean
}
