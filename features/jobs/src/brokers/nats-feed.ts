// The waiting jobs of a queue in NATS, for one worker. It learns which subjects have tickets from two notifications:
//
//   waiting.QUEUE   to all workers: SOURCE.LANE.PRIORITY, or nothing if any subject may have one
//   idle.QUEUE      nothing, to one of the idle workers, which form a queue group, for a job without a key

import type { Clock } from '@myelin/base'
import { journalLane } from '../limits.ts'
import {
  commonSource,
  type Feed,
  type FeedOwner,
  type Listening,
  type Picked,
  type PickRequest,
} from './broker.ts'
import { listeningTo } from './engine-errors.ts'
import { consumerBacklogMin, consumerPriorityMax, pollMs, tickMs } from './limits.ts'
import { type NatsStreams, tokenOf } from './nats-streams.ts'
import type { Drawn } from './nats-ticket-format.ts'
import type { NatsTickets } from './nats-tickets.ts'

/** The tickets of one subject. */
interface WaitList {
  readonly key: string
  readonly source: string
  readonly lane: number
  readonly priority: number
  readonly hasConsumer: boolean
}

export interface NatsFeedParts extends Omit<FeedOwner, 'offered'> {
  readonly streams: NatsStreams
  readonly tickets: NatsTickets
  readonly clock: Clock
}

export class NatsFeed implements Feed {
  readonly #parts: NatsFeedParts
  readonly #token: string
  readonly #idleSubject: string
  readonly #waiting: Listening
  /** Those that may have tickets, in the order of their turns. */
  readonly #lists = new Map<string, WaitList>()
  /** Until when lists have a ticket that this worker has put off. */
  readonly #deferred = new Map<string, number>()
  #idle: Disposable | undefined
  /** Changes of that subscription which the server may not have yet. A job that comes meanwhile may wake nobody. */
  #changes = 0
  #isComplete = false
  #isClosed = false

  constructor(parts: NatsFeedParts) {
    const { link, prefix } = parts.streams
    this.#parts = parts
    this.#token = tokenOf(parts.queue)
    this.#idleSubject = `${prefix}.idle.${this.#token}`
    this.#waiting = listeningTo(
      link.subscribe(`${prefix}.waiting.${this.#token}`, (message) => {
        const list = this.#note(message.string())
        if (list === undefined) this.#isComplete = false
        if (list?.lane === 0 && this.#changes > 0) link.tell(this.#idleSubject)
        parts.woken(list?.source === commonSource ? list.lane || 'other' : 'all')
      }),
    )
  }

  get ready(): Promise<void> {
    return this.#waiting.ready
  }

  async pick(request: PickRequest): Promise<Picked> {
    const { streams, tickets, clock } = this.#parts
    if (request.isThorough || !this.#isComplete) await this.#readLists()
    for (const [key, untilMs] of this.#deferred) {
      this.#note(key)
      if (untilMs < clock.monotonicMs()) this.#deferred.delete(key)
    }
    const drawn = await this.#draw(request)
    const isFull = drawn.length >= request.count
    if (isFull) await this.passOn()
    const [jobs, pause] = await Promise.all([
      tickets.redeemWaiting(drawn, (subject, delayMs) => this.#defer(subject, delayMs)),
      drawn.length > 0 && streams.last('STATE', `state.flag.${request.pauseFlag}`),
    ])
    if (pause) {
      for (const { name } of jobs) tickets.settle(name, 0)
      return { jobs: [], hasMore: false }
    }
    if (!isFull) this.#becomeIdle()
    const hasMore = isFull || this.#next(request).length > 0
    return { jobs, hasMore, hasDeferred: this.#deferred.size > 0 }
  }

  async passOn(): Promise<void> {
    if (this.#idle === undefined) return
    this.#idle[Symbol.dispose]()
    this.#idle = undefined
    this.#changed()
    if (this.#lists.values().some(({ lane }) => lane === 0))
      this.#parts.streams.link.tell(this.#idleSubject)
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#waiting[Symbol.dispose]()
    this.#idle?.[Symbol.dispose]()
  }

  #defer(subject: string, delayMs: number): void {
    const key = subject.slice(`wait.${this.#token}.`.length)
    const untilMs = this.#parts.clock.monotonicMs() + delayMs + tickMs
    if (delayMs < pollMs) this.#deferred.set(key, Math.max(untilMs, this.#deferred.get(key) ?? 0))
  }

  #becomeIdle(): void {
    const { streams, woken } = this.#parts
    if (this.#idle !== undefined || this.#isClosed) return
    this.#idle = streams.link.subscribe(this.#idleSubject, () => woken('chosen'), { queue: 'idle' })
    this.#changed()
  }

  #changed(): void {
    const confirmed = () => {
      this.#changes -= 1
    }
    this.#changes += 1
    this.#parts.streams.link.hasListeners([]).then(confirmed, confirmed)
  }

  async #readLists(): Promise<void> {
    this.#isComplete = true
    for (const [key, count] of await this.#parts.tickets.counts(`wait.${this.#token}`))
      this.#note(key, count)
  }

  #note(key: string, count = 0): WaitList | undefined {
    const known = this.#lists.get(key)
    if (known !== undefined && count === 0) return known
    const [, source, ...numbers] = /^([0-9a-f]+)\.(\d+)\.(-?\d+)$/.exec(key) ?? []
    if (source === undefined) return undefined
    const [lane = 0, priority = 0] = numbers.map(Number)
    const isUsual = source === commonSource && Math.abs(priority) <= consumerPriorityMax
    // A lane with keys has one worker, so nobody competes for its tickets.
    const hasConsumer = lane % journalLane === 0 && (isUsual || count >= consumerBacklogMin)
    const list = { key, source, lane, priority, hasConsumer }
    this.#lists.set(key, list)
    return list
  }

  /** The lists of this worker with the highest priority. It forgets those of others. */
  #next({ lanes, excluded }: PickRequest): readonly WaitList[] {
    let best: WaitList[] = []
    for (const list of this.#lists.values())
      if (lanes[list.lane] !== '1' || excluded.includes(list.source)) this.#lists.delete(list.key)
      else if (list.priority > (best[0]?.priority ?? -Infinity)) best = [list]
      else if (list.priority === best[0]?.priority) best.push(list)
    return best
  }

  async #draw(request: PickRequest): Promise<readonly Drawn[]> {
    const drawn: Drawn[] = []
    const emptied = new Set<string>()
    for (;;) {
      const wanted = request.count - drawn.length
      const lists = this.#next(request)
        .filter(({ key }) => !emptied.has(key))
        .slice(0, wanted)
      if (lists.length === 0) return drawn
      const batch = Math.floor(wanted / lists.length)
      const drawFrom = async (list: WaitList) => {
        // A notification that comes meanwhile adds it again.
        this.#lists.delete(list.key)
        const found = await this.#parts.tickets.draw(
          `wait.${this.#token}.${list.key}`,
          batch,
          list.hasConsumer ? 'consume' : 'scan',
        )
        drawn.push(...found)
        if (found.length === batch && !found.at(-1)?.isLast) this.#lists.set(list.key, list)
        else emptied.add(list.key)
      }
      await Promise.all(lists.map(drawFrom))
    }
  }
}
