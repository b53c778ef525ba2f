// Leads the publications of retained topics to their store, also while the feature is still opening.

import type { FeatureSlot } from '@myelin/feature'
import { isFeatureType } from '@myelin/wire'
import { ownPrefix, RetainedList } from '../retained-list.ts'
import type { RunningTopics } from './agent-topics.ts'
import type { TopicsHost } from './settings.ts'

type TopicsSlot = Omit<FeatureSlot<RunningTopics>, 'attached'>

export class Retaining {
  readonly #host: TopicsHost
  readonly #slot: TopicsSlot
  /** Undefined while it cannot be read. Then any topic may be retained, and none is published. */
  #list: RetainedList | undefined
  /** Publications that wait for the feature, which later ones must not overtake. */
  #waiting = 0
  #opening: Promise<unknown> = Promise.resolve()

  private constructor(host: TopicsHost, slot: TopicsSlot) {
    this.#host = host
    this.#slot = slot
  }

  static async start(host: TopicsHost, slot: TopicsSlot): Promise<Retaining> {
    const retaining = new Retaining(host, slot)
    const { fabric } = host
    await retaining.list().catch(() => {})
    fabric.retentionOf = (topic, type) =>
      retaining.#mayRetain(topic) && !isFeatureType(fabric.types, type)
        ? (body) => retaining.#append(topic, body)
        : undefined
    return retaining
  }

  /** Reads it again, because another process may have had the feature. Throws `TOPIC_STORE`. */
  async list(): Promise<RetainedList> {
    this.#list = await RetainedList.read(this.#host.home.store)
    return this.#list
  }

  #mayRetain(topic: string): boolean {
    if (typeof topic !== 'string') return false
    return this.#list === undefined
      ? !topic.startsWith(ownPrefix)
      : this.#list.over(topic) !== undefined
  }

  #append(topic: string, body: Uint8Array): Promise<number> {
    const { running } = this.#slot
    return running !== undefined && this.#waiting === 0
      ? running.append(topic, body)
      : this.#appendLater(topic, body)
  }

  async #appendLater(topic: string, body: Uint8Array): Promise<number> {
    this.#waiting += 1
    const opening = this.#opening.then(() => this.#slot.open())
    const appending = opening.then((running) => ({ stored: running.append(topic, body) }))
    const done = () => {
      this.#waiting -= 1
    }
    this.#opening = appending.then(done, done)
    return await (await appending).stored
  }
}
