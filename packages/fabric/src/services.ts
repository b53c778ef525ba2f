// The question which message types an agent handles, and under which topics it takes anycasts
// (docs/guides/messages/anycast.md). The question has empty lists. The answer is a claim of the peer. Pure.

import { anyText, where } from '@myelin/base/check'
import { checks, isMessageTypeName, schemaType } from '@myelin/wire'
import { servedTopicsMax, servedTypesMax } from './limits.ts'
import { isTopic } from './topics/topic.ts'

/** A topic of the mesh, with the message type that is served under it if that is known. */
export interface ServedTopic {
  readonly topic: string
  readonly type: string | undefined
}

/** What one agent serves. */
export interface Served {
  /** The types for which it has a handler, a reader or a handler of streams. */
  types: string[]
  /** The topics under which `anycast` reaches it. */
  topics: string[]
}

/** Returns the codec of the question and its answer. */
export function servicesType() {
  return schemaType<Served>({
    name: 'mesh-services',
    schema: {
      types: checks.listOf(where(anyText, isMessageTypeName, 'a message type'), servedTypesMax),
      topics: checks.listOf(where(anyText, isTopic, 'a topic'), servedTopicsMax),
    },
  })
}

/** Returns the types in order, and those topics under which one of them can be called. */
export function servedOf(types: Iterable<string>, topics: readonly ServedTopic[]): Served {
  const known = new Set(types)
  const callable = topics.filter(({ type }) =>
    type === undefined ? known.size > 0 : known.has(type),
  )
  return {
    types: [...known].sort().slice(0, servedTypesMax),
    topics: [...new Set(callable.map(({ topic }) => topic))].sort().slice(0, servedTopicsMax),
  }
}
