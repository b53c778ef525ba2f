// The subscribing side: it gives the publications of peers to the handlers. `SubscriptionList` tells
// the peers what this agent subscribes to.

import { AsyncQueue, type Clock, type Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { IncomingMessage } from '@myelin/session'
import type { Connections } from '../connections/connections.ts'
import type { Link } from '../connections/links.ts'
import { FabricError } from '../errors.ts'
import { publicationsUnreadMax, subscriptionsMax } from '../limits.ts'
import type { Deliverable } from '../messages/deliverable.ts'
import type { Dispatcher, RunRoute } from '../messages/dispatcher.ts'
import type { Received } from '../messages/message.ts'
import type { Publication, PublicationHandler, Subscription, TopicReader } from './ports.ts'
import { decodePublicationHead, type PublicationHead } from './publication-codec.ts'
import { SubscriptionList } from './subscription-list.ts'
import { requireTopicPattern, TopicTable } from './topic.ts'

export interface SubscriptionParts {
  readonly clock: Clock
  readonly random: Random
  readonly dispatcher: Dispatcher
  connections(): Connections
}

interface Listener {
  readonly handler: PublicationHandler<unknown>
}

type Subscribable = Pick<Subscriptions, 'subscribe'>

export class Subscriptions {
  readonly #parts: SubscriptionParts
  readonly #table = new TopicTable<Listener>()
  readonly #list: SubscriptionList
  /** Functions that end the readers. */
  readonly #readers = new Set<() => void>()

  constructor(parts: SubscriptionParts) {
    this.#parts = parts
    this.#list = new SubscriptionList({ ...parts, patterns: () => this.#table.patterns })
  }

  subscribe(pattern: string, handler: PublicationHandler<unknown>): Subscription {
    requireTopicPattern(pattern)
    if (this.#table.size >= subscriptionsMax) {
      const message = `an agent can subscribe to at most ${subscriptionsMax} topics; use a prefix such as "news/*"`
      throw new FabricError('FABRIC_SUBSCRIPTIONS_FULL', message, { kind: 'usage' })
    }
    const listener = { handler }
    if (this.#table.add(pattern, listener)) this.#list.change(pattern, 'added')
    const end = () => {
      if (this.#table.remove(pattern, listener)) this.#list.change(pattern, 'removed')
    }
    return { ready: this.#list.telling, [Symbol.dispose]: end }
  }

  /**
   * Publishers wait while the program does not read: each publication counts as unread until it is
   * taken.
   */
  read(pattern: string, signal?: AbortSignal, source: Subscribable = this): TopicReader {
    signal?.throwIfAborted()
    type Item = { readonly publication: Publication; taken(): void }
    const queue = new AsyncQueue<Item>(publicationsUnreadMax, (item) => item.taken())
    const subscription = source.subscribe(pattern, (publication) => {
      const { promise, resolve } = Promise.withResolvers<void>()
      if (queue.push({ publication, taken: resolve })) return promise
      throw new FabricError(
        'FABRIC_SUBSCRIPTIONS_FULL',
        `the reader of "${pattern}" is too slow: too many publications are waiting`,
      )
    })
    const end = () => queue.close()
    this.#readers.add(end)
    const stop = () => {
      subscription[Symbol.dispose]()
      this.#readers.delete(end)
      signal?.removeEventListener('abort', abort)
    }
    const abort = () => {
      stop()
      queue.close(signal?.reason)
    }
    signal?.addEventListener('abort', abort, { once: true })
    const leave = async (): Promise<IteratorResult<Publication>> => {
      stop()
      await queue.return()
      return { done: true, value: undefined }
    }
    return {
      ready: subscription.ready,
      next: async () => {
        const next = await queue.next()
        if (next.done === true) return { done: true, value: undefined }
        return { done: false, value: next.value.publication }
      },
      return: leave,
      [Symbol.dispose]: () => void leave(),
      [Symbol.asyncIterator]() {
        return this
      },
    }
  }

  /** Takes a publication from a session. Returns false if the message is none. */
  take(message: IncomingMessage, link: Link): boolean {
    const head = decodePublicationHead(message.payload)
    if (!head.ok) return false
    const { topic, about } = head.value
    const listeners = this.#table.of(topic)
    if (listeners.size === 0) {
      // It was sent before its publisher learned that the subscription has ended.
      link.gate.metered(topic, message.payload.length)
      message.release()
      return true
    }
    const handler = (received: Received) => tellAll(listeners, publicationOf(received, topic))
    this.#parts.dispatcher.dispatchTo(handler, new PublishedMessage(message, head.value), {
      from: link.session.peer.agent,
      gate: link.gate,
      about,
    })
    return true
  }

  /** Where publications with the topic and type of this one go. */
  routeOf({ payload }: IncomingMessage): RunRoute | undefined {
    const head = decodePublicationHead(payload)
    if (!head.ok) return undefined
    const { topic, about, bytes } = head.value
    const listeners = this.#table.of(topic)
    const tell = (received: Received) => tellAll(listeners, publicationOf(received, topic))
    return {
      head: bytes,
      about,
      handler: () => (listeners.size > 0 && this.#table.of(topic) === listeners ? tell : undefined),
      unwrap: (message) => new PublishedMessage(message, head.value),
    }
  }

  /** Whether the program subscribes to something that the peer of a session may publish. */
  isListening(link: Link): boolean {
    return this.#list.isListening(link)
  }

  /** Called when a peer has a new session or new rights. */
  changed(agent: AgentId): void {
    this.#list.review(agent)
  }

  /** Called when the rights of any peer may have changed. */
  rightsChanged(): void {
    this.#list.review()
  }

  close(): void {
    for (const end of this.#readers) end()
    this.#readers.clear()
  }
}

/** Naming the fields is several times as fast as spreading them. */
export function publicationOf(received: Received, topic: string): Publication {
  const { type, payload, from, kind, timestampMs, priority, isAwaited } = received
  return { type, payload, from, kind, timestampMs, priority, isAwaited, topic } as Publication
}

/** A handler that fails does not affect the others. The first failure is logged. */
export function tellAll(listeners: Iterable<Listener>, publication: Publication): unknown {
  let results: Promise<unknown>[] | undefined
  let failure: { readonly reason: unknown } | undefined
  for (const { handler } of listeners) {
    try {
      const result = handler(publication)
      if (result === undefined || !(result instanceof Promise)) continue
      results ??= []
      results.push(result)
    } catch (reason) {
      failure ??= { reason }
    }
  }
  if (results !== undefined) return settle(results, failure)
  if (failure !== undefined) throw failure.reason
  return undefined
}

async function settle(
  results: readonly Promise<unknown>[],
  earlier?: { readonly reason: unknown },
): Promise<void> {
  const settled = await Promise.allSettled(results)
  const failure = earlier ?? settled.find((outcome) => outcome.status === 'rejected')
  if (failure !== undefined) throw failure.reason
}

/** A message with the payload of a publication and the flow-control credit of its carrier. */
export class PublishedMessage implements Deliverable {
  readonly kind = 'message'
  readonly type: string
  readonly payload: Uint8Array
  readonly timestampMs: number
  readonly priority: IncomingMessage['priority']
  readonly #message: IncomingMessage

  constructor(message: IncomingMessage, { type, bytes }: PublicationHead) {
    this.type = type
    this.payload = message.payload.subarray(bytes.length)
    this.timestampMs = message.timestampMs
    this.priority = message.priority
    this.#message = message
  }

  reply(): boolean {
    return false
  }

  fail(): boolean {
    return false
  }

  release(): void {
    this.#message.release()
  }
}
