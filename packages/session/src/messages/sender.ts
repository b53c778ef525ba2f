// The sending direction: it turns messages into frames, as far as the peer's credit and the
// transport allow. The rest waits in the outbox. If nothing is waiting, a message is written
// directly into the open record. If the agent limits its bandwidth, every message goes through the
// outbox.

import { messageCreditBytes, messageHeaderBytes, writeMessageHeader } from '@myelin/wire'
import { SessionError } from '../errors.ts'
import { batchedBytesMax, sendHighWaterBytes, urgentReserveBytes } from '../limits.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import { SendCredit } from './credit.ts'
import type { FrameNumbers, Frames } from './frames.ts'
import { isUrgent, Outbox, priorityOf, type QueuedMessage } from './outbox.ts'
import { type SchedulerParts, type SenderBandwidth, SendScheduler } from './send-scheduler.ts'
import type { SendWindow } from './send-window.ts'

/**
 * A local flag for messages that combine several texts. Such a message counts as several frames, so
 * its record is not compressed.
 */
export const joinedTexts = 0x100

/** The reserve for urgent messages is at least the first limit divided by this number. */
const reserveShareMin = 64

export interface SenderCounts {
  readonly messagesSent: number
  readonly sendLimit: number
  /** Counted against the limit. */
  readonly sentBytes: number
  /** The reserve for urgent messages. */
  readonly reservedBytes: number
}

/** Accepted messages that wait outside the session. `end` hands them over. */
export interface PendingBatch {
  end(): void
}

export class Sender {
  readonly credit: SendCredit
  readonly window: SendWindow
  readonly scheduler: SendScheduler
  messagesSent: number
  /** Whoever sends anything else ends it first. */
  shared: PendingBatch | undefined
  readonly #writer: RecordWriter
  readonly #outbox = new Outbox()
  readonly #onDrain: () => void
  readonly #bandwidth: SenderBandwidth | undefined
  #wantsDrain = false
  #isPumping = false
  /** What the peer grants, and the byte of the session at which `credit` starts to count. */
  #limit: number
  #firstByte = 0

