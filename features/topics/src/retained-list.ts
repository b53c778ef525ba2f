// The topics that an agent retains. They are in a file of their own, so that an agent can tell them
// from plain ones without opening the database.

import { describeError, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { anyText, count, listOf, record, whole } from '@myelin/base/check'
import { topicError } from './errors.ts'
import { type Limits, patternsOver } from './log.ts'

export const listKey = 'topics/retained.json'
/** The agent publishes under this prefix by itself. */
export const ownPrefix = 'myelin/'

export interface Retention extends Limits {
  /** A topic, or a prefix such as `news/*`. */
  readonly topic: string
}

const shape = record({
  version: whole(1, 1),
  topics: listOf(record({ topic: anyText, bytesMax: count, keepMs: count })),
})

export class RetainedList {
  readonly #store: Store
  #all: ReadonlyMap<string, Retention>
  /** Most publications have the topic of the one before. */
  #last: readonly [topic: string, found: Retention | undefined] | undefined

  private constructor(store: Store, all: readonly Retention[]) {
    this.#store = store
    this.#all = new Map(all.map((one) => [one.topic, one]))
  }

  /** Throws `TOPIC_STORE`. */
  static async read(store: Store): Promise<RetainedList> {
    try {
      const bytes = await store.get(listKey)
      if (bytes === undefined) return new RetainedList(store, [])
      const stored = JSON.parse(utf8Decode(bytes) ?? '')
      if (!shape.accepts(stored)) throw new Error('it is damaged, or from a later version')
      return new RetainedList(store, stored.topics)
    } catch (error) {
      const message = `${listKey} in the home cannot be read: ${describeError(error)}; restore it, or delete it and retain the topics again`
      throw topicError('TOPIC_STORE', message)
    }
  }

  get all(): readonly Retention[] {
    return [...this.#all.values()]
  }

  /** The retention that includes a topic or a prefix. */
  over(topic: string): Retention | undefined {
    if (this.#last?.[0] === topic) return this.#last[1]
    const patterns = topic.startsWith(ownPrefix) ? [] : patternsOver(topic)
    const found = patterns.map((one) => this.#all.get(one)).find((one) => one !== undefined)
    this.#last = [topic, found]
    return found
  }

  async replace(topics: readonly Retention[]): Promise<void> {
    await this.#store.put(listKey, utf8Encode(JSON.stringify({ version: 1, topics })))
    this.#all = new Map(topics.map((one) => [one.topic, one]))
    this.#last = undefined
  }
}
