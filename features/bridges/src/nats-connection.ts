// One connection to a NATS server. Core NATS confirms nothing, but answers in order: when a ping has its
// answer, the server has dealt with all that came before, and has named what it refuses.

import { setImmediate as nextTurn } from 'node:timers/promises'
import { describeError } from '@myelin/base'
import type { NatsClient } from '@myelin/engines/brokers'
import type { Msg, MsgHdrs, NatsConnection } from '@nats-io/transport-node'
import type { BrokerConnection } from './broker-link.ts'
import { sentMax } from './limits.ts'

export class NatsServerConnection implements BrokerConnection {
  readonly window = sentMax
  readonly closed: Promise<string>
  readonly client: NatsConnection
  readonly #take: (address: string, message: Msg) => void
  readonly #unconfirmed = new Set<{ readonly subject: string; refusal?: Error }>()
  #reason: string | undefined
  /** The last complaint of too many subscriptions. It does not say which one it refuses. */
  #excess: Error | undefined

  constructor(
    nats: NatsClient,
    client: NatsConnection,
    take: (address: string, message: Msg) => void,
  ) {
    this.client = client
    this.#take = take
    this.closed = Promise.all([client.closed(), this.#watch(nats)]).then(
      ([error]) => this.#reason ?? (error ? describeError(error) : 'it has closed the connection'),
    )
  }

  get isOpen(): boolean {
    return !this.client.isClosed()
  }

  async subscribe(address: string, revoked: (error: unknown) => void): Promise<void> {
    let refusal: Error | undefined
    let isAccepted = false
    const callback = (error: Error | null, message: Msg) => {
      if (error === null) this.#take(address, message)
      else if (isAccepted) revoked(error)
      else refusal = error
    }
    const before = this.#excess
    const subscription = this.client.subscribe(address, { callback })
    await this.#roundTrip()
    if (this.#excess !== before) refusal ??= this.#excess
    if (refusal !== undefined) {
      subscription.unsubscribe()
      throw refusal
    }
    isAccepted = true
  }

  /** Resolves when the server has passed the message on to those who subscribe at present. */
  async publish(subject: string, payload: Uint8Array, headers?: MsgHdrs): Promise<void> {
    this.client.publish(subject, payload, headers && { headers })
    const sent: { subject: string; refusal?: Error } = { subject }
    this.#unconfirmed.add(sent)
    await this.#roundTrip().finally(() => this.#unconfirmed.delete(sent))
    if (sent.refusal !== undefined) throw sent.refusal
  }

  async close(): Promise<void> {
    await this.client.close()
  }

  /** The client reports errors and its own end a little later than the answer to the ping. */
  async #roundTrip(): Promise<void> {
    await this.client.flush().finally(nextTurn)
  }

  async #watch({ PermissionViolationError }: NatsClient): Promise<void> {
    for await (const status of this.client.status()) {
      if (status.type === 'staleConnection') this.#reason = 'it does not answer in time'
      if (status.type !== 'error') continue
      const { error } = status
      // biome-ignore lint/plugin: the text is that of NATS
      if (/maximum subscriptions/i.test(error.message)) this.#excess = error
      else if (!(error instanceof PermissionViolationError)) this.#reason = describeError(error)
      else if (error.operation === 'publish')
        for (const sent of this.#unconfirmed)
          if (sent.subject === error.subject) sent.refusal = error
    }
  }
}
