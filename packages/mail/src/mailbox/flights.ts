// The batches that are on their way to one recipient: whether another may leave, and which mails
// need not leave again.

import type { AgentId } from '@myelin/identity'
import * as limits from './limits.ts'
import type { Mail, MailPath } from './ports.ts'

export interface Flight {
  readonly path: MailPath
  readonly mails: readonly Mail[]
  readonly bytes: number
  /** Whether it has left beyond the usual number of batches, to fill a far link. */
  readonly isPipelined: boolean
  /** The sync that was running when it left. */
  readonly syncing?: Promise<void> | undefined
  /** Its path has lost mail since it left, or one of its mails was given up. */
  mayBeLost?: boolean
}

/** `urgent` admits only mail of critical and high priority. */
export type Room = 'any' | 'pipelined' | 'urgent' | 'none'

interface Outbox {
  readonly agent: AgentId
  readonly flights: readonly Flight[]
  readonly messages: number
  readonly bytes: number
}

/** Few batches in flight make large ones, which cost less. Only a backlog on a far path gets more. */
export function roomOf({ agent, flights, messages, bytes }: Outbox): Room {
  let [usual, flyingBytes, flyingMails] = [0, 0, 0]
  for (const flight of flights) {
    if (!flight.isPipelined) usual += 1
    flyingBytes += flight.bytes
    flyingMails += flight.mails.length
  }
  if (flyingBytes < limits.mailFlyingBytesMax) {
    if (flights.length < limits.mailBatchesFlyingMax) return 'any'
    const hasBacklog =
      bytes - flyingBytes >= limits.mailBacklogBytesMin ||
      messages - flyingMails >= limits.mailBatchMessagesMax
    const mayGrow = hasBacklog && flights.length < limits.mailBatchesPipelinedMax
    if (mayGrow && flights.at(-1)?.path.hasRoom?.(agent)) return 'pipelined'
  }
  return usual < limits.mailBatchesFlyingMax + limits.mailBatchesUrgentMax ? 'urgent' : 'none'
}

/**
 * Takes mails of one priority. Returns those before the first that the path is carrying already, and
 * the number of the mail to go on with.
 */
export function withoutFlying(
  flights: readonly Flight[],
  { path, mails }: Pick<Flight, 'path' | 'mails'>,
): { readonly mails: readonly Mail[]; readonly cursor: number } {
  const { priority, sequence: first } = mails[0] as Mail
  let fresh = mails
  for (const flight of flights) {
    const [head, cursor] = [flight.mails[0] as Mail, endOf(flight.mails)]
    if (cursor <= first || flight.path !== path || head.priority !== priority || flight.mayBeLost)
      continue
    if (head.sequence <= first) return { mails: [], cursor }
    fresh = fresh.filter(({ sequence }) => sequence < head.sequence)
  }
  return { mails: fresh, cursor: endOf(fresh) }
}

function endOf(mails: readonly Mail[]): number {
  return (mails.at(-1) as Mail).sequence + 1
}
