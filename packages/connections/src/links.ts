// The sessions of an agent, by peer. There may be several with one peer: messages take the oldest
// usable one. A session that is unhealthy or being replaced gets no new messages.

import type { Gate, Guard } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { Session } from '@myelin/session'
import type { Health } from './health.ts'

export class Link {
  readonly session: Session
  readonly handshakeMs: number
  readonly openedMs: number
  /** Made at the first check that finds the session awake. */
  health: Health | undefined
  /** When the session was last seen to be active. */
  activeMs: number
  /** The session's activity counter at that time. */
  activity = -1
  /** Either side is opening a session that will replace this one. */
  isReplaced = false
  /** The session that replaces this one gets the messages. */
  isRetiring = false
  /** The peer has said that it sends nothing new here. */
  isLeftByPeer = false
  /** This agent sends nothing new here, and the peer has received everything. */
  isLeft = false
  isUnhealthy = false
  /** The session has ended in order or was lost, and not for what its peer did or is. */
  hasEndedWell = false
  /** The revision of the guard at which the peer was last judged after the end. */
  decidedRevision = -1
  /** The peer has not read for so long that publications and broadcasts skip it. */
  isStuck = false
  /** The bytes that had arrived when its path was last found silent. */
  silentAtBytes = -1
  /** Channels and groups of datagrams, which would end with the session. */
  datagramUses = 0
  /** Settles when the replaced session has delivered everything to the peer. */
  after: Promise<void> | undefined
  readonly #guard: Pick<Guard, 'gate'>
  #gate: Gate | undefined
  #postedType: string | undefined
  /** Made with the second type, because a set takes 150 bytes. */
  #earlierTypes: Set<string> | undefined
  #drain: PromiseWithResolvers<void> | undefined

  constructor(
    session: Session,
    guard: Pick<Guard, 'gate'>,
    times: { handshakeMs: number; openedMs: number },
  ) {
    this.session = session
    this.#guard = guard
    this.handshakeMs = times.handshakeMs
    this.openedMs = times.openedMs
    this.activeMs = times.openedMs
  }

  /** Made on demand. The guard keeps what the peer has used of its limits. */
  get gate(): Gate {
    const { session } = this
    this.#gate ??= this.#guard.gate(session.peer.agent, session, session.remoteAddress)
    return this.#gate
  }

  /** Frees the gate with the decisions that it has cached, while the session hibernates. */
  dropGate(): void {
    this.#gate = undefined
  }

  /** Resolves when the session has room again, or has ended. */
  drained(): Promise<void> {
    this.#drain ??= Promise.withResolvers<void>()
    return this.#drain.promise
  }

  notePosted(type: string): void {
    if (type === this.#postedType) return
    if (this.#postedType !== undefined) {
      this.#earlierTypes ??= new Set()
      this.#earlierTypes.add(this.#postedType)
    }
    this.#postedType = type
  }

  /** The types of the messages that were sent in it and wait for no answer. */
  get postedTypes(): string[] {
    return this.#postedType === undefined ? [] : [...(this.#earlierTypes ?? []), this.#postedType]
  }

  release(): void {
    this.#drain?.resolve()
    this.#drain = undefined
  }

  /** The bytes that have arrived at either side. */
  get transferredBytes(): number {
    return this.session.deliveredBytes + this.session.stats.bytesReceived
  }

  /** Whether nothing is in progress in either direction. */
  get isQuiet(): boolean {
    const { streamsOpen, requestsPending, queuedBytes, heldBytes } = this.session.stats
    const isUsed = streamsOpen > 0 || requestsPending > 0 || this.datagramUses > 0
    return !isUsed && queuedBytes === 0 && heldBytes === 0
  }

  /** Updates `activeMs` if the session has been active since the last call. */
  observe(nowMs: number): void {
    const { messagesSent, messagesReceived, streamsOpen } = this.session.stats
    const activity = messagesSent + messagesReceived
    if (activity !== this.activity || streamsOpen > 0 || !this.isQuiet) this.activeMs = nowMs
    this.activity = activity
  }
}

export class Links {
  /** Most peers have one session, which needs no list. */
  readonly #byAgent = new Map<AgentId, Link | Link[]>()
  readonly #bySession = new Map<Session, Link>()

  get size(): number {
    return this.#bySession.size
  }

  get agents(): AgentId[] {
    return [...this.#byAgent.keys()]
  }

  add(link: Link): void {
    const { agent } = link.session.peer
    this.#bySession.set(link.session, link)
    this.#byAgent.set(agent, this.#byAgent.has(agent) ? [...this.all(agent), link] : link)
  }

  of(session: Session): Link | undefined {
    return this.#bySession.get(session)
  }

  /** Returns the session that new messages take. */
  get(agent: AgentId): Link | undefined {
    const links = this.#byAgent.get(agent)
    if (!Array.isArray(links))
      return links?.session.isOpen && !links.isUnhealthy ? links : undefined
    let retiring: Link | undefined
    for (const link of links) {
      if (!link.session.isOpen || link.isUnhealthy) continue
      if (!link.isRetiring) return link
      retiring = link
    }
    // The replacement is gone, so the old session is used again.
    return retiring
  }

  /** Returns any open session, for messages that have to reach the peer in some way. */
  any(agent: AgentId): Link | undefined {
    return this.get(agent) ?? this.all(agent).find((link) => link.session.isOpen)
  }

  /** The number of sessions with one peer. */
  count(agent: AgentId): number {
    return this.all(agent).length
  }

  all(agent?: AgentId): Link[] {
    return agent === undefined
      ? [...this.#bySession.values()]
      : [this.#byAgent.get(agent) ?? []].flat()
  }

  /** Open sessions that this agent dialled, without those whose replacements are counted. */
  get dialled(): Link[] {
    return this.all().filter((link) => link.session.isInitiator && !link.isRetiring)
  }

  remove(session: Session): Link | undefined {
    const link = this.#bySession.get(session)
    if (link === undefined) return undefined
    this.#bySession.delete(session)
    const { agent } = session.peer
    const rest = this.all(agent).filter((other) => other !== link)
    if (rest.length === 0) this.#byAgent.delete(agent)
    else this.#byAgent.set(agent, rest)
    return link
  }
}
