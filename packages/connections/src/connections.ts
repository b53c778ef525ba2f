// The connections of an agent: its sessions by peer, how they are opened, and how one replaces
// another. What travels in them is the business of the handlers that this class is given.
//
// When a new session replaces an old one, new messages wait for the new session, and the request
// `handover` follows everything that was sent in the old one. Its answer says that the peer has
// received everything, so the new session may begin: nothing is lost or reordered. The peer does
// the same in its direction. When both have finished and nothing is in progress, the side that
// dialled the old session ends it (spec/session-protocol.md §8).

import { withDeadline } from '@myelin/base'
import { containedFault, type Guard, type SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type {
  Session,
  SessionEnvironment,
  SessionError,
  SessionErrorCode,
  SessionHandlers,
} from '@myelin/session'
import type { StreamTransport } from '@myelin/transport'
import { endAbandoned } from './abandoned.ts'
import type { AddressBook, PeerTarget } from './address-book.ts'
import type { CircuitOptions, CircuitState } from './circuit-breaker.ts'
import { isShortCut } from './detours.ts'
import { Dialer, type LinkOptions, type TokenSource } from './dialer.ts'
import { FabricError } from './errors.ts'
import { endUnhealthy, leave, retire } from './handover.ts'
import type { HealthFault } from './health.ts'
import type { Hiding } from './hiding.ts'
import { Keeper, type KeepOptions } from './keeper.ts'
import * as limits from './limits.ts'
import { Link, Links } from './links.ts'
import { addTraffic, infoOf, PeerEvents } from './peer-events.ts'
import type { Traffic } from './peer-info.ts'
import { Pool, type PoolOptions } from './pool.ts'
import { SharedDials } from './shared-dials.ts'
import { replaceIfDead } from './silent-path.ts'

/** These end a session because of a decision on the peer, which need not have broken the protocol. */
const decisions: ReadonlySet<SessionErrorCode> = new Set([
  'SESSION_NOT_TRUSTED',
  'SESSION_CERTIFICATE',
  'SESSION_CERTIFICATE_EXPIRED',
  'SESSION_CERTIFICATE_REVOKED',
  'SESSION_POST_QUANTUM_KEY',
  'SESSION_KEY_IN_USE',
])

const ignore = (): void => {}

export interface ConnectionParts {
  readonly environment: SessionEnvironment
  readonly guard: Guard
  readonly known: AddressBook
  readonly hiding: Hiding
  readonly isStillAdmitted?: ((session: Session) => boolean) | undefined
  readonly log: SecurityLog
  readonly transport: Pick<StreamTransport, 'dial'>
  readonly pool: PoolOptions
  readonly circuits: CircuitOptions | undefined
  /** Aborted when the agent closes. */
  readonly closing: AbortSignal
  /** Handles everything that arrives, except the beginning of a session. */
  readonly handlers: SessionHandlers
  /** The addresses on which this agent listens. */
  readonly ownAddresses: () => readonly string[]
  /** Called when a session with the peer has begun or ended. */
  changed(agent: AgentId): void
  /** Whether the peer has to be reached although nothing is in progress. */
  isNeeded(agent: AgentId): boolean
  isListening(link: Link): boolean
  sessionEnded(link: Link): void
}

export class Connections {
  readonly book: AddressBook
  readonly links = new Links()
  /** Each says whether a feature waits for news from a peer. */
  readonly listeners = new Set<(agent: AgentId) => boolean>()
  /** Callers that were admitted and may hold their session to be open. Each resolves when it is, or has failed. */
  readonly openings = new Map<AgentId, Promise<void>>()
  readonly events: PeerEvents
  readonly pool: Pool
  readonly keeper: Keeper
  readonly #parts: ConnectionParts
  readonly #dialer: Dialer
  /** The number of callers that wait for a session, by peer. Later callers do not overtake them. */
  readonly #waiting = new Map<AgentId, number>()
  readonly #dials: SharedDials
  /** The prototype of the handlers of all sessions, each of which keeps its own. */
  readonly #handlers: SessionHandlers
  #pastTraffic: Traffic = { messagesSent: 0, messagesReceived: 0, bytesSent: 0, bytesReceived: 0 }

  constructor(parts: ConnectionParts) {
    this.#handlers = { ...parts.handlers, closed: this.#closed, silent: this.#silent }
    this.#parts = parts
    this.book = parts.known
    const { environment, transport, closing, hiding } = parts
    const { clock, random, logger } = environment
    const { book, links } = this
    this.events = new PeerEvents(logger, parts.log)
    const tell = this.events.tell.bind(this.events)
    this.keeper = new Keeper({
      connect: (agent, signal) => this.link(agent, { signal }, true),
      isOpen: (agent) => links.get(agent) !== undefined,
      isHidden: (agent) => hiding.routeTo(agent) !== undefined,
      clock,
      random,
      tell,
    })
    this.pool = new Pool({
      clock,
      links,
      options: parts.pool,
      isNeeded: (agent) => this.keeper.isKept(agent) || parts.isNeeded(agent),
      isListening: (link) =>
        parts.isListening(link) ||
        this.listeners.values().some((awaits) => awaits(link.session.peer.agent)),
      replace: (link) => void this.#replace(link),
      unhealthy: (link, fault) => this.#unhealthy(link, fault),
      retire: (link) => retire(link),
    })
    this.#dialer = new Dialer({
      guard: parts.guard,
      environment,
      transport,
      book,
      hiding,
      pool: this.pool,
      circuits: parts.circuits,
      ownAddresses: parts.ownAddresses,
      closing,
      tell,
      adoption: (startedMs) => this.adoption(startedMs),
    })
    this.#dials = new SharedDials(this.#dialer, links, clock)
  }

  circuit(agent: AgentId): CircuitState {
    return this.#dialer.circuit(agent)
  }

  traffic(): Traffic {
    return this.links
      .all()
      .reduce((sum, link) => addTraffic(sum, link.session.stats), this.#pastTraffic)
  }

  /** Returns the open session without a promise, for a connected peer that is named by its id. */
  openLink(to: PeerTarget): Link | undefined {
    const link = this.links.get(to as AgentId)
    if (link === undefined || link.after !== undefined) return undefined
    if (this.#waiting.size > 0 && this.#waiting.has(to as AgentId)) return undefined
    this.pool.reused += 1
    return link
  }

  /** Uses a session as soon as there is one, in the order of the calls. */
  async through<Value>(
    agent: AgentId,
    options: LinkOptions,
    use: (link: Link) => Value,
  ): Promise<Value> {
    this.#waiting.set(agent, (this.#waiting.get(agent) ?? 0) + 1)
    try {
      return use(await this.link(agent, options))
    } finally {
      const left = (this.#waiting.get(agent) ?? 1) - 1
      if (left > 0) this.#waiting.set(agent, left)
      else this.#waiting.delete(agent)
    }
  }

  /**
   * Returns a session with the agent. An open circuit stops messages but not explicit calls of
   * `connect`.
   */
  async link(agent: AgentId, options: LinkOptions, isAsked = false): Promise<Link> {
    this.#parts.closing.throwIfAborted()
    for (;;) {
      const open = this.links.get(agent)
      const opening = open || this.hasAddress(agent) ? undefined : this.openings.get(agent)
      if (opening !== undefined) {
        const { clock } = this.#parts.environment
        await withDeadline(opening, { clock, signal: options.signal, what: 'the session' })
        continue
      }
      const link = open ?? (await this.#dials.dial(agent, options, isAsked))
      if (link.after === undefined) return link
      await link.after
      options.signal?.throwIfAborted()
      if (link.session.isOpen) return link
    }
  }

  /**
   * Opens a session over one of the addresses, which then replaces all others with the peer. If that
   * fails, the old session stays in use.
   */
  async move(agent: AgentId, addresses: readonly string[]): Promise<Link> {
    this.#parts.closing.throwIfAborted()
    const next = await this.#dialer.succeed(agent, addresses)
    const all = this.links.all(agent)
    // The one in use is the oldest, and goes last, so that new messages wait for it.
    for (const old of all.slice(0, Math.max(0, all.indexOf(next))).reverse())
      if (old.session.isOpen && !old.isRetiring) this.#handOver(old)
    return next
  }

  /** Throws `FABRIC_PEER_UNKNOWN`. */
  keep(agent: AgentId, options?: KeepOptions): Disposable {
    this.#parts.closing.throwIfAborted()
    this.requireReachable(agent)
    return this.keeper.keep(agent, options)
  }

  get tokenSources(): Map<AgentId, TokenSource> {
    return this.#dialer.tokenSources
  }

  /** Throws `FABRIC_PEER_UNKNOWN` for a peer without a session and without an address. */
  requireReachable(agent: AgentId): void {
    if (this.links.any(agent) === undefined && !this.mayFind(agent) && !this.openings.has(agent)) {
      const message = `no address of ${agent} is known; give one that ends in /p2p/${agent}`
      throw new FabricError('FABRIC_PEER_UNKNOWN', message, { kind: 'usage' })
    }
  }

  hasAddress(agent: AgentId): boolean {
    return (this.book.get(agent)?.addresses.length ?? 0) > 0
  }

  /** Whether this agent has an address. */
  get isCallable(): boolean {
    return this.#parts.ownAddresses().length > 0
  }

  /** Whether an address is known, or can be looked for. */
  mayFind(agent: AgentId): boolean {
    return this.book.locate !== undefined || this.hasAddress(agent)
  }

  /** Handlers that register the session as a link before its first message is dispatched. */
  adoption(startedMs: number): { promise: Promise<Link>; adopt: SessionHandlers } {
    const { environment, guard } = this.#parts
    const { promise, resolve } = Promise.withResolvers<Link>()
    const opened = (session: Session) => {
      // Otherwise the session would keep all that this function refers to.
      Object.assign(adopt, { opened: ignore })
      const { agent } = session.peer
      if (!session.isInitiator && this.links.count(agent) >= limits.sessionsOfPeerMax) {
        void session.close('SESSION_GOING_AWAY', 'too many sessions')
        return
      }
      const openedMs = environment.clock.monotonicMs()
      const handshakeMs = openedMs - startedMs
      const link = new Link(session, guard, { handshakeMs, openedMs })
      // If either side is replacing an older session, that one hands over before anything is sent
      // in this one.
      this.links.add(link)
      this.pool.opened()
      // A direct session replaces all detours. The one in use is the oldest, and goes last, so that
      // new messages wait for it.
      const all = this.links.all(agent)
      const isShorter = all.some((other) => isShortCut(session, other.session))
      for (const other of isShorter ? all.toReversed() : all) {
        const isReplaced = other.isReplaced || isShortCut(session, other.session)
        if (isReplaced && !other.isRetiring) this.#handOver(other)
      }
      endAbandoned(link, this.links.all(agent), environment.clock)
      this.#dialer.arrived(agent, link)
      this.book.learnRecord(session.peer)
      const attempt = this.keeper.attempt(agent)
      const { isResumed } = session
      this.events.tell({ kind: 'connected', peer: infoOf(link), handshakeMs, isResumed, attempt })
      resolve(link)
      this.#parts.changed(agent)
    }
    const adopt = { __proto__: this.#handlers, opened } as unknown as SessionHandlers
    return { promise, adopt }
  }

  /**
   * Called when the peer says that it sends nothing new in this session because it has a better
   * one.
   */
  leftByPeer(link: Link): void {
    link.isLeftByPeer = true
    if (link.isRetiring) retire(link)
    else this.#handOver(link)
  }

  close(): void {
    this.keeper.close()
    this.pool.close()
  }

  /** Whether the messages of a session that has ended still count. */
  isStillWelcome(link: Link): boolean {
    const { guard, isStillAdmitted } = this.#parts
    const { session } = link
    if (link.decidedRevision === guard.revision) return link.hasEndedWell
    link.decidedRevision = guard.revision
    // Only open sessions are reviewed, and the gate keeps the roles with which its session began.
    link.hasEndedWell &&=
      isStillAdmitted?.(session) ?? guard.mayStay(session.peer.agent, session.remoteAddress)
    return link.hasEndedWell
  }

  #ended(session: Session, error: SessionError): void {
    const link = this.links.remove(session)
    if (link === undefined) return
    link.hasEndedWell = /^SESSION_(?:CLOSED|GOING_AWAY|LOST|PEER_DEAD)$/.test(error.code)
    link.release()
    this.#pastTraffic = addTraffic(this.#pastTraffic, session.stats)
    const { agent } = session.peer
    this.#parts.sessionEnded(link)
    // Only an exception on this side has a cause. A peer can send the code, too.
    if (error.code === 'SESSION_INTERNAL' && error.cause !== undefined)
      this.#parts.log.record(containedFault('session', error.cause, agent))
    else if (
      error.kind === 'protocol' &&
      error.code !== 'SESSION_LOST' &&
      !decisions.has(error.code)
    ) {
      const detail = `${error.code}: ${error.message}`
      this.#parts.log.record({ kind: 'session-broken', severity: 'alert', agent, detail })
    }
    const { stats } = session
    const nowMs = this.#parts.environment.clock.monotonicMs()
    const [durationMs, silentMs] = [nowMs - link.openedMs, nowMs - session.receivedMs]
    const { code, message: reason } = error
    this.events.tell({
      kind: 'disconnected',
      agent,
      durationMs,
      silentMs,
      stats,
      code,
      reason,
      ...(error.reason && { errorReason: error.reason }),
    })
    this.pool.ended()
    if (this.links.get(agent) === undefined) this.keeper.ended(agent, error.code, error.message)
    this.#parts.changed(agent)
  }

  /** Resolves to the error if no other session could be opened. */
  async #replace(link: Link): Promise<unknown> {
    try {
      if (!this.#handOver(link)) await this.#dialer.succeed(link.session.peer.agent)
      return undefined
    } catch (error) {
      // The session stays in use; the next check tries again.
      if (!link.isUnhealthy) link.isReplaced = link.isLeftByPeer
      return error
    }
  }

  readonly #closed = (error: SessionError, session: Session): void => this.#ended(session, error)

  readonly #silent = (session: Session, sinceMs: number): void => {
    const { agent } = session.peer
    const link = this.links.of(session)
    if (link === undefined || !this.hasAddress(agent)) return
    const { clock } = this.#parts.environment
    void replaceIfDead(link, sinceMs, { clock, dial: () => this.#dialer.succeed(agent) })
  }

  #unhealthy(link: Link, fault: HealthFault): void {
    const { clock } = this.#parts.environment
    const { agent } = link.session.peer
    const roundTripMs = link.health?.roundTripMs
    const canDial = this.hasAddress(agent)
    // If the peer cannot be called, a bad session is better than none.
    link.isUnhealthy = canDial
    this.events.tell({ kind: 'unhealthy', agent, fault, roundTripMs })
    if (!canDial) return
    endUnhealthy(link, fault, clock, () => this.#replace(link))
  }

  /**
   * From here on, new messages wait until the peer has received everything of `old`, and then take
   * another session. Returns false if there is no other session yet.
   */
  #handOver(old: Link): boolean {
    const { agent } = old.session.peer
    old.isReplaced = true
    old.isRetiring = true
    const next = this.links.get(agent)
    if (next === undefined || next.isRetiring) {
      old.isRetiring = false
      return false
    }
    const timeoutMs = old.isUnhealthy ? limits.handoverUnhealthyMs : limits.handoverMs
    const done = leave(old, this.#parts.environment.clock, timeoutMs)
    const { after = Promise.resolve() } = next
    const ready = after.then(() => done)
    next.after = ready
    void ready.then(() => {
      if (next.after === ready) next.after = undefined
      this.#parts.changed(agent)
    })
    return true
  }
}
