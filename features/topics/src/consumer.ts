// One named reader of a retained topic. While a program reads, it fetches pages into a queue, and
// stores its position together with what is not finished.

import {
  backoffMs,
  type Clock,
  describeError,
  type Logger,
  type Random,
  sleep,
  withDeadline,
} from '@myelin/base'
import type { MessageReader, QueueReaderOptions, ReaderGap } from '@myelin/mail'
import {
  type Drain,
  joinGaps,
  type QueueOutcome,
  ReadQueue,
  type Taken,
} from '@myelin/mail/reading'
import { topicError } from './errors.ts'
import {
  catchUpMs,
  gapLogMs,
  idlePauseMs,
  retryMsMax,
  unfinishedBytesMax,
  unfinishedMax,
} from './limits.ts'
import { isEntry, type LogEntry, type LogReader, type Page, type Start } from './log.ts'
import { type ReaderName, ReaderRows, type Unfinished } from './reader-rows.ts'
import type { TopicDatabase } from './topic-database.ts'

export interface ConsumerParts {
  readonly database: TopicDatabase
  readonly clock: Clock
  readonly drain?: Drain | undefined
  readonly random: Random
  readonly logger: Logger
  readonly log: LogReader
  /** Keeps the way to the log open, and calls `wake` when it is back. It does not throw. */
  keep(wake: () => void): Disposable
  /** Called when a reader that has never got an answer has deleted itself. */
  deleted(): void
}

/** Errors that asking again does not change. */
const finalCodes = /^(TOPIC_(UNKNOWN|INPUT)|FABRIC_FORBIDDEN|ENGINE_(OPTION|PACKAGE|REFUSED))$/

interface OpeningOptions extends QueueReaderOptions {
  readonly start: Start
  readonly name?: string | undefined
  /** Identifies an attached program. Undefined for the one that has created the agent. */
  readonly program: object | undefined
}

export class Consumer {
  readonly name: ReaderName
  /** Why nothing can be fetched at present. */
  trouble: string | undefined
  lastGap: (ReaderGap & { readonly atMs: number }) | undefined
  readonly #parts: ConsumerParts
  readonly #rows: ReaderRows
  readonly #queue: ReadQueue<Unfinished>
  #dead: ReadQueue<Unfinished> | undefined
  #bytes = 0
  /** The program of each open reader. */
  readonly #programs: (object | undefined)[] = []
  #fetching: AbortController | undefined
  /** Resolves after the page that is being fetched, unless the log had nothing more. */
  #behind: PromiseWithResolvers<void> | undefined
  #failure: unknown
  #gapLoggedMs = Number.NEGATIVE_INFINITY
  #resume = (): void => {}
  /** After a crash, any publication of the next page may be its cause. */
  #isSuspicious: boolean

