// Messages on their way to a broker. They leave in order, and are sent again until it confirms or refuses them.

import { strikesMax, unconfirmedBytesMax, unconfirmedMax } from './limits.ts'

export interface Outlet {
  readonly isOpen: boolean
  /** How many unconfirmed messages the broker accepts. */
  readonly window: number
}

interface Outgoing<Connection> {
  /** Resolves when the broker has confirmed the message. */
  readonly send: (connection: Connection) => Promise<unknown>
  readonly settle: (error?: unknown) => void
  /** Whether it was unconfirmed when a connection ended, and how often it was the only one. */
  isSuspect: boolean
  strikes: number
}

export class BrokerOutbox<Connection extends Outlet> {
  #waiting = new Set<Outgoing<Connection>>()
  readonly #sent = new Set<Outgoing<Connection>>()
  #bytes = 0
  #connection: Connection | undefined
  #closed: Error | undefined

  get size(): number {
    return this.#waiting.size + this.#sent.size
  }

  /** `signal` takes back a message that has not left. */
  async send(
    bytes: number,
    send: Outgoing<Connection>['send'],
    signal?: AbortSignal,
  ): Promise<void> {
    if (this.#closed !== undefined) throw this.#closed
    if (this.size >= unconfirmedMax || this.#bytes + bytes > unconfirmedBytesMax)
      throw new Error('too many messages wait for it')
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const settle = (error?: unknown) => {
      if (!this.#waiting.delete(message) && !this.#sent.delete(message)) return
      this.#bytes -= bytes
      if (error === undefined) resolve()
      else reject(error)
    }
    const message = { send, settle, isSuspect: false, strikes: 0 }
    signal?.addEventListener('abort', () => this.#waiting.has(message) && settle(signal.reason))
    this.#bytes += bytes
    this.#waiting.add(message)
    this.#pump()
    await promise
  }

  connected(connection: Connection): void {
    this.#connection = connection
    this.#pump()
  }

  /**
   * A broker may end the connection on which it gets a message that it does not accept. To find that
   * message, those that were unconfirmed are sent again one at a time.
   */
  disconnected(reason: string): void {
    this.#connection = undefined
    const sent = [...this.#sent]
    this.#sent.clear()
    this.#waiting = new Set([...sent, ...this.#waiting])
    for (const message of sent) {
      message.isSuspect = true
      if (sent.length === 1 && ++message.strikes > strikesMax)
        message.settle(new Error(`each attempt ends the connection: ${reason}`))
    }
  }

  close(): void {
    this.#closed = new Error('the bridge is closing')
    for (const message of [...this.#sent, ...this.#waiting]) message.settle(this.#closed)
  }

  #pump(): void {
    const connection = this.#connection
    for (const message of this.#waiting) {
      const [first] = this.#sent
      if (!connection?.isOpen || first?.isSuspect || this.#sent.size >= connection.window) return
      this.#waiting.delete(message)
      this.#sent.add(message)
      void this.#try(message, connection)
    }
  }

  async #try(message: Outgoing<Connection>, connection: Connection): Promise<void> {
    try {
      // A refusal that is thrown at once must not pump from within the pump.
      await (async () => await message.send(connection))()
      message.settle()
    } catch (error) {
      if (connection.isOpen) message.settle(error)
    }
    this.#pump()
  }
}
