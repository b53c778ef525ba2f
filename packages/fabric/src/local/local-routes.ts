// Which programs of an agent take what, and the delivery of what one of them has sent to the others.
// A program is identified by an object, its origin. Nothing is ever given to its own sender, and the
// types of features are never local.

import type { AgentId } from '@myelin/identity'
import type { IncomingMessage, SessionStream } from '@myelin/session'
import { isFeatureType, publicationTypeName } from '@myelin/wire'
import type { Fabric } from '../fabric.ts'
import { answerNotStarted, type Deliverable } from '../messages/deliverable.ts'
import type { Received } from '../messages/message.ts'
import { refuseStream } from '../messages/stream-refusal.ts'
import type { PublicationHandler } from '../topics/ports.ts'
import { decodePublicationHead } from '../topics/publication-codec.ts'
import { PublishedMessage, publicationOf, tellAll } from '../topics/subscriptions.ts'
import { TopicTable } from '../topics/topic.ts'
import { openGate } from './loopback.ts'
import { peerHandlers } from './peer-handlers.ts'

/** The type under which a publication travels in a loopback, by the kind of its topic. */
export const carriers = { peers: publicationTypeName, mesh: 'mesh-gossip' } as const
export type TopicKind = keyof typeof carriers

export interface LocalSubscriber {
  readonly origin: object
  readonly handler: PublicationHandler<unknown>
  accepts(topic: string, type: string): boolean
}

/** The handlers that several programs can share. */
export interface SharedHandlers {
  /** Whether a program other than `origin` takes a type. Undefined if the type is not handled here. */
  takes(type: string, from: AgentId, origin: object): boolean | undefined
}

export class LocalRoutes {
  /** The origin of the program that has created the agent. It owns the handlers that no other has added. */
  readonly host: object
  readonly streamOwners = new Map<string, object>()
  readonly #fabric: Fabric
  readonly #shared: SharedHandlers
  readonly #topics = {
    peers: new TopicTable<LocalSubscriber>(),
    mesh: new TopicTable<LocalSubscriber>(),
  }

  constructor(fabric: Fabric, shared: SharedHandlers) {
    this.#fabric = fabric
    this.#shared = shared
    this.host = fabric.mailbox.own.host
    const isPeer = (from: AgentId) => from !== fabric.id
    const isNotHost = (_from: AgentId, origin?: object) => origin !== this.host
    fabric.mailbox.usualSenders = (type) =>
      peerHandlers.has(this.#dispatcher.recipientOf(type) as object) ? isPeer : isNotHost
  }

  get #dispatcher() {
    return this.#fabric.internals.works.dispatcher
  }

  /** Whether a program other than `origin` handles messages and requests of a type. */
  reaches(origin: object, type: string): boolean {
    if (isFeatureType(this.#fabric.types, type)) return false
    const isShared = this.#shared.takes(type, this.#fabric.id, origin)
    if (isShared !== undefined) return isShared
    const recipient = this.#dispatcher.recipientOf(type)
    return origin !== this.host && recipient !== undefined && !peerHandlers.has(recipient)
  }

  reachesStream(origin: object, type: string): boolean {
    if (isFeatureType(this.#fabric.types, type) || !this.#dispatcher.takesStreams(type))
      return false
    return (this.streamOwners.get(type) ?? this.host) !== origin
  }

  subscribe(kind: TopicKind, pattern: string, subscriber: LocalSubscriber): Disposable {
    const table = this.#topics[kind]
    table.add(pattern, subscriber)
    return { [Symbol.dispose]: () => void table.remove(pattern, subscriber) }
  }

  /** The subscriptions of programs other than `origin` that would get a publication. */
  subscribers(
    origin: object,
    kind: TopicKind,
    { topic, type }: { readonly topic: string; readonly type: string },
  ): LocalSubscriber[] {
    const table = this.#topics[kind]
    if (table.size === 0 || typeof topic !== 'string') return []
    const all = table.of(topic)
    if (all.size === 0 || isFeatureType(this.#fabric.types, type)) return []
    return [...all].filter((one) => one.origin !== origin && one.accepts(topic, type))
  }

  deliver(origin: object, message: Deliverable): void {
    if (message.type === carriers.peers) this.#publish(origin, 'peers', message)
    else if (message.type === carriers.mesh) this.#publish(origin, 'mesh', message)
    else if (this.reaches(origin, message.type))
      this.#dispatcher.dispatch(bounded(message, origin), this.#fabric.id, openGate)
    else {
      // The handler has gone in the meantime.
      answerNotStarted(message)
      message.release()
    }
  }

  deliverStream(origin: object, stream: SessionStream): void {
    if (!this.reachesStream(origin, stream.type)) refuseStream(stream, 'FABRIC_NO_HANDLER')
    else this.#dispatcher.dispatchStream(stream, this.#fabric.id, openGate)
  }

  #publish(origin: object, kind: TopicKind, carrier: Deliverable): void {
    const head = decodePublicationHead(carrier.payload)
    if (!head.ok) {
      carrier.release()
      return
    }
    const { topic, about } = head.value
    const subscribers = this.subscribers(origin, kind, head.value)
    const handler = (received: Received) => tellAll(subscribers, publicationOf(received, topic))
    const message = bounded(new PublishedMessage(carrier as IncomingMessage, head.value), origin)
    this.#dispatcher.dispatchTo(handler, message, { from: this.#fabric.id, gate: openGate, about })
  }
}

/**
 * All programs send under one id, so the dispatcher's limit for one peer would drop the messages of
 * one program for those of another. The window of each loopback bounds them instead.
 */
function bounded(message: Deliverable, origin: object): Deliverable {
  return Object.assign(message, { origin, isBounded: true })
}
