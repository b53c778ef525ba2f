// Names of topics, in segments: `news/ai/papers`. You subscribe to one topic or to all below a
// prefix: `news/*` includes `news/ai` and `news/ai/papers`, but not `news`; `*` includes all. Names
// are printable ASCII, because permissions refer to topics and two names that look alike must not
// be confused.

import { FabricError } from '@myelin/connections'
import { topicBytesMax } from '../limits.ts'

const names = /^[!-)+-~]+$/
const prefixes = /^(?:[!-)+-~]+\/)?\*$/

export function isTopic(name: string): boolean {
  return name.length <= topicBytesMax && names.test(name)
}

export function isTopicPattern(pattern: string): boolean {
  return pattern.length <= topicBytesMax && (names.test(pattern) || prefixes.test(pattern))
}

/** Every daemon subscribes to some of these, and only takes what connected peers have to say. */
export function isOwnTopic(pattern: string): boolean {
  return pattern.startsWith('myelin/')
}

/** All patterns that match a topic. */
export function patternsOfTopic(topic: string): string[] {
  const patterns = [topic, '*']
  for (let at = topic.lastIndexOf('/'); at > 0; at = topic.lastIndexOf('/', at - 1))
    patterns.push(`${topic.slice(0, at)}/*`)
  return patterns
}

/** Throws `FABRIC_TOPIC`. */
export function requireTopic(name: string): void {
  if (!isTopic(name)) throw invalid(`"${name}" is not a valid topic; write "news" or "news/ai"`)
}

/** Throws `FABRIC_TOPIC`. */
export function requireTopicPattern(pattern: string): void {
  if (!isTopicPattern(pattern))
    throw invalid(`"${pattern}" is neither a topic nor a prefix; write "news/ai", "news/*" or "*"`)
}

/**
 * Returns the name of a topic in the resources of roles and tokens: `topic/news/*` there stands for
 * `news/*` here.
 */
export function resourceOfTopic(topic: string): string {
  return `topic/${topic}`
}

/**
 * Finds the subscribers of a topic. A lookup takes as many steps as the topic has segments, however
 * many patterns there are.
 */
export class TopicTable<Listener> {
  readonly #listeners = new Map<string, Set<Listener>>()
  /** Most lookups are for the topic of the one before. */
  #last: { readonly topic: string; readonly found: ReadonlySet<Listener> } | undefined

  /** Returns true if the pattern is new. */
  add(pattern: string, listener: Listener): boolean {
    this.#last = undefined
    const known = this.#listeners.get(pattern)
    if (known === undefined) this.#listeners.set(pattern, new Set([listener]))
    else known.add(listener)
    return known === undefined
  }

  /** Returns true if no listener is left for the pattern. */
  remove(pattern: string, listener: Listener): boolean {
    this.#last = undefined
    const known = this.#listeners.get(pattern)
    if (known?.delete(listener) !== true || known.size > 0) return false
    this.#listeners.delete(pattern)
    return true
  }

  has(pattern: string): boolean {
    return this.#listeners.has(pattern)
  }

  get patterns(): string[] {
    return [...this.#listeners.keys()]
  }

  get size(): number {
    return this.#listeners.size
  }

  /** Returns each listener once, even if several of its patterns match. */
  of(topic: string): Iterable<Listener> & { readonly size: number } {
    if (this.#last?.topic === topic) return this.#last.found
    let found: Set<Listener> | undefined = this.#listeners.get(topic)
    let isShared = true
    const add = (more: Set<Listener> | undefined) => {
      if (more === undefined) return
      if (found === undefined) found = more
      else {
        found = isShared ? new Set(found) : found
        isShared = false
        for (const listener of more) found.add(listener)
      }
    }
    for (let at = topic.lastIndexOf('/'); at > 0; at = topic.lastIndexOf('/', at - 1))
      add(this.#listeners.get(`${topic.slice(0, at)}/*`))
    add(this.#listeners.get('*'))
    this.#last = { topic, found: found ?? nobody }
    return this.#last.found
  }
}

const nobody = new Set<never>()

function invalid(message: string): FabricError {
  return new FabricError('FABRIC_TOPIC', message, { kind: 'usage' })
}
