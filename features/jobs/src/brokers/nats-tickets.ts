// The order of jobs in NATS, which cannot change a record and a list in one step. So a ticket is stored
// before each record that somebody must come back to. It is deleted only when a later record makes it
// needless, or when its own can no longer come. A spare ticket costs one look at the record.
//
// A job with a journal keeps its ticket while it runs, because an agent with format 1 drops the
// registration of a lost worker although it cannot take back such a job.

import { type Clock, sleep } from '@myelin/base'
import { journalLane } from '../limits.ts'
import { type Backlog, type Broker, type Change, commonSource } from './broker.ts'
import * as limits from './limits.ts'
import type { Filed, NatsStreams } from './nats-streams.ts'
import {
  type Drawn,
  decodeTickets,
  encodeTickets,
  isExpiring,
  keepsTicket,
  type Ticket,
  timedSubject,
  waitSubject,
} from './nats-ticket-format.ts'
import { NatsTicketReader } from './nats-ticket-reader.ts'

/** A ticket that this agent has drawn for a record with this revision. With a fence, that attempt has begun. */
interface Open {
  readonly ticket: Drawn
  readonly revision: number
  readonly drawnMs: number
  readonly hasJournal: boolean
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
  readonly reader: NatsTicketReader
  readonly #parts: TicketParts
  readonly #open = new Map<string, Open>()
  /** The subjects whose new tickets are announced at the end of this turn. */
  readonly #unannounced = new Set<string>()
  readonly #expiries = new Map<
    string,
    { readonly tickets: Ticket[]; readonly stored: Promise<unknown> }
  >()
  /** The subjects whose jobs are expiring now. */
  readonly #ripening = new Set<string>()
  #endsMs = Number.NEGATIVE_INFINITY

  constructor(parts: TicketParts) {
    this.reader = new NatsTicketReader(parts.streams, parts.clock)
    this.#parts = parts
  }

