// Carries the messages of one session. A message goes as a request while a connection is open. If there is none, or the request
// fails, it goes as mail, which takes relays, bundles and radios and outlasts outages. So it may arrive twice, and counts once.

import { type Clock, hexEncode, MyelinError, type Random, RecentMap } from '@myelin/base'
import { is } from '@myelin/base/options'
import { systemClock, systemRandom } from '@myelin/base/system'
import { type Agent, Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { demand } from '../errors.ts'
import { lastingMs, requestMs, seenMax } from './limits.ts'
import {
  type Downward,
  decodeMessage,
  encodeMessage,
  type LeftOutReason,
  type Upward,
} from './messages.ts'

/** What happens in a session, as one agent sees it. */
export type SessionEvent =
  /** A device or a beacon has joined this agent. */
  | { readonly kind: 'joined'; readonly agent: AgentId }
  /** The coordinator goes on after this round from its store, and not from the given weights. */
  | { readonly kind: 'resumed'; readonly round: number }
  /** An agent does not count in a round. It is this one, or one that has joined it. */
  | {
      readonly kind: 'left-out'
      readonly agent: AgentId
      readonly round: number
      readonly reason: LeftOutReason
    }
  /** This agent has averaged the updates of a round. */
  | {
      readonly kind: 'round'
      readonly round: number
      readonly participants: readonly AgentId[]
      readonly examples: number
      readonly weights: Float32Array
    }

/** What all roles in a session take. */
export interface SessionRoleOptions {
  /** The name of the session: up to 64 letters, digits, `-` and `_`. Give each training a new one. */
  readonly sessionId: string
  readonly onEvent?: (event: SessionEvent) => void
  /** Stops this agent's part. The session goes on, and the agent can come back to it. */
  readonly signal?: AbortSignal
  /** The clock and the random source of the system, unless you simulate them. */
  readonly clock?: Clock
  readonly random?: Random
}

/** The options that no role refuses, so that a program can have one object for all its roles. */
export const roleRules = {
  sessionId: is.text,
  onEvent: is.callback,
  signal: is.signal,
  clock: is.object,
  random: is.object,
  coordinator: is.text,
  store: is.object,
  patienceSec: is.number,
} as const

/** What a session needs of an agent. It takes the agent's handler for `coordination`. */
export type SessionAgent = Pick<
  Agent,
  'id' | 'handle' | 'peers' | 'request' | 'send' | 'closeSignal' | 'sessions'
>

interface Posting {
  readonly ttlMs?: number
  readonly receipt?: 'stored' | 'read'
}

export class Channel implements Disposable {
  readonly agent: SessionAgent
  readonly sessionId: string
  readonly clock: Clock
  readonly random: Random
  /** Aborts when the role is stopped, has failed or is over, or its agent closes. */
  readonly signal: AbortSignal
  readonly #onEvent: SessionRoleOptions['onEvent']
  readonly #stop = new AbortController()
  readonly #seen = new RecentMap<string, { isHandled: boolean }>(seenMax)
  readonly #waiting = new Set<() => void>()
  #handler: Disposable | undefined
  #kept: Disposable | undefined

  constructor(agent: SessionAgent, options: SessionRoleOptions) {
    const { sessionId, signal, clock = systemClock, random = systemRandom } = options
    demand(
      typeof sessionId === 'string' && /^[\w-]{1,64}$/.test(sessionId),
      'LEARNING_OPTION_INVALID',
      'sessionId must have 1 to 64 letters, digits, "-" or "_"',
    )
    this.agent = agent
    this.sessionId = sessionId
    this.clock = clock
    this.random = random
    this.#onEvent = options.onEvent
    this.signal = AbortSignal.any([
      this.#stop.signal,
      agent.closeSignal,
      ...(signal ? [signal] : []),
    ])
    this.signal.addEventListener('abort', () => this.wake())
  }

  listen(take: (from: AgentId, message: Upward | Downward) => void | Promise<void>): void {
    this.#handler = this.agent.handle('coordination', async ({ from, payload }) => {
      const message = decodeMessage(payload)
      if (message === undefined) throw new Refusal('this is not a message of a training session')
      if (message.sessionId !== this.sessionId) throw new Refusal('another session runs here')
      const seen = this.#seen.take(`${from}/${message.id}`, () => ({ isHandled: false }))
      if (!seen.isHandled) await take(from, message)
      seen.isHandled = true
      this.wake()
      return { action: 'taken', body: new Uint8Array() }
    })
  }

  /** Resolves when the peer has the message or it is in the outbox, unless a `receipt` asks for more. */
  async send(to: AgentId, message: Upward | Downward, posting: Posting = {}): Promise<void> {
    const { agent, sessionId } = this
    const id = hexEncode(this.random.fill(new Uint8Array(8)))
    const payload = encodeMessage({ ...message, sessionId, id })
    if (this.#isConnected(to)) {
      try {
        await agent.request(to, 'coordination', payload, { stallMs: requestMs })
        return
      } catch (error) {
        if (error instanceof MyelinError && error.code === 'FABRIC_HANDLER_REFUSED') throw error
      }
    }
    const { receipt = 'none', ttlMs = lastingMs } = posting
    await agent.send(to, 'coordination', payload, { receipt, ttlMs: Math.max(1, ttlMs) })
  }

  /**
   * Stays connected with the agent above, which may be unable to call this one. An agent that is reached only by mail
   * is left alone.
   */
  stayWith(above: AgentId): void {
    if (!this.signal.aborted && this.#isConnected(above))
      this.#kept ??= this.agent.sessions.keep(above)
  }

  /** Waits until the condition holds or the monotonic time has come. Throws if the role is stopped. */
  async until(isDone: () => boolean, deadlineMs: number, signal = this.signal): Promise<void> {
    for (;;) {
      signal.throwIfAborted()
      const leftMs = deadlineMs - this.clock.monotonicMs()
      if (isDone() || leftMs <= 0) return
      const { promise, resolve } = Promise.withResolvers<void>()
      const timer = this.clock.setTimer(Math.ceil(leftMs), resolve, { keepsAlive: true })
      this.#waiting.add(resolve)
      await promise
      this.#waiting.delete(resolve)
      timer.cancel()
    }
  }

  /** Lets `until` look at its condition again. */
  wake(): void {
    for (const resolve of this.#waiting) resolve()
  }

  /** An error of the listener ends the role, instead of being lost in a handler. */
  report(event: SessionEvent): void {
    try {
      this.#onEvent?.(event)
    } catch (error) {
      this.fail(error)
    }
  }

  fail(error: unknown): void {
    this.#stop.abort(error)
  }

  [Symbol.dispose](): void {
    this.#handler?.[Symbol.dispose]()
    this.#kept?.[Symbol.dispose]()
    this.#stop.abort()
  }

  #isConnected(to: AgentId): boolean {
    return this.agent.peers().some((peer) => peer.agent === to)
  }
}
