// Kademlia's routing table: a few contacts for each length of the prefix that they share with this
// agent. A probe would cost a handshake, so a full bucket keeps the contacts with the newest sign of
// life, and not the oldest ones. What others report never displaces a contact that this agent has
// met lately, because a member can invent agents.

import type { AgentId } from '@myelin/identity'
import type { Presence } from '../membership/presence.ts'
import { placeOn } from '../membership/rings.ts'
import { distance } from './keys.ts'
import { bucketSize, recordLifetimeMs, replication, republishMs } from './limits.ts'

interface Contact {
  presence: Presence
  readonly position: number
  /** All members know the seeds, so one stays only in a bucket that has few others. */
  readonly isSeed: boolean
  /** Its last sign of life, and when this agent last heard it itself, as Unix time in ms. */
  seenMs: number
  metMs: number
}

const positionBits = 32

export class RoutingTable {
  readonly position: number
  readonly #buckets: Contact[][] = []
  readonly #isSeed: (agent: AgentId) => boolean

  constructor(publicKey: Uint8Array, isSeed: (agent: AgentId) => boolean = () => false) {
    this.#isSeed = isSeed
    this.position = positionOfMember({ publicKey })
  }

  get size(): number {
    return this.#buckets.reduce((sum, bucket) => sum + bucket.length, 0)
  }

  /** The bucket of the farthest among the nearest members. The mesh has about 4 · 2^depth. */
  get depth(): number {
    const last = this.nearest(this.position, replication)[replication - 1]
    return last === undefined ? 0 : this.#indexOf(positionOfMember(last))
  }

  all(): Presence[] {
    return this.#buckets.flat().map(({ presence }) => presence)
  }

  /** `isMet` says that the member itself has just sent this presence. */
  add(presence: Presence, nowMs: number, isMet: boolean): void {
    const seenMs = isMet ? nowMs : Math.min(nowMs, presence.incarnation)
    const known = this.#find(presence)
    if (known !== undefined) {
      if (presence.incarnation > known.presence.incarnation) known.presence = presence
      known.seenMs = Math.max(known.seenMs, seenMs)
      if (isMet) known.metMs = nowMs
      return
    }
    const position = positionOfMember(presence)
    const isSeed = this.#isSeed(presence.agent)
    const contact = { presence, position, isSeed, seenMs, metMs: isMet ? nowMs : 0 }
    const bucket = this.#bucketOf(position)
    const isWide = bucket.filter(({ isSeed }) => !isSeed).length >= bucketSize / 2
    if (isWide && contact.isSeed) return
    for (const other of isWide ? [...bucket] : []) if (other.isSeed) this.remove(other.presence)
    if (bucket.length < bucketSize) {
      bucket.push(contact)
      return
    }
    let oldest: Contact | undefined
    for (const other of bucket) {
      const isProtected = !isMet && nowMs - other.metMs < republishMs.most
      if (!isProtected && other.seenMs < (oldest ?? contact).seenMs) oldest = other
    }
    if (oldest !== undefined) bucket[bucket.indexOf(oldest)] = contact
  }

  remove(member: Pick<Presence, 'agent' | 'publicKey'>): void {
    const contact = this.#find(member)
    if (contact === undefined) return
    const bucket = this.#bucketOf(contact.position)
    bucket.splice(bucket.indexOf(contact), 1)
  }

  expire(nowMs: number): void {
    for (const { presence, seenMs } of this.#buckets.flat())
      if (nowMs - seenMs > recordLifetimeMs) this.remove(presence)
  }

  /** Returns the contacts nearest to a position, the nearest first. */
  nearest(position: number, count: number, isLeftOut?: (agent: AgentId) => boolean): Presence[] {
    const best: Contact[] = []
    const consider = (index: number) => {
      for (const contact of this.#buckets[index] ?? []) {
        const far = distance(contact.position, position)
        let at = best.length
        while (at > 0 && distance((best[at - 1] as Contact).position, position) > far) at -= 1
        if (at >= count || isLeftOut?.(contact.presence.agent)) continue
        best.splice(at, 0, contact)
        if (best.length > count) best.pop()
      }
    }
    // The position's own bucket is nearest, then all deeper ones together, then each shallower one.
    const own = Math.min(this.#indexOf(position), this.#buckets.length)
    consider(own)
    if (best.length < count) for (let at = own + 1; at < this.#buckets.length; at += 1) consider(at)
    for (let at = own - 1; at >= 0 && best.length < count; at -= 1) consider(at)
    return best.map(({ presence }) => presence)
  }

  /** Whether a bucket lacks two contacts that have shown life lately. */
  isStale(index: number, nowMs: number): boolean {
    const bucket = this.#buckets[index] ?? []
    return bucket.filter(({ seenMs }) => nowMs - seenMs < republishMs.most).length < 2
  }

  /** Returns the position in a bucket that a fraction in [0, 1) stands for. */
  positionIn(index: number, fraction: number): number {
    const bit = 2 ** (positionBits - 1 - index)
    return distance(this.position, bit + Math.floor(fraction * bit))
  }

  #find(member: Pick<Presence, 'agent' | 'publicKey'>): Contact | undefined {
    const bucket = this.#buckets[this.#indexOf(positionOfMember(member))]
    return bucket?.find(({ presence }) => presence.agent === member.agent)
  }

  #bucketOf(position: number): Contact[] {
    const index = this.#indexOf(position)
    while (this.#buckets.length <= index) this.#buckets.push([])
    return this.#buckets[index] as Contact[]
  }

  #indexOf(position: number): number {
    return Math.min(positionBits - 1, Math.clz32(position ^ this.position))
  }
}

/** Public keys are uniform, unless they were chosen for their position, which a hash would not prevent. */
export function positionOfMember({ publicKey }: Pick<Presence, 'publicKey'>): number {
  return placeOn(0, publicKey)
}
