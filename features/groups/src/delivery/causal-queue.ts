// Holds a message back until those have arrived that its sender had received before it. The later
// messages of that sender wait behind it. If one does not arrive in time, it is reported as a gap.
//
//   held/ORDER   the member that has brought it (32) · its sender (32) · bytes32 header · letter

import { ByteReader, ByteWriter, concatBytes, emptyBytes } from '@myelin/base'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import { heldBytesMax, heldMax, heldMs, heldRequestMs } from '../limits.ts'
import type { GroupMessage } from '../messages/inbox.ts'
import { decodeLetter, encodeLetter } from '../messages/letter.ts'
import {
  decodeHeader,
  encodeHeader,
  type Header,
  type MessageReference,
  takeAgentIds,
} from '../messages/provenance.ts'
import type { Changes } from '../storage/group-records.ts'
import type { MemberWork } from './member-work.ts'

export interface Arrival {
  readonly message: GroupMessage
  /** The member from which it came: its sender, or one that has forwarded it. */
  readonly via: AgentId
  /** Missing in a group of two, and if the sender has an earlier version. */
  readonly header: Header | undefined
}

export interface CausalQueueParts {
  /** Whether a message is for this member and has not arrived. */
  lacks(message: MessageReference): boolean
  /** Whether earlier messages of its sender are still arriving. */
  isLate(message: MessageReference): boolean
  deliver(arrival: Arrival, changes: Changes): void
}

interface Held extends Arrival {
  readonly key: string
  /** In monotonic ms. */
  untilMs: number
  isRequested: boolean
}

const prefix = 'held/'

export class CausalQueue {
  readonly #work: MemberWork
  readonly #parts: CausalQueueParts
  #held: Held[] = []
  #count = 0

  constructor(work: MemberWork, loaded: ReadonlyMap<string, Uint8Array>, parts: CausalQueueParts) {
    this.#work = work
    this.#parts = parts
    // A program that runs only briefly has to get these messages at some time, too.
    const untilMs = work.clock.monotonicMs() + heldMs / 3
    for (const key of [...loaded.keys()].filter((name) => name.startsWith(prefix)).sort()) {
      this.#count = Math.max(this.#count, Number.parseInt(key.slice(prefix.length), 10) + 1 || 0)
      const arrival = work.records.decoded(loaded, key, decode)
      if (arrival !== undefined) this.#held.push({ ...arrival, key, untilMs, isRequested: false })
    }
  }

  add(arrival: Arrival, changes: Changes): void {
    const { message, via } = arrival
    const untilMs = this.#work.clock.monotonicMs() + heldMs
    // A member that is still forwarding gets more time.
    if (via !== message.from)
      for (const one of this.#held) if (one.via === via) one.untilMs = untilMs
    const isBehind = this.#held.some((one) => one.message.from === message.from)
    if (!isBehind && this.#awaited(arrival).length === 0) this.#parts.deliver(arrival, changes)
    else {
      const key = `${prefix}${String(this.#count).padStart(12, '0')}`
      this.#count += 1
      this.#held.push({ ...arrival, key, untilMs, isRequested: false })
      this.#work.records.bytes(key, encode(arrival), changes)
    }
  }

  /** Delivers what need not wait any more, and plans the rest. Call it before each write. */
  save(changes: Changes): void {
    const { clock, plan, post } = this.#work
    this.#drain(changes)
    while (this.#held.length > 0) {
      const bytes = this.#held.reduce((sum, { message }) => sum + message.payload.length, 0)
      const isFull = this.#held.length > heldMax || bytes > heldBytesMax
      const over = this.#held.find(({ untilMs }) => isFull || untilMs <= clock.monotonicMs())
      if (over === undefined) break
      if (isFull || !this.#awaitsLateMessage(over)) this.#giveUp(over, changes)
      else for (const one of this.#held) one.untilMs = clock.monotonicMs() + heldMs
    }
    if (this.#held.length === 0) return
    plan('held', heldRequestMs, (later) => {
      const unasked = this.#held.filter(({ isRequested }) => !isRequested)
      for (const one of unasked) one.isRequested = true
      const members = [...new Set(unasked.map(({ via }) => via))]
      post(members, { kind: 'contact', body: emptyBytes }, later)
    })
  }

  #awaitsLateMessage(held: Held): boolean {
    return this.#awaited(held).some((one) => this.#parts.lacks(one) && this.#parts.isLate(one))
  }

  /** Reports what a message waits for, directly or through other held ones, and delivers it. */
  #giveUp(held: Held, changes: Changes): void {
    const { gaps, self } = this.#work
    const chain = new Set([held])
    for (const one of chain) {
      const awaited = this.#awaited(one)
      for (const { from, id } of awaited.filter((other) => this.#parts.lacks(other)))
        gaps.add({ from, to: self, id, reason: 'missing' })
      for (const other of this.#held.slice(0, this.#held.indexOf(one)))
        if (other.message.from === one.message.from) chain.add(other)
      for (const other of awaited) chain.add(this.#find(other) ?? one)
    }
    this.#drain(changes)
    // Senders can name each other's messages in a circle.
    if (this.#held.includes(held)) this.#release(held, changes)
    this.#drain(changes)
  }

  #drain(changes: Changes): void {
    for (let before = -1; before !== this.#held.length; ) {
      before = this.#held.length
      const blocked = new Set<AgentId>()
      for (const held of this.#held) {
        const { from } = held.message
        if (blocked.has(from) || this.#awaited(held).length > 0) blocked.add(from)
        else this.#release(held, changes)
      }
    }
  }

  #release(held: Held, changes: Changes): void {
    this.#held = this.#held.filter((other) => other !== held)
    this.#work.records.bytes(held.key, undefined, changes)
    this.#parts.deliver(held, changes)
  }

  #awaited({ header }: Arrival): MessageReference[] {
    const isDue = (one: MessageReference): boolean =>
      this.#parts.lacks(one) && !this.#work.gaps.has(one.from, one.id)
    return header?.after.filter((one) => isDue(one) || this.#find(one)) ?? []
  }

  #find({ from, id }: MessageReference): Held | undefined {
    return this.#held.find(({ message }) => message.id === id && message.from === from)
  }
}

function encode({ message, via, header }: Arrival): Uint8Array {
  const head = new ByteWriter().bytes32(header ? encodeHeader(header.signed) : emptyBytes).finish()
  return concatBytes(publicKeyOf(via), publicKeyOf(message.from), head, encodeLetter(message))
}

function decode(bytes: Uint8Array): Arrival | undefined {
  const reader = new ByteReader(bytes)
  const [via, from] = takeAgentIds(reader, 2)
  const header = decodeHeader(reader.bytes32(bytes.length))
  const letter = decodeLetter(reader.rest())
  return via && from && letter.ok ? { message: { ...letter.value, from }, via, header } : undefined
}
