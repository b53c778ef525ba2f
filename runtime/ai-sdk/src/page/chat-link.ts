// A page's watch of one conversation. It begins again wherever it has broken off, and carries the page's changes.

import { backoffBoundMs, sleep } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import type { Agent } from '@myelin/fabric'
import { type Change, type ChatEvent, chatType, type Seen, type Snapshot } from '../protocol.ts'

/** The agent of a page, and the agent that serves its chats. */
export interface ChatServer {
  readonly agent: Pick<Agent, 'request' | 'requestStream' | 'types'>
  readonly at: string
}

interface Pending {
  readonly change: Change | undefined
  readonly untilMs: number
  resolve(snapshot: Snapshot): void
  reject(error: unknown): void
}

/** How long a change is tried while its server is away, in ms. */
const patienceMs = 30_000
const backoff = { firstMs: 100, maxMs: 1000 } as const
/** The pause after a refusal, in ms. */
const refusedMs = 15_000
/** A request holds room of its session until it ends, so a longer change gets a request of its own. */
const watchedChangeLengthMax = 16_384
const refusals = ['FABRIC_FORBIDDEN', 'FABRIC_HANDLER_REFUSED', 'SESSION_MESSAGE_TOO_LARGE']

export interface Follower {
  /** Gets all events but the snapshots that answer `ask`. */
  take(event: ChatEvent): void
  /** The server refuses to go on. If that changes, a snapshot follows. */
  refused(error: unknown): void
}

export function isRefusal(error: unknown): boolean {
  const { code, reason } = Object(error)
  return refusals.includes(code) || reason === 'logged_out'
}

export class ChatLink {
  /** Undefined if the page needs a snapshot. */
  seen: Seen | undefined
  readonly #server: ChatServer
  readonly #chat: string
  readonly #follower: Follower
  #stop: AbortController | undefined
  #pending: Pending | undefined

  constructor(server: ChatServer, chat: string, follower: Follower) {
    this.#server = server
    this.#chat = chat
    this.#follower = follower
  }

  get isAsking(): boolean {
    return this.#pending !== undefined
  }

  /** Watches from a new snapshot, which has the change. A later call takes the place of this one. A stop is tried for ever. */
  ask(change: Change | undefined, answer: Pick<Pending, 'resolve' | 'reject'>): void {
    this.close()
    const untilMs = change?.kind === 'stop' ? Infinity : clock.wallMs() + patienceMs
    this.#pending = { change, untilMs, ...answer }
    this.#stop = new AbortController()
    void this.#run(this.#stop.signal)
  }

  close(): void {
    this.#stop?.abort()
    this.#pending?.reject(this.#stop?.signal.reason)
    this.#pending = undefined
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { agent, at } = this.#server
    for (let attempt = 1; !signal.aborted; ) {
      const { change } = this.#pending ?? {}
      const request = {
        call: 'watch',
        chat: this.#chat,
        change,
        seen: this.#pending ? undefined : this.seen,
      }
      const isLong = JSON.stringify(request).length > watchedChangeLengthMax
      try {
        for await (const { payload } of agent.requestStream(at, chatType, request, { signal })) {
          signal.throwIfAborted()
          attempt = 1
          this.#deliver(payload as ChatEvent)
          if (isLong) break
        }
        if (!isLong) throw new Error('the server has ended a watch')
      } catch (error) {
        const isClosed = Object(error).code === 'FABRIC_CLOSED'
        if (signal.aborted) return
        const isLasting = isRefusal(error) && this.#pending === undefined
        this.#fail(error, isClosed || isRefusal(error))
        if (isClosed) return
        const pauseMs = isLasting ? refusedMs : backoffBoundMs(attempt++, backoff)
        await sleep(clock, pauseMs, signal).catch(() => {})
      }
    }
  }

  #fail(error: unknown, isFinal: boolean): void {
    const pending = this.#pending
    if (!isFinal && clock.wallMs() <= (pending?.untilMs ?? Infinity)) return
    this.#pending = undefined
    // A page that has only added a message still has all that the server has.
    if (pending?.change?.kind !== 'append' || !this.seen?.isEnded) this.seen = undefined
    if (pending === undefined) this.#follower.refused(error)
    else pending.reject(error)
  }

  #deliver(event: ChatEvent): void {
    const pending = this.#pending
    this.#pending = undefined
    if (event.kind === 'snapshot')
      this.seen = { turn: event.turn, isEnded: event.state !== 'running' }
    else if (this.seen !== undefined)
      this.seen = {
        ...this.seen,
        ...(event.kind === 'end' ? { isEnded: true } : { cursor: event.cursor }),
      }
    if (pending && event.kind === 'snapshot') pending.resolve(event)
    else this.#follower.take(event)
  }
}
