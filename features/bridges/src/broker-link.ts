// A lasting link to a broker, made of one connection after the other. The clients of the brokers could
// connect again by themselves, but they give up on some faults and do not tell the reason of others.

import {
  backoffMs,
  type Clock,
  describeError,
  type Logger,
  redactUrls,
  silentLogger,
  sleep,
} from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import type { HealthLine } from '@myelin/feature'
import { BridgeState } from './bridge-state.ts'
import { placeOf } from './broker-address.ts'
import { BrokerOutbox, type Outlet } from './broker-outbox.ts'
import { bridgeError } from './crossing.ts'
import { brokerBackoff } from './limits.ts'

export interface BrokerOptions {
  /** With TLS, it can name files: `?ca=FILE&cert=FILE&key=FILE`. */
  readonly url: string
  readonly user?: string | undefined
  readonly password?: string | undefined
  /** Hears of each change of the connection, and of what is lost or refused. */
  readonly logger?: Logger | undefined
}

export interface BrokerConnection extends Outlet {
  /** Resolves with the reason. */
  readonly closed: Promise<string>
  /** Rejects if the broker refuses. `revoked` hears if it does so later. */
  subscribe(address: string, revoked: (error: unknown) => void): Promise<void>
  close(): Promise<void>
}

export class BrokerLink<Connection extends BrokerConnection> implements AsyncDisposable {
  /** Such as `the MQTT broker at localhost:1883`. */
  readonly name: string
  readonly state: BridgeState
  readonly #clock: Clock
  readonly #outbox = new BrokerOutbox<Connection>()
  readonly #addresses = new Set<string>()
  readonly #closing = new AbortController()
  #connection: Connection | undefined

  constructor(kind: string, { url, logger = silentLogger }: BrokerOptions, clock: Clock) {
    this.name = `the ${kind} at ${placeOf(url)?.hosts ?? 'an invalid address'}`
    this.state = new BridgeState(clock, logger)
    this.#clock = clock
  }

  /** Undefined while the broker is away. */
  get connection(): Connection | undefined {
    return this.#connection?.isOpen ? this.#connection : undefined
  }

  /** Throws if the first attempt fails, which is likely a wrong address or password. */
  async open(dial: (signal: AbortSignal) => Promise<Connection>): Promise<void> {
    const first = await dial(this.#closing.signal).catch((cause: unknown) => {
      throw bridgeError(`${this.name} does not answer: ${redactUrls(describeError(cause))}`, cause)
    })
    // It ends only by the signal.
    this.#keep(first, dial).catch(() => {})
  }

  /** Subscribes on this connection and all later ones. Throws if the broker refuses now. */
  async subscribe(address: string): Promise<void> {
    this.#addresses.add(address)
    const { connection } = this
    const error = connection && (await this.#subscribe(connection, address))
    if (error !== undefined) throw bridgeError(error)
  }

  /** Resolves when the broker has confirmed the message, and waits while it is away. */
  async send(
    bytes: number,
    send: (connection: Connection) => Promise<unknown>,
    signal?: AbortSignal,
  ): Promise<void> {
    try {
      await this.#outbox.send(bytes, send, signal)
    } catch (cause) {
      const reason = `has not taken the message: ${describeError(cause)}`
      const mend = 'check the permissions and the size limits at the broker'
      if (!this.#closing.signal.aborted && !signal?.aborted)
        this.state.lose('not-published', 'bridge-not-published', `${this.name} ${reason}`, mend)
      // Peers read this, and need not learn where the broker is.
      throw bridgeError(`the broker ${reason}`, cause)
    }
  }

  health(): HealthLine[] {
    const figures = { unconfirmed_messages: this.#outbox.size }
    return this.state.health().map((one) => (one.check === 'broker' ? { ...one, figures } : one))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort()
    this.#outbox.close()
    await this.#connection?.close()
  }

  async #keep(first: Connection, dial: (signal: AbortSignal) => Promise<Connection>) {
    const { signal } = this.#closing
    for (let connection: Connection | undefined = first; ; ) {
      if (signal.aborted) return await connection.close()
      await this.#use(connection)
      connection = undefined
      for (let attempt = 1; connection === undefined; attempt += 1) {
        await sleep(this.#clock, backoffMs(attempt, systemRandom, brokerBackoff), signal)
        connection = await dial(signal).catch((error) => void this.#failed(describeError(error)))
      }
    }
  }

  async #use(connection: Connection): Promise<void> {
    this.#connection = connection
    const says = `connected to ${this.name}`
    this.state.set('broker', 'bridge-broker-back', { check: 'broker', state: 'ok', says })
    for (const address of this.#addresses) void this.#subscribe(connection, address)
    this.#outbox.connected(connection)
    const reason = await connection.closed
    this.#outbox.disconnected(reason)
    this.#failed(reason)
  }

  #failed(reason: string): void {
    if (this.#closing.signal.aborted) return
    this.state.set('broker', 'bridge-broker-failed', {
      check: 'broker',
      state: 'fault',
      says: `no connection to ${this.name}: ${reason}`,
      mend: 'check the broker, its certificate and the login; the bridge keeps trying',
    })
  }

  /** Returns why the broker has refused, and then keeps trying. */
  async #subscribe(connection: Connection, address: string): Promise<string | undefined> {
    const line = { check: 'subscription', mend: `let the bridge subscribe to ${address}` }
    const refused = (error: unknown) => {
      if (!connection.isOpen) return undefined
      const says = `${this.name} refuses the subscription to ${address}: ${describeError(error)}`
      this.state.set(address, 'bridge-not-subscribed', { ...line, state: 'fault', says })
      const again = () => connection.isOpen && void this.#subscribe(connection, address)
      this.#clock.setTimer(brokerBackoff.maxMs, again)
      return says
    }
    try {
      await Promise.race([connection.subscribe(address, refused), connection.closed])
    } catch (error) {
      return refused(error)
    }
    if (!connection.isOpen) return undefined
    this.state.set(address, 'bridge-subscribed', { state: 'ok', says: `subscribed to ${address}` })
    this.state.clear(address)
    return undefined
  }
}

/** A part that is not encoded correctly stands for itself. */
export function decodePart(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}
