// TLS sessions for resumption, a few for each address. If there are too many, the address that was
// used the longest ago is forgotten. A ticket is used once, so that connections cannot be linked by
// it (RFC 8446 §C.4). A resumed handshake shows no certificate, so each ticket contains the pin of
// the key from the full handshake.

import { RecentMap } from '@myelin/base'
import { integerOption } from '../errors.ts'
import { ticketsDefault, ticketsMax as ticketsMaxMax, ticketsPerAddressMax } from '../limits.ts'

export interface Ticket {
  readonly session: Buffer
  /** The pin of the peer's key from the full handshake. */
  readonly pin: string | undefined
}

export class TicketCache {
  readonly #max: number
  readonly #tickets: RecentMap<string, Ticket[]>

  constructor(ticketsMax = ticketsDefault) {
    this.#max = integerOption('ticketsMax', ticketsMax, 0, ticketsMaxMax)
    this.#tickets = new RecentMap(this.#max)
  }

  /** The number of addresses with a ticket. */
  get size(): number {
    return this.#tickets.size
  }

  /** Takes out the newest ticket of an address. */
  take(address: string): Ticket | undefined {
    const tickets = this.#tickets.peek(address)
    const ticket = tickets?.pop()
    if (tickets?.length === 0) this.#tickets.delete(address)
    return ticket
  }

  put(address: string, ticket: Ticket): void {
    if (this.#max === 0) return
    const tickets = this.#tickets.take(address, () => [])
    tickets.push(ticket)
    if (tickets.length > ticketsPerAddressMax) tickets.shift()
  }
}

/** Adds the tickets of one connection to the cache, but only after the peer was accepted. */
export class TicketKeeper {
  readonly #cache: TicketCache
  readonly #address: string
  #admitted: { readonly pin: string | undefined } | undefined
  #early: Buffer | undefined

  constructor(cache: TicketCache, address: string) {
    this.#cache = cache
    this.#address = address
  }

  /** TLS 1.2 sends the ticket before the handshake ends. TLS 1.3 sends several afterwards. */
  keep(session: Buffer): void {
    if (this.#admitted === undefined) this.#early = session
    else this.#cache.put(this.#address, { session, pin: this.#admitted.pin })
  }

  admit(pin: string | undefined): void {
    this.#admitted = { pin }
    if (this.#early !== undefined) this.keep(this.#early)
    this.#early = undefined
  }
}
