// MQTT 5 as a bus, in a session that outlasts its connections. Requests use response topics (MQTT 5.0 §4.10).

import { randomUUID } from 'node:crypto'
import { type Clock, withDeadline } from '@myelin/base'
import { importOptional } from '@myelin/base/optional'
import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { IClientPublishOptions, IPublishPacket } from 'mqtt'
import { BrokerLink, type BrokerOptions, decodePart } from './broker-link.ts'
import type { Bus, BusMessage } from './bus.ts'
import { bridgeError } from './crossing.ts'
import { answerMs, crossingMax, keptMs, listenMs, passingSessionMs, receiveMax } from './limits.ts'
import { readCertificates } from './mqtt-certificates.ts'
import { dialMqtt, type MqttConnection, type MqttDial } from './mqtt-connection.ts'
import { MqttInbox } from './mqtt-inbox.ts'
import { importMqtt } from './optional-packages.ts'

const errorProperty = 'error'
/** The user property with the id of the peer that has written a message. */
const agentProperty = 'agent'
/** A topic under which a client may publish (MQTT 5.0 §4.7). */
const publishable = /^(?!\$)[^+#\p{Cc}\p{Noncharacter_Code_Point}]+$/u

const queueMend = 'check that its queue is long enough; in Mosquitto, that is max_queued_messages'

interface MqttOptions extends BrokerOptions {
  readonly clock: Clock
  /** With the same id, a restarted bridge gets what the broker has kept for it. Random by default. */
  readonly clientId?: string | undefined
}

/** Throws `GATEWAY_BRIDGE` if the package is missing or the broker does not answer. */
export async function mqttBus(options: MqttOptions): Promise<Bus> {
  const bus = new MqttBus(options)
  const client = await importOptional('mqtt', importMqtt, (message, { cause }) =>
    bridgeError(message, cause),
  )
  await bus.open(client)
  return bus
}

type Properties = NonNullable<IClientPublishOptions['properties']>

interface Waiting {
  resolve(payload: Uint8Array): void
  reject(error: Error): void
}

class MqttBus implements Bus {
  readonly #options: MqttOptions
  readonly #link: BrokerLink<MqttConnection>
  readonly #inbox = new MqttInbox(
    (packet) => this.#take(packet),
    () => this.#noteBacklog(),
  )
  readonly #listeners = new Map<string, (message: BusMessage) => unknown>()
  /** A resumed session delivers before there is a listener. */
  readonly #listening = Promise.withResolvers<void>()
  /** Requests by the last part of their response topics. */
  readonly #waiting = new Map<string, Waiting>()
  readonly #clientId: string
  readonly #answers: string
  #hasSession = false

  constructor(options: MqttOptions) {
    this.#options = options
    this.#link = new BrokerLink('MQTT broker', options, options.clock)
    this.#clientId = options.clientId ?? `myelin-${randomUUID()}`
    this.#answers = `myelin-answers/${encodeURIComponent(this.#clientId)}/`
  }

  async open(mqtt: MqttDial['mqtt']): Promise<void> {
    const { user, password, clientId, clock } = this.#options
    const sessionExpiryInterval = (clientId === undefined ? passingSessionMs : keptMs) / 1000
    // A wrong file is reported as such, and not as a broker that does not answer.
    await readCertificates(this.#options.url)
    await this.#link.open(async (signal) => {
      const { url, certificates } = await readCertificates(this.#options.url)
      return await dialMqtt({
        mqtt,
        url,
        signal,
        options: {
          ...certificates,
          clientId: this.#clientId,
          clean: false,
          properties: { sessionExpiryInterval, receiveMaximum: receiveMax },
          ...(user !== undefined && { username: user }),
          ...(password !== undefined && { password }),
        },
        begin: (isResumed, acknowledge) => this.#begin(isResumed, acknowledge),
        receive: (packet, readOn) => {
          if (packet.qos > 0) return this.#inbox.receive(packet, readOn)
          this.#take(packet).catch(() => {})
          readOn()
        },
        // With QoS 1, an answer would queue behind messages whose handlers may be waiting for it.
        qosOf: (filter) => (filter.startsWith(this.#answers) ? 0 : 1),
      })
    })
    clock.setTimer(listenMs, this.#listening.resolve)
    // Only requests of peers need it. A refusal is logged, and shown as health.
    this.#link.subscribe(`${this.#answers}+`).catch(() => {})
  }

  async listen(path: readonly string[], take: (message: BusMessage) => unknown): Promise<void> {
    const prefix = `${topicOf(path)}/`
    this.#listeners.set(prefix, take)
    this.#listening.resolve()
    await this.#link.subscribe(`${prefix}#`)
  }

  async publish(path: readonly string[], payload: Uint8Array, author?: AgentId): Promise<void> {
    await this.#send(topicOf(path), payload, naming(author))
  }

  async request(
    path: readonly string[],
    payload: Uint8Array,
    author?: AgentId,
  ): Promise<Uint8Array> {
    if (this.#waiting.size >= crossingMax) throw bridgeError('too many requests wait for an answer')
    const id = randomUUID()
    const { promise, ...waiting } = Promise.withResolvers<Uint8Array>()
    const over = new AbortController()
    this.#waiting.set(id, waiting)
    try {
      const properties = { responseTopic: `${this.#answers}${id}`, ...naming(author) }
      this.#send(topicOf(path), payload, properties, over.signal).catch(waiting.reject)
      const { clock } = this.#options
      return await withDeadline(promise, { clock, timeoutMs: answerMs, what: 'the answer' })
    } finally {
      over.abort()
      this.#waiting.delete(id)
    }
  }

  health(): readonly HealthLine[] {
    const lines = this.#link.health()
    if (this.#inbox.size < receiveMax) return lines
    const says = `peers are behind, so further messages wait at ${this.#link.name}, which drops them when its queue is full`
    return [...lines, { check: 'backlog', state: 'warning', says, mend: queueMend }]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#link[Symbol.asyncDispose]()
    for (const { reject } of this.#waiting.values()) reject(bridgeError('the bridge is closing'))
  }

  /** A broker does not tell its client what it drops. */
  #noteBacklog(): void {
    const says = `the backlog has been at its limit, so ${this.#link.name} may have dropped messages; its log tells`
    this.#link.state.lose('backlogs', 'bridge-backlog-full', says, queueMend)
  }

  #begin(isResumed: boolean, acknowledge: (number: number) => void): void {
    this.#inbox.begin(isResumed, acknowledge)
    if (this.#hasSession && !isResumed)
      this.#link.state.lose(
        'sessions-lost',
        'bridge-session-lost',
        `${this.#link.name} has lost the session of the bridge, with any messages that waited there`,
        'let the broker store sessions; in Mosquitto, set: persistence true',
      )
    this.#hasSession = true
  }

  #send(topic: string, payload: Uint8Array, properties: Properties, signal?: AbortSignal) {
    const bytes = Buffer.from(payload)
    const send = ({ client }: MqttConnection) =>
      client.publishAsync(topic, bytes, { qos: 1, properties })
    return this.#link.send(bytes.length, send, signal)
  }

  async #take(packet: IPublishPacket): Promise<void> {
    const { topic } = packet
    if (topic.startsWith(this.#answers)) {
      const waiting = this.#waiting.get(topic.slice(this.#answers.length))
      const problem = packet.properties?.userProperties?.[errorProperty]
      if (problem === undefined) waiting?.resolve(packet.payload as Buffer)
      else waiting?.reject(bridgeError(String(problem)))
      return
    }
    if (packet.retain) return
    await this.#listening.promise
    const takers = [...this.#listeners].filter(([prefix]) => `${topic}/`.startsWith(prefix))
    if (takers.length === 0)
      this.#link.state.lose(
        'unexpected',
        'bridge-refused',
        `a message for ${topic} was given up: the bridge does not listen there`,
        'give each bridge a client id of its own',
      )
    await Promise.all(takers.map(([, take]) => take(this.#read(packet))))
  }

  #read({ topic, payload, properties, qos }: IPublishPacket): BusMessage {
    const path = topic.split('/').map(decodePart)
    const message = { path, payload: payload as Buffer, isKept: qos > 0 }
    const { responseTopic, correlationData } = properties ?? {}
    if (typeof responseTopic !== 'string' || !publishable.test(responseTopic)) return message
    const answer: BusMessage['answer'] = (result) => {
      const isAnswer = 'payload' in result
      return this.#send(responseTopic, isAnswer ? result.payload : Buffer.from(result.error), {
        ...(correlationData && { correlationData }),
        ...(!isAnswer && { userProperties: { [errorProperty]: result.error } }),
      })
    }
    return { ...message, answer, answerPath: responseTopic.split('/').map(decodePart) }
  }
}

function naming(author: AgentId | undefined): Properties {
  return author === undefined ? {} : { userProperties: { [agentProperty]: author } }
}

/** `+`, `#` and `/` have a meaning in topics, and encoded they have none. */
function topicOf(path: readonly string[]): string {
  return path.map((part) => encodeURIComponent(part)).join('/')
}
