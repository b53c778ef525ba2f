// Tickets that confirmed sessions have left for the next one. They are kept in memory only, at most
// one for each agent and direction. Each is valid for one handshake, and for a limited time after
// the original full handshake. A ticket proves an agent's identity. Whether that agent is admitted
// is decided each time.

import { type Clock, equalBytes, latin1Decode, latin1Encode } from '@myelin/base'
import { concealFields, keepSecret, noisePskBytes, wipe } from '@myelin/crypto'
import type { AgentId, PeerRecord } from '@myelin/identity'
import { SessionError } from '../errors.ts'
import { resumptionLifetimeMs, resumptionLifetimeMsMax, ticketsMax } from '../limits.ts'
import { KeySlots } from '../records/key-slots.ts'
import type { Credentials } from './credentials.ts'
import type { Resumption } from './resumption-secret.ts'

/** Settings of `Resumptions`. */
export interface ResumptionsOptions {
  readonly clock: Clock
  /** Tickets for each direction. */
  readonly ticketsMax?: number
  /** How long after the full handshake a ticket is valid, in ms. */
  readonly lifetimeMs?: number
}

/**
 * A session that can be resumed: its peer, its secret, and the monotonic time at which it expires.
 */
export interface Ticket extends Resumption {
  readonly peer: PeerRecord
  /**
   * The certificates from the full handshake. Whether they are still valid is checked each time.
   */
  readonly credentials?: Credentials | undefined
  /** The fingerprint of the ML-DSA key that the peer has proved, if any. */
  readonly postQuantumKey?: string | undefined
  readonly expiresMs: number
}

/** A ticket while it waits. It has no array of its own, which would take more memory than its bytes. */
interface Kept extends Omit<Ticket, 'id' | 'secret' | 'takesEarlyData'> {
  /** One byte per character. */
  readonly id: string
  /** Where its secret is in `ticketSlots`. */
  readonly slot: number
  readonly takesEarlyData: boolean
}

export const ticketSlots: KeySlots = /* @__PURE__ */ new KeySlots(noisePskBytes)

/** Wipes the tickets of a keeper that was never cleared. */
const abandoned = /* @__PURE__ */ new FinalizationRegistry((all: readonly Map<AgentId, Kept>[]) => {
  for (const tickets of all) for (const { slot } of tickets.values()) ticketSlots.give(slot)
})

/** Keeps the tickets of an agent. */
export class Resumptions {
  readonly #clock: Clock
  readonly #ticketsMax: number
  readonly #lifetimeMs: number
  /**
   * Tickets of sessions that this agent opened and of those that peers opened. A secret serves in
   * one direction only.
   */
  readonly #dialled = new Map<AgentId, Kept>()
  readonly #accepted = new Map<AgentId, Kept>()
  readonly #acceptedById = new Map<string, Kept>()

  constructor(options: ResumptionsOptions) {
    this.#clock = options.clock
    this.#ticketsMax = options.ticketsMax ?? ticketsMax
    this.#lifetimeMs = options.lifetimeMs ?? resumptionLifetimeMs
    const isLifetime = this.#lifetimeMs > 0 && this.#lifetimeMs <= resumptionLifetimeMsMax
    if (!isLifetime || !Number.isSafeInteger(this.#ticketsMax) || this.#ticketsMax < 1) {
      const message = `cannot keep ${this.#ticketsMax} tickets for ${this.#lifetimeMs} ms; set ticketsMax to at least 1 and lifetimeMs to at most an hour`
      throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
    }
    abandoned.register(this, [this.#dialled, this.#accepted])
  }

  /** The number of tickets for both directions. */
  get size(): number {
    return this.#dialled.size + this.#accepted.size
  }

  /**
   * Takes ownership of the secret. The ticket replaces the previous one of the same agent and
   * direction.
   */
  keep(
    { peer, credentials, postQuantumKey }: Pick<Ticket, 'peer' | 'credentials' | 'postQuantumKey'>,
    resumption: Resumption,
    isInitiator: boolean,
  ): void {
    const nowMs = this.#clock.monotonicMs()
    const expiresMs = resumption.expiresMs ?? nowMs + this.#lifetimeMs
    const { secret, isHybrid, takesEarlyData = false, shown } = resumption
    const id = latin1Decode(resumption.id)
    const slot = ticketSlots.take()
    ticketSlots.at(slot).set(secret)
    wipe(secret)
    const ticket: Kept = {
      id,
      slot,
      isHybrid,
      takesEarlyData,
      shown,
      peer,
      credentials,
      postQuantumKey,
      expiresMs,
    }
    const tickets = isInitiator ? this.#dialled : this.#accepted
    this.#drop(tickets, tickets.get(peer.agent))
    for (const kept of tickets.values()) {
      const isFull = tickets.size >= this.#ticketsMax
      if (!isFull && kept.expiresMs > nowMs) break
      this.#drop(tickets, kept)
    }
    tickets.set(peer.agent, ticket)
    if (!isInitiator) this.#acceptedById.set(id, ticket)
  }

  /**
   * Takes out the ticket for calling an agent; the caller wipes its secret. Returns undefined if
   * there is none, or if this agent's record or certificate has changed: the peer then gets the new
   * one in a full handshake.
   */
  take(agent: AgentId, shown: Uint8Array): Ticket | undefined {
    const ticket = this.#dialled.get(agent)
    if (ticket === undefined) return undefined
    const isGood = this.#isGood(ticket, shown)
    const taken = isGood ? ticketOf(ticket, keepSecret(ticketSlots.at(ticket.slot))) : undefined
    this.#drop(this.#dialled, ticket)
    return taken
  }

  /**
   * Finds the ticket that a caller names. It stays until it is used, because anyone can name one. Its
   * secret is valid until the next call of this object.
   */
  find(id: Uint8Array, shown: Uint8Array): Ticket | undefined {
    const ticket = this.#acceptedById.get(latin1Decode(id))
    if (ticket !== undefined && this.#isGood(ticket, shown))
      return ticketOf(ticket, ticketSlots.at(ticket.slot))
    this.#drop(this.#accepted, ticket)
    return undefined
  }

  /** Forgets a used ticket and wipes its secret. */
  spend(ticket: Ticket): void {
    this.#drop(this.#accepted, this.#acceptedById.get(latin1Decode(ticket.id)))
  }

  /** Forgets the tickets of an agent. Call this when it is not trusted any more. */
  forget(agent: AgentId): void {
    for (const tickets of [this.#dialled, this.#accepted]) this.#drop(tickets, tickets.get(agent))
  }

  /** Forgets all tickets. */
  clear(): void {
    for (const tickets of [this.#dialled, this.#accepted])
      for (const ticket of tickets.values()) this.#drop(tickets, ticket)
  }

  #isGood(ticket: Kept, shown: Uint8Array): boolean {
    return ticket.expiresMs > this.#clock.monotonicMs() && equalBytes(ticket.shown, shown)
  }

  #drop(tickets: Map<AgentId, Kept>, ticket: Kept | undefined): void {
    if (ticket === undefined || tickets.get(ticket.peer.agent) !== ticket) return
    tickets.delete(ticket.peer.agent)
    if (tickets === this.#accepted) this.#acceptedById.delete(ticket.id)
    ticketSlots.give(ticket.slot)
  }
}

function ticketOf({ slot: _, ...kept }: Kept, secret: Uint8Array): Ticket {
  return concealFields({ ...kept, secret, id: latin1Encode(kept.id) }, 'secret')
}
