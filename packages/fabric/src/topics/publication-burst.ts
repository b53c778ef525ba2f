// A loop that publishes short messages to one topic. After its first publications, it finds the
// subscribers and asks their gates once, and frames each publication once for all of them. That holds
// until the turn of the event loop ends, or the subscribers or their rights change.

import type { Clock } from '@myelin/base'
import type { Connections, Link } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { SharedBatch } from '@myelin/session/bulk'
import { publicationTypeName } from '@myelin/wire'
import type { Subject } from '../messages/audience.ts'
import type { PublishOptions } from './ports.ts'
import { encodePublicationHead, type PublicationFrame } from './publication-codec.ts'

/** So many publications about one subject go to each session before a batch is tried. */
const repeatsMin = 4

interface Open {
  readonly batch: SharedBatch
  readonly links: readonly Link[]
  readonly revision: number
}

export class PublicationBurst {
  readonly #clock: Clock
  readonly #connections: () => Connections
  #open: Open | undefined
  #subject: Subject | undefined
  #repeats = 0
  /** Whether a subscriber has held the loop up in this turn, so that it is no use to hurry. */
  #hasWaited = false
  /** Whether a batch of this turn has taken nothing. No other is tried then, because each costs a flush. */
  #isUnused = false
  #isEndDue = false

  constructor({ clock, connections }: { readonly clock: Clock; connections(): Connections }) {
    this.#clock = clock
    this.#connections = connections
  }

  /** Returns the number of subscribers, or 0 if the publication has to go to each of them. */
  add(frame: PublicationFrame, subject: Subject, options: PublishOptions): number {
    const { isFor, priority = 'normal', trace } = options
    const isPlain = isFor === undefined && priority === 'normal' && trace === undefined
    const isRepeated = isPlain && subject === this.#subject
    const open = this.#open
    if (open !== undefined) {
      const isSame = isRepeated && this.#isUnchanged(open)
      if (isSame && open.batch.add(encodePublicationHead(frame), frame.payload)) {
        this.#isUnused = false
        return open.links.length
      }
      this.end()
    }
    this.#subject = subject
    this.#repeats = isRepeated ? this.#repeats + 1 : 0
    return 0
  }

  /** Called when a publication has had to wait for a subscriber. */
  waited(): void {
    this.#hasWaited = true
    this.#endWithTurn()
  }

  /** Called when the sessions of all subscribers have taken a publication, and have room for more. */
  posted<Subscriber extends { readonly agent: AgentId }>(
    subject: Subject,
    subscribers: Iterable<Subscriber>,
    mayShare: (subscriber: Subscriber, link: Link) => boolean,
  ): void {
    if (this.#isUnused) return
    const hasWaited = this.#hasWaited
    if ((this.#repeats < repeatsMin && !hasWaited) || subject !== this.#subject) return
    this.#hasWaited = false
    this.end()
    const links: Link[] = []
    for (const subscriber of subscribers) {
      const link = this.#connections().links.get(subscriber.agent)
      if (link === undefined || !link.gate.mayBeTold(subject.type, subject.about)) return
      if (links.length === 0 && !hasWaited && !SharedBatch.isLingering(link.session)) return
      if (!mayShare(subscriber, link)) return
      links.push(link)
    }
    this.#begin(links)
  }

  end(): void {
    const open = this.#open
    this.#open = undefined
    this.#repeats = 0
    open?.batch.end()
  }

  #begin(links: readonly Link[]): void {
    const revision = links[0]?.gate.revision
    if (this.#clock.deferLast === undefined || revision === undefined) return
    const sessions = links.map(({ session }) => session)
    const batch = SharedBatch.open(publicationTypeName, sessions, this.#clock)
    this.#open = batch && { batch, links, revision }
    this.#isUnused = true
    this.#endWithTurn()
  }

  #endWithTurn(): void {
    if (this.#isEndDue) return
    this.#isEndDue = true
    this.#clock.deferLast?.(() => {
      this.#isEndDue = false
      this.#hasWaited = false
      this.#isUnused = false
      this.end()
    })
  }

  #isUnchanged({ links, revision }: Open): boolean {
    const connections = this.#connections()
    for (const link of links)
      if (link.gate.revision !== revision || connections.openLink(link.session.peer.agent) !== link)
        return false
    return true
  }
}
