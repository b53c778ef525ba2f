// The order of jobs in NATS, which cannot change a record and a list in one step. So a ticket is stored
// before each record that somebody must come back to. It is deleted only when a later record makes it
// needless, or when its own can no longer come. A spare ticket costs one look at the record.
//
//   ticket.wait.QUEUE.SOURCE.LANE.PRIORITY   until the job has begun, and the heartbeat of its worker names it
//   ticket.due.delay.N, ticket.due.end.N     for a time that is 2^N to 2^(N+1) seconds ahead
//
// Each subject has a consumer, which gives a ticket to one agent, and again if that one does nothing.

import { type Clock, hexEncode, sleep, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { NatsMessage } from '@myelin/engines/brokers'
import { isEnd } from '../backend.ts'
import type { Broker, Change, Filing, PickRequest } from './broker.ts'
import { asJobError } from './engine-errors.ts'
import * as limits from './limits.ts'
import { type Filed, type NatsStreams, nanosPerMs, natsCodes, tokenOf } from './nats-streams.ts'

interface Ticket {
  readonly name: string
  readonly group: string
  /** The revision that its record replaces. */
  readonly base: number
  readonly madeMs: number
  readonly dueMs: number | undefined
}

interface Drawn extends Ticket {
  readonly reply: string
}

/** A ticket that this agent has drawn for a record with this revision. With a fence, that attempt has begun. */
interface Open {
  readonly reply: string
  readonly revision: number
  readonly drawnMs: number
  fence?: number
}

export interface TicketParts {
  readonly streams: NatsStreams
  readonly clock: Clock
  nowMs(): number
  /** The fences of the jobs on the heartbeat of a registration. Undefined if it has none. */
  heldBy(registration: string): Promise<Readonly<Record<string, number>> | undefined>
}

export class NatsTickets {
  readonly #parts: TicketParts
  readonly #open = new Map<string, Open>()
  /** When the consumers of subjects were last known to exist. */
  readonly #consumers = new Map<string, number>()
  #turn = 0
  #endsMs = Number.NEGATIVE_INFINITY

  constructor(parts: TicketParts) {
    this.#parts = parts
  }

  /** Resolves with its place in the stream, if the change needs one. */
  async issue({ name, group, revision: base, filing }: Change): Promise<number | undefined> {
    if (filing.state === 'running') return undefined
    const { dueMs } = filing
    const ticket: Ticket = { name, group, base, dueMs, madeMs: this.#parts.nowMs() }
    const kind = isEnd(filing.state) ? 'end' : 'delay'
    return await this.#put(
      dueMs === undefined ? waitSubject(filing) : dueSubject(kind, ticket),
      ticket,
    )
  }

  committed({ name, revision, filing }: Change): void {
    const open = this.#open.get(name)
    if (open === undefined || revision < open.revision) return
    if (filing.state === 'running') open.fence = filing.fence
    else this.settle(name)
  }

  removed(name: string, revision: number): void {
    if (revision >= (this.#open.get(name)?.revision ?? 0)) this.settle(name)
  }

  /** Call it when a heartbeat with these jobs is stored. */
  heartbeatStored(held: ReadonlyMap<string, number>): void {
    for (const [name, { fence }] of this.#open)
      if (fence !== undefined && held.get(name) === fence) this.settle(name)
  }

  /** Deletes the drawn ticket of a job, or has it come again after a delay. */
  settle(name: string, delayMs?: number): void {
    const open = this.#open.get(name)
    this.#open.delete(name)
    if (open !== undefined) this.#answer(open, delayMs)
  }

  forgetConsumers(): void {
    this.#consumers.clear()
  }

  async pick({
    queue,
    count,
    lanes,
    excluded,
    pauseFlag,
  }: PickRequest): ReturnType<Broker['pick']> {
    const start = `wait.${tokenOf(queue)}`
    const all = (await this.#parts.streams.subjects('TICKETS', `ticket.${start}`)).flatMap(
      (rest) => {
        const [source = '', lane, priority] = rest.split('.')
        const isOwn = lanes[Number(lane)] === '1' && !excluded.includes(source)
        return isOwn ? [{ subject: `${start}.${rest}`, priority: Number(priority) }] : []
      },
    )
    // Submitters and lanes with the same priority take turns.
    this.#turn += 1
    all.push(...all.splice(0, this.#turn % all.length))
    const drawn: Drawn[] = []
    for (const { subject } of all.sort((a, b) => b.priority - a.priority)) {
      drawn.push(...(await this.#draw(subject, { batch: count - drawn.length, no_wait: true })))
      if (drawn.length >= count) break
    }
    const [jobs, pause] = await Promise.all([
      this.#redeem(drawn, (_, found) => this.#isToPick(found)),
      drawn.length > 0 && this.#parts.streams.last('STATE', `state.flag.${pauseFlag}`),
    ])
    if (!pause) return { jobs, hasMore: drawn.length >= count }
    for (const { name } of jobs) this.settle(name, 0)
    return { jobs: [], hasMore: false }
  }

  async due(): ReturnType<Broker['due']> {
    const { streams, clock, nowMs } = this.#parts
    const isEndsTurn = clock.monotonicMs() - this.#endsMs > limits.slowTickMs
    if (isEndsTurn) this.#tidy()
    const levels = await streams.subjects('TICKETS', 'ticket.due')
    const ripe: Drawn[] = []
    let nextMs = Number.POSITIVE_INFINITY
    const look = async (level: string) => {
      const [kind, power] = level.split('.')
      if (kind === 'end' && !isEndsTurn) return
      const drawn = await this.#draw(`due.${level}`, {
        batch: limits.dueMax,
        expires: 10 * nanosPerMs,
      })
      if (drawn.length === limits.dueMax) [nextMs, this.#endsMs] = [0, Number.NEGATIVE_INFINITY]
      const advance = async (ticket: Drawn) => {
        const { reply, dueMs = 0, ...rest } = ticket
        // A long delay moves on to a shorter level in time, since those before it hold it up.
        const isLong = kind === 'delay' && power !== '0'
        const ripeMs = isLong ? Math.min(dueMs, rest.madeMs + 1000 * 2 ** Number(power)) : dueMs
        if (dueMs <= nowMs()) return void ripe.push(ticket)
        nextMs = Math.min(nextMs, ripeMs)
        if (ripeMs > nowMs()) return this.#answer(ticket, ripeMs - nowMs())
        const next = { ...rest, dueMs, madeMs: nowMs() }
        await this.#put(dueSubject('delay', next), next)
        this.#answer(ticket)
      }
      await Promise.all(drawn.map(advance))
    }
    await Promise.all(levels.map(look))
    const jobs = await this.#redeem(ripe, ({ dueMs }, { filing }) => filing.dueMs === dueMs)
    return { jobs, nextMs }
  }

  /** Returns the records for which the tickets still stand. `stands` gives a delay to be asked again. */
  async #redeem(
    tickets: readonly Drawn[],
    stands: (ticket: Ticket, found: Filed) => boolean | Promise<boolean | number>,
  ): Promise<readonly Filed[]> {
    const jobs = new Map<string, Filed>()
    const redeem = async (ticket: Drawn) => {
      const found = await this.#recordOf(ticket)
      const verdict = found && (await stands(ticket, found))
      if (found === undefined || verdict === undefined) return
      if (verdict !== true) return this.#answer(ticket, verdict === false ? undefined : verdict)
      const drawnMs = this.#parts.clock.monotonicMs()
      this.#open.set(found.name, { reply: ticket.reply, revision: found.revision, drawnMs })
      jobs.set(found.name, found)
    }
    await Promise.all(tickets.map(redeem))
    return [...jobs.values()].sort(
      ({ filing: a }, { filing: b }) => b.priority - a.priority || a.seq - b.seq,
    )
  }

  /** Undefined for a ticket whose record has not come. That is answered here. */
  async #recordOf(ticket: Drawn): Promise<Filed | undefined> {
    const { streams, clock, nowMs } = this.#parts
    const { name, group, base, madeMs } = ticket
    for (let pauseMs = 2; ; pauseMs *= 4) {
      const found = await streams.record(name)
      if (found?.group === group && found.revision > base) return found
      const ageMs = nowMs() - madeMs
      if (ageMs > 2 * limits.ticketMs) {
        if (found?.group !== group && base === 0) await streams.dropValues(name, group)
        return void this.#answer(ticket)
      }
      if (pauseMs > 32 || ageMs > limits.pickMs)
        return void this.#answer(ticket, Math.max(limits.tickMs, ageMs / 4))
      await sleep(clock, pauseMs)
    }
  }

  async #isToPick({
    name,
    filing: { state, registration = '', fence },
  }: Filed): Promise<boolean | number> {
    if (state !== 'running') return state === 'waiting'
    const held = await this.#parts.heldBy(registration)
    return held === undefined || (held[name] !== fence && limits.tickMs / 2)
  }

  async #draw<Terms extends { batch: number }>(subject: string, terms: Terms): Promise<Drawn[]> {
    const { streams, clock } = this.#parts
    const stream = streams.nameOf('TICKETS')
    const name = hexEncode(sha256(utf8Encode(subject))).slice(0, 32)
    const askedMs = clock.monotonicMs()
    if (askedMs - (this.#consumers.get(subject) ?? -Infinity) > limits.consumerMs / 4) {
      const config = {
        durable_name: name,
        filter_subject: `${streams.prefix}.ticket.${subject}`,
        ack_policy: 'explicit',
        ack_wait: limits.pickMs * nanosPerMs,
        max_waiting: 10_000,
        max_ack_pending: subject.startsWith('due') ? 4 * limits.dueMax : -1,
        inactive_threshold: limits.consumerMs * nanosPerMs,
      }
      const call = `CONSUMER.DURABLE.CREATE.${stream}.${name}`
      await streams.api(call, { stream_name: stream, config }, ...natsCodes.consumerExists)
    }
    const pulling = streams.link.pull(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${name}`, terms)
    const messages = await pulling.catch(asJobError)
    if (messages === undefined) this.#consumers.delete(subject)
    else this.#consumers.set(subject, askedMs)
    return (messages ?? []).flatMap((message) => this.#read(message))
  }

  #read({ data, reply = '' }: NatsMessage): Drawn[] {
    const [, name = '', group = '', base, madeMs, dueMs] =
      /^([0-9a-f]{32}) ([0-9a-f]{16}) (\d+) (\d+) (\d*)$/.exec(Buffer.from(data).toString()) ?? []
    const times = { madeMs: Number(madeMs), dueMs: dueMs ? Number(dueMs) : undefined }
    if (base !== undefined) return [{ name, group, base: Number(base), ...times, reply }]
    this.#answer({ reply })
    return []
  }

  #put(subject: string, ticket: Ticket): Promise<number | undefined> {
    const { name, group, base, madeMs, dueMs = '' } = ticket
    const body = utf8Encode([name, group, base, madeMs, dueMs].join(' '))
    return this.#parts.streams.put({ subject: `ticket.${subject}`, body })
  }

  #answer({ reply }: { readonly reply: string }, delayMs?: number): void {
    const delay = BigInt(Math.ceil(delayMs ?? 0)) * BigInt(nanosPerMs)
    const text = delayMs === undefined ? '+ACK' : delay > 0 ? `-NAK {"delay":${delay}}` : '-NAK'
    this.#parts.streams.link.tell(reply, text)
  }

  /** What is forgotten here comes again, or is made again. */
  #tidy(): void {
    const nowMs = this.#parts.clock.monotonicMs()
    this.#endsMs = nowMs
    for (const [name, { drawnMs }] of this.#open)
      if (nowMs - drawnMs > limits.silenceMs) this.#open.delete(name)
    for (const [subject, usedMs] of this.#consumers)
      if (nowMs - usedMs > limits.consumerMs) this.#consumers.delete(subject)
  }
}

function waitSubject({ queue, source, lane, priority }: Filing): string {
  return `wait.${tokenOf(queue)}.${source}.${lane}.${priority}`
}

function dueSubject(kind: 'delay' | 'end', { madeMs, dueMs = 0 }: Ticket): string {
  return `due.${kind}.${Math.floor(Math.log2(Math.max(1, (dueMs - madeMs) / 1000)))}`
}
