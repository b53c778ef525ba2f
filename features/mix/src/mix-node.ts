// An agent that mixes packets: it opens each of them, refuses those that come again, and holds the others
// back for as long as their senders have chosen, so that they leave in another order.

import { type Clock, err, ok, type Result } from '@myelin/base'
import type { MixFault, OpenedPacket } from './layer-opener.ts'
import { mixDelayMsMax, mixHeldMax, mixHeldOfPeerMax, mixPacketAgeMsMax } from './limits.ts'
import { SeenTags } from './seen-tags.ts'

export interface MixNodeParts {
  readonly clock: Clock
  /** `openMixPacket` with the keys of this agent. */
  open(packet: Uint8Array): Result<OpenedPacket, MixFault>
  /** Replaces the delay that the sender has chosen. */
  drawDelay?(tag: Uint8Array, madeMs: number): number
  /** Called when a packet leaves for the next agent. */
  send(to: Uint8Array, packet: Uint8Array): void
  /** Called with data for this agent. */
  receive(data: Uint8Array): void
  /** Called with a packet that was made from a reply block. */
  receiveReply?(tag: Uint8Array, data: Uint8Array): void
  readonly run?: MixRun
}

/**
 * The time from one start of an agent to its end. Senders name it in their packets, so no packet passes again after a
 * restart, though nothing is written to disk.
 */
export interface MixRun {
  /** From 1 to 2²⁴ − 1, and another one after each start. */
  readonly number: number
  /** Whether the keys of the agent are new, so that it cannot have seen any packet. */
  readonly isFirst: boolean
}

export type MixRefusal = MixFault | 'mix_repeated' | 'mix_old' | 'mix_full'

export class MixNode {
  readonly #parts: MixNodeParts
  readonly #tags = new SeenTags()
  /** Packets that wait, by the peer that has brought them. */
  readonly #heldOf = new Map<string, number>()
  #startedMs = Number.POSITIVE_INFINITY
  /** Packets that wait. */
  held = 0

  constructor(parts: MixNodeParts) {
    this.#parts = parts
  }

  /**
   * Call this before the first packet. What was made before is refused, because this agent no longer
   * knows whether it has seen it.
   */
  start(): void {
    this.#startedMs = this.#parts.clock.wallMs()
  }

  /** `from` names the peer that has brought the packet. */
  processPacket(packet: Uint8Array, from = ''): Result<'forwarded' | 'received', MixRefusal> {
    return this.#isFull(from) ? err('mix_full') : this.processOpened(this.#parts.open(packet), from)
  }

  /** Does the same with a packet that another thread has opened. */
  processOpened(
    opened: Result<OpenedPacket, MixFault>,
    from = '',
  ): Result<'forwarded' | 'received', MixRefusal> {
    const { clock, send, receive, receiveReply } = this.#parts
    if (!opened.ok) return opened
    if (this.#isFull(from)) return err('mix_full')
    const { tag, madeMs } = opened.value
    const nowMs = clock.wallMs()
    const isOld = Math.abs(madeMs - nowMs) > mixPacketAgeMsMax || !this.#isOfThisRun(opened.value)
    if (isOld) return err('mix_old')
    if (!this.#tags.add(tag, madeMs, nowMs)) return err('mix_repeated')
    if (opened.value.kind === 'here') {
      if (opened.value.isReply) receiveReply?.(tag, opened.value.data)
      else receive(opened.value.data)
      return ok('received')
    }
    const { to, packet: next } = opened.value
    const delayMs = this.#parts.drawDelay?.(tag, madeMs) ?? opened.value.delayMs
    this.#count(from, 1)
    clock.setTimer(Math.min(delayMs, mixDelayMsMax), () => {
      this.#count(from, -1)
      send(to, next)
    })
    return ok('forwarded')
  }

  #count(from: string, change: number): void {
    this.held += change
    const held = (this.#heldOf.get(from) ?? 0) + change
    if (held > 0) this.#heldOf.set(from, held)
    else this.#heldOf.delete(from)
  }

  #isFull(from: string): boolean {
    return this.held >= mixHeldMax || (this.#heldOf.get(from) ?? 0) >= mixHeldOfPeerMax
  }

  #isOfThisRun({ run: named = 0, madeMs }: OpenedPacket): boolean {
    const { run } = this.#parts
    if (named !== 0 && run !== undefined) return named === run.number
    // The time of a packet is rounded down to minutes, so after a restart the rest of the minute is refused too.
    return madeMs + (run?.isFirst === false ? 0 : 60_000) >= this.#startedMs
  }
}