  constructor(parts: ConsumerParts, name: ReaderName) {
    const { database, clock } = parts
    const rows = new ReaderRows(database, name)
    this.name = name
    this.#parts = parts
    this.#rows = rows
    this.#isSuspicious = rows.state.isOpen
    this.#queue = new ReadQueue({
      clock,
      drain: parts.drain,
      count: (entry) => {
        rows.save(entry)
        return entry.isSuspect || entry.attempts > 1 ? database.settled() : undefined
      },
      finish: (entry, outcome) => this.#finish(entry, outcome),
      settled: () => database.settled(),
    })
    for (const entry of rows.load(false)) this.#add(entry)
  }

  get isRead(): boolean {
    return this.#programs.length > 0
  }

  /** Resolves when the reader is stored. One that begins `now` has to learn when that is. */
  async open<Message extends object>(
    { attemptsMax, deadLetters, start, name, program }: OpeningOptions,
    present: (entry: LogEntry) => Message | undefined,
  ): Promise<MessageReader<Message & Taken>> {
    const { database, log } = this.#parts
    const { state } = this.#rows
    if (deadLetters === true) return this.#deadQueue().reader({ attemptsMax: Infinity, present })
    if (state.start === undefined) {
      const now = start === 'now' && (await log.read(start, false, new AbortController().signal))
      this.#rows.create()
      state.start ??= now ? now.end : start
    }
    if (name == null && this.#programs.some((one) => one !== program))
      throw topicError(
        'TOPIC_INPUT',
        'another program of this agent reads this topic without a name, and each would get only a part; give each service a "name", and its replicas the same one',
      )
    const reader = this.#queue.reader({
      attemptsMax,
      present,
      starve: () => this.#starve(),
      catchUp: (signal) => this.#catchUp(signal),
      closed: () => {
        this.#programs.splice(this.#programs.indexOf(program), 1)
        this.#readerClosed()
      },
    })
    this.#programs.push(program)
    this.#failure = undefined
    try {
      state.isOpen = true
      this.#rows.save()
      if (this.#fetching === undefined) void this.#fetch()
      await Promise.all([database.settled(), this.#catchUp()])
      return reader
    } catch (error) {
      reader[Symbol.dispose]()
      throw error
    }
  }

  /** Ends all readers, with an error if there is a `failure`. */
  close(failure?: unknown): void {
    this.#queue.close(failure)
    this.#dead?.close(failure)
    this.#stop()
  }

  /** Deletes what is stored. Open readers reject with `failure`. */
  delete(failure: unknown): void {
    this.close(failure)
    this.#rows.delete()
  }

  #readerClosed(): void {
    if (this.#programs.length === 0) this.#stop()
  }

  #stop(): void {
    const { state } = this.#rows
    this.#fetching?.abort()
    this.#fetching = this.trouble = undefined
    this.#settleBehind(false)
    if (!state.isOpen || this.#isSuspicious || this.#parts.database.failure !== undefined) return
    state.isOpen = false
    this.#rows.save()
  }

  #starve(): void {
    if (this.#failure !== undefined) throw this.#failure
  }

  async #catchUp(signal?: AbortSignal): Promise<void> {
    if (this.#behind === undefined) return
    const limit = { clock: this.#parts.clock, timeoutMs: catchUpMs, signal, what: 'the topic' }
    await withDeadline(this.#behind.promise, limit).catch(() => {})
  }

  #settleBehind(isBehind: boolean): void {
    this.#behind?.resolve()
    this.#behind = isBehind ? Promise.withResolvers() : undefined
  }

  async #fetch(): Promise<void> {
    const { clock, random, log, keep } = this.#parts
    const fetching = new AbortController()
    const { signal } = fetching
    let retry = (): void => {}
    this.#fetching = fetching
    this.#settleBehind(true)
    using _kept = keep(() => retry())
    for (let [failures, mayWait] = [0, false]; !signal.aborted; )
      try {
        const page = await log.read(this.#rows.state.start ?? 'oldest', mayWait, signal)
        if (signal.aborted) return
        const isIdle = mayWait && !page.items.some(isEntry)
        ;[failures, mayWait, this.trouble] = [0, true, undefined]
        this.#take(page)
        this.#settleBehind(page.hasMore)
        // A publisher may answer at once, although it has nothing.
        if (isIdle) await sleep(clock, idlePauseMs, signal)
        while (this.#isFull) await this.#until(signal, (wake) => (this.#resume = wake))
      } catch (error) {
        if (signal.aborted || this.#failed(error)) return
        ;[failures, mayWait] = [failures + 1, false]
        const pauseMs = backoffMs(failures, random, { maxMs: retryMsMax })
        const timer = clock.setTimer(pauseMs, () => retry())
        await this.#until(signal, (wake) => (retry = wake)).catch(() => {})
        timer.cancel()
      }
  }

  #until(signal: AbortSignal, wait: (wake: () => void) => unknown): Promise<void> {
    return withDeadline(new Promise(wait), { clock: this.#parts.clock, signal, what: 'the topic' })
  }

  get #isFull(): boolean {
    return this.#queue.size >= unfinishedMax || this.#bytes >= unfinishedBytesMax
  }

  /** Returns whether the error ends the fetching. */
  #failed(error: unknown): boolean {
    const { logger } = this.#parts
    const reason = describeError(error)
    if (this.trouble === undefined) logger.log('info', 'topic-delayed', { ...this.name, reason })
    this.trouble = reason
    this.#settleBehind(false)
    if (!finalCodes.test(Object(error).code)) return false
    this.#failure = error
    this.#fetching = undefined
    this.#queue.wake()
    // A mistyped topic must not leave a cursor. Only a position from the log has a time.
    const { start } = this.#rows.state
    if (Object(error).code === 'TOPIC_UNKNOWN' && !Object(start).timeMs) {
      this.delete(error)
      this.#parts.deleted()
    }
    return true
  }

  #take({ items, end }: Page): void {
    const { state } = this.#rows
    const isSuspect = this.#isSuspicious
    const isMoved = typeof state.start !== 'object' || state.start.cursor !== end.cursor
    let found: ReaderGap | undefined
    for (const item of items)
      if (isEntry(item)) {
        const { cursor, timeMs, from, body } = item
        const entry = { cursor, timeMs, from, body, attempts: 0, gap: state.gap, isSuspect }
        state.gap = undefined
        this.#add(entry)
        this.#rows.save(entry)
      } else {
        found = joinGaps(found, item)
        state.gap = joinGaps(state.gap, item)
        state.missed += item.count ?? 1
      }
    this.#isSuspicious = false
    state.start = end
    if (isMoved || found !== undefined) this.#rows.save()
    if (found !== undefined) this.#report(found)
    this.#queue.wake()
  }

  #report(gap: ReaderGap): void {
    const { clock, logger } = this.#parts
    const atMs = clock.monotonicMs()
    this.lastGap = { ...gap, atMs }
    if (atMs - this.#gapLoggedMs < gapLogMs) return
    this.#gapLoggedMs = atMs
    logger.log('warn', 'topic-gap', { ...this.name, ...gap })
  }

  #add(entry: Unfinished): void {
    this.#bytes += entry.body.length
    this.#queue.add(entry)
  }

  #finish(entry: Unfinished, outcome: QueueOutcome): void {
    this.#bytes -= entry.body.length
    this.#rows.remove(entry)
    if (!this.#isFull) this.#resume()
    if (outcome === 'acknowledged') return
    const { dead, deleted } = this.#rows.bury(entry)
    const { cursor } = entry
    this.#parts.logger.log('warn', 'topic-dead-letter', { ...this.name, cursor, reason: outcome })
    this.#dead?.add(dead)
    for (let left = deleted; left > 0; left -= 1) this.#dead?.dropOldest()
    this.#dead?.wake()
  }

  #deadQueue(): ReadQueue<Unfinished> {
    if (this.#dead !== undefined) return this.#dead
    const { database, clock } = this.#parts
    const queue = new ReadQueue<Unfinished>({
      clock,
      keepsRefused: true,
      count: () => undefined,
      finish: (entry) => this.#rows.remove(entry),
      settled: () => database.settled(),
    })
    for (const entry of this.#rows.load(true)) queue.add(entry)
    this.#dead = queue
    return queue
  }
}
