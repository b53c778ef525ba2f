// Tells one subscriber where its publications stand. A publication that directly follows the last one
// in its session needs no position, so a steady flow has the same bytes for all subscribers. After a
// subscription, a lost session or a skip, positions go alone, in order with the publications.

import type { Clock } from '@myelin/base'
import type { Connections, Link } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Priority } from '@myelin/session'
import { publicationTypeName } from '@myelin/wire'
import { sequencesMax } from '../limits.ts'
import type { DeliveryOptions } from '../messages/message.ts'
import { encodePosition, type Position, positionBytes } from './position-codec.ts'
import { encodePublicationHead } from './publication-codec.ts'
import type { Sequence } from './sequences.ts'

/** A longer publication follows its position in a message of its own, and so is not copied or lengthened. */
const joinedBytesMax = 1024 - positionBytes
/** How long positions wait while a session is being replaced, in ms. */
const retryMs = 100

export interface PositionSenderParts {
  readonly clock: Clock
  readonly epoch: Uint8Array
  connections(): Connections
}

/** A publication, and what has gone before it. */
export interface Numbered {
  readonly sequence: Sequence
  readonly count: number
  readonly number: number
  readonly bytes: Uint8Array
  /** The publication behind its position, made once for all subscribers. */
  joined: Uint8Array | undefined
}

/** Where the subscriber's own count stands in a session, by priority. */
type Cursors = {
  [Name in Priority]?: { serial: number; count: number; number: number } | undefined
}

export class PositionSender {
  readonly #parts: PositionSenderParts
  readonly #agent: AgentId
  /** Only sessions in which the peer has said that it reads positions. */
  readonly #cursors = new WeakMap<Link, Cursors>()
  readonly #due = new Set<Sequence>()
  #excluded: WeakMap<Sequence, number> | undefined
  #peerEpoch: string | undefined
  #isWaiting = false

  constructor(parts: PositionSenderParts, agent: AgentId) {
    this.#parts = parts
    this.#agent = agent
  }

  enable(link: Link): void {
    if (!this.#cursors.has(link)) this.#cursors.set(link, {})
  }

  get hasExcluded(): boolean {
    return this.#excluded !== undefined
  }

  /** Called with the epoch of the peer's list. What has gone to an earlier run uncounted may be lost. */
  listed(epoch: string): void {
    if (epoch !== this.#peerEpoch) this.#excluded = undefined
    this.#peerEpoch = epoch
  }

  /** Returns what `session.post` does. */
  post(link: Link, numbered: Numbered, options: DeliveryOptions): boolean {
    const { sequence, count, number, bytes } = numbered
    const { serial, priority } = sequence
    const { session } = link
    const cursors = this.#cursors.get(link)
    if (cursors === undefined) {
      const hasRoom = session.post(publicationTypeName, bytes, options)
      // The subscriber gets it, but cannot count it.
      this.exclude(sequence)
      return hasRoom
    }
    let cursor = cursors[priority]
    let sent = bytes
    const follows = cursor?.serial === serial && cursor.count === count && cursor.number === number
    const hasExcluded = this.#excluded?.has(sequence) === true
    if (!follows || hasExcluded) {
      if (bytes.length > joinedBytesMax || hasExcluded) this.#postAlone(link, numbered)
      else {
        const position = { epoch: this.#parts.epoch, serial, count, number, excluded: 0 }
        numbered.joined ??= encodePosition(position, bytes, true)
        sent = numbered.joined
      }
    }
    // If the session throws, the next publication gets a position.
    cursors[priority] = undefined
    const hasRoom = session.post(publicationTypeName, sent, options)
    cursor ??= { serial, count, number }
    cursor.serial = serial
    cursor.count = count + 1
    cursor.number = number + 1
    cursors[priority] = cursor
    return hasRoom
  }

  /** Notes a publication whose absence is no gap. */
  exclude(sequence: Sequence, count: number = 1): void {
    this.#excluded ??= new WeakMap()
    this.#excluded.set(sequence, Math.min(sequence.count, this.#excludedOf(sequence) + count))
  }

  /** Sends the positions of these sequences as soon as the subscriber reads. */
  announce(sequences: Iterable<Sequence>): void {
    for (const sequence of sequences) if (this.#due.size < sequencesMax) this.#due.add(sequence)
    if (!this.#isWaiting) this.#postDue()
  }

  /** Whether the subscriber counts the next publication of this session as that of the sequence. */
  isInStep(link: Link, { serial, count, priority }: Sequence): boolean {
    const cursor = this.#cursors.get(link)?.[priority]
    return cursor?.serial === serial && cursor.count === count
  }

  readonly #postDue = (): void => {
    const connections = this.#parts.connections()
    this.#isWaiting = this.#due.size > 0 && connections.links.any(this.#agent) !== undefined
    if (!this.#isWaiting) return
    // Publications that wait for a session have lower counts, and must go first.
    const link = connections.openLink(this.#agent)
    if (link === undefined) return void this.#parts.clock.setTimer(retryMs, this.#postDue)
    if (this.#cursors.has(link) && (link.isStuck || !this.#postWhileRoom(link)))
      void link.drained().then(this.#postDue)
    else this.#isWaiting = false
  }

  #postWhileRoom(link: Link): boolean {
    for (const sequence of this.#due) {
      const { subject, count, topic } = sequence
      let hasRoom = true
      try {
        if (!link.gate.mayBeTold(subject.type, subject.about)) this.exclude(sequence, count)
        else hasRoom = this.#postAlone(link, { sequence, count, number: topic.number })
      } catch {
        // Its queue is full, or it has ended.
        return !link.session.isOpen
      }
      this.#due.delete(sequence)
      if (!hasRoom) return false
    }
    return true
  }

  #postAlone(
    link: Link,
    { sequence, count, number }: Pick<Numbered, 'sequence' | 'count' | 'number'>,
  ): boolean {
    const { serial, subject, priority } = sequence
    const excluded = this.#excludedOf(sequence)
    const position: Position = { epoch: this.#parts.epoch, serial, count, number, excluded }
    const bytes = encodePosition(position, encodePublicationHead(subject), false)
    const hasRoom = link.session.post(publicationTypeName, bytes, { priority })
    this.#excluded?.delete(sequence)
    const cursors = this.#cursors.get(link) as Cursors
    cursors[priority] = { serial, count, number }
    return hasRoom
  }

  #excludedOf(sequence: Sequence): number {
    return this.#excluded?.get(sequence) ?? 0
  }
}