  /** `counts` come from a session that has rested. Without `bandwidth`, it is not limited. */
  constructor(
    { writer, streams, window }: Pick<SchedulerParts, 'writer' | 'streams' | 'window'>,
    onDrain: () => void,
    counts: SenderCounts = { messagesSent: 0, sendLimit: 0, sentBytes: 0, reservedBytes: 0 },
    bandwidth?: SenderBandwidth,
  ) {
    const { sendLimit, sentBytes, reservedBytes } = counts
    this.messagesSent = counts.messagesSent
    this.#limit = sendLimit
    this.credit = new SendCredit(sendLimit === 0 ? urgentReserveBytes : reservedBytes)
    if (sendLimit > 0) {
      // The reserve is a share of the first limit, which therefore has to be large enough.
      const limit = Math.max(sendLimit - sentBytes, reservedBytes * reserveShareMin)
      this.#firstByte = sendLimit - limit
      this.credit.raise(limit)
      this.credit.use(sentBytes - this.#firstByte)
    }
    this.#writer = writer
    this.scheduler = new SendScheduler({
      outbox: this.#outbox,
      credit: this.credit,
      streams,
      writer,
      window,
      bandwidth,
    })
    this.window = window
    this.#onDrain = onDrain
    this.#bandwidth = bandwidth
  }

  /** The counters of a session that rests. */
  get counts(): SenderCounts {
    return {
      messagesSent: this.messagesSent,
      sendLimit: this.#limit,
      sentBytes: this.sentBytes,
      reservedBytes: this.credit.reserveBytes,
    }
  }

  /** The peer accepts this many bytes, counted from the beginning of the session. */
  raise(limit: number): void {
    this.#limit = Math.max(limit, this.#limit)
    this.credit.raise(limit - this.#firstByte)
  }

  /** Counted against the peer's limit. */
  get sentBytes(): number {
    return this.#limit - this.credit.availableToUrgent
  }

  get queuedBytes(): number {
    return this.#outbox.bytes
  }

  get isEmpty(): boolean {
    return this.#outbox.isEmpty
  }

  /** Whether neither a message nor a caller is waiting. */
  get isIdle(): boolean {
    return this.#outbox.isEmpty && !this.#wantsDrain && !this.shared
  }

  /** Returns false if a message of this length would be refused. */
  hasRoom(payloadBytes: number): boolean {
    return this.#outbox.hasRoom(payloadBytes)
  }

  /**
   * Returns false if the queue is above its high-water mark; then wait for drain. Throws
   * `SESSION_QUEUE_FULL` far above it.
   */
  send(flags: number, typeId: number, id: number, timestamp: number, payload: Uint8Array): boolean {
    const frameBytes = messageHeaderBytes + payload.length
    const creditBytes = messageCreditBytes + payload.length
    const writer = this.#writer
    if (
      this.#bandwidth === undefined &&
      this.#outbox.isEmpty &&
      this.window.admits() &&
      !writer.isBlocked &&
      frameBytes <= writer.recordRoom &&
      creditBytes <= this.credit.availableTo(isUrgent(flags))
    ) {
      const target = writer.begin(frameBytes)
      const body = writeMessageHeader(
        target,
        writer.offset,
        flags,
        typeId,
        id,
        timestamp,
        payload.length,
      )
      target.set(payload, body)
      this.credit.use(creditBytes)
      this.messagesSent += 1
      writer.commit(body + payload.length, 1)
      return true
    }
    if (!this.#batch(flags, typeId, id, timestamp, payload))
      return this.sendQueued(flags, typeId, id, timestamp, payload)
    this.messagesSent += 1
    // The messages before it wait for credit or for the transport, so there is nothing to pump.
    return this.#hasRoom()
  }

  /**
   * Does the same through the outbox. Only the outbox handles `joinedTexts`, so most messages skip
   * that check.
   */
  sendQueued(
    flags: number,
    typeId: number,
    id: number,
    timestamp: number,
    payload: Uint8Array,
  ): boolean {
    this.#queue({ flags, typeId, id, timestamp, payload, offset: 0 })
    this.scheduler.expect(flags, id)
    this.messagesSent += 1
    this.pump()
    return this.#hasRoom()
  }

  /**
   * Does the same for many messages, with ids from `firstId` on. Messages that fit into one record
   * are counted together. Throws `SESSION_QUEUE_FULL` before it accepts any.
   */
  sendMany(
    flags: number,
    typeId: number,
    firstId: number,
    timestamp: number,
    payloads: readonly Uint8Array[],
  ): boolean {
    this.#requireRoom(payloads)
    let sent = 0
    while (sent < payloads.length) {
      const written = this.#writeMany(
        flags,
        typeId,
        (firstId + sent) >>> 0,
        timestamp,
        payloads,
        sent,
      )
      if (written === 0) break
      sent += written
    }
    this.messagesSent += sent
    for (let i = sent; i < payloads.length; i += 1) {
      const payload = payloads[i] as Uint8Array
      const id = (firstId + i) >>> 0
      if (!this.#batch(flags, typeId, id, timestamp, payload))
        this.#queue({ flags, typeId, id, timestamp, payload, offset: 0 })
    }
    if (sent < payloads.length) this.pump()
    this.messagesSent += payloads.length - sent
    return this.#hasRoom()
  }

  /** Accepts frames that other sessions send too. Nothing is written before `sendFrames`. */
  queueFrames(frames: Frames, numbers: FrameNumbers): void {
    this.#outbox.pushFrames(frames, numbers)
    this.messagesSent += frames.count
  }

  /** Sends them without delay. Returns false above the high-water mark. */
  sendFrames(): boolean {
    this.#drain()
    if (!this.#writer.isBlocked) this.#writer.flush()
    return this.#hasRoom()
  }

  /** Writes as many messages as fit into one record, starting at `start`. Returns their number. */
  #writeMany(
    flags: number,
    typeId: number,
    firstId: number,
    timestamp: number,
    payloads: readonly Uint8Array[],
    start: number,
  ): number {
    const writer = this.#writer
    if (this.#bandwidth !== undefined || !this.window.admits()) return 0
    const first = messageHeaderBytes + (payloads[start] as Uint8Array).length
    if (!this.#outbox.isEmpty || writer.isBlocked || first > writer.recordRoom) return 0
    const target = writer.begin(first)
    const end = Math.min(payloads.length, start + writer.messagesLeft)
    const creditBytes = this.credit.availableTo(isUrgent(flags))
    let at = writer.offset
    const room = Math.min(writer.recordRoom, at + Math.max(first, this.window.pieceBytes))
    let used = 0
    let i = start
    for (; i < end; i += 1) {
      const payload = payloads[i] as Uint8Array
      const { length } = payload
      const cost = messageCreditBytes + length
      if (at + messageHeaderBytes + length > room || used + cost > creditBytes) break
      const body = writeMessageHeader(
        target,
        at,
        flags,
        typeId,
        (firstId + i - start) >>> 0,
        timestamp,
        length,
      )
      target.set(payload, body)
      at = body + length
      used += cost
    }
    const count = i - start
    if (count === 0) return 0
    this.credit.use(used)
    writer.commit(at, count, count)
    return count
  }

  /** Sends what credit and transport allow. */
  pump(): void {
    this.shared?.end()
    this.#drain()
  }

  #drain(): void {
    if (this.#isPumping) return
    this.#isPumping = true
    while (!this.#writer.isBlocked && this.scheduler.sendOne()) {}
    this.#isPumping = false
    if (this.#wantsDrain && this.#outbox.bytes < sendHighWaterBytes / 2) {
      this.#wantsDrain = false
      this.#outbox.copyBorrowed()
      this.#onDrain()
    }
  }

  copyQueued(): void {
    this.#outbox.copyBorrowed()
  }

  clear(): void {
    this.shared?.end()
    this.#outbox.clear()
    this.#wantsDrain = false
  }

  /** Frames of a batch are never split, so each has to be small beside a record and the peer's window. */
  get batchedBytesMax(): number {
    if (this.#bandwidth !== undefined) return -1
    const frameBytesMax = Math.min(this.#writer.recordRoom, this.credit.reserveBytes)
    return Math.min(batchedBytesMax, frameBytesMax - messageCreditBytes)
  }

  #batch(
    flags: number,
    typeId: number,
    id: number,
    timestamp: number,
    payload: Uint8Array,
  ): boolean {
    return (
      flags === 0 &&
      payload.length <= this.batchedBytesMax &&
      this.#outbox.pushFrame(typeId, id, timestamp, payload)
    )
  }

  #queue(message: QueuedMessage): void {
    if (!this.#outbox.push(message, priorityOf(message.flags))) throw this.#full()
  }

  #requireRoom(payloads: readonly Uint8Array[]): void {
    const bytes = payloads.reduce((sum, { length }) => sum + length, 0)
    if (!this.#outbox.hasRoom(bytes, payloads.length)) throw this.#full()
  }

  #hasRoom(): boolean {
    const hasRoom = this.#outbox.bytes < sendHighWaterBytes
    if (hasRoom) this.#outbox.copyBorrowed()
    else this.#wantsDrain = true
    return hasRoom
  }

  #full(): SessionError {
    this.#wantsDrain = true
    const message = 'the send queue is full because the peer reads too slowly; wait for drain'
    return new SessionError('SESSION_QUEUE_FULL', message, { kind: 'recoverable' })
  }
}
