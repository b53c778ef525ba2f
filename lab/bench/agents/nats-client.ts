// nats.js without encryption. Mail and a retained topic are a JetStream stream in files, with a durable
// consumer that acknowledges each message.

import { load } from '../rivals/rivals.ts'
import type { Client, Operation, Terms } from './client.ts'
import { isStored } from './traffic.ts'

interface Message {
  readonly data: Uint8Array
  json(): unknown
  respond(payload: Uint8Array): void
  ack(): void
}

interface Patience {
  readonly timeout: number
}

interface Connection {
  publish(subject: string, payload: unknown): void
  request(subject: string, payload: unknown, options: Patience): Promise<Message>
  subscribe(subject: string, options: { callback(error: unknown, message: Message): void }): void
  flush(): Promise<void>
}

interface JetStream {
  jetstream(connection: Connection): {
    publish(subject: string, payload: unknown, options: Patience): Promise<unknown>
    readonly consumers: {
      get(
        stream: string,
        name: string,
      ): Promise<{ consume(options: { callback(message: Message): void }): Promise<unknown> }>
    }
  }
  jetstreamManager(connection: Connection): Promise<{
    readonly streams: { add(stream: object): Promise<unknown> }
    readonly consumers: { add(stream: string, consumer: object): Promise<unknown> }
  }>
}

const subject = 'bench'
const patience: Patience = { timeout: 30_000 }
/** `publish` never waits. So much may be unconfirmed twice before the sender waits for the server. */
const windowBytes = 1024 * 1024
const jsonBytes = 100

export const client: Client = {
  async openSender(terms) {
    const operation = await operationOf(await connect(terms), terms)
    return { invitations: [], ready: async () => operation }
  },

  async openReceiver(terms, _invitation, take) {
    const { call, size } = terms.traffic
    const connection = await connect(terms)
    if (isStored(terms.traffic)) await consume(connection, take)
    else
      connection.subscribe(subject, {
        callback: (_error, message) => {
          take(size === 'json' ? message.json() : message.data)
          if (call === 'request') message.respond(message.data)
        },
      })
    await connection.flush()
    return ''
  },
}

async function connect({ broker, isTuned = false }: Terms): Promise<Connection> {
  const nats = await load<{ connect(options: object): Promise<Connection> }>(
    '@nats-io/transport-node',
  )
  return await nats.connect({ servers: broker, noAsyncTraces: isTuned })
}

async function operationOf(connection: Connection, { traffic }: Terms): Promise<Operation> {
  const { call, size } = traffic
  if (call === 'request')
    return async (payload) => (await connection.request(subject, payload, patience)).data
  if (isStored(traffic)) {
    const { jetstream, jetstreamManager } = await load<JetStream>('@nats-io/jetstream')
    const { streams } = await jetstreamManager(connection)
    await streams.add({ name: subject, subjects: [subject], storage: 'file' })
    const stream = jetstream(connection)
    return (payload) => stream.publish(subject, payload, patience)
  }
  let unflushedBytes = 0
  let flushing: Promise<void> | undefined
  const publish: Operation = (payload) => {
    connection.publish(subject, size === 'json' ? JSON.stringify(payload) : payload)
    unflushedBytes += size === 'json' ? jsonBytes : size
    if (unflushedBytes < windowBytes) return undefined
    unflushedBytes = 0
    const earlier = flushing
    flushing = connection.flush()
    return earlier
  }
  if (call !== 'sendMany') return publish
  return (payloads) => {
    let full: Promise<unknown> | undefined
    for (const payload of payloads as unknown[]) full = publish(payload) ?? full
    return full
  }
}

async function consume(connection: Connection, take: (payload: unknown) => void): Promise<void> {
  const { jetstream, jetstreamManager } = await load<JetStream>('@nats-io/jetstream')
  const { consumers } = await jetstreamManager(connection)
  await consumers.add(subject, { durable_name: 'reader', ack_policy: 'explicit' })
  const reader = await jetstream(connection).consumers.get(subject, 'reader')
  await reader.consume({
    callback: (message) => {
      take(message.data)
      message.ack()
    },
  })
}
