// Messages that wait for credit or for the transport, by priority. Large messages are sent in
// parts, so a critical message can overtake one between two parts. The number of bytes is limited.

import { BoundedQueue, pooledBytes } from '@myelin/base'
import { messageFlags, messageHeaderBytes } from '@myelin/wire'
import { batchedBytesMax, sendQueueBytesMax } from '../limits.ts'
import { FrameBatch } from './frame-batch.ts'
import type { FrameNumbers, Frames } from './frames.ts'
import { keepSpare, takeSpare } from './spare-buffers.ts'

/** The priorities of messages. The index is the number on the wire, so do not change the order. */
export const priorities = ['normal', 'low', 'high', 'critical'] as const
/** One of `priorities`. */
export type Priority = (typeof priorities)[number]

/** The numbers of the priorities on the wire, in bits 4 and 5 of the message flags. */
export const priorityNumbers: Readonly<Record<Priority, number>> = {
  normal: 0,
  low: 1,
  high: 2,
  critical: 3,
}

/** Returns the number of the priority in the flags of a message. */
export function priorityOf(flags: number): number {
  return (flags & messageFlags.priorityMask) >> messageFlags.priorityShift
}

/** Whether a message with these flags is sent before those of normal priority. */
export function isUrgent(flags: number): boolean {
  return priorityOf(flags) >= priorityNumbers.high
}

/** The order in which priorities are sent. */
const order: readonly number[] = [3, 2, 0, 1]

/** A message that waits to be sent. `payload` is the caller's memory until `copyBorrowed`. */
export interface QueuedMessage {
  readonly flags: number
  readonly typeId: number
  readonly id: number
  readonly timestamp: number
  payload: Uint8Array
  /** Bytes of the payload that have left. */
  offset: number
  /** The memory of a large copy, which is used again when the message has left. */
  spare?: Uint8Array
}

export type Queued = QueuedMessage | FrameBatch

const messagesQueuedMax = 1_000_000
/**
 * Added to the payload bytes of each queued message, so that a flood of empty ones fills the queue
 * too.
 */
const messageCostBytes = 256
/** A shorter queue is not worth the memory of a batch. */
const batchedFromBytes = 16 * 1024

export class Outbox {
  readonly #queues = priorities.map(() => new BoundedQueue<Queued>(messagesQueuedMax))
  #bytes = 0
  #count = 0
  /** Messages with a priority above normal. */
  #urgentCount = 0
  /** Messages that still use the memory of their callers. */
  #borrowed: Set<QueuedMessage> | undefined
  /** The newest batch that waits, and whether no message was queued after it. */
  #batch: FrameBatch | undefined
  #isBatchLast = false

  /** The payload bytes that are waiting, plus a fixed cost for each message. */
  get bytes(): number {
    return this.#bytes
  }

  get isEmpty(): boolean {
    return this.#count === 0
  }

  /**
   * Whether messages with this many bytes together could be queued. One always can if the queue is
   * empty.
   */
  hasRoom(payloadBytes: number, messages = 1): boolean {
    const bytes = payloadBytes + messages * messageCostBytes
    const isFirst = messages === 1 && this.#count === 0
    return isFirst || this.#bytes + bytes <= sendQueueBytesMax
  }