  /** Resolves with its place in the stream, if the change has a message of its own there. */
  async issue(change: Change): Promise<number | undefined> {
    const { name, group, revision: base, filing, before } = change
    const { state, dueMs } = filing
    const hasJournal = filing.lane >= journalLane
    const isFirstEntry = hasJournal && (before?.lane ?? 0) < journalLane
    if ((state === 'running' && !isFirstEntry) || keepsTicket(change)) return undefined
    const ticket: Ticket = { name, group, base, dueMs, madeMs: this.#parts.nowMs() }
    if (isExpiring(filing)) return void (await this.#putExpiry(ticket))
    if (dueMs !== undefined)
      return await this.#put(timedSubject(hasJournal ? 'wake.delay' : 'due.delay', ticket), ticket)
    return state === 'delayed' ? undefined : await this.#put(waitSubject(filing), ticket)
  }

  committed(change: Change): void {
    const { name, revision, filing } = change
    if (keepsTicket(change)) return
    if (filing.state === 'waiting') this.#announce(waitSubject(filing))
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
    for (const [name, { fence, hasJournal }] of this.#open)
      if (fence !== undefined && held.get(name) === fence)
        this.settle(name, hasJournal ? limits.pollMs : undefined)
  }

  /** Deletes the drawn ticket of a job, or has it come again after a delay. */
  settle(name: string, delayMs?: number): void {
    const open = this.#open.get(name)
    this.#open.delete(name)
    open?.ticket.answer(delayMs)
  }

  putBack(name: string, delayMs: number): void {
    const subject = this.#open.get(name)?.ticket.subject
    this.settle(name, delayMs)
    if (delayMs === 0 && subject?.startsWith('wait.')) this.#announce(subject)
  }

  async move(name: string, source: string): Promise<void> {
    const ticket = this.#open.get(name)?.ticket
    const subject = ticket?.subject.split('.').with(2, source).join('.')
    if (ticket === undefined || subject === undefined || subject === ticket.subject)
      return this.settle(name, 0)
    this.#open.delete(name)
    await this.#put(subject, ticket)
    ticket.answer()
    this.#announce(subject)
  }

  /** The number of tickets in each subject below the start, by what follows that. */
  counts(start: string): Promise<ReadonlyMap<string, number>> {
    return this.#parts.streams.counts('TICKETS', `ticket.${start}`)
  }

  /** It counts a job until a worker has looked at it, even if that was cancelled. */
  async backlogs(): Promise<ReadonlyMap<string, Backlog>> {
    const byQueue = Map.groupBy(await this.counts('wait'), ([rest]) =>
      rest.slice(0, rest.indexOf('.')),
    )
    const backlogs = new Map<string, Backlog>()
    for (const [token, lists] of byQueue)
      backlogs.set(Buffer.from(token, 'base64url').toString(), {
        waiting: lists.reduce((sum, [, count]) => sum + count, 0),
        oldestMs: (await this.#parts.streams.next('TICKETS', `ticket.wait.${token}.>`, 1))?.timeMs,
      })
    return backlogs
  }

  async draw(subject: string, batch: number, way: 'consume' | 'scan'): Promise<readonly Drawn[]> {
    return (await this.reader[way](subject, batch)).flatMap((delivery) =>
      decodeTickets(subject, delivery),
    )
  }

  /** Returns the jobs of these tickets that a worker has to look at. `deferred` is called for each that comes again. */
  redeemWaiting(
    drawn: readonly Drawn[],
    deferred: (subject: string, delayMs: number) => void,
  ): Promise<readonly Filed[]> {
    const watched = drawn.map((ticket) => ({
      ...ticket,
      answer: (delayMs?: number) => {
        if (delayMs) deferred(ticket.subject, delayMs)
        ticket.answer(delayMs)
      },
    }))
    return this.#redeem(watched, (_, found) => this.#isToPick(found))
  }

  async due(): ReturnType<Broker['due']> {
    const { clock, nowMs } = this.#parts
    const isEndsTurn = clock.monotonicMs() - this.#endsMs > limits.probeMs
    if (isEndsTurn) this.#tidy()
    const ripe: Drawn[] = []
    let nextMs = isEndsTurn ? Number.POSITIVE_INFINITY : nowMs() + limits.probeMs
    const look = async (subject: string) => {
      const [kind, power] = subject.split('.').slice(-2)
      const spanMs = 1000 * 2 ** Number(power)
      // The agent that has put off a ticket may have gone.
      nextMs = Math.min(nextMs, nowMs() + (kind === 'delay' ? spanMs / 4 : spanMs))
      if (kind !== 'delay' && !isEndsTurn) return
      const { drawn, hasMore } = await this.#drawTimed(subject, kind === 'expiry')
      if (hasMore) [nextMs, this.#endsMs] = [0, Number.NEGATIVE_INFINITY]
      const advance = async (ticket: Drawn) => {
        const { dueMs = 0, madeMs } = ticket
        // A long delay moves on to a shorter level in time, since those before it hold it up.
        const ripeMs =
          kind === 'delay' && power !== '0' ? Math.min(dueMs, madeMs + spanMs / 2) : dueMs
        if (dueMs <= nowMs()) return void ripe.push(ticket)
        nextMs = Math.min(nextMs, ripeMs)
        if (ripeMs > nowMs()) return ticket.answer(ripeMs - nowMs())
        const next = { ...ticket, madeMs: nowMs() }
        await this.#put(timedSubject(subject.slice(0, subject.lastIndexOf('.')), next), next)
        ticket.answer()
      }
      await Promise.all(drawn.map(advance))
    }
    for (const start of isEndsTurn ? ['due', 'wake', 'expiry'] : ['due', 'wake'])
      await Promise.all((await this.counts(start)).keys().map((level) => look(`${start}.${level}`)))
    const jobs = await this.#redeem(ripe, ({ dueMs }, { filing }) => filing.dueMs === dueMs)
    return { jobs, nextMs }
  }

  /**
   * Jobs expire in about the order of their tickets, and each ticket that is drawn early costs a command
   * to put it off. So it draws only one of those, unless the last ones were about to expire.
   */
  async #drawTimed(subject: string, isExpiry: boolean) {
    const expiries = this.#ripening.delete(subject) ? limits.dueMax / limits.expiriesMax : 1
    const batch = isExpiry ? expiries : limits.dueMax
    const drawn = await this.draw(subject, batch, 'consume')
    const soonMs = this.#parts.nowMs() + limits.pollMs
    const isRipening = isExpiry && drawn.some(({ dueMs = 0 }) => dueMs <= soonMs)
    if (isRipening) this.#ripening.add(subject)
    return { drawn, hasMore: drawn.length >= batch && (isRipening || !isExpiry) }
  }

  /** See nats-feed.ts. A worker that the jobs fill wakes the next, so one notification is enough for many. */
  #announce(subject: string): void {
    const { link, prefix } = this.#parts.streams
    if (this.#unannounced.has(subject)) return
    this.#unannounced.add(subject)
    queueMicrotask(() => {
      const [, queue, ...list] = subject.split('.')
      this.#unannounced.delete(subject)
      link.tell(`${prefix}.waiting.${queue}`, list.join('.'))
      if (list[0] === commonSource && list[1] === '0') link.tell(`${prefix}.idle.${queue}`)
    })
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
      if (verdict !== true) return ticket.answer(verdict === false ? undefined : verdict)
      const drawnMs = this.#parts.clock.monotonicMs()
      this.#open.set(found.name, {
        ticket,
        revision: found.revision,
        drawnMs,
        hasJournal: found.filing.lane >= journalLane,
      })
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
        return void ticket.answer()
      }
      if (pauseMs > 32 || ageMs > limits.pickMs)
        return void ticket.answer(Math.max(limits.tickMs, ageMs / 4))
      await sleep(clock, pauseMs)
    }
  }

  async #isToPick({
    name,
    filing: { state, registration = '', fence, lane },
  }: Filed): Promise<boolean | number> {
    if (state !== 'running') return state === 'waiting'
    const held = await this.#parts.heldBy(registration)
    if (held?.[name] === fence && lane >= journalLane) return limits.pollMs
    return held === undefined || (held[name] !== fence && limits.tickMs / 2)
  }

  #put(subject: string, ...tickets: readonly Ticket[]): Promise<number | undefined> {
    return this.#parts.streams.put({ subject: `ticket.${subject}`, body: encodeTickets(tickets) })
  }

  /** The jobs that end together share a message, which leaves before their records. */
  #putExpiry(ticket: Ticket): Promise<unknown> {
    const subject = timedSubject('expiry', ticket)
    const open = this.#expiries.get(subject)
    if (open !== undefined && open.tickets.length < limits.expiriesMax) {
      open.tickets.push(ticket)
      return open.stored
    }
    const tickets = [ticket]
    const stored = Promise.resolve().then(() => {
      this.#expiries.delete(subject)
      return this.#put(subject, ...tickets)
    })
    this.#expiries.set(subject, { tickets, stored })
    return stored
  }

  /** What is forgotten here comes again, or is made again. */
  #tidy(): void {
    const nowMs = this.#parts.clock.monotonicMs()
    this.#endsMs = nowMs
    for (const [name, { drawnMs }] of this.#open)
      if (nowMs - drawnMs > limits.silenceMs) this.#open.delete(name)
    this.reader.forget(limits.consumerMs)
  }
}
