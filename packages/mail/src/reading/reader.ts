// The one reader of mail, groups and retained topics (docs/reference/messages.md#readers). It waits, and loops.
// What it hands out, and what the ends of a message do, is up to its source.

import { type Clock, withDeadline } from '@myelin/base'
import { is } from '@myelin/base/options'
import type { Drain } from '@myelin/connections'
import { checkOptions, FabricError } from '@myelin/connections'
import { ignoreEnded, type MessageEnds } from './ends.ts'

/** Options for one call of `next`. */
export interface NextOptions {
  /** Ends the wait when it aborts. */
  readonly signal?: AbortSignal | undefined
  /**
   * After this time `next` resolves with undefined; 0 returns at once. There is no limit by
   * default.
   */
  readonly timeoutMs?: number | undefined
}

/** Reads messages with `next` or `for await`. A loop acknowledges each when it asks for the next one. */
export interface MessageReader<Item> extends AsyncIterable<Item>, Disposable {
  /** Resolves with undefined if nothing arrives in time, or the reader is closed. */
  next(options?: NextOptions): Promise<Item | undefined>
}

export interface ReaderSource<Item> {
  readonly clock: Clock
  /** A closing agent waits for the body of a loop, and the loop takes no further message. */
  readonly drain?: Drain | undefined
  /** Takes the next message. A promise may resolve with undefined, and then it is asked again. */
  claim(): Item | Promise<Item | undefined> | undefined
  /** Calls `wake` whenever there may be something to claim. */
  watch(wake: () => void): Disposable
  /** Whether nothing will be delivered any more. It throws if that is a failure. */
  isOver(): boolean
  /** Fetches what is waiting elsewhere, before `next` runs out of time. */
  catchUp?(signal: AbortSignal | undefined): Promise<void>
  /** Acknowledges for a loop, if that need not wait for the disk. */
  advance?(item: Item): void
  /** Gives back what the reader holds. */
  close(): void
}

export class Reader<Item extends MessageEnds> implements MessageReader<Item> {
  readonly #source: ReaderSource<Item>
  /** Pending calls of `next`. */
  readonly #waiting = new Set<() => void>()
  #isClosed = false

  constructor(source: ReaderSource<Item>) {
    this.#source = source
  }

  /** Resolves with undefined if nothing arrives in time, or the reader is closed. */
  async next(options: NextOptions = {}): Promise<Item | undefined> {
    checkOptions('inbox.next', options, { signal: is.signal, timeoutMs: is.number })
    return await this.#next(options)
  }

  async #next(options: NextOptions, drain?: Drain): Promise<Item | undefined> {
    const { signal } = options
    const source = this.#source
    const timeoutMs = options.timeoutMs ?? Number.POSITIVE_INFINITY
    const endMs = source.clock.monotonicMs() + timeoutMs
    for (let isLate = false; ; ) {
      signal?.throwIfAborted()
      if (this.#isClosed || source.isOver()) return undefined
      // The loop does not end yet, or a step around it would take that for its result.
      const claimed = drain?.signal.aborted ? undefined : source.claim()
      const item = claimed instanceof Promise ? await claimed : claimed
      if (item !== undefined) return item
      if (claimed !== undefined) continue
      if (isLate) return undefined
      const leftMs = endMs - source.clock.monotonicMs()
      isLate = leftMs <= 0 || !(await this.#change(signal, leftMs))
      if (isLate) await source.catchUp?.(signal)
    }
  }

  /** Each message is acknowledged when the loop asks for the next one. Leaving the loop closes the reader. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Item, void, undefined> {
    const source = this.#source
    const { drain } = source
    const next = (): Promise<Item | undefined> => this.#next({}, drain)
    try {
      for (let item = await next(); item !== undefined; item = await next()) {
        drain?.begin()
        try {
          yield item
          if (this.#isClosed) return
          if (source.advance === undefined) await item.ack().catch(ignoreEnded)
          else source.advance(item)
        } finally {
          drain?.end()
        }
      }
    } finally {
      this[Symbol.dispose]()
    }
  }

  /** Closes the reader. What was taken and not acknowledged is delivered again. */
  [Symbol.dispose](): void {
    if (this.#isClosed) return
    this.#isClosed = true
    for (const wake of this.#waiting) wake()
    this.#source.close()
  }

  /** Resolves with false if the time has run out. */
  async #change(signal: AbortSignal | undefined, leftMs: number): Promise<boolean> {
    const { clock } = this.#source
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const wake = () => resolve(true)
    using _watch = this.#source.watch(wake)
    this.#waiting.add(wake)
    const timer = Number.isFinite(leftMs) ? clock.setTimer(leftMs, () => resolve(false)) : undefined
    try {
      return await withDeadline(promise, { clock, signal, what: 'a message' })
    } finally {
      this.#waiting.delete(wake)
      timer?.cancel()
    }
  }
}

/** Checks the option `attemptsMax`. Throws `FABRIC_OPTION`. */
export function checkedAttempts(attemptsMax: number | undefined): number | undefined {
  if ((attemptsMax ?? 1) >= 1) return attemptsMax ?? undefined
  throw new FabricError('FABRIC_OPTION', 'attemptsMax must be 1 or more', { kind: 'usage' })
}

/** A reader that changes the messages of another, and may replace or drop its errors. */
export function mapReader<Item, Mapped>(
  reader: MessageReader<Item>,
  map: (item: Item) => Promise<Mapped>,
  recover = (error: unknown): undefined => {
    throw error
  },
): MessageReader<Mapped> {
  return {
    next: async (options) => {
      const item = await reader.next(options).catch(recover)
      return item === undefined ? undefined : await map(item)
    },
    async *[Symbol.asyncIterator]() {
      try {
        for await (const item of reader) yield await map(item)
      } catch (error) {
        recover(error)
      }
    },
    [Symbol.dispose]: () => reader[Symbol.dispose](),
  }
}
