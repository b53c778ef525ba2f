// The sending direction: it turns messages into frames, as far as the peer's credit and the
// transport allow. The rest waits in the outbox. If nothing is waiting, a message is written
// directly into the open record. If the agent limits its bandwidth, every message goes through the
// outbox.

import { emptyBytes } from '@myelin/base'
import {
  messageCreditBytes,
  messageFlags,
  messageHeaderBytes,
  messagePartHeaderBytes,
  writeMessageHeader,
  writeMessagePartHeader,
} from '@myelin/wire'
import { SessionError } from '../errors.ts'
import { sendHighWaterBytes, urgentReserveBytes } from '../limits.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import { type Bandwidth, sendingOrder, type Waiter } from './bandwidth.ts'
import { SendCredit } from './credit.ts'
import { FrameBatch } from './frame-batch.ts'
import {
  isUrgent,
  Outbox,
  priorityNumbers,
  priorityOf,
  type Queued,
  type QueuedMessage,
} from './outbox.ts'

/**
 * A local flag for messages that combine several texts. Such a message counts as several frames, so
 * its record is not compressed.
 */
export const joinedTexts = 0x100

/** The streams, which share the connection. Sends one frame, or returns false if it cannot. */
export interface StreamSource {
  /** Whether a stream is in the queue for sending. */
  readonly isWaiting: boolean
  sendOne(writer: RecordWriter, credit: SendCredit): boolean
}

/** The limited bandwidth of the agent, as one session uses it. */
export interface SenderBandwidth {
  readonly of: Bandwidth
  /** Lets the session send again. */
  readonly resume: Waiter
}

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

export class Sender {
  readonly credit: SendCredit
  messagesSent: number
  /** Returns the frame that goes in front of a request that was queued. */
  noteOf: ((id: number) => Uint8Array) | undefined
  readonly #writer: RecordWriter
  readonly #streams: StreamSource
  readonly #outbox = new Outbox()
  readonly #onDrain: () => void
  readonly #bandwidth: SenderBandwidth | undefined
  /** The ids of queued requests of which nothing has left, and which are still wanted. */
  #unsent: Set<number> | undefined
  #wantsDrain = false
  #isPumping = false
  #isStreamTurn = false
  /** What the peer grants, and the byte of the session at which `credit` starts to count. */
  #limit: number
  #firstByte = 0

  /** `counts` come from a session that has rested. Without `bandwidth`, it is not limited. */
  constructor(
    writer: RecordWriter,
    streams: StreamSource,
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
    this.#streams = streams
    this.#onDrain = onDrain
    this.#bandwidth = bandwidth
  }

  /** The counters of a session that rests. */
  get counts(): SenderCounts {
    const { reserveBytes, availableToUrgent } = this.credit
    return {
      messagesSent: this.messagesSent,
      sendLimit: this.#limit,
      sentBytes: this.#limit - availableToUrgent,
      reservedBytes: reserveBytes,
    }
  }

