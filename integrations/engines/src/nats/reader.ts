// Reads the messages of a bucket in order, through a consumer that lives as long as it is used.
//
// The consumers of the client library notice a silent server only after tens of seconds, and begin
// again without a word. This one ends as soon as anything is amiss, and its user decides.

import { within } from '../key-values/failover.ts'
import { busyPatienceMs } from '../key-values/limits.ts'
import { Trouble } from '../key-values/trouble.ts'
import type { NatsBucket } from './bucket.ts'
import { consumerSubject, nanosPerMs } from './jetstream-api.ts'
import { isDeletion } from './keys.ts'
import type { NatsServer } from './server.ts'

/** How long the server keeps a consumer that nobody uses, in ms. */
const idleMs = 30_000
/** The statuses that end a request for messages: its time is over, or its bytes are used up. */
const [requestOver, requestFull] = [408, 409]

export interface ReadMessage {
  readonly subject: string
  /** Undefined for a deletion. */
  readonly value: Uint8Array | undefined
  readonly revision: number
}

/** How much is asked for at once. */
export interface PullRequest {
  readonly batch: number
  readonly max_bytes?: number
  /** In nanoseconds. */
  readonly expires?: number
}

interface ConsumerInfo {
  readonly name: string
  /** The server fills in its `max_request_batch`. */
  readonly config: { readonly max_batch?: number }
}

export interface NatsReader extends AsyncDisposable {
  readonly server: NatsServer
  /**
   * Yields undefined for each request that has expired without a message. Throws `Trouble` when the
   * consumer is lost, or silent for seconds.
   */
  messages(request: PullRequest, signal: AbortSignal): AsyncIterable<ReadMessage | undefined>
}

/** `settings` say which messages the consumer delivers. */
export async function openReader(
  bucket: NatsBucket,
  server: NatsServer,
  { settings, signal }: { readonly settings: object; readonly signal: AbortSignal },
): Promise<NatsReader> {
  const config = {
    ack_policy: 'none',
    mem_storage: true,
    num_replicas: 1,
    ...settings,
    inactive_threshold: idleMs * nanosPerMs,
  }
  const { name, config: granted } = await server.call<ConsumerInfo>(
    {
      subject: consumerSubject('CREATE', bucket.stream),
      body: { stream_name: bucket.stream, config },
    },
    signal,
  )
  return {
    server,
    messages: (request, stop) => {
      const body = {
        ...request,
        batch: Math.min(request.batch, granted.max_batch || request.batch),
      }
      return pull(bucket, server, { consumer: name, body, signal: stop })
    },
    [Symbol.asyncDispose]: async () => {
      // Nobody waits for the answer: the server deletes the consumer anyway, only later.
      if (server.info === undefined) return
      using inbox = await server.inbox(bucket.failover.closed).catch(() => undefined)
      inbox?.send({
        subject: consumerSubject('DELETE', bucket.stream, name),
        body: new Uint8Array(),
      })
    },
  }
}

async function* pull(
  bucket: NatsBucket,
  server: NatsServer,
  { consumer, body, signal }: { consumer: string; body: PullRequest; signal: AbortSignal },
): AsyncIterable<ReadMessage | undefined> {
  using inbox = await server.inbox(signal, { isForPulls: true })
  const subject = consumerSubject('MSG.NEXT', bucket.stream, consumer)
  let delivered = 0
  for (let number = 0; ; number += 1) {
    inbox.send({ subject, body }, String(number))
    let count = 0
    while (count < body.batch) {
      const message = await within(bucket.failover.clock, busyPatienceMs, inbox.next())
      if (message === undefined) throw new Trouble('unsure', 'a consumer has fallen silent')
      const { subject, data, headers, reply } = message
      if (!reply) {
        // Newer servers also tell of the end of a batch that was complete.
        if (!subject.endsWith(`.${number}`)) continue
        const { code, description = '' } = headers ?? {}
        if (code === requestOver || (code === requestFull && /Bytes|Batch/.test(description))) break
        throw new Trouble('unsure', `a consumer has ended: ${description || code}`)
      }
      // $JS.ACK.[DOMAIN.ACCOUNT.]STREAM.CONSUMER.COUNT.REVISION.DELIVERY.TIME.PENDING (NATS ADR-15)
      const tokens = reply.split('.')
      const [revision = 0, delivery] = tokens.slice(tokens.length === 9 ? 5 : 7).map(Number)
      count += 1
      delivered += 1
      if (delivery !== delivered) throw new Trouble('unsure', 'a message was lost on the way')
      const isDeleted = isDeletion((name) => headers?.get(name))
      yield { subject, revision, value: isDeleted ? undefined : new Uint8Array(data) }
    }
    if (count === 0) yield undefined
  }
}
