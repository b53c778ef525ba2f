// Two ways to take the tickets of one subject. In both, a ticket comes again unless it is answered.
//
// A consumer deals tickets to many agents, but a server allows only so many consumers. A scan reads the
// stream directly, so two agents may get the same ticket, and the conditional write of the record decides.

import { type Clock, hexEncode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import {
  consumerSubject,
  deliveryOf,
  nanosPerMs,
  natsCodes,
  type StreamMessage,
} from '@myelin/engines/brokers'
import { hasCode } from '../errors.ts'
import { asJobError } from './engine-errors.ts'
import { consumerMs, pickMs, scannedMax } from './limits.ts'
import type { NatsStreams } from './nats-streams.ts'

export interface Delivery {
  readonly body: Uint8Array
  /** Whether it is known that no other one waits. */
  readonly isLast: boolean
  /** Deletes the ticket, or has it come again after a delay. */
  answer(delayMs?: number): void
}

interface Scan {
  nextSeq: number
  usedMs: number
  /** When the tickets that are not deleted come again, by their places in the stream. */
  readonly pending: Map<number, number>
}

export class NatsTicketReader {
  readonly #streams: NatsStreams
  readonly #clock: Clock
  /** When the consumers of subjects were last known to exist, or were refused. */
  readonly #consumers = new Map<string, { readonly atMs: number; readonly isRefused?: true }>()
  readonly #scans = new Map<string, Scan>()

  constructor(streams: NatsStreams, clock: Clock) {
    this.#streams = streams
    this.#clock = clock
  }

  /** Scans if the server has no consumer to give. */
  async consume(subject: string, batch: number): Promise<readonly Delivery[]> {
    const { link } = this.#streams
    const next = consumerSubject('MSG.NEXT', this.#streams.nameOf('TICKETS'), consumerOf(subject))
    const atMs = this.#clock.monotonicMs()
    if (atMs - (this.#consumers.get(subject)?.atMs ?? -Infinity) > consumerMs / 2)
      await this.#create(subject)
    if (this.#consumers.get(subject)?.isRefused) return await this.scan(subject, batch)
    // Without a wait, the server may leave out tickets whose delay has just ended.
    const terms = isTimed(subject) ? { batch, expires: 10 * nanosPerMs } : { batch, no_wait: true }
    const messages = await link.pull(next, terms).catch(asJobError)
    if (messages === undefined) {
      this.#consumers.delete(subject)
      return await this.scan(subject, batch)
    }
    this.#consumers.set(subject, { atMs })
    return messages.map(({ data, reply = '' }) => ({
      body: data,
      isLast: isLast(reply),
      answer: (delayMs) => link.tell(reply, acknowledgement(delayMs)),
    }))
  }

  async scan(subject: string, batch: number): Promise<readonly Delivery[]> {
    const nowMs = this.#clock.monotonicMs()
    const scan = this.#scans.get(subject) ?? {
      nextSeq: 1,
      usedMs: 0,
      pending: new Map<number, number>(),
    }
    this.#scans.set(subject, scan)
    scan.usedMs = nowMs
    const found: Delivery[] = []
    for (const [seq, againMs] of scan.pending) {
      if (found.length >= batch || againMs > nowMs) continue
      const delivery = this.#deliver(scan, await this.#streams.get('TICKETS', { seq }))
      if (delivery === undefined) scan.pending.delete(seq)
      else found.push(delivery)
    }
    // Jobs expire in about the order of their tickets, so reading far ahead gains nothing.
    const pendingMax = /^(?:expiry|due[.]end)/.test(subject) ? 2 * batch : scannedMax
    while (found.length < batch && scan.pending.size < pendingMax) {
      const delivery = this.#deliver(
        scan,
        await this.#streams.next('TICKETS', `ticket.${subject}`, scan.nextSeq),
      )
      if (delivery === undefined) break
      found.push(delivery)
    }
    return found
  }

  /** Forgets what has not been used for so long. It is made again when it is needed. */
  forget(ageMs: number): void {
    const oldestMs = this.#clock.monotonicMs() - ageMs
    for (const [subject, { atMs }] of this.#consumers)
      if (atMs <= oldestMs) this.#consumers.delete(subject)
    for (const [subject, { usedMs }] of this.#scans)
      if (usedMs <= oldestMs) this.#scans.delete(subject)
  }

  #deliver(scan: Scan, message: StreamMessage | undefined): Delivery | undefined {
    const streams = this.#streams
    if (message === undefined) return undefined
    const { revision: seq, body } = message
    const hide = (forMs: number) => void scan.pending.set(seq, this.#clock.monotonicMs() + forMs)
    const remove = () =>
      void streams.delete('TICKETS', seq).then(
        () => scan.pending.delete(seq),
        () => {},
      )
    scan.nextSeq = Math.max(scan.nextSeq, seq + 1)
    hide(pickMs)
    return {
      body,
      isLast: false,
      answer: (delayMs) => (delayMs === undefined ? remove() : hide(delayMs)),
    }
  }

  async #create(subject: string): Promise<void> {
    const [stream, name] = [this.#streams.nameOf('TICKETS'), consumerOf(subject)]
    const config = {
      durable_name: name,
      filter_subject: `${this.#streams.prefix}.ticket.${subject}`,
      ack_policy: 'explicit',
      ack_wait: pickMs * nanosPerMs,
      max_waiting: 10_000,
      // Tickets for a time stay pending until then, so they get the server's own limit.
      ...(!isTimed(subject) && { max_ack_pending: -1 }),
      inactive_threshold: consumerMs * nanosPerMs,
    }
    try {
      const call = consumerSubject('DURABLE.CREATE', stream, name)
      await this.#streams.api(call, { stream_name: stream, config }, ...natsCodes.consumerExists)
      this.#consumers.delete(subject)
    } catch (error) {
      if (!hasCode(error, 'JOB_FULL', 'JOB_FORBIDDEN', 'JOB_STORE')) throw error
      this.#consumers.set(subject, { atMs: this.#clock.monotonicMs(), isRefused: true })
    }
  }
}

function isTimed(subject: string): boolean {
  return !subject.startsWith('wait.')
}

/** The server does not count the tickets that come again, but delivers those first. */
function isLast(reply: string): boolean {
  const { deliveries, pending } = deliveryOf(reply)
  return deliveries === 1 && pending === 0
}

function consumerOf(subject: string): string {
  return hexEncode(sha256(utf8Encode(subject))).slice(0, 32)
}

function acknowledgement(delayMs: number | undefined): string {
  if (delayMs === undefined) return '+ACK'
  return delayMs > 0 ? `-NAK {"delay":${BigInt(Math.ceil(delayMs)) * BigInt(nanosPerMs)}}` : '-NAK'
}
