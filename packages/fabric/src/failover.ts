// Sends a request to one of several peers, and to the next if that one cannot take it. A request that
// a handler may have begun goes to no other peer, unless the caller has said that it is repeatable.

import {
  type Clock,
  hasReason,
  MyelinError,
  RecentMap,
  stoppable,
  withDeadline,
} from '@myelin/base'
import { FabricError } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { RequestOptions } from '@myelin/session'
import type { Fabric } from './fabric.ts'
import {
  failoverAvoidedMax,
  failoverAvoidMs,
  failoverConnectMs,
  requestTimeoutMs,
} from './limits.ts'
import type { Subject } from './messages/audience.ts'
import type { MessageOptions, Received } from './messages/message.ts'

/** The peers among which one request may choose. */
export interface PeerChoice {
  /** What each peer must be allowed to receive. */
  readonly subject: Subject
  /** Whether a peer that is merely busy keeps the request, which then fails. */
  readonly isSticky: boolean
  /** The peers of this moment, the best first. */
  order(): readonly AgentId[]
  /** Counts the request for a peer, until disposed. It is called in the same turn as `order`. */
  count(peer: AgentId): Disposable
  /** Calls the other programs of this agent, if `order` may contain its id. @internal */
  readonly local?: Pick<Fabric, 'request' | 'requestStream'> | undefined
  /** The error if no peer was reached. */
  none(cause: unknown): Error
}

/** Options of a request with failover. `timeoutMs` covers all attempts together. */
export type FailoverOptions = MessageOptions & RequestOptions

type Ask<Value> = (peer: AgentId, options: FailoverOptions) => Promise<Value>

/** The peer has refused the request before any handler saw it, or it has never left this agent. */
const refusals = /^FABRIC_(?:FORBIDDEN|INCAPABLE|CERTIFICATE_EXPIRED|TYPE_UNKNOWN)$/
const overloads = /^(?:FABRIC_(?:RATE_LIMITED|OVERLOADED)|SESSION_(?:REQUESTS|QUEUE)_FULL)$/
const notConnected = /^FABRIC_(?:UNREACHABLE|CIRCUIT_OPEN|POOL_FULL|POOL_TIMEOUT)$/
/** The peer, or the program that handled the request there, has gone in the middle of it. */
const losses = /^(?:SESSION_(?:CLOSED|GOING_AWAY|LOST|PEER_DEAD)|FABRIC_NO_HANDLER)$/

/** Sends requests that any of several peers may answer. */
export class Failover {
  readonly #fabric: Fabric
  readonly #clock: Clock
  /** Peers that could not be reached. They have no load, and would otherwise attract every request. */
  readonly #avoided = new RecentMap<AgentId, { untilMs: number }>(failoverAvoidedMax)
  /** The repeatable requests that are in flight. */
  readonly #repeatable = new Set<{ readonly peer: AgentId; readonly stop: AbortController }>()

  constructor(fabric: Fabric, clock: Clock) {
    this.#fabric = fabric
    this.#clock = clock
  }

