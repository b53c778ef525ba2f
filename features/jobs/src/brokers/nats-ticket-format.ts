// Tickets as they are stored in NATS. A message has one line for each ticket:
//
//   ticket.wait.QUEUE.SOURCE.LANE.PRIORITY   one, until the job has begun and the heartbeat of its worker names it
//   ticket.due.delay.N                       one, for a time that is 2^N to 2^(N+1) seconds ahead
//   ticket.wake.delay.N                      the same for a job with a journal
//   ticket.expiry.N                          several, for the jobs that have ended together
//
// Agents with format 1 write single tickets to ticket.due.end.N in place of the last.

import { utf8Encode } from '@myelin/base'
import { isEnd } from '../backend.ts'
import { journalLane } from '../limits.ts'
import { type Change, commonSource, type Filing } from './broker.ts'
import { tokenOf } from './nats-streams.ts'
import type { Delivery } from './nats-ticket-reader.ts'

export interface Ticket {
  readonly name: string
  readonly group: string
  /** The revision that its record replaces. */
  readonly base: number
  readonly madeMs: number
  readonly dueMs: number | undefined
}

export interface Drawn extends Ticket, Pick<Delivery, 'answer' | 'isLast'> {
  readonly subject: string
}

const linePattern = /^([0-9a-f]{32}) ([0-9a-f]{16}) (\d+) (\d+) (\d*)$/gm

export function encodeTickets(tickets: readonly Ticket[]): Uint8Array {
  const lineOf = ({ name, group, base, madeMs, dueMs }: Ticket) =>
    `${name} ${group} ${base} ${madeMs} ${dueMs ?? ''}`
  return utf8Encode(tickets.map(lineOf).join('\n'))
}

/** The message is answered when all its tickets are, with the longest delay. One without any is deleted. */
export function decodeTickets(subject: string, delivery: Delivery): readonly Drawn[] {
  const lines = [...Buffer.from(delivery.body).toString().matchAll(linePattern)]
  const unanswered = new Set(lines)
  let longestMs: number | undefined
  if (lines.length === 0) delivery.answer()
  return lines.map((line) => {
    const [, name = '', group = '', base, madeMs, dueMs] = line
    const answer = (delayMs?: number) => {
      if (delayMs !== undefined) longestMs = Math.max(longestMs ?? 0, delayMs)
      if (unanswered.delete(line) && unanswered.size === 0) delivery.answer(longestMs)
    }
    return {
      name,
      group,
      base: Number(base),
      madeMs: Number(madeMs),
      dueMs: dueMs ? Number(dueMs) : undefined,
      subject,
      answer,
      isLast: delivery.isLast,
    }
  })
}

export function waitSubject({ queue, lane, priority }: Filing): string {
  return `wait.${tokenOf(queue)}.${commonSource}.${lane}.${priority}`
}

export function timedSubject(start: string, { madeMs, dueMs = 0 }: Ticket): string {
  return `${start}.${Math.floor(Math.log2(Math.max(1, (dueMs - madeMs) / 1000)))}`
}

/** Whether the time of the job is that of its deletion. */
export function isExpiring({ state, needsFollowUp }: Filing): boolean {
  return isEnd(state) && needsFollowUp !== true
}

/** Whether only the journal has changed, so that the ticket of the record before still stands. */
export function keepsTicket({ filing, before }: Change): boolean {
  const facts = ['state', 'lane', 'dueMs', 'needsFollowUp'] as const
  return filing.lane >= journalLane && facts.every((fact) => filing[fact] === before?.[fact])
}
