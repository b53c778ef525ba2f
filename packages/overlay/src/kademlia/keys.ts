// The keys under which members are found. A key is a letter for its kind and a tag of 8 bytes. The
// first 4 bytes are its position, and the distance between two positions is their exclusive or.

import { utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type AgentId, agentNameText, publicKeyOf } from '@myelin/identity'
import { type TopicTag, tagOf } from '../gossip/topic.ts'
import type { Presence } from '../membership/presence.ts'
import { prefixesMax } from './limits.ts'

/** Agent, name, prefix of a name, topic. */
export const keyKinds = 'anpt'
export type Key = `${'a' | 'n' | 'p' | 't'}${string}`

const keysByPresence = new WeakMap<Presence, readonly Key[]>()

export function agentKey(agent: AgentId): Key {
  return `a${tagOf(publicKeyOf(agent))}`
}

export function nameKey(name: string): Key {
  return `n${digestOf('name', name)}`
}

export function prefixKey(prefix: string): Key {
  return `p${digestOf('prefix', prefix)}`
}

export function topicKey(tag: TopicTag): Key {
  return `t${tag}`
}

/** The keys that a presence gives its agent the right to, with that of its id first. */
export function keysOf(presence: Presence): readonly Key[] {
  let keys = keysByPresence.get(presence)
  if (keys === undefined) {
    const { publicKey, name, topics, isLeaving } = presence
    const parts = name.split('/').slice(0, -1).slice(0, prefixesMax)
    const prefixes = parts.map((_, at) => prefixKey(parts.slice(0, at + 1).join('/')))
    const named = name === '' ? [] : [nameKey(name), ...prefixes]
    keys = isLeaving ? [] : [`a${tagOf(publicKey)}`, ...named, ...topics.map(topicKey)]
    keysByPresence.set(presence, keys)
  }
  return keys
}

export function positionOf(key: Key): number {
  return Number.parseInt(key.slice(1, 9), 16)
}

export function distance(one: number, other: number): number {
  return (one ^ other) >>> 0
}

/** A key at this position, which is no agent's. */
export function keyAt(position: number): Key {
  return `a${position.toString(16).padStart(8, '0').padEnd(16, '0')}`
}

function digestOf(kind: string, name: string): string {
  return tagOf(sha256(utf8Encode(`myelin ${kind}\0${agentNameText(name)}`)))
}