  /** The peer accepts this many bytes, counted from the beginning of the session. */
  raise(limit: number): void {
    this.#limit = Math.max(limit, this.#limit)
    this.credit.raise(limit - this.#firstByte)
  }

  get queuedBytes(): number {
    return this.#outbox.bytes
  }

  get isEmpty(): boolean {
    return this.#outbox.isEmpty
  }

  /** Whether neither a message nor a caller is waiting. */
  get isIdle(): boolean {
    return this.#outbox.isEmpty && !this.#wantsDrain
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
      !writer.isBlocked &&
      frameBytes <= writer.recordRoom &&
      creditBytes <= this.#creditFor(flags)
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
    if ((flags & messageFlags.request) !== 0) {
      this.#unsent ??= new Set()
      this.#unsent.add(id)
    }
    this.messagesSent += 1
    this.pump()
    return this.#hasRoom()
  }

  /** Takes a request back, so that it never leaves. Returns false if it is too late for that. */
  withdraw(id: number): boolean {
    return this.#unsent?.delete(id) === true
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
    if (this.#bandwidth !== undefined) return 0
    const first = messageHeaderBytes + (payloads[start] as Uint8Array).length
    if (!this.#outbox.isEmpty || writer.isBlocked || first > writer.recordRoom) return 0
    const target = writer.begin(first)
    const end = Math.min(payloads.length, start + writer.messagesLeft)
    const creditBytes = this.#creditFor(flags)
    let at = writer.offset
    let used = 0
    let i = start
    for (; i < end; i += 1) {
      const payload = payloads[i] as Uint8Array
      const { length } = payload
      const cost = messageCreditBytes + length
      if (at + messageHeaderBytes + length > writer.recordRoom || used + cost > creditBytes) break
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

  /**
   * Sends what credit and transport allow: urgent messages first, then messages and streams in
   * turn, then low priority.
   */
  pump(): void {
    if (this.#isPumping) return
    this.#isPumping = true
    while (!this.#writer.isBlocked && this.#pumpOne()) {}
    this.#isPumping = false
    if (this.#wantsDrain && this.#outbox.bytes < sendHighWaterBytes / 2) {
      this.#wantsDrain = false
      this.#outbox.copyBorrowed()
      this.#onDrain()
    }
  }

  /** Sends one frame of the streams, or returns false if it cannot. */
  sendStream(): boolean {
    const bandwidth = this.#bandwidth
    if (bandwidth === undefined) return this.#streams.sendOne(this.#writer, this.credit)
    const { normal } = priorityNumbers
    if (!this.#streams.isWaiting || !bandwidth.of.admits(normal, bandwidth.resume)) return false
    const { available } = this.credit
    const isSent = this.#streams.sendOne(this.#writer, this.credit)
    bandwidth.of.spend(normal, available - this.credit.available)
    return isSent
  }

  copyQueued(): void {
    this.#outbox.copyBorrowed()
  }

  clear(): void {
    this.#outbox.clear()
    this.#wantsDrain = false
  }

  #creditFor(flags: number): number {
    return isUrgent(flags) ? this.credit.availableToUrgent : this.credit.available
  }

  /** Frames of a batch are never split, so each has to be small beside a record and the peer's window. */
  #batch(
    flags: number,
    typeId: number,
    id: number,
    timestamp: number,
    payload: Uint8Array,
  ): boolean {
    const bytesMax = Math.min(this.#writer.recordRoom, this.credit.reserveBytes)
    const isPlain = flags === 0 && this.#bandwidth === undefined
    return (
      isPlain &&
      messageCreditBytes + payload.length <= bytesMax &&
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

  #pumpOne(): boolean {
    if (this.#bandwidth !== undefined) return this.#pumpWithin(this.#bandwidth)
    const urgent = this.#outbox.peek(true)
    if (urgent !== undefined) return this.#sendNext(urgent)
    this.#isStreamTurn = !this.#isStreamTurn
    if (this.#isStreamTurn && this.sendStream()) return true
    const message = this.#outbox.peek(false)
    if (message !== undefined && this.#sendNext(message)) return true
    return !this.#isStreamTurn && this.sendStream()
  }

  /**
   * Does the same in the limits of the bandwidth. A priority that has used up its share does not
   * hold up the others. Streams belong to the normal one.
   */
  #pumpWithin(bandwidth: SenderBandwidth): boolean {
    this.#isStreamTurn = !this.#isStreamTurn
    for (const priority of sendingOrder) {
      const hasStreams = priority === priorityNumbers.normal
      if (hasStreams && this.#isStreamTurn && this.sendStream()) return true
      if (this.#sendWithin(priority, bandwidth)) return true
      if (hasStreams && !this.#isStreamTurn && this.sendStream()) return true
    }
    return false
  }

  #sendWithin(priority: number, { of: bandwidth, resume }: SenderBandwidth): boolean {
    // With a limited bandwidth there are no batches.
    const message = this.#outbox.first(priority) as QueuedMessage | undefined
    if (message === undefined || !bandwidth.admits(priority, resume)) return false
    const { offset } = message
    if (!this.#sendPart(message)) return false
    bandwidth.spend(priority, messageHeaderBytes + message.offset - offset)
    return true
  }

  #sendNext(next: Queued): boolean {
    if (!(next instanceof FrameBatch)) return this.#sendPart(next)
    const writer = this.#writer
    if (writer.roomBytes < next.firstFrameBytes) {
      writer.endRecord()
      return true
    }
    const { count } = next
    const bytes = next.moveTo(writer, this.credit)
    if (bytes === 0) return false
    const sent = count - next.count
    this.#outbox.advanceBatch(next, sent, bytes - sent * messageHeaderBytes)
    writer.commit(writer.offset + bytes, sent, sent)
    return true
  }

  /** Sends the next part of the message, as much as record and credit allow. */
  #sendPart(message: QueuedMessage): boolean {
    const writer = this.#writer
    const isFirst = message.offset === 0
    const isRequest = isFirst && (message.flags & messageFlags.request) !== 0
    if (isRequest && !this.#unsent?.has(message.id)) {
      this.#outbox.advance(message, message.payload.length)
      return true
    }
    const note = (isRequest && this.noteOf?.(message.id)) || emptyBytes
    const head = isFirst ? note.length + messageHeaderBytes : messagePartHeaderBytes
    const creditHead = isFirst ? messageCreditBytes : messagePartHeaderBytes
    const rest = message.payload.length - message.offset
    // A small rest of a record is not worth a part of a large message.
    if (writer.roomBytes < Math.min(head + rest, writer.recordRoom / 4)) writer.endRecord()
    if (writer.isBlocked) return false
    const bytes = Math.min(
      rest,
      writer.roomBytes - head,
      this.#creditFor(message.flags) - creditHead,
    )
    if (bytes < 0 || (bytes === 0 && rest > 0)) return false
    const more = bytes < rest ? messageFlags.more : 0
    const target = writer.begin(head + bytes)
    if (isRequest) {
      this.withdraw(message.id)
      target.set(note, writer.offset)
    }
    const body = isFirst
      ? writeMessageHeader(
          target,
          writer.offset + note.length,
          message.flags | more,
          message.typeId,
          message.id,
          message.timestamp,
          bytes,
        )
      : writeMessagePartHeader(
          target,
          writer.offset,
          (message.flags & messageFlags.response) | more,
          message.id,
          bytes,
        )
    const { payload, offset } = message
    target.set(bytes === payload.length ? payload : payload.subarray(offset, offset + bytes), body)
    this.credit.use(creditHead + bytes)
    this.#outbox.advance(message, bytes)
    writer.commit(body + bytes, isFirst ? 1 : 0, 1 + (message.flags >> 8))
    return true
  }
}
