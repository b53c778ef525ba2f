// Jobs with BullMQ and with a work queue of JetStream, as their manuals show them. In both, the job and
// its result are on disk before the submitter hears of either.

import { randomUUID } from 'node:crypto'
import type { Nats } from './nats.ts'
import { load } from './rivals.ts'

export type Settings = Readonly<Record<string, unknown>>
type Handler = (input: string) => string

/** Submits a job, and resolves with its result. */
export type RunJob = (input: string) => Promise<unknown>

export interface QueueRival {
  work(address: string, concurrency: number, handle: Handler): Promise<void>
  submitter(address: string): Promise<RunJob>
}

interface Ready {
  waitUntilReady(): Promise<unknown>
}

interface BullPackage {
  Worker: new (name: string, run: (job: { data: string }) => unknown, options: Settings) => Ready
  QueueEvents: new (name: string, options: Settings) => Ready & { setMaxListeners(n: number): void }
  Queue: new (
    name: string,
    options: Settings,
  ) => {
    setMaxListeners(count: number): void
    add(name: string, data: string): Promise<{ waitUntilFinished(events: Ready): Promise<unknown> }>
  }
}

export interface Message {
  readonly subject: string
  string(): string
  ack(): void
}

export interface JetStreamPackage {
  jetstream(connection: unknown): {
    publish(subject: string, payload: string, options: Settings): Promise<unknown>
    readonly consumers: {
      get(stream: string, name: string): Promise<{ consume(options: Settings): Promise<unknown> }>
    }
  }
  jetstreamManager(connection: unknown): Promise<{
    readonly streams: { add(stream: Settings): Promise<unknown> }
    readonly consumers: { add(stream: string, consumer: Settings): Promise<unknown> }
  }>
}

const name = 'bench'
const patient = { timeout: 60_000 }

export const bullmq: QueueRival = {
  async work(address, concurrency, handle) {
    const { Worker } = await load<BullPackage>('bullmq')
    const options = { ...redisAt(address), concurrency }
    await new Worker(name, async ({ data }) => handle(data), options).waitUntilReady()
  },
  async submitter(address) {
    const { Queue, QueueEvents } = await load<BullPackage>('bullmq')
    const [queue, events] = [
      new Queue(name, redisAt(address)),
      new QueueEvents(name, redisAt(address)),
    ]
    for (const emitter of [queue, events]) emitter.setMaxListeners(0)
    await events.waitUntilReady()
    return async (input) => await (await queue.add(name, input)).waitUntilFinished(events)
  },
}

/** The stream of results passes each on to its submitter when it has stored it. */
export const jetStream: QueueRival = {
  async work(address, concurrency, handle) {
    const { connection, stream, jetstreamManager } = await natsAt(address)
    const { streams, consumers } = await jetstreamManager(connection)
    await streams.add({ name, subjects: ['job.*'], storage: 'file', retention: 'workqueue' })
    const republish = { src: 'result.>', dest: 'done.>' }
    await streams.add({ name: 'results', subjects: ['result.>'], storage: 'file', republish })
    await consumers.add(name, { durable_name: name, ack_policy: 'explicit' })
    const callback = (message: Message) => {
      const subject = message.subject.replace('job', 'result')
      void stream.publish(subject, handle(message.string()), patient).then(() => message.ack())
    }
    await (await stream.consumers.get(name, name)).consume({ max_messages: concurrency, callback })
  },
  async submitter(address) {
    const { connection, stream } = await natsAt(address)
    const waiting = new Map<string, (result: string) => void>()
    connection.subscribe('done.*', {
      callback: (_error, given) => {
        const message = given as unknown as Message
        const id = message.subject.slice('done.'.length)
        waiting.get(id)?.(message.string())
        waiting.delete(id)
      },
    })
    await connection.flush()
    return async (input) => {
      const id = randomUUID()
      const result = new Promise((resolve) => waiting.set(id, resolve))
      await stream.publish(`job.${id}`, input, patient)
      return await result
    }
  },
}

function redisAt(address: string): Settings {
  const { hostname: host, port } = new URL(address)
  return { connection: { host, port: Number(port) } }
}

async function natsAt(servers: string) {
  const { connect } = await load<Nats>('@nats-io/transport-node')
  const { jetstream, jetstreamManager } = await load<JetStreamPackage>('@nats-io/jetstream')
  const connection = await connect({ servers })
  return { connection, stream: jetstream(connection), jetstreamManager }
}