  /** Each peer gets the request at most once. If all refuse it, the last refusal is thrown. */
  async request(choice: PeerChoice, payload: unknown, options: FailoverOptions): Promise<Received> {
    using counted = new DisposableStack()
    return await this.#tryEach(choice, options, counted, (peer, limits) =>
      this.#via(choice, peer).request(peer, choice.subject.type, payload, limits),
    )
  }

  /** The same for a streamed answer. After its first value, the request stays with its peer. */
  stream(choice: PeerChoice, payload: unknown, options: FailoverOptions): AsyncGenerator<Received> {
    return stoppable((signal) => this.#values(choice, payload, options, signal), options.signal)
  }

  async *#values(
    choice: PeerChoice,
    payload: unknown,
    options: FailoverOptions,
    signal: AbortSignal,
  ) {
    using counted = new DisposableStack()
    try {
      const ask = async (peer: AgentId, { isRepeatable: _, ...limits }: FailoverOptions) => {
        const values = this.#via(choice, peer).requestStream(
          peer,
          choice.subject.type,
          payload,
          limits,
        )
        return { values, first: await values.next() }
      }
      const { values, first } = await this.#tryEach(choice, { ...options, signal }, counted, ask)
      if (first.done) return
      yield first.value
      yield* values
    } catch (error) {
      // A reader that has left wants no error.
      if (!signal.aborted || options.signal?.aborted) throw error
    }
  }

  /** `counted` gets the count of the peer that has answered. */
  async #tryEach<Value>(
    choice: PeerChoice,
    options: FailoverOptions,
    counted: DisposableStack,
    ask: Ask<Value>,
  ): Promise<Value> {
    const { signal } = options
    const { stallMs = requestTimeoutMs, timeoutMs: limitMs = stallMs } = options
    let dueMs = this.#clock.monotonicMs() + limitMs
    const leftMs = () => Math.ceil(dueMs - this.#clock.monotonicMs())
    const tried = new Set<AgentId>()
    /** Peers that were left for another while their session was still being opened. */
    const slow = new Set<AgentId>()
    let [refusal, cause]: unknown[] = []
    for (;;) {
      signal?.throwIfAborted()
      const open = choice.order().filter((peer) => !tried.has(peer))
      const peer = open.find((one) => !slow.has(one) && !this.#isAvoided(one)) ?? open[0]
      if (peer === undefined || leftMs() <= 0) throw refusal ?? choice.none(cause)
      using attempt = new DisposableStack()
      attempt.use(choice.count(peer))
      tried.add(peer)
      const isPeer = this.#via(choice, peer) === this.#fabric
      if (isPeer && !this.#fabric.isConnected(peer)) {
        const isHurried = open.length > 1 && !slow.has(peer)
        cause = await this.#connect(
          peer,
          Math.min(leftMs(), isHurried ? failoverConnectMs : Infinity),
          signal,
        )
        if (isHurried && codeOf(cause) === 'BASE_DEADLINE') {
          slow.add(peer)
          tried.delete(peer)
        }
        if (cause !== undefined) continue
      }
      // Any peer can offer itself.
      if (isPeer && this.#fabric.audience.includes(peer, choice.subject) !== true) continue
      try {
        const timeoutMs = options.timeoutMs && Math.max(1, leftMs())
        const answer = await this.#ask(peer, { ...options, timeoutMs }, ask)
        counted.use(attempt.move())
        return answer
      } catch (error) {
        if (!mayGoElsewhere(error, choice, options)) throw error
        refusal = error
        // The time of a transfer does not count against the next peer.
        if (options.timeoutMs === undefined) dueMs = this.#clock.monotonicMs() + limitMs
      }
    }
  }

  /** Call this when a peer counts as dead. Its repeatable requests do not wait for its session to end. */
  failed(peer: AgentId): void {
    const reason = new FabricError('FABRIC_UNREACHABLE', `${peer} has stopped answering`, {
      kind: 'recoverable',
    })
    for (const one of this.#repeatable) if (one.peer === peer) one.stop.abort(reason)
  }

  #via({ local }: PeerChoice, peer: AgentId): NonNullable<PeerChoice['local']> {
    return local !== undefined && peer === this.#fabric.id ? local : this.#fabric
  }

  #isAvoided(peer: AgentId): boolean {
    const untilMs = this.#avoided.peek(peer)?.untilMs ?? 0
    return untilMs > this.#clock.monotonicMs() && !this.#fabric.isConnected(peer)
  }

  /** Returns the error if there is no session in time. The attempt goes on, for later requests. */
  async #connect(peer: AgentId, waitMs: number, signal?: AbortSignal): Promise<unknown> {
    const timeoutMs = Number.isFinite(waitMs) ? waitMs : undefined
    const limit = { clock: this.#clock, timeoutMs, signal, what: `the session with ${peer}` }
    try {
      await withDeadline(this.#fabric.connect(peer, { signal }), limit)
      return undefined
    } catch (error) {
      signal?.throwIfAborted()
      const avoided = this.#avoided.take(peer, () => ({ untilMs: 0 }))
      avoided.untilMs = this.#clock.monotonicMs() + failoverAvoidMs
      return error
    }
  }

  async #ask<Value>(peer: AgentId, options: FailoverOptions, ask: Ask<Value>): Promise<Value> {
    if (options.isRepeatable !== true) return await ask(peer, options)
    const asked = { peer, stop: new AbortController() }
    const signal = AbortSignal.any([asked.stop.signal, ...(options.signal ? [options.signal] : [])])
    this.#repeatable.add(asked)
    try {
      return await ask(peer, { ...options, signal })
    } finally {
      this.#repeatable.delete(asked)
    }
  }
}

function mayGoElsewhere(
  error: unknown,
  { isSticky }: PeerChoice,
  options: FailoverOptions,
): boolean {
  const code = codeOf(error)
  if (refusals.test(code) || notConnected.test(code)) return true
  if (overloads.test(code)) return !isSticky
  // A handler that has begun can end with this code too, so only the reason says that none has.
  if (code === 'FABRIC_NO_HANDLER' && hasReason(error, 'not_started')) return true
  const isLost =
    losses.test(code) || (code === 'FABRIC_HANDLER_FAILED' && hasReason(error, 'closing'))
  return isLost && options.isRepeatable === true
}

function codeOf(error: unknown): string {
  return error instanceof MyelinError ? error.code : ''
}
