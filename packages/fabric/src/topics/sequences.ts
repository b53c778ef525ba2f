// Counts what a publisher publishes. A topic has one number. It has a sequence for each type and
// priority, and for each subscriber that `isFor` chooses, because a subscriber gets either all
// publications of a sequence in order or none. So only a loss leaves a hole in one.

import type { AgentId } from '@myelin/identity'
import type { Priority } from '@myelin/session'
import { sequencesMax } from '../limits.ts'
import type { Subject } from '../messages/audience.ts'

export interface TopicSubject extends Subject {
  readonly topic: string
}

export interface NumberedTopic {
  /** The number of its last publication. */
  number: number
  readonly sequences: Map<string, Sequence>
}

export interface Sequence {
  readonly serial: number
  readonly subject: TopicSubject
  readonly priority: Priority
  /** Set if its publications are for this subscriber only. */
  readonly only: AgentId | undefined
  readonly topic: NumberedTopic
  count: number
}

export class Sequences {
  nextSerial = 0
  /** The topic that has had no publication for the longest time comes first. */
  readonly #topics = new Map<string, NumberedTopic>()
  #last: NumberedTopic | undefined
  #size = 0

  /** Call it once for each publication. Beyond the limit, a topic that was dropped begins again at 1. */
  topic(name: string): NumberedTopic {
    const topic = this.#topics.get(name) ?? { number: 0, sequences: new Map() }
    if (topic === this.#last && this.#size <= sequencesMax) return topic
    this.#last = topic
    if (!this.#topics.delete(name)) this.#size += 1
    this.#topics.set(name, topic)
    if (this.#size > sequencesMax) this.#shrink(topic)
    return topic
  }

  of(topic: NumberedTopic, subject: TopicSubject, priority: Priority, only?: AgentId): Sequence {
    const isPlain = priority === 'normal' && only === undefined
    const key = isPlain ? subject.type : `${subject.type} ${priority} ${only}`
    let sequence = topic.sequences.get(key)
    if (sequence === undefined) {
      sequence = { serial: this.nextSerial, subject, priority, only, topic, count: 0 }
      this.nextSerial += 1
      // The topic itself counts for its first one.
      if (topic.sequences.size > 0) this.#size += 1
      topic.sequences.set(key, sequence)
    }
    return sequence
  }

  /** The sequences that a subscriber gets of the topics for which `isWanted` is true. */
  *for(agent: AgentId, isWanted: (topic: string) => boolean): Iterable<Sequence> {
    for (const [name, { sequences }] of this.#topics)
      for (const sequence of isWanted(name) ? sequences.values() : [])
        if ((sequence.only ?? agent) === agent) yield sequence
  }

  #shrink(kept: NumberedTopic): void {
    for (const [name, topic] of this.#topics) {
      if (this.#size <= sequencesMax) return
      this.#size -= Math.max(1, topic.sequences.size) - (topic === kept ? 1 : 0)
      if (topic === kept) topic.sequences.clear()
      else this.#topics.delete(name)
    }
  }
}
