// The floor for jobs in NATS: a bare nats.js program with the four synced writes of a job that has a record.
// These are its ticket in a work queue, and its record when it is submitted, begun and finished. Each
// write of the record is conditional, and waits for the one before. The streams have Myelin's settings.
//
// It does nothing else. The ticket carries the input and the revision, so no record is ever read. It
// seals and signs nothing, and has no heartbeats, no pause and no expiry.

import { randomUUID } from 'node:crypto'
import type { JetStreamPackage, Message, QueueRival, Settings } from '../rivals/job-queues.ts'
import { load } from '../rivals/rivals.ts'

interface NatsPackage {
  headers(): { set(name: string, value: string): void }
  createInbox(): string
  connect(options: Settings): Promise<{
    publish(subject: string, body: string, options: Settings): void
    subscribe(subject: string, options: { callback(error: unknown, message: Message): void }): void
    flush(): Promise<void>
  }>
}

const done = 'done '

export const bareRecords: QueueRival = {
  async work(address, concurrency, handle) {
    const { connection, put } = await natsAt(address)
    const { jetstream, jetstreamManager } = await load<JetStreamPackage>('@nats-io/jetstream')
    const { streams, consumers } = await jetstreamManager(connection)
    const terms = { storage: 'file', discard: 'new' }
    const latest = { max_msgs_per_subject: 1, republish: { src: 'job.>', dest: 'news.>' } }
    await streams.add({ name: 'records', subjects: ['job.>'], ...terms, ...latest })
    await streams.add({ name: 'tickets', subjects: ['ticket'], ...terms, retention: 'workqueue' })
    await consumers.add('tickets', { durable_name: 'workers', ack_policy: 'explicit' })
    const callback = async (ticket: Message) => {
      const [id, submitted, input = ''] = ticket.string().split(' ')
      const begun = await put(`job.${id}`, `running ${input}`, Number(submitted))
      await put(`job.${id}`, `${done}${handle(input)} ${input}`, begun)
      ticket.ack()
    }
    const consumer = await jetstream(connection).consumers.get('tickets', 'workers')
    await consumer.consume({
      max_messages: concurrency,
      callback: (ticket: Message) => void callback(ticket),
    })
  },
  async submitter(address) {
    const { connection, put } = await natsAt(address)
    const waiting = new Map<string, (result: string | undefined) => void>()
    connection.subscribe('news.*', {
      callback: (_error, message) => {
        const [id, record] = [message.subject.slice('news.'.length), message.string()]
        if (!record.startsWith(done)) return
        waiting.get(id)?.(record.split(' ')[1])
        waiting.delete(id)
      },
    })
    await connection.flush()
    return async (input) => {
      const id = randomUUID()
      const result = new Promise((resolve) => waiting.set(id, resolve))
      const submitted = await put(`job.${id}`, `waiting ${input}`, 0)
      await put('ticket', `${id} ${submitted} ${input}`)
      return await result
    }
  },
}

/** All writes share one subscription, because the client's own `request` costs a timer and an error for each. */
async function natsAt(servers: string) {
  const { connect, createInbox, headers } = await load<NatsPackage>('@nats-io/transport-node')
  const connection = await connect({ servers })
  const inbox = createInbox()
  const open = new Map<string, (answer: string) => void>()
  let count = 0
  connection.subscribe(`${inbox}.*`, {
    callback: (_error, message) => {
      open.get(message.subject)?.(message.string())
      open.delete(message.subject)
    },
  })
  /** Resolves with the new revision when the server has synced it. */
  const put = async (subject: string, body: string, after?: number): Promise<number> => {
    const reply = `${inbox}.${count++}`
    const condition = after === undefined ? undefined : headers()
    condition?.set('Nats-Expected-Last-Subject-Sequence', `${after}`)
    connection.publish(subject, body, { reply, ...(condition && { headers: condition }) })
    const answer = await new Promise<string>((resolve) => open.set(reply, resolve))
    const { seq, error } = JSON.parse(answer) as { seq: number; error?: unknown }
    if (error !== undefined) throw new Error(`NATS has refused a write: ${answer}`)
    return seq
  }
  return { connection, put }
}
