// Chooses among the servers of a store. A question goes to the server that answered last, and to
// the next ones too while that one is silent, so a server that is merely slow loses nothing. Only
// what may happen twice is asked in this way.

import type { Clock, Timer } from '@myelin/base'
import { ConsensusError } from '@myelin/consensus'
import * as limits from './limits.ts'
import { type LinkState, pausedByTransfers } from './link-state.ts'
import { refused, Trouble, unanswered } from './trouble.ts'

const awaited = { keepsAlive: true }

/**
 * The signal aborts when the answer is no longer wanted; that of the winner never does. `progress`
 * says that a part of the answer has come, so that asking again would only slow it down.
 */
export type Attempt<Server, Answer> = (
  server: Server,
  signal: AbortSignal,
  progress: () => void,
) => Promise<Answer>

export interface AskOptions {
  /** When to give up, by the monotonic clock. */
  readonly endMs?: number
  /** The time that a healthy server needs for this question, in ms, if it is a large one. */
  readonly workMs?: number
  /** Whether the servers are in doubt already, so that none gets more time than the others. */
  readonly isUrgent?: boolean
  readonly signal?: AbortSignal
}

export class Failover<Server> {
  readonly place: string
  /** It stands still while a large value travels to or from a far server. */
  readonly clock: Clock
  /** Servers may be added. */
  readonly servers: Server[]
  readonly #heardMs = new Map<Server, number>()
  readonly #closing = new AbortController()
  readonly #links: () => readonly LinkState[]
  #current: Server

