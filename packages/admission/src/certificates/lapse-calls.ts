// Requests of one type that outlast a lapse of certificates, for the agents that sign certificates
// together. They travel in side sessions: a peer in one is not connected for any other purpose, and
// whatever else it sends ends the session. Trust, roles, blocks and pins count as they always do.

import { choreClock, MyelinError, type Timer, utf8Encode } from '@myelin/base'
import { timeoutSignal } from '@myelin/base/system'
import type { Fabric } from '@myelin/fabric'
import { ask, type CallOptions, firstAnswer, type SideSessions } from '@myelin/fabric/lone-session'
import type { Gate, Guard } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import {
  dialSession,
  type IncomingMessage,
  type Session,
  type SessionEnvironment,
} from '@myelin/session'

/** A side session ends after this time without a request. No request may take longer. */
const idleMs = 15 * 60_000
/** Both sides may dial at the same moment. */
const sessionsOfPeerMax = 2

export interface LapseParts {
  readonly type: string
  /** Whether this peer may have a side session at all. */
  isParty(peer: AgentId): boolean
  readonly fabric: Fabric
  readonly environment: SessionEnvironment
  readonly guard: Guard
  /** Decides as for any session, except that it excuses a lapse. `review` returns an objection. */
  readonly judge: { admit: SessionEnvironment['authorize']; review(session: Session): unknown }
}

interface SideLink {
  readonly session: Session
  readonly gate: Gate
  idle?: Timer
}

export class LapseCalls implements Disposable {
  readonly #parts: LapseParts
  readonly #side: SideSessions
  readonly #links = new Map<Session, SideLink>()
  readonly #connecting = new Map<AgentId, Promise<void>>()

  constructor(parts: LapseParts) {
    const { type, isParty, judge, fabric } = parts
    this.#parts = parts
    this.#side = {
      token: utf8Encode(`side session ${type}`),
      authorize: (candidate) =>
        isParty(candidate.peer.agent)
          ? judge.admit({ ...candidate, token: undefined })
          : { isAdmitted: false, code: 'SESSION_NOT_TRUSTED' },
      handlers: {
        opened: (session) => this.#opened(session),
        message: (message, session) => this.#receive(message, session),
        stream: (_stream, session) => this.#end(session),
        closed: (_error, session) => this.#forget(session),
      },
    }
    fabric.sides.accepted.add(this.#side)
  }

  /** Uses an ordinary session, unless either side refuses that for a certificate. */
  async request(to: AgentId, payload: Uint8Array, timeoutMs: number): Promise<unknown> {
    const { fabric, type } = this.#parts
    if (!fabric.isConnected(to) && this.#linkTo(to) === undefined)
      await this.#connect(to, timeoutMs)
    // The calls are short, and must not wait behind a transfer.
    const options = { timeoutMs, signal: timeoutSignal(timeoutMs), priority: 'high' } as const
    const link = fabric.isConnected(to) ? undefined : this.#linkTo(to)
    if (link === undefined) return (await fabric.request(to, type, payload, options)).payload
    return (await ask(link, type, payload, options, fabric.types)).payload
  }

  [Symbol.dispose](): void {
    this.#parts.fabric.sides.accepted.delete(this.#side)
    for (const session of this.#links.keys()) this.#end(session)
  }

  /** Each handshake has the whole time, so that two of them fit on a slow link. */
  async #connect(to: AgentId, timeoutMs: number): Promise<void> {
    try {
      await this.#parts.fabric.connect(to, { signal: timeoutSignal(timeoutMs) })
    } catch (error) {
      const isForCertificate = error instanceof MyelinError && /^SESSION_CERT/.test(error.code)
      if (!isForCertificate || !this.#parts.isParty(to)) throw error
      if (this.#linkTo(to) !== undefined) return
      const dialing =
        this.#connecting.get(to) ??
        this.#dial(to, timeoutSignal(timeoutMs), error).finally(() => this.#connecting.delete(to))
      this.#connecting.set(to, dialing)
      await dialing
    }
  }

  /** Throws the refusal of the ordinary session if no address gives a side session either. */
  async #dial(expected: AgentId, signal: AbortSignal, refusal: Error): Promise<void> {
    const { fabric, environment } = this.#parts
    const { token, authorize, handlers } = this.#side
    const left = new Set(fabric.known(expected)?.addresses)
    const calling: CallOptions = {
      clock: environment.clock,
      signal,
      dial: (address, use) => fabric.sides.transport.dial(address, use),
      failed: (address) => void left.delete(address),
    }
    for (;;) {
      const answer = await firstAnswer([...left], calling)
      if (answer === undefined) throw refusal
      try {
        const options = { handlers, expected, token, signal }
        await dialSession(answer.stream, { ...environment, authorize }, options)
        return
      } catch {
        left.delete(answer.address)
      }
    }
  }

  #opened(session: Session): void {
    const { agent } = session.peer
    const gate = this.#parts.guard.gate(agent, session, session.remoteAddress)
    this.#links.set(session, { session, gate })
    for (const old of this.#sessionsOf(agent).slice(0, -sessionsOfPeerMax)) this.#end(old)
    this.#use(session)
  }

  #receive(message: IncomingMessage, session: Session): void {
    const { fabric, type } = this.#parts
    const link = message.type === type && message.kind === 'request' && this.#use(session)
    if (link) fabric.receive(message, session.peer.agent, link.gate)
    else {
      message.release()
      this.#end(session)
    }
  }

  #linkTo(peer: AgentId): SideLink | undefined {
    const newest = this.#sessionsOf(peer).at(-1)
    return newest && this.#use(newest)
  }

  /** The agent reviews only its ordinary sessions, so the peer is judged again for each request. */
  #use(session: Session): SideLink | undefined {
    const { isParty, judge, environment, fabric } = this.#parts
    const link = fabric.sides.accepted.has(this.#side) ? this.#links.get(session) : undefined
    const isWelcome = isParty(session.peer.agent) && judge.review(session) === undefined
    if (link?.gate.revision === undefined || !isWelcome) return void this.#end(session)
    link.idle?.cancel()
    link.idle = choreClock(environment.clock).setTimer(idleMs, () => this.#end(session))
    return link
  }

  #sessionsOf(peer: AgentId): Session[] {
    return [...this.#links.keys()].filter((session) => session.peer.agent === peer)
  }

  #end(session: Session): void {
    this.#forget(session)
    session.expel('SESSION_GOING_AWAY', 'the side session is over')
  }

  #forget(session: Session): void {
    this.#links.get(session)?.idle?.cancel()
    this.#links.delete(session)
  }
}
