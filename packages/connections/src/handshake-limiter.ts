// Limits connections that are not sessions yet (denial of service). As in a SYN cache, a newcomer
// always gets in and another connection has to go: first one that has sent nothing, then one that
// has not proved its identity, and always the oldest of the address with the most slots. So one
// address cannot keep the others out.
//
// A first handshake message costs this agent about a millisecond of key exchange and its sender
// nothing. So their rate is limited too, and a part of it is reserved for addresses that have sent
// few.

import { type Clock, proxyOfUnknownCaller } from '@myelin/base'
import { TokenBucket } from '@myelin/guard'
import { refusal, type SessionErrorCode } from '@myelin/session'
import type { ByteStream } from '@myelin/transport'
import {
  greetingsOfQuietAddressMax,
  greetingsPerSecondMax,
  greetingsReservedPerSecond,
  quietAddressesMax,
} from './limits.ts'

export interface HandshakeLimiterOptions {
  readonly clock: Clock
  /** Connections that have sent nothing yet. */
  readonly silentMax: number
  /** Handshakes that have begun and not finished. */
  readonly pendingMax: number
}

/** Connections at present, and counters since the start. */
export interface HandshakeCounts {
  readonly silent: number
  readonly greeted: number
  readonly admitted: number
  /** Connections that had to make room for others. */
  readonly evicted: number
  /** First messages that were refused because they came too fast. */
  readonly refused: number
}

type Stage = 'silent' | 'greeted' | 'admitted'

/** One connection on its way to a session. */
export interface Caller {
  /** Aborted when the connection has to end. */
  readonly signal: AbortSignal
  /**
   * Call this when the first message has arrived. Returns the code of the refusal if messages come
   * too fast.
   */
  greet(): SessionErrorCode | undefined
  /** Call this when the caller has proved its identity. */
  admit(): void
  /** Call this when the handshake has succeeded or failed. */
  leave(): void
}

interface HandshakeSlot {
  readonly address: string
  readonly control: AbortController
  stage: Stage | undefined
}

export class HandshakeLimiter {
  readonly #options: HandshakeLimiterOptions
  readonly #rooms: Readonly<Record<Stage, Room>> = {
    silent: new Room(),
    greeted: new Room(),
    admitted: new Room(),
  }
  readonly #greetings: Greetings
  #evicted = 0
  #refused = 0

  constructor(options: HandshakeLimiterOptions) {
    this.#options = options
    this.#greetings = new Greetings(options.clock)
  }

  get counts(): HandshakeCounts {
    const { silent, greeted, admitted } = this.#rooms
    return {
      silent: silent.size,
      greeted: greeted.size,
      admitted: admitted.size,
      evicted: this.#evicted,
      refused: this.#refused,
    }
  }

  enter({ remoteAddress }: Pick<ByteStream, 'remoteAddress'>): Caller {
    const control = new AbortController()
    const slot: HandshakeSlot = { address: addressOf(remoteAddress), control, stage: undefined }
    const { silent } = this.#rooms
    if (silent.size >= this.#options.silentMax) this.#evict(silent)
    this.#move(slot, 'silent')
    return {
      signal: control.signal,
      greet: () => this.#greet(slot),
      admit: () => this.#move(slot, 'admitted'),
      leave: () => this.#move(slot, undefined),
    }
  }

  /** Ends all connections. */
  close(reason: unknown): void {
    for (const room of Object.values(this.#rooms)) {
      for (const slot of room.all()) slot.control.abort(reason)
    }
  }

  #greet(slot: HandshakeSlot): SessionErrorCode | undefined {
    if (!this.#greetings.take(slot.address)) {
      this.#refused += 1
      return 'SESSION_BUSY'
    }
    const { greeted, admitted } = this.#rooms
    if (greeted.size + admitted.size >= this.#options.pendingMax)
      this.#evict(greeted.size > 0 ? greeted : admitted)
    this.#move(slot, 'greeted')
    return undefined
  }

  #evict(room: Room): void {
    const slot = room.oldestOfLargest()
    if (slot === undefined) return
    this.#evicted += 1
    const isSilent = slot.stage === 'silent'
    this.#move(slot, undefined)
    // A caller that has sent something is told the reason. Others may not even exist.
    slot.control.abort(isSilent ? 'evicted' : refusal('SESSION_BUSY', { kind: 'recoverable' }))
  }

  #move(slot: HandshakeSlot, stage: Stage | undefined): void {
    if (slot.stage !== undefined) this.#rooms[slot.stage].remove(slot)
    // A caller that was evicted does not come back by finishing a step.
    const isGone = slot.control.signal.aborted
    slot.stage = isGone ? undefined : stage
    if (slot.stage !== undefined) this.#rooms[slot.stage].add(slot)
  }
}

