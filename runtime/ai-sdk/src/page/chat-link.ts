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
const refusals = ['FABRIC_FORBIDDEN', 'FABRIC_HANDLER_REFUSED', 'SESSION_MESSAGE_TOO_LARGE']

export function isRefusal(error: unknown): boolean {
  return refusals.includes(Object(error).code)
}

export class ChatLink {
  /** Undefined if the page needs a snapshot. */
  seen: Seen | undefined
  readonly #server: ChatServer
  readonly #chat: string
  readonly #take: (event: ChatEvent) => void
  #stop: AbortController | undefined
  #pending: Pending | undefined

  /** `take` gets all events but the snapshots that answer `ask`. */
  constructor(server: ChatServer, chat: string, take: (event: ChatEvent) => void) {
    this.#server = server
    this.#chat = chat
    this.#take = take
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
    for (let attempt = 1; !signal.aborted; attempt += 1) {
      const asked = this.#pending ? { change: this.#pending.change } : { seen: this.seen }
      const request = { call: 'watch', chat: this.#chat, ...asked }
      try {
        for await (const { payload } of agent.requestStream(at, chatType, request, { signal })) {
          signal.throwIfAborted()
          attempt = 1
          this.#deliver(payload as ChatEvent)
        }
      } catch (error) {
        if (signal.aborted) return
        const isClosed = Object(error).code === 'FABRIC_CLOSED'
        const pending = this.#pending
        if (pending && (isClosed || isRefusal(error) || clock.wallMs() > pending.untilMs)) {
          this.#pending = undefined
          pending.reject(error)
        }
        if (isClosed) return
      }
      await sleep(clock, backoffBoundMs(attempt, backoff), signal).catch(() => {})
    }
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
    else this.#take(event)
  }
}
