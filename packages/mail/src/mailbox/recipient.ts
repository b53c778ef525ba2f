// What an outbox remembers about one recipient while the agent runs: which mail has left, and which
// callers wait for which mail.

import { equalBytes, type Timer, TransientMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Flight } from './flights.ts'
import { mailIdBytes } from './mail-codec.ts'
import type { OversizeMails, PathFaults } from './path-faults.ts'
import { PathRequests } from './path-requests.ts'
import {
  type LaneName,
  type Mail,
  type MailPath,
  type MailPathName,
  type MailStore,
  mailPriorities,
  type OutboxLane,
  type WantedReceipt,
} from './ports.ts'
import type { Receipt } from './receipt.ts'
import { mailDigest } from './receipts.ts'

/** A caller that waits until a mail has reached a level. */
export interface Waiter {
  readonly level: WantedReceipt
  /** Monotonic time at which the wait ends. */
  readonly untilMs: number
  resolve(receipt: Receipt): void
  reject(reason: unknown): void
  /** Called when the wait ends, if it can be aborted. */
  readonly release: (() => void) | undefined
}

/** What a receipt for the mail has to match. */
export class Mark {
  readonly id: Uint8Array
  readonly bytes: number
  readonly isKeyed: boolean
  /** An empty mail is also confirmed by the receipt for the mail that it replaces. */
  readonly isStandIn: boolean
  /** The recipient has the mail, and a higher level was requested. */
  isConfirmed = false
  /** If an intermediary has the mail, the monotonic time at which the receipt is overdue. */
  dueMs: number | undefined
  #content: Mail | Uint8Array

  constructor(mail: Mail) {
    this.id = mail.id
    this.bytes = mail.payload.length
    this.isKeyed = mail.isKeyed
    this.isStandIn = mail.type === ''
    this.#content = mail
  }

  /** The first call hashes the mail, and releases its payload. */
  digest(): Uint8Array {
    if (!(this.#content instanceof Uint8Array)) this.#content = mailDigest(this.#content)
    return this.#content
  }
}

export interface Lane extends LaneName {
  /** The number of the next mail. */
  next: number
  /** The next number to send. Earlier ones have left, and may have to be sent again. */
  cursor: number
  /** The highest number that is known to have left. */
  left: number
  /** The latest answer of the recipient was that it has no room. */
  isCrowded?: boolean
  readonly waiters: TransientMap<number, Waiter[]>
  /** Mails that have left and for which further receipts are expected. */
  readonly marks: TransientMap<number, Mark>
  /** Requested paths of mails that should not take the best one. */
  readonly wishes: PathRequests
  /** The remaining attempts of mails that have a limit. */
  readonly retries: Map<number, number>
  /** The numbers of empty mails, which were given up or lost in a crash. */
  standIns?: Set<number>
  /** Mails that were given up before the store could show them, with the reason. */
  withdrawn?: Map<number, Error>
  oversize?: OversizeMails
}

export interface Recipient {
  readonly agent: AgentId
  readonly lanes: readonly Lane[]
  messages: number
  bytes: number
  /** Batches on their way. */
  readonly flights: Flight[]
  /** Size of the largest message that the recipient accepts, from its record or last session. */
  batchBytesMax: number | undefined
  /** The path that took the last mail. */
  path: MailPathName | undefined
  failures: number
  /** The paths whose last attempt has failed, with the reason. */
  faults?: Map<MailPath, string> | undefined
  /** Nothing is sent until this timer ends. */
  pause: Timer | undefined
  /** When this timer ends, mail with overdue receipts is sent again. */
  again: Timer | undefined
  /** Mail is sent when this resolves. */
  durable: Promise<void> | undefined
  /** Set while a mail may have left that is not durable yet. Answers wait until this resolves. */
  syncing: Promise<void> | undefined
  needs: Disposable | undefined
  /** When this timer ends, `needs` is given up unless there is mail again. */
  rest?: Timer | undefined
}

/** Goes on with the numbers of the store. Lanes with unconfirmed mail also need `adoptLane`. */
export function recipientOf(agent: AgentId, store: MailStore): Recipient {
  const lanes = mailPriorities.map((priority) => {
    const name = { to: agent, priority }
    const floor = store.outboxFloor(name)
    return {
      to: agent,
      priority,
      next: floor,
      cursor: floor,
      left: floor - 1,
      waiters: new TransientMap<number, Waiter[]>(),
      marks: new TransientMap<number, Mark>(),
      wishes: new PathRequests(name, store),
      retries: new Map(),
    }
  })
  return {
    agent,
    lanes,
    messages: 0,
    bytes: 0,
    flights: [],
    batchBytesMax: undefined,
    path: undefined,
    failures: 0,
    pause: undefined,
    again: undefined,
    durable: undefined,
    syncing: undefined,
    needs: undefined,
  }
}

/** Restores what the store has kept from an earlier run. */
export function adoptLane(recipient: Recipient, lane: OutboxLane): void {
  const mine = laneOf(recipient, lane.priority)
  mine.next = lane.next
  mine.left = lane.next - 1
  if (lane.standIns !== undefined) mine.standIns = new Set(lane.standIns)
  recipient.messages += lane.messages
  recipient.bytes += lane.bytes
}

/** The mails that wait for a recipient, without stand-ins. */
export function waitingMails({ messages, lanes }: Pick<Recipient, 'messages' | 'lanes'>): number {
  return lanes.reduce((count, { standIns }) => count - (standIns?.size ?? 0), messages)
}

/** The paths that have failed for the mail that waits. */
export function faultsOf({ faults, lanes, messages }: Recipient): PathFaults {
  const oversize = lanes.flatMap((lane) => [...(lane.oversize?.faults() ?? [])])
  return new Map(messages > 0 ? [...(faults ?? []), ...oversize] : [])
}

/** Ends the timers and connections that are kept for a recipient. */
export function releaseRecipient(recipient: Recipient): void {
  recipient.pause?.cancel()
  recipient.again?.cancel()
  recipient.rest?.cancel()
  recipient.needs?.[Symbol.dispose]()
}

export function laneOf({ lanes }: Recipient, priority: Mail['priority']): Lane {
  return lanes[mailPriorities.indexOf(priority)] as Lane
}

export function isMarked(mark: Mark | undefined, id: Uint8Array): mark is Mark {
  return mark !== undefined && id.length === mailIdBytes && equalBytes(mark.id, id)
}

/** Forgets a mail that needs no further action or receipt. */
export function forgetMail(lane: Lane, sequence: number): void {
  lane.marks.delete(sequence)
  lane.wishes.delete(sequence)
  lane.retries.delete(sequence)
  lane.standIns?.delete(sequence)
  lane.withdrawn?.delete(sequence)
  lane.oversize?.delete(sequence)
}