  /** Returns false if the queue is full; the message is not queued then. */
  push(message: QueuedMessage, priority: number): boolean {
    if (!this.hasRoom(message.payload.length)) return false
    if (!this.#queues[priority]?.push(message)) return false
    this.#bytes += message.payload.length + messageCostBytes
    this.#count += 1
    this.#isBatchLast = false
    if (priority >= priorityNumbers.high) this.#urgentCount += 1
    // A generator may use its memory again for the next value.
    if ((message.flags & messageFlags.streamed) !== 0) copyRest(message)
    // The caller of a request waits for its answer, and a response has no caller that waits.
    if ((message.flags & (messageFlags.request | messageFlags.response)) !== 0) return true
    if (message.payload.length <= batchedBytesMax) copyRest(message)
    else {
      this.#borrowed ??= new Set()
      this.#borrowed.add(message)
    }
    return true
  }

  /** Adds a plain message of normal priority to a batch. Returns false if it needs `push` instead. */
  pushFrame(typeId: number, id: number, timestamp: number, payload: Uint8Array): boolean {
    const { length } = payload
    if (this.#bytes < batchedFromBytes || !this.hasRoom(length)) return false
    this.#batchFor(messageHeaderBytes + length, 1).add(typeId, id, timestamp, payload)
    return true
  }

  /**
   * Does the same for the frames of several sessions, for which the caller has made sure that there
   * is room. Frames that do not fill their memory are copied, or they would keep more than they count.
   */
  pushFrames(frames: Frames, numbers: FrameNumbers): void {
    const { memory, length, count } = frames
    if (memory.length - length > messageHeaderBytes + batchedBytesMax) {
      this.#batchFor(length, count).addFrames(frames, numbers)
      return
    }
    this.#countFrames(length, count)
    this.#queues[priorityNumbers.normal]?.push(FrameBatch.sharing(frames, numbers))
    this.#isBatchLast = false
  }

  #countFrames(frameBytes: number, count: number): void {
    this.#bytes += frameBytes + count * (messageCostBytes - messageHeaderBytes)
    this.#count += count
  }

  #batchFor(frameBytes: number, count: number): FrameBatch {
    this.#countFrames(frameBytes, count)
    const earlier = this.#batch?.hasRoom(frameBytes) ? this.#batch : undefined
    if (earlier !== undefined && this.#isBatchLast) return earlier
    this.#batch = FrameBatch.empty(earlier)
    this.#queues[priorityNumbers.normal]?.push(this.#batch)
    this.#isBatchLast = true
    return this.#batch
  }

  /** Called when messages of the first batch have left. */
  advanceBatch(batch: FrameBatch, messages: number, payloadBytes: number): void {
    this.#bytes -= payloadBytes + messages * messageCostBytes
    this.#count -= messages
    if (batch.count > 0) return
    this.#queues[priorityNumbers.normal]?.shift()
    if (this.#batch === batch) this.#batch = undefined
  }

  /** Copies what has not left yet, so that callers can use their memory again. */
  copyBorrowed(): void {
    if (this.#borrowed === undefined) return
    for (const message of this.#borrowed) copyRest(message)
    this.#borrowed = undefined
  }

  /**
   * Returns the next message to send, without removing it. With `onlyUrgent`, only messages of a
   * priority above normal are considered.
   */
  peek(onlyUrgent: boolean): Queued | undefined {
    if (onlyUrgent && this.#urgentCount === 0) return undefined
    for (let i = 0; i < (onlyUrgent ? 2 : order.length); i += 1) {
      const message = this.#queues[order[i] as number]?.peek()
      if (message !== undefined) return message
    }
    return undefined
  }

  /** Returns the next message of one priority, given as its number. */
  first(priority: number): Queued | undefined {
    return this.#queues[priority]?.peek()
  }

  /** Called when `bytes` of the message have left. It is removed when all have. */
  advance(message: QueuedMessage, bytes: number): void {
    message.offset += bytes
    this.#bytes -= bytes
    if (message.offset < message.payload.length) return
    const priority = priorityOf(message.flags)
    this.#queues[priority]?.shift()
    if (priority >= priorityNumbers.high) this.#urgentCount -= 1
    this.#borrowed?.delete(message)
    if (message.spare !== undefined) keepSpare(message.spare)
    this.#bytes -= messageCostBytes
    this.#count -= 1
  }

  clear(): void {
    for (const queue of this.#queues) queue.clear()
    this.#bytes = 0
    this.#count = 0
    this.#urgentCount = 0
    this.#batch = undefined
    this.#borrowed = undefined
  }
}

function copyRest(message: QueuedMessage): void {
  const { payload, offset } = message
  // One byte that has left stays, because the offset 0 marks the first part.
  message.offset = Math.min(offset, 1)
  const rest = offset === 0 ? payload : payload.subarray(offset - 1)
  if (rest.length > batchedBytesMax) message.spare = takeSpare(rest.length)
  message.payload = message.spare?.subarray(0, rest.length) ?? pooledBytes(rest.length)
  message.payload.set(rest)
}
