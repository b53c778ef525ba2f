// The order of jobs in NATS, which cannot change a record and a list in one step. So a ticket is stored
// before each record that somebody must come back to. It is deleted only when a later record makes it
// needless, or when its own can no longer come. A spare ticket costs one look at the record.
//
//   ticket.wait.QUEUE.SOURCE.LANE.PRIORITY   until the job has begun, and the heartbeat of its worker names it
//   ticket.due.delay.N, ticket.due.end.N     for a time that is 2^N to 2^(N+1) seconds ahead

import { type Clock, sleep, utf8Encode } from '@myelin/base'
import { isEnd } from '../backend.ts'
import { type Broker, type Change, commonSource, type Filing } from './broker.ts'
import * as limits from './limits.ts'
import { type Filed, type NatsStreams, type StreamInfo, tokenOf } from './nats-streams.ts'
import { type Delivery, NatsTicketReader } from './nats-ticket-reader.ts'

interface Ticket {
  readonly name: string
  readonly group: string
  /** The revision that its record replaces. */
  readonly base: number
  readonly madeMs: number
  readonly dueMs: number | undefined
}

export interface Drawn extends Ticket, Pick<Delivery, 'answer'> {
  readonly subject: string
}

/** A ticket that this agent has drawn for a record with this revision. With a fence, that attempt has begun. */
interface Open {
  readonly ticket: Drawn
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
  readonly reader: NatsTicketReader
  readonly #parts: TicketParts
  readonly #open = new Map<string, Open>()
  /** The subjects whose new tickets are announced at the end of this turn. */
  readonly #unannounced = new Set<string>()
  #endsMs = Number.NEGATIVE_INFINITY

  constructor(parts: TicketParts) {
    this.reader = new NatsTicketReader(parts.streams, parts.clock)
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
    for (const [name, { fence }] of this.#open)
      if (fence !== undefined && held.get(name) === fence) this.settle(name)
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
  async counts(start: string): Promise<ReadonlyMap<string, number>> {
    const { streams } = this.#parts
    const common = `${streams.prefix}.ticket.${start}.`
    const info = await streams.api<StreamInfo>(`STREAM.INFO.${streams.nameOf('TICKETS')}`, {
      subjects_filter: `${common}>`,
    })
    return new Map(
      Object.entries(info?.state.subjects ?? {}).map(([subject, count]) => [
        subject.slice(common.length),
        count,
      ]),
    )
  }

  async draw(subject: string, batch: number, way: 'consume' | 'scan'): Promise<readonly Drawn[]> {
    return (await this.reader[way](subject, batch)).flatMap((delivery) => decode(subject, delivery))
  }

  /** Returns the jobs of these tickets that a worker has to look at. `deferred` is called for each that comes again. */
  redeemWaiting(
    drawn: readonly Drawn[],
    deferred: (delayMs: number) => void,
  ): Promise<readonly Filed[]> {
    const watched = drawn.map((ticket) => ({
      ...ticket,
      answer: (delayMs?: number) => {
        if (delayMs) deferred(delayMs)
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
    let nextMs = Number.POSITIVE_INFINITY
    const look = async (level: string) => {
      const [kind, power] = level.split('.')
      const spanMs = 1000 * 2 ** Number(power)
      // The agent that has put off a ticket may have gone.
      nextMs = Math.min(nextMs, nowMs() + (kind === 'end' ? spanMs : spanMs / 4))
      if (kind === 'end' && !isEndsTurn) return
      const drawn = await this.draw(`due.${level}`, limits.dueMax, 'consume')
      if (drawn.length === limits.dueMax) [nextMs, this.#endsMs] = [0, Number.NEGATIVE_INFINITY]
      const advance = async (ticket: Drawn) => {
        const { dueMs = 0, madeMs } = ticket
        // A long delay moves on to a shorter level in time, since those before it hold it up.
        const ripeMs =
          kind === 'delay' && power !== '0' ? Math.min(dueMs, madeMs + spanMs / 2) : dueMs
        if (dueMs <= nowMs()) return void ripe.push(ticket)
        nextMs = Math.min(nextMs, ripeMs)
        if (ripeMs > nowMs()) return ticket.answer(ripeMs - nowMs())
        const next = { ...ticket, madeMs: nowMs() }
        await this.#put(dueSubject('delay', next), next)
        ticket.answer()
      }
      await Promise.all(drawn.map(advance))
    }
    await Promise.all((await this.counts('due')).keys().map(look))
    const jobs = await this.#redeem(ripe, ({ dueMs }, { filing }) => filing.dueMs === dueMs)
    return { jobs, nextMs }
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
      this.#open.set(found.name, { ticket, revision: found.revision, drawnMs })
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
    filing: { state, registration = '', fence },
  }: Filed): Promise<boolean | number> {
    if (state !== 'running') return state === 'waiting'
    const held = await this.#parts.heldBy(registration)
    return held === undefined || (held[name] !== fence && limits.tickMs / 2)
  }

  #put(subject: string, ticket: Ticket): Promise<number | undefined> {
    const { name, group, base, madeMs, dueMs = '' } = ticket
    const body = utf8Encode([name, group, base, madeMs, dueMs].join(' '))
    return this.#parts.streams.put({ subject: `ticket.${subject}`, body })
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

/** A ticket that cannot be read is deleted. */
function decode(subject: string, { body, answer }: Delivery): Drawn[] {
  const [, name = '', group = '', base, madeMs, dueMs] =
    /^([0-9a-f]{32}) ([0-9a-f]{16}) (\d+) (\d+) (\d*)$/.exec(Buffer.from(body).toString()) ?? []
  const times = { madeMs: Number(madeMs), dueMs: dueMs ? Number(dueMs) : undefined }
  if (base !== undefined) return [{ name, group, base: Number(base), ...times, subject, answer }]
  answer()
  return []
}

function waitSubject({ queue, lane, priority }: Filing): string {
  return `wait.${tokenOf(queue)}.${commonSource}.${lane}.${priority}`
}

function dueSubject(kind: 'delay' | 'end', { madeMs, dueMs = 0 }: Ticket): string {
  return `due.${kind}.${Math.floor(Math.log2(Math.max(1, (dueMs - madeMs) / 1000)))}`
}
