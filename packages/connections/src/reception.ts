// Accepts incoming connections, and refuses them if there is no room.

import { equalConstantTime } from '@myelin/crypto'
import type { Guard, SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import {
  type Admission,
  acceptSession,
  type Candidate,
  refuseStream,
  type SessionEnvironment,
  type SessionError,
  type SessionHandlers,
} from '@myelin/session'
import type { ByteStream, Listener, StreamTransport } from '@myelin/transport'
import { needsRoaming } from './fixed-connections.ts'
import { type HandshakeCounts, HandshakeLimiter } from './handshake-limiter.ts'
import * as limits from './limits.ts'
import type { Links } from './links.ts'

export interface ReceptionParts {
  readonly environment: SessionEnvironment
  readonly guard: Pick<Guard, 'admitsAddress'>
  /** `isFull` means that there is no room for another session of any peer. */
  admit(candidate: Candidate, isFull: boolean): Admission | Promise<Admission>
  readonly log: SecurityLog
  readonly transport: Pick<StreamTransport, 'listen'>
  readonly links: Links
  readonly openings: Map<AgentId, Promise<void>>
  readonly closing: AbortSignal
  readonly sessionsMax: number
  readonly handshakesPendingMax: number
  adoption(startedMs: number): { readonly adopt: SessionHandlers }
}

/** Sessions that are none of the agent's connections, so that no mail, topic or feature can use them. */
export interface SideSessions {
  /** What a caller shows instead of a join token, to ask for one. It is no secret. */
  readonly token: Uint8Array
  readonly authorize: SessionEnvironment['authorize']
  readonly handlers: SessionHandlers
}

export class Reception {
  readonly sides = new Set<SideSessions>()
  readonly #parts: ReceptionParts
  readonly #limiter: HandshakeLimiter
  readonly #listeners: Listener[] = []
  /** The environment of the parts, with a limit on incoming messages. */
  readonly #accepting: SessionEnvironment

  readonly #stops = new Map<Listener, Promise<void>>()

  constructor(parts: ReceptionParts) {
    this.#parts = parts
    const { environment, handshakesPendingMax } = parts
    this.#limiter = new HandshakeLimiter({
      clock: environment.clock,
      silentMax: limits.connectionsSilentMax,
      pendingMax: handshakesPendingMax,
    })
    this.#accepting = { ...environment, authorize: (candidate) => this.#authorize(candidate) }
  }

  get addresses(): readonly string[] {
    return this.#listeners.flatMap((listener) => listener.addresses)
  }

  /** Connections that are not sessions yet. */
  get counts(): HandshakeCounts {
    return this.#limiter.counts
  }

  async listen(address: string): Promise<void> {
    const { transport } = this.#parts
    this.#listeners.push(await transport.listen(address, (stream) => void this.#accept(stream)))
  }

  /** Ends unfinished connections and stops listening. */
  async close(reason: unknown): Promise<void> {
    this.#limiter.close(reason)
    await this.stopListening()
  }

  stopListening(): Promise<unknown> {
    for (const one of this.#listeners) if (!this.#stops.has(one)) this.#stops.set(one, one.close())
    return Promise.all(this.#stops.values())
  }

  async #accept(stream: ByteStream): Promise<void> {
    const { environment, guard, log, closing, adoption } = this.#parts
    // The transports over TCP have checked the address already. This check is for other transports,
    // and for lists that have changed since.
    if (!guard.admitsAddress(stream.remoteAddress)) {
      stream.destroy()
      return
    }
    if (this.#isFull || closing.aborted) {
      const detail = `busy: ${stream.remoteAddress}`
      log.record({ kind: 'session-refused', severity: 'warning', detail })
      refuseStream(stream, 'SESSION_BUSY', environment)
      return
    }
    const caller = this.#limiter.enter(stream)
    let endOpening: (() => void) | undefined
    try {
      const { adopt } = adoption(environment.clock.monotonicMs())
      await acceptSession(stream, this.#environmentFor(adopt), {
        handlers: adopt,
        signal: caller.signal,
        greeted: caller.greet,
        admitted: (peer) => {
          caller.admit()
          endOpening = this.#beginOpening(peer)
        },
        // Behind a web server, callers from other machines arrive over loopback.
        isRoaming: needsRoaming(stream) || stream.transport === 'websocket',
      })
    } catch (error) {
      const { code: reason, message } = error as SessionError
      // The operator has to learn which agent needs the upgrade.
      const hint = reason === 'SESSION_VERSION' ? `: ${message}` : ''
      const detail = `${reason} ${stream.remoteAddress}${hint}`
      log.record({ kind: 'handshake-refused', severity: 'warning', reason, detail })
    } finally {
      caller.leave()
      endOpening?.()
    }
  }

  /** Only the handshake tells whether a caller wants a side session, so the handlers are replaced then. */
  #environmentFor(handlers: SessionHandlers): SessionEnvironment {
    if (this.sides.size === 0) return this.#accepting
    const authorize = (candidate: Candidate) => {
      const { token } = candidate
      const side = token && [...this.sides].find((one) => equalConstantTime(one.token, token))
      if (side === undefined) return this.#authorize(candidate)
      for (const name of Object.keys(handlers)) Reflect.deleteProperty(handlers, name)
      Object.setPrototypeOf(handlers, side.handlers)
      return side.authorize(candidate)
    }
    return { ...this.#accepting, authorize }
  }

  #beginOpening(peer: AgentId): () => void {
    const { openings } = this.#parts
    const { promise, resolve } = Promise.withResolvers<void>()
    openings.set(peer, promise)
    return () => {
      if (openings.get(peer) === promise) openings.delete(peer)
      resolve()
    }
  }

  get #isFull(): boolean {
    const { links, sessionsMax } = this.#parts
    return links.size + this.#limiter.counts.admitted >= sessionsMax
  }

  #authorize(candidate: Candidate): Admission | Promise<Admission> {
    const { links, admit } = this.#parts
    const isTooMany = links.count(candidate.peer.agent) >= limits.sessionsOfPeerMax
    return admit(candidate, this.#isFull || isTooMany)
  }
}
