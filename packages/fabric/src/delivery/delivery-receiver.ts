// The receiving side of acknowledged messages. Each message of a sender's incarnation is given to
// its handler once, in the order of the numbers, and its outcome is reported until the sender knows
// it.
//
// Everything here comes from a peer that may be malicious. Numbers out of order or far ahead, or
// too many incarnations, end the session. What is remembered is limited for each sender and in
// total.

import type { Clock } from '@myelin/base'
import type { Link } from '@myelin/connections'
import type { SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import { type IncomingMessage, SessionError } from '@myelin/session'
import { deliveryAckTypeName } from '@myelin/wire'
import * as limits from '../limits.ts'
import type { Deliverable } from '../messages/deliverable.ts'
import {
  type AckFailure,
  type DeliveryFrame,
  decodeDelivery,
  encodeDeliveryAck,
} from './delivery-codec.ts'

export interface DeliveryReceiverParts {
  readonly clock: Clock
  readonly log: SecurityLog
  /** Returns an open session with the peer. */
  link(agent: AgentId): Link | undefined
  dispatch(message: Deliverable, from: AgentId, link: Link): void
}

/** Counters of acknowledged messages. */
export interface DeliveryCounts {
  /** Messages that were given to a handler, and messages that arrived again. */
  delivered: number
  /** Messages that came again after they were handled, and were not handled a second time. */
  duplicates: number
}

/** The outcome of a message; undefined while its handler runs. */
interface Outcome {
  failure: AckFailure | undefined
  isKnown: boolean
}

/** What is remembered of one incarnation of a sender. */
interface Memory {
  readonly agent: AgentId
  readonly incarnation: string
  /** The next number that is new. */
  expected: number
  /** The sender knows the outcome of all messages below this number. */
  floor: number
  /** Outcomes from the floor on. */
  readonly outcomes: Map<number, Outcome>
  /** Numbers whose outcome has to be reported. */
  readonly untold: Set<number>
  isTellingDue: boolean
  running: number
  receivedMs: number
  /** The session in which the sender was heard last. */
  link: Link | undefined
}

type Refusal = 'gap' | 'too-fast' | 'too-many-incarnations' | 'too-many-senders'

export class DeliveryReceiver {
  readonly counts: DeliveryCounts = { delivered: 0, duplicates: 0 }
  readonly #parts: DeliveryReceiverParts
  readonly #senders = new Map<AgentId, Map<string, Memory>>()

  constructor(parts: DeliveryReceiverParts) {
    this.#parts = parts
  }

  /** The number of senders and messages that are remembered. */
  get remembered(): { readonly senders: number; readonly messages: number } {
    let messages = 0
    for (const memories of this.#senders.values())
      for (const { outcomes } of memories.values()) messages += outcomes.size
    return { senders: this.#senders.size, messages }
  }

  /** Handles a frame of the type `delivery`. */
  receive(carrier: IncomingMessage, from: AgentId, link: Link): void {
    const frame = decodeDelivery(carrier.payload)
    const refusal = frame.ok ? this.#take(frame.value, carrier, from, link) : frame.fault
    if (refusal === undefined) return
    carrier.release()
    endBadSession(link, this.#parts.log, `delivery: ${refusal}`)
  }

  /** Reports outcomes that had found no room in the session. */
  drained(agent: AgentId): void {
    for (const memory of this.#senders.get(agent)?.values() ?? []) this.#tell(memory)
  }

  /** Reports everything before the sessions end. */
  flush(): void {
    for (const agent of this.#senders.keys()) this.drained(agent)
  }

  /** Returns undefined if the frame was accepted. */
  #take(
    frame: DeliveryFrame,
    carrier: IncomingMessage,
    from: AgentId,
    link: Link,
  ): Refusal | undefined {
    const memory = this.#memoryOf(from, frame)
    if (typeof memory === 'string') return memory
    memory.receivedMs = this.#parts.clock.monotonicMs()
    memory.link = link
    const { kind, sequence } = frame
    if (kind !== 'sync' && sequence > memory.expected) return 'gap'
    // A message for a handler is counted when it is given to the handler.
    const isNew = kind === 'message' && sequence === memory.expected
    if (!isNew && !link.gate.metered(kind, carrier.payload.length)) return 'too-fast'
    raiseFloor(memory, frame.floor)
    if (kind === 'sync' || sequence < memory.expected) {
      if (kind !== 'sync') {
        this.counts.duplicates += 1
        this.#toTell(memory, sequence)
      }
      carrier.release()
      return undefined
    }
    memory.expected = sequence + 1
    const outcome: Outcome = { failure: undefined, isKnown: false }
    memory.outcomes.set(sequence, outcome)
    if (kind === 'void') {
      carrier.release()
      outcome.isKnown = true
      this.#toTell(memory, sequence)
      return undefined
    }
    this.counts.delivered += 1
    memory.running += 1
    const settled = (code?: number, text = '') => {
      memory.running -= 1
      outcome.isKnown = true
      if (code !== undefined) outcome.failure = { sequence, code, text: clipped(text) }
      this.#toTell(memory, sequence)
    }
    this.#parts.dispatch(new AcknowledgedMessage(carrier, frame, settled), from, link)
    return undefined
  }

  #memoryOf(agent: AgentId, { incarnation, floor }: DeliveryFrame): Memory | Refusal {
    let memories = this.#senders.get(agent)
    const known = memories?.get(incarnation)
    if (known !== undefined) return known
    this.#forgetOld()
    if (memories === undefined) {
      if (this.#senders.size >= limits.deliveryPeersMax) return 'too-many-senders'
      memories = new Map()
    }
    if (memories.size >= limits.incarnationsMax && !forgetOldest(memories))
      return 'too-many-incarnations'
    // This comes last, because `forgetOld` may have removed an empty entry.
    this.#senders.set(agent, memories)
    const memory: Memory = {
      agent,
      incarnation,
      expected: floor,
      floor,
      outcomes: new Map(),
      untold: new Set(),
      isTellingDue: false,
      running: 0,
      receivedMs: 0,
      link: undefined,
    }
    memories.set(incarnation, memory)
    return memory
  }

  /** Forgets incarnations whose messages have all expired. */
  #forgetOld(): void {
    const beforeMs = this.#parts.clock.monotonicMs() - limits.deliveryMemoryMs
    for (const [agent, memories] of this.#senders) {
      for (const [incarnation, { running, receivedMs }] of memories)
        if (running === 0 && receivedMs < beforeMs) memories.delete(incarnation)
      if (memories.size === 0) this.#senders.delete(agent)
    }
  }

  #toTell(memory: Memory, sequence: number): void {
    if (memory.outcomes.get(sequence)?.isKnown !== true) return
    memory.untold.add(sequence)
    if (memory.isTellingDue) return
    memory.isTellingDue = true
    // All outcomes of this turn go in one acknowledgement, and in one record with other messages.
    this.#parts.clock.defer(() => {
      memory.isTellingDue = false
      this.#tell(memory)
    })
  }

  /**
   * After a connection broke, the sender may have a new session while the old one still seems to be open here.
   * So the session in which it was heard is the best one.
   */
  #linkTo({ agent, link }: Memory): Link | undefined {
    const isUsable = link?.session.isOpen && !link.isRetiring && !link.isLeft && !link.isUnhealthy
    return isUsable ? link : this.#parts.link(agent)
  }

  #tell(memory: Memory): void {
    const { incarnation, untold, outcomes } = memory
    while (untold.size > 0) {
      const link = this.#linkTo(memory)
      // The sender asks again in its next session.
      if (link === undefined) {
        untold.clear()
        return
      }
      const ranges: [number, number][] = []
      const failures: AckFailure[] = []
      const told: number[] = []
      for (const sequence of [...untold].sort((a, b) => a - b)) {
        if (ranges.length === limits.ackRangesMax || failures.length === limits.ackFailuresMax)
          break
        told.push(sequence)
        const outcome = outcomes.get(sequence)
        if (outcome === undefined) continue
        const last = ranges.at(-1)
        if (outcome.failure !== undefined) failures.push(outcome.failure)
        else if (last?.[1] === sequence) last[1] = sequence + 1
        else ranges.push([sequence, sequence + 1])
      }
      try {
        if (ranges.length + failures.length > 0)
          link.session.post(
            deliveryAckTypeName,
            encodeDeliveryAck({ incarnation, ranges, failures }),
          )
      } catch (error) {
        if (!(error instanceof SessionError)) throw error
        // If the queue is full, outcomes are reported when it drains. If the session has ended, the
        // sender asks again.
        if (error.code !== 'SESSION_QUEUE_FULL') untold.clear()
        return
      }
      for (const sequence of told) untold.delete(sequence)
    }
  }
}

