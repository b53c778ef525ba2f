// The consumer through which an agent fetches its mail from NATS. It exists only while the agent
// runs. Deleting it loses nothing, since a work queue keeps each parcel until it is acknowledged.

import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import * as limits from '../limits.ts'
import type { Taking } from '../mail-engine.ts'
import { consumerSubject, nanosPerMs } from './jetstream-api.ts'
import type { NatsLink, NatsMessage } from './link.ts'
import { mailStream } from './mail-streams.ts'

/** The error codes of nats-server, from its file `server/errors.json`. */
const [consumerMissing, tooManyConsumers] = [10014, 10026]
/** How long the server keeps the consumer of an agent that has crashed, in ms. */
const idleMs = 60_000
/** From so long after its pull, in ms, a parcel may be due for another delivery when its answer arrives. */
const lateMs = limits.engineTakeMs / 2
const comeLater = `-NAK {"delay":${limits.enginePauseMs * nanosPerMs}}`

interface ConsumerInfo {
  readonly name: string
  readonly config: { readonly filter_subject?: string; readonly inactive_threshold?: number }
  readonly num_waiting: number
  readonly num_ack_pending: number
}

export class MailConsumer {
  readonly #link: NatsLink
  readonly #agent: AgentId
  readonly #clock: Clock

  constructor(link: NatsLink, agent: AgentId, clock: Clock) {
    this.#link = link
    this.#agent = agent
    this.#clock = clock
  }

  /** One that exists keeps the settings of others, except those that mail needs. */
  async create(): Promise<void> {
    const known = (await this.#info())?.config
    const filter = `myelin.mail.${this.#agent}`
    const config = {
      inactive_threshold: idleMs * nanosPerMs,
      ...known,
      name: this.#agent,
      durable_name: this.#agent,
      filter_subject: filter,
      ack_policy: 'explicit',
      ack_wait: limits.engineTakeMs * nanosPerMs,
    }
    const subject = consumerSubject('CREATE', mailStream, this.#agent, filter)
    const request = { subject, body: { stream_name: mailStream, config } }
    // At the limit, older servers also refuse to change a consumer.
    if ((await this.#link.call(request, tooManyConsumers)) ?? known) return
    await this.#deleteUnused().catch(() => {})
    await this.#link.call(request)
  }

  /** Returns when the consumer does not answer, or the signal aborts. */
  async fetch(take: (sealed: Uint8Array) => Promise<Taking>, signal: AbortSignal): Promise<void> {
    // A pull that waits would hold its first parcel back until the batch is full.
    const first = { batch: 1, expires: limits.engineFetchMs * nanosPerMs }
    const subject = consumerSubject('MSG.NEXT', mailStream, this.#agent)
    for (let isBusy = false; !signal.aborted; ) {
      const pulledMs = this.#clock.monotonicMs()
      const parcels: readonly NatsMessage[] | undefined = isBusy
        ? await this.#link.pullPage(subject, limits.engineFetchMax, signal)
        : await this.#link.pull(subject, first, signal)
      if (parcels === undefined) return
      isBusy = parcels.length > 0
      const answers: Promise<void>[] = []
      for (const { data, reply = '' } of parcels) {
        const taking = await take(data).catch((): Taking => 'later')
        const answer = taking === 'done' ? '+ACK' : comeLater
        if (this.#clock.monotonicMs() - pulledMs < lateMs) this.#link.tell(reply, answer)
        else answers.push(this.#link.tellAndWait(reply, answer, signal))
      }
      // The server reads pulls and answers in separate queues, so the next pull could get a late parcel again.
      await Promise.all(answers)
    }
  }

  /** If an acknowledgement is still on its way, the consumer is left to expire. */
  async delete(): Promise<void> {
    if ((await this.#info())?.num_ack_pending === 0) await this.#call('DELETE', this.#agent)
  }

  #info(): Promise<ConsumerInfo | undefined> {
    return this.#call('INFO', this.#agent)
  }

  #call<Answer>(verb: 'INFO' | 'DELETE', name: string): Promise<Answer | undefined> {
    return this.#link.call(
      { subject: consumerSubject(verb, mailStream, name), body: new Uint8Array() },
      consumerMissing,
    )
  }

  /** Those of earlier versions never expire. An agent that still runs creates its consumer again. */
  async #deleteUnused(): Promise<void> {
    for (let offset = 0; ; ) {
      const page = await this.#link.call<{ readonly consumers: readonly ConsumerInfo[] | null }>({
        subject: consumerSubject('LIST', mailStream),
        body: { offset },
      })
      const consumers = page?.consumers ?? []
      const unused = consumers.filter(
        ({ name, config, num_waiting, num_ack_pending }) =>
          config.filter_subject === `myelin.mail.${name}` && num_waiting + num_ack_pending === 0,
      )
      await Promise.all(unused.map(({ name }) => this.#call('DELETE', name)))
      if (unused.length > 0 || consumers.length === 0) return
      offset += consumers.length
    }
  }
}