/** Slots of one stage by address; each address keeps its order of arrival. */
class Room {
  readonly #byAddress = new Map<string, Set<HandshakeSlot>>()
  size = 0

  add(slot: HandshakeSlot): void {
    let slots = this.#byAddress.get(slot.address)
    if (slots === undefined) {
      slots = new Set()
      this.#byAddress.set(slot.address, slots)
    }
    slots.add(slot)
    this.size += 1
  }

  remove(slot: HandshakeSlot): void {
    const slots = this.#byAddress.get(slot.address)
    if (slots?.delete(slot) !== true) return
    this.size -= 1
    if (slots.size === 0) this.#byAddress.delete(slot.address)
  }

  oldestOfLargest(): HandshakeSlot | undefined {
    let largest: Set<HandshakeSlot> | undefined
    for (const slots of this.#byAddress.values()) {
      if (slots.size > (largest?.size ?? 0)) largest = slots
    }
    return largest?.values().next().value
  }

  all(): HandshakeSlot[] {
    return [...this.#byAddress.values()].flatMap((slots) => [...slots])
  }
}

/** Limits how many first messages are processed. */
class Greetings {
  readonly #clock: Clock
  readonly #common: TokenBucket
  readonly #reserved: TokenBucket
  /** First messages in the present second, by address. */
  readonly #recent = new Map<string, number>()
  #sinceMs: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#sinceMs = clock.monotonicMs()
    const common = greetingsPerSecondMax - greetingsReservedPerSecond
    this.#common = new TokenBucket({ perSecond: common, burst: common }, this.#sinceMs)
    const reserved = greetingsReservedPerSecond
    this.#reserved = new TokenBucket({ perSecond: reserved, burst: reserved }, this.#sinceMs)
  }

  take(address: string): boolean {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#sinceMs >= 1_000 || this.#recent.size >= quietAddressesMax) {
      this.#sinceMs = nowMs
      this.#recent.clear()
    }
    const recent = (this.#recent.get(address) ?? 0) + 1
    this.#recent.set(address, recent)
    if (this.#common.take(1, nowMs)) return true
    return recent <= greetingsOfQuietAddressMax && this.#reserved.take(1, nowMs)
  }
}

/**
 * The unit that an attacker would need another of: an IPv4 address, the /64 of an IPv6 address, or
 * all connections of a kind without addresses.
 */
export function addressOf(remoteAddress: string): string {
  const proxy = proxyOfUnknownCaller(remoteAddress)
  // A caller can pose as a web server, and must not use up the share of those behind a real one.
  if (proxy !== undefined) return `via ${addressOf(proxy)}`
  const [, kind = '', host = ''] = remoteAddress.split('/', 3)
  if (kind === 'ip4') return host
  if (kind !== 'ip6') return `/${kind}`
  // RFC 4291 §2.5.5.2: an IPv4 address that is mapped into IPv6.
  if (/^::ffff:/i.test(host)) return host
  const [before = '', after] = host.split('::')
  const groups = before === '' ? [] : before.split(':')
  const fill =
    after === undefined ? 0 : 8 - groups.length - (after === '' ? 0 : after.split(':').length)
  const rest = after === undefined || after === '' ? [] : after.split(':')
  const all = [...groups, ...Array.from({ length: Math.max(0, fill) }, () => '0'), ...rest]
  return `${all.slice(0, 4).join(':')}::/64`
}
