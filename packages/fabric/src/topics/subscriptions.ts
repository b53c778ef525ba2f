// The subscribing side: it gives the publications of peers to the handlers. `SubscriptionList` tells
// the peers what this agent subscribes to.

import { type Clock, isPromise } from '@myelin/base'
import type { Connections, Link } from '@myelin/connections'
import { FabricError } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { IncomingMessage } from '@myelin/session'
import type { MessageTypes } from '@myelin/wire'
import { subscriptionsMax } from '../limits.ts'
import type { Deliverable } from '../messages/deliverable.ts'
import type { Dispatcher, RunRoute } from '../messages/dispatcher.ts'
import type { Received } from '../messages/message.ts'
import { type Cursor, Cursors, step } from './cursors.ts'
import { GapDetector } from './gap-detector.ts'
import { type GapListener, type Gaps, withGap } from './gaps.ts'
import type {
  Publication,
  PublicationHandler,
  SubscribeOptions,
  Subscription,
  TopicReader,
  TopicReaderOptions,
} from './ports.ts'
import { decodePosition, isPosition, positionBytes } from './position-codec.ts'
import { decodePublicationHead, type PublicationHead } from './publication-codec.ts'
import { SubscriptionList } from './subscription-list.ts'
import { requireTopicPattern, TopicTable } from './topic.ts'
import { readTopic } from './topic-reader.ts'

export interface SubscriptionParts {
  readonly clock: Clock
  readonly epoch: Uint8Array
  readonly dispatcher: Dispatcher
  readonly types: MessageTypes
  readonly gaps: Gaps
  connections(): Connections
}

interface Listener extends GapListener {
  readonly handler: PublicationHandler<unknown>
}

type Subscribable = Pick<Subscriptions, 'subscribe'>

export class Subscriptions {
  readonly detector: GapDetector
  readonly #parts: SubscriptionParts
  readonly #cursors = new Cursors()
  readonly #table = new TopicTable<Listener>()
  readonly #list: SubscriptionList
  /** Functions that end the readers. */
  readonly #readers = new Set<() => void>()