/** An acknowledged message on its way to its handler. What the handler does becomes its outcome. */
class AcknowledgedMessage implements Deliverable {
  readonly kind = 'message'
  readonly isAcknowledged = true
  readonly type: string
  readonly payload: Uint8Array
  readonly timestampMs: number
  readonly priority: IncomingMessage['priority']
  readonly #carrier: IncomingMessage
  readonly #settled: (code?: number, text?: string) => void
  #failure: { readonly code: number; readonly text: string } | undefined
  #isReleased = false

  constructor(
    carrier: IncomingMessage,
    { type, payload }: DeliveryFrame,
    settled: (code?: number, text?: string) => void,
  ) {
    this.#carrier = carrier
    this.#settled = settled
    this.type = type
    this.payload = payload
    this.timestampMs = carrier.timestampMs
    this.priority = carrier.priority
  }

  get trace(): string | undefined {
    return this.#carrier.trace
  }

  reply(): boolean {
    return false
  }

  fail(code: number, text: string): boolean {
    this.#failure ??= { code, text }
    return true
  }

  release(): void {
    if (this.#isReleased) return
    this.#isReleased = true
    this.#carrier.release()
    this.#settled(this.#failure?.code, this.#failure?.text)
  }
}

/**
 * Ends the session of a peer that breaks the protocol, and counts the event. The peer can resume in
 * another session.
 */
export function endBadSession(link: Link, log: SecurityLog, detail: string): void {
  const { agent } = link.session.peer
  log.record({ kind: 'delivery-invalid', severity: 'alert', agent, detail })
  void link.session.close('SESSION_CLOSED', 'acknowledged messages out of order')
}

function raiseFloor(memory: Memory, floor: number): void {
  if (floor <= memory.floor) return
  for (const sequence of memory.outcomes.keys()) {
    if (sequence >= floor) break
    memory.outcomes.delete(sequence)
    memory.untold.delete(sequence)
  }
  memory.floor = floor
  memory.expected = Math.max(memory.expected, floor)
}

function forgetOldest(memories: Map<string, Memory>): boolean {
  let oldest: Memory | undefined
  for (const memory of memories.values())
    if (
      memory.running === 0 &&
      memory.receivedMs < (oldest?.receivedMs ?? Number.POSITIVE_INFINITY)
    )
      oldest = memory
  return oldest !== undefined && memories.delete(oldest.incarnation)
}

/** Shortens the text of an error if it is long. */
function clipped(text: string): string {
  return text.length * 3 <= limits.ackTextBytesMax
    ? text
    : text.slice(0, Math.floor(limits.ackTextBytesMax / 3))
}
