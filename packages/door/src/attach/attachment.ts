// The tie of a program to one door, across restarts of the agent. Channels are opened again on each
// new connection. Calls wait for one, and are sent at most once.

import { type Logger, sleep, withDeadline } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { systemClock as clock } from '@myelin/base/system'
import { FabricError, type Subscription } from '@myelin/fabric'
import { Drain } from '@myelin/mail/reading'
import type { DoorLink } from './door-link.ts'
import { absent, type Greeted, greetAt, searchPauseMs } from './door-search.ts'

/** How long a call waits for an agent that is away. */
const returnMs = 10_000
/** The pause before a channel that the agent has refused or ended is opened again. */
const reopenMs = 1000

type Open = (link: DoorLink, signal: AbortSignal) => Promise<{ readonly ended: Promise<unknown> }>

export class Attachment {
  readonly logger: Logger
  readonly drain: Drain = new Drain(clock)
  readonly #closing = new AbortController()
  readonly #kept = new Set<AbortController>()
  readonly #working = new Set<AbortController>()
  /** What waits for the next connection, in its order. */
  readonly #waiting = new Set<() => void>()
  #door: Greeted

  constructor(door: Greeted, logger: Logger) {
    this.#door = door
    this.logger = logger
    void this.#stay()
  }

  get greeting(): Greeted['greeting'] {
    return this.#door.greeting
  }

  get closeSignal(): AbortSignal {
    return this.#closing.signal
  }

  /** Resolves with an open connection. Throws `NODE_DAEMON_ABSENT` if the agent stays away. */
  async reach(signal?: AbortSignal, timeoutMs = returnMs): Promise<DoorLink> {
    const { link, path } = this.#door
    if (link.isOpen) return link
    return await this.#next(signal, Math.min(timeoutMs, returnMs)).catch(() => {
      signal?.throwIfAborted()
      this.closeSignal.throwIfAborted()
      throw absent(`the agent at ${path} has ended, so nothing was sent; start it with "myelin up"`)
    })
  }

  /** Keeps a channel open until it is disposed. Only a first refusal is final, and rejects `ready`. */
  keep(what: string, open: Open, kept: Set<AbortController> = this.#kept): Subscription {
    this.closeSignal.throwIfAborted()
    const stop = new AbortController()
    const { signal } = stop
    const ready = Promise.withResolvers<void>()
    let wasOpen = false
    let told: string | undefined
    const serve = async (link: DoorLink): Promise<void> => {
      try {
        const { ended } = await open(link, signal)
        wasOpen = true
        told = undefined
        ready.resolve()
        await ended
      } catch (error) {
        if (signal.aborted || !link.isOpen || isClosing(error)) return
        if (!wasOpen) throw error
        const fields = exceptionFields(error)
        if (fields.reason !== told)
          this.logger.log('error', 'attached-channel-lost', { what, ...fields })
        told = fields.reason
      }
    }
    const run = async (): Promise<void> => {
      while (!signal.aborted) {
        const link = this.#door.link.isOpen ? this.#door.link : await this.#next(signal)
        await serve(link)
        const pause = { clock, signal, timeoutMs: reopenMs, what }
        await withDeadline(link.ended, pause).catch(() => {})
      }
    }
    kept.add(stop)
    run()
      .catch((error: unknown) => signal.aborted || ready.reject(error))
      .finally(() => {
        kept.delete(stop)
        ready.resolve()
      })
    return { ready: ready.promise, [Symbol.dispose]: () => stop.abort(closed()) }
  }

  /** Marks work that an own agent finishes when it closes, and returns it. */
  hold<Value>(work: Promise<Value>): Promise<Value> {
    return this.#door.link.hold(work)
  }

  /** The same for a channel that brings work. It closes when the drain begins. */
  keepUntilDrain(what: string, open: Open): Subscription {
    if (this.drain.signal.aborted) throw closed()
    return this.keep(what, open, this.#working)
  }

  /** Drains, closes the channels, and ends the connection when the writes in flight are done. */
  async close(drainMs: number | undefined): Promise<void> {
    const drained = this.drain.run(drainMs)
    for (const stop of this.#working) stop.abort(closed())
    await drained
    this.#closing.abort(closed())
    for (const stop of this.#kept) stop.abort(this.closeSignal.reason)
    for (const wake of this.#waiting) wake()
    const { link } = this.#door
    const limit = { clock, timeoutMs: this.drain.leftMs, what: 'the writes' }
    await withDeadline(link.settle(), limit).catch(() => {})
    await link.greet().catch(() => {})
    link.close()
    await link.ended
  }

  async #next(signal: AbortSignal | undefined, timeoutMs?: number): Promise<DoorLink> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.closeSignal.throwIfAborted()
    this.#waiting.add(resolve)
    try {
      await withDeadline(promise, { clock, signal, timeoutMs, what: 'the agent' })
      this.closeSignal.throwIfAborted()
      return this.#door.link
    } finally {
      this.#waiting.delete(resolve)
    }
  }

  /** It keeps to the first door, so that the program never acts as another agent of the machine. */
  async #stay(): Promise<void> {
    const { path } = this.#door
    const signal = this.closeSignal
    for (;;) {
      await this.#door.link.ended
      if (signal.aborted) return
      this.logger.log('warn', 'attached-agent-lost', { path })
      let door: Greeted | undefined
      let hasWarned = false
      while (door === undefined && !signal.aborted) {
        await sleep(clock, searchPauseMs, signal).catch(() => {})
        door = await greetAt(path, signal, this.greeting.program).catch((error: Error) => {
          if (!hasWarned)
            this.logger.log('warn', 'attached-agent-lost', { path, reason: error.message })
          hasWarned = true
          return undefined
        })
      }
      if (door === undefined || signal.aborted) return door?.link.close()
      this.#door = door
      this.logger.log('info', 'attached-agent-back', { path })
      for (const wake of this.#waiting) wake()
    }
  }
}

/** An agent that shuts down refuses channels, which the next one takes. */
export function isClosing(error: unknown): boolean {
  return String(Object(error).code).endsWith('_CLOSED')
}

function closed(): FabricError {
  return new FabricError('FABRIC_CLOSED', 'this program has detached from the agent', {
    kind: 'usage',
  })
}