  constructor(
    place: string,
    servers: readonly Server[],
    clock: Clock,
    linkOf?: (server: Server) => LinkState | undefined,
  ) {
    this.place = place
    this.#links = () => this.servers.flatMap((server) => linkOf?.(server) ?? [])
    this.clock = linkOf === undefined ? clock : pausedByTransfers(clock, this.#links)
    this.servers = [...servers]
    this.#current = servers[0] as Server
  }

  get current(): Server {
    return this.#current
  }

  get closed(): AbortSignal {
    return this.#closing.signal
  }

  /** When a call that begins now has to end. */
  get endMs(): number {
    return this.clock.monotonicMs() + this.answerMs
  }

  get answerMs(): number {
    const outages = this.#links().map(({ trips }) => trips.outageMs)
    return Math.max(limits.answerMs, ...outages)
  }

  /** Notes that a server has given a useful answer. */
  heard(server: Server): void {
    this.#heardMs.set(server, this.clock.monotonicMs())
  }

  silentMs(server: Server): number {
    return this.clock.monotonicMs() - (this.#heardMs.get(server) ?? Number.NEGATIVE_INFINITY)
  }

  /** Lets the next question begin at another server. */
  leave(server: Server): void {
    if (this.#current === server) this.#current = this.after(server)
  }

  after(server: Server): Server {
    return this.servers[(this.servers.indexOf(server) + 1) % this.servers.length] as Server
  }

  /**
   * Returns the first answer. Rejects with `CONSENSUS_NO_QUORUM` or `CONSENSUS_REFUSED` when the
   * time is over, and at once if every server is down or refuses.
   */
  async ask<Answer>(attempt: Attempt<Server, Answer>, options: AskOptions = {}): Promise<Answer> {
    const { endMs = this.endMs, workMs = 0, isUrgent = false, signal } = options
    const stop = AbortSignal.any([this.closed, ...(signal ? [signal] : [])])
    stop.throwIfAborted()
    const settled = { endMs: endMs + workMs, workMs, isUrgent, signal: stop }
    using question = new Question(this, attempt, settled)
    const { server, answer } = await question.answered
    this.#current = server
    this.heard(server)
    return answer
  }

  close(): void {
    this.#closing.abort(new ConsensusError('CONSENSUS_CLOSED', 'the store is closed'))
  }
}

/** One question on its way through the servers. */
class Question<Server, Answer> implements Disposable {
  readonly #failover: Failover<Server>
  readonly #attempt: Attempt<Server, Answer>
  readonly #options: Required<AskOptions>
  readonly #outcome = Promise.withResolvers<{ server: Server; answer: Answer }>()
  readonly #running = new Map<AbortController, Server>()
  /** The last failure of each server. */
  readonly #troubles = new Map<Server, Trouble>()
  readonly #end: Timer
  readonly #stop = () => this.#outcome.reject(this.#options.signal.reason)
  #next: Timer | undefined
  #latest: AbortController | undefined
  #count = 0

  constructor(
    failover: Failover<Server>,
    attempt: Attempt<Server, Answer>,
    options: Required<AskOptions>,
  ) {
    this.#failover = failover
    this.#attempt = attempt
    this.#options = options
    const leftMs = Math.max(0, options.endMs - failover.clock.monotonicMs())
    this.#end = failover.clock.setTimer(leftMs, () => this.#giveUp(), awaited)
    options.signal.addEventListener('abort', this.#stop)
    this.#begin(failover.current)
  }

  get answered(): Promise<{ server: Server; answer: Answer }> {
    return this.#outcome.promise
  }

  [Symbol.dispose](): void {
    this.#end.cancel()
    this.#next?.cancel()
    this.#options.signal.removeEventListener('abort', this.#stop)
    for (const running of this.#running.keys()) running.abort()
  }

  #begin(server: Server): void {
    // The oldest attempt at a server stays, in case that it is slow, and the newest is replaced.
    const [, replaced] = [...this.#running].filter(([, at]) => at === server)
    if (replaced !== undefined) this.#running.delete(replaced[0])
    replaced?.[0].abort()
    const running = new AbortController()
    this.#running.set(running, server)
    this.#latest = running
    this.#count += 1
    const isFirst = this.#count === 1 && !this.#options.isUrgent
    const waitMs = this.#options.workMs + limits.patienceMs / (isFirst ? 1 : 2)
    this.#later(waitMs, () => {
      const isBusy = isFirst && this.#failover.silentMs(server) < limits.patienceMs / 2
      if (isBusy) this.#goOn(server, limits.busyPatienceMs - limits.patienceMs)
      else this.#begin(this.#failover.after(server))
    })
    const progress = () => {
      if (this.#running.has(running) && !running.signal.aborted)
        this.#goOn(server, limits.patienceMs)
    }
    this.#attempt(server, running.signal, progress).then(
      (answer) => {
        if (!running.signal.aborted) this.#win(running, server, answer)
      },
      (error) => {
        if (!running.signal.aborted) this.#fail(running, server, error)
      },
    )
  }

  #win(running: AbortController, server: Server, answer: Answer): void {
    this.#running.delete(running)
    this.#outcome.resolve({ server, answer })
    this[Symbol.dispose]()
  }

  #fail(running: AbortController, server: Server, error: unknown): void {
    this.#running.delete(running)
    running.abort()
    if (!(error instanceof Trouble)) {
      this.#outcome.reject(error)
      return
    }
    this.#troubles.set(server, error)
    const { servers } = this.#failover
    const isOut = (one: Server) => (this.#troubles.get(one)?.kind ?? 'unsure') !== 'unsure'
    if (servers.every(isOut)) this.#giveUp()
    else if (running === this.#latest)
      this.#goOn(server, this.#count < servers.length ? 0 : limits.pauseMs)
  }

  #goOn(server: Server, delayMs: number): void {
    this.#later(delayMs, () => this.#begin(this.#failover.after(server)))
  }

  #later(delayMs: number, action: () => void): void {
    this.#next?.cancel()
    this.#next = this.#failover.clock.setTimer(delayMs, action, awaited)
  }

  #giveUp(): void {
    const { place } = this.#failover
    const troubles = [...this.#troubles.values()]
    const reasons = new Set(troubles.map(({ message }) => message))
    const isSilent = [...this.#running.values()].some((server) => !this.#troubles.has(server))
    if (isSilent) reasons.add(`there was no answer for ${this.#failover.answerMs / 1000} s`)
    const kinds = new Set(troubles.map(({ kind }) => kind))
    const isRefused = kinds.has('refused') && !kinds.has('unsure') && !isSilent
    const error = isRefused ? refused : unanswered
    this.#outcome.reject(error(place, [...reasons].join('; '), troubles.at(-1)?.cause))
  }
}

/** Resolves like the work, or to undefined after the time. */
export async function within<Answer>(
  clock: Clock,
  timeMs: number,
  work: Promise<Answer>,
): Promise<Answer | undefined> {
  const late = Promise.withResolvers<undefined>()
  const timer = clock.setTimer(timeMs, () => late.resolve(undefined), awaited)
  try {
    return await Promise.race([work, late.promise])
  } finally {
    timer.cancel()
  }
}