  constructor(parts: SubscriptionParts) {
    this.#parts = parts
    const detector = new GapDetector({ ...parts, table: this.#table })
    this.detector = detector
    this.#list = new SubscriptionList({ ...parts, detector, patterns: () => this.#table.patterns })
  }

  subscribe(
    pattern: string,
    handler: PublicationHandler<unknown>,
    { onGap }: SubscribeOptions = {},
  ): Subscription {
    requireTopicPattern(pattern)
    if (this.#table.size >= subscriptionsMax) {
      const message = `an agent can subscribe to at most ${subscriptionsMax} topics; use a prefix such as "news/*"`
      throw new FabricError('FABRIC_SUBSCRIPTIONS_FULL', message, { kind: 'usage' })
    }
    const listener: Listener = { handler, onGap, gaps: undefined }
    this.detector.forgetEnded()
    if (this.#table.add(pattern, listener)) this.#list.change(pattern, 'added')
    for (const agent of this.detector.takeEarlierPublishers(pattern)) {
      // A publisher calls its subscribers only after its own start, and this agent may not even listen.
      const connections = this.#parts.connections()
      if (connections.mayFind(agent)) connections.link(agent, {}).catch(() => {})
    }
    const end = () => {
      if (!this.#table.remove(pattern, listener)) return
      this.#list.change(pattern, 'removed')
      this.detector.ended(pattern)
    }
    return { ready: this.#list.telling, [Symbol.dispose]: end }
  }

  read(pattern: string, options: TopicReaderOptions, source: Subscribable = this): TopicReader {
    const subscribe = source.subscribe.bind(source)
    return readTopic({ subscribe, readers: this.#readers }, pattern, options)
  }

  /** Takes a publication or a position from a session. Returns false if the message is neither. */
  take(message: IncomingMessage, link: Link): boolean {
    const { payload, priority } = message
    const position = isPosition(payload) ? decodePosition(payload) : undefined
    const skipped = position === undefined ? 0 : positionBytes
    const decoded = decodePublicationHead(skipped > 0 ? payload.subarray(skipped) : payload)
    if (!decoded.ok) return false
    const head = decoded.value
    const { topic, type, about } = head
    const { gate } = link
    if (position !== undefined) this.#cursors.set(link, priority, position, head)
    const cursor = this.#cursors.of(link, priority, head)
    // Without a listener, it was sent before its publisher learned that the subscription has ended.
    const isWanted = this.#table.of(topic).size > 0
    const isAllowed = isWanted && cursor !== undefined && gate.maySend(type, about)
    if (isAllowed) this.detector.check(cursor)
    const hasPublication = position?.hasPublication !== false
    if (cursor !== undefined && hasPublication) step(cursor)
    // What this agent's own rules refuse is no gap. What it refuses under load is one.
    if (isWanted && cursor !== undefined && !(isAllowed && this.#isRefusedOnlyByLoad(type)))
      this.detector.advance(cursor, cursor.count)
    if (!isWanted || !hasPublication) {
      gate.metered(topic, payload.length)
      message.release()
      return true
    }
    const handler = this.#handlerOf(this.#table.of(topic), topic, cursor)
    const published = new PublishedMessage(message, head, skipped)
    const from = link.session.peer.agent
    this.#parts.dispatcher.dispatchTo(handler, published, { from, gate, about })
    return true
  }

  /** Where publications with the topic and type of this one go. */
  routeOf({ payload, priority }: IncomingMessage, link: Link): RunRoute | undefined {
    const head = isPosition(payload) ? undefined : decodePublicationHead(payload)
    if (!head?.ok) return undefined
    const { topic, about, bytes } = head.value
    const cursor = this.#cursors.of(link, priority, head.value)
    // A publication that may follow a gap goes alone.
    if (cursor !== undefined && cursor.progress?.count !== cursor.count) return undefined
    const listeners = this.#table.of(topic)
    const handler = this.#handlerOf(listeners, topic, cursor)
    const tell = (received: Received) => {
      if (cursor !== undefined) step(cursor)
      return handler(received)
    }
    return {
      head: bytes,
      about,
      handler: () => (listeners.size > 0 && this.#table.of(topic) === listeners ? tell : undefined),
      skipped: () => cursor && step(cursor),
      unwrap: (message) => new PublishedMessage(message, head.value),
    }
  }

  /** Called when the publications of a session have lost their order, so that counting them would be wrong. */
  stopCounting(link: Link): void {
    this.#cursors.stop(link)
    this.detector.lose(link.session.peer.agent)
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
    this.detector.close()
  }

  #isRefusedOnlyByLoad(type: string): boolean {
    const known = this.#parts.types.get(type)
    return known !== undefined && known.resource === undefined
  }

  /** The dispatcher calls the handler before the cursor moves again. */
  #handlerOf(
    listeners: Iterable<Listener>,
    topic: string,
    cursor: Cursor | undefined,
  ): (received: Received) => unknown {
    return (received) => {
      if (cursor !== undefined) this.detector.advance(cursor, cursor.count)
      return tellAll(listeners, publicationOf(received, topic, cursor?.number))
    }
  }
}

/** Naming the fields is several times as fast as spreading them. */
export function publicationOf(received: Received, topic: string, number?: number): Publication {
  const { type, payload, from, kind, timestampMs, priority, isAwaited, trace } = received
  const publication = {
    type,
    payload,
    from,
    kind,
    timestampMs,
    priority,
    isAwaited,
    topic,
    number,
  } as Publication
  return trace === undefined ? publication : { ...publication, trace }
}

/** A handler that fails does not affect the others. The first failure is logged. */
export function tellAll(listeners: Iterable<Listener>, publication: Publication): unknown {
  let results: Promise<unknown>[] | undefined
  let failure: { readonly reason: unknown } | undefined
  for (const listener of listeners) {
    const { handler } = listener
    try {
      const result = handler(withGap(listener, publication))
      if (result === undefined || !isPromise(result)) continue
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

  constructor(message: IncomingMessage, { type, bytes }: PublicationHead, skipped: number = 0) {
    this.type = type
    this.payload = message.payload.subarray(skipped + bytes.length)
    this.timestampMs = message.timestampMs
    this.priority = message.priority
    this.#message = message
  }

  get trace(): string | undefined {
    return this.#message.trace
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
