// NATS as a bus. Parts of a subject are percent-encoded where they contain what NATS reserves.

import { describeError } from '@myelin/base'
import { importOptional } from '@myelin/base/optional'
import { systemClock } from '@myelin/base/system'
import {
  importClient,
  type NatsClient,
  NatsDialer,
  readBrokerAddress,
} from '@myelin/engines/brokers'
import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { Msg, MsgHdrs } from '@nats-io/transport-node'
import { BrokerLink, type BrokerOptions, decodePart } from './broker-link.ts'
import type { Bus, BusMessage } from './bus.ts'
import { bridgeError } from './crossing.ts'
import { answerMs, pingMs } from './limits.ts'
import { NatsServerConnection } from './nats-connection.ts'

/** The headers with which services of NATS report errors. */
const errorHeader = 'Nats-Service-Error'
/** The header with the id of the peer that has written a message. */
const agentHeader = 'Myelin-Agent'

/** Throws `GATEWAY_BRIDGE` if the package is missing or the server does not answer. */
export async function natsBus(options: BrokerOptions): Promise<Bus> {
  const client = await importOptional('nats', importClient.nats, (message, { cause }) =>
    bridgeError(message, cause),
  )
  const bus = new NatsBus(client, options)
  await bus.open(options)
  return bus
}

class NatsBus implements Bus {
  readonly separator = '.'
  readonly #nats: NatsClient
  readonly #link: BrokerLink<NatsServerConnection>
  readonly #listeners = new Map<string, (message: BusMessage) => unknown>()

  constructor(nats: NatsClient, options: BrokerOptions) {
    this.#nats = nats
    this.#link = new BrokerLink('NATS server', options, systemClock)
  }

  async open(options: BrokerOptions): Promise<void> {
    const given = await readBrokerAddress(options.url).catch((cause: Error) => {
      throw bridgeError(cause.message, cause)
    })
    const { user, password } = options
    const dialer = new NatsDialer({
      client: this.#nats,
      address: { ...given, login: { user, password } },
      clock: systemClock,
      pingMs: 0.4 * pingMs,
    })
    let last: NatsServerConnection | undefined
    await this.#link.open(async () => {
      const next = new NatsServerConnection(this.#nats, await dialer.dial(), (address, message) =>
        this.#take(address, message).catch(() => {}),
      )
      if (last !== undefined) this.#reportGap(await last.closed)
      last = next
      return next
    })
  }

  async listen(path: readonly string[], take: (message: BusMessage) => unknown): Promise<void> {
    const address = `${subjectOf(path)}.>`
    this.#listeners.set(address, take)
    await this.#link.subscribe(address)
  }

  async publish(path: readonly string[], payload: Uint8Array, author?: AgentId): Promise<void> {
    await this.#send(subjectOf(path), payload, this.#naming(author))
  }

  async request(
    path: readonly string[],
    payload: Uint8Array,
    author?: AgentId,
  ): Promise<Uint8Array> {
    const { connection } = this.#link
    if (connection === undefined) throw bridgeError('the bridge has no connection to NATS')
    const headers = this.#naming(author)
    const answer = await connection.client
      .request(subjectOf(path), payload, { timeout: answerMs, ...(headers && { headers }) })
      .catch((cause: unknown) => {
        throw bridgeError(`no program behind the bridge answers: ${describeError(cause)}`, cause)
      })
    const problem = answer.headers?.get(errorHeader) ?? ''
    if (problem !== '') throw bridgeError(problem)
    return answer.data
  }

  health(): readonly HealthLine[] {
    return this.#link.health()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#link[Symbol.asyncDispose]()
  }

  /** A server also ends the connection of a slow consumer, and cannot always say so on it. */
  #reportGap(reason: string): void {
    this.#link.state.lose(
      'gaps',
      'bridge-messages-missed',
      `what programs published while the bridge was cut off from ${this.#link.name} is lost (${reason})`,
      'if the server kept running, look for "Slow Consumer" in its log; send requests where a loss matters',
    )
  }

  #send(subject: string, payload: Uint8Array, headers?: MsgHdrs): Promise<void> {
    return this.#link.send(payload.length, (one) => one.publish(subject, payload, headers))
  }

  #naming(author: AgentId | undefined): MsgHdrs | undefined {
    if (author === undefined) return undefined
    const headers = this.#nats.headers()
    headers.set(agentHeader, author)
    return headers
  }

  async #take(address: string, message: Msg): Promise<void> {
    await this.#listeners.get(address)?.(this.#read(message))
  }

  #read({ subject, data, reply = '' }: Msg): BusMessage {
    const path = subject.split('.').map(decodePart)
    // A copy, because a view would keep all that was read with it in memory.
    const payload = new Uint8Array(data)
    const replyParts = reply.split('.')
    // Nothing can be published under a wildcard or an empty part.
    if (replyParts.some((part) => ['', '*', '>'].includes(part))) return { path, payload }
    const answer: BusMessage['answer'] = (result) => {
      if ('payload' in result) return this.#send(reply, result.payload)
      const headers = this.#nats.headers()
      headers.set(errorHeader, result.error.replace(/[\r\n]+/g, ' '))
      headers.set(`${errorHeader}-Code`, '500')
      return this.#send(reply, new Uint8Array(), headers)
    }
    return { path, payload, answer, answerPath: replyParts.map(decodePart) }
  }
}

function subjectOf(path: readonly string[]): string {
  if (path.includes('')) throw bridgeError('NATS has no subject for a topic with an empty part')
  return path
    .map((part) => encodeURIComponent(part).replace(/[.*]/g, (c) => (c === '.' ? '%2E' : '%2A')))
    .join('.')
}
