// Chooses what leaves next, of the outbox and the streams, and writes it into the open record: urgent
// messages first, then messages and streams in turn, then low priority. Large messages leave in parts.

import { emptyBytes } from '@myelin/base'
import {
  encodeFrame,
  messageCreditBytes,
  messageFlags,
  messageHeaderBytes,
  messagePartHeaderBytes,
  writeMessageHeader,
  writeMessagePartHeader,
} from '@myelin/wire'
import { largePartBytesMin, largeRecordBytesMax, recordBytesMax } from '../limits.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import { type Bandwidth, sendingOrder, type Waiter } from './bandwidth.ts'
import type { SendCredit } from './credit.ts'
import { FrameBatch } from './frame-batch.ts'
import {
  isUrgent,
  type Outbox,
  priorityNumbers,
  priorityOf,
  type Queued,
  type QueuedMessage,
} from './outbox.ts'
import type { Requests } from './requests.ts'
import type { SendWindow } from './send-window.ts'

const urgentPartsMax = 16
const requestNoteBytes = encodeFrame.requestNote(0, 0, 0).length

/** The streams, which share the connection. Sends one frame, or returns false if it cannot. */
export interface StreamSource {
  /** Whether a stream is in the queue for sending. */
  readonly isWaiting: boolean
  /** Whether streams bypass the main connection, and so its window. */
  readonly hasLanes?: boolean
  sendOne(writer: RecordWriter, credit: SendCredit, bytesMax: number): boolean
}

/** The limited bandwidth of the agent, as one session uses it. */
export interface SenderBandwidth {
  readonly of: Bandwidth
  /** Lets the session send again. */
  readonly resume: Waiter
}

export interface SchedulerParts {
  readonly outbox: Outbox
  readonly streams: StreamSource
  readonly writer: RecordWriter
  readonly credit: SendCredit
  readonly window: SendWindow
  readonly bandwidth: SenderBandwidth | undefined
}

export class SendScheduler {
  requests: Pick<Requests, 'noteOf' | 'queued' | 'left' | 'isPending'> | undefined
  /** Says whether the peer has invited large records. */
  connection: { readonly writesLargeRecords: boolean } | undefined
  /** A closing session need not complete a request that was given up. */
  isClosing = false
  /** The ids of queued responses of which the peer has learnt nothing. */
  unannounced: Set<number> | undefined
  readonly #window: SendWindow
  readonly #outbox: Outbox
  readonly #streams: StreamSource
  readonly #writer: RecordWriter
  readonly #credit: SendCredit
  readonly #bandwidth: SenderBandwidth | undefined
  /** The ids of queued requests of which nothing has left, and which are still wanted. */
  #unsent: Set<number> | undefined
  #isStreamTurn = false
  #urgentParts = 0

  constructor({ outbox, streams, writer, credit, window, bandwidth }: SchedulerParts) {
    this.#window = window
    this.#outbox = outbox
    this.#streams = streams
    this.#writer = writer
    this.#credit = credit
    this.#bandwidth = bandwidth
  }

  /** Called for each message that enters the outbox. */
  expect(flags: number, id: number): void {
    if ((flags & messageFlags.request) !== 0) {
      this.#unsent ??= new Set()
      this.#unsent.add(id)
      this.requests?.queued(id)
    } else if ((flags & messageFlags.response) !== 0) {
      this.unannounced ??= new Set()
      this.unannounced.add(id)
    }
  }

  /** Takes a request back, so that it never leaves. Returns false if it is too late for that. */
  withdraw(id: number): boolean {
    return this.#unsent?.delete(id) === true
  }

  /** Sends one frame of the streams, or returns false if it cannot. */
  sendStream(): boolean {
    const bandwidth = this.#bandwidth
    const { hasLanes } = this.#streams
    if (!hasLanes && !this.#window.admits()) return false
    const bytesMax = hasLanes ? Infinity : this.#window.pieceBytes
    if (bandwidth === undefined) return this.#streams.sendOne(this.#writer, this.#credit, bytesMax)
    const { normal } = priorityNumbers
    if (!this.#streams.isWaiting || !bandwidth.of.admits(normal, bandwidth.resume)) return false
    const { available } = this.#credit
    const isSent = this.#streams.sendOne(this.#writer, this.#credit, bytesMax)
    bandwidth.of.spend(normal, available - this.#credit.available)
    return isSent
  }

  /** Sends one frame or batch, or returns false if it cannot. */
  sendOne(): boolean {
    if (this.#bandwidth !== undefined) return this.#sendOneWithin(this.#bandwidth)
    const urgent = this.#outbox.peek(true)
    if (urgent !== undefined) return this.#sendUrgent(urgent as QueuedMessage)
    // A turn is not used up while nobody can send.
    if (!this.#window.admits()) return this.sendStream()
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
  #sendOneWithin(bandwidth: SenderBandwidth): boolean {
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

  /** Streams carry heartbeats and tunnels, so they get a turn now and then inside a long urgent message. */
  #sendUrgent(message: QueuedMessage): boolean {
    if (message.offset > 0 && this.#urgentParts >= urgentPartsMax && this.sendStream()) {
      this.#urgentParts = 0
      return true
    }
    const isSent = this.#sendPart(message)
    if (isSent) this.#urgentParts += 1
    return isSent
  }

  #sendNext(next: Queued): boolean {
    if (!(next instanceof FrameBatch)) return this.#sendPart(next)
    const writer = this.#writer
    // Only a record of nothing but shared frames can be repeated from their memory.
    if (writer.roomBytes < next.firstFrameBytes || (next.isShared && !writer.hasOnlySource)) {
      writer.endRecord()
      // This was not the turn of messages yet, or a stream would take each new record.
      this.#isStreamTurn = true
      return true
    }
    const { count } = next
    const bytes = next.moveTo(writer, this.#credit, this.#window.pieceBytes)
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
    const isRequest = (message.flags & messageFlags.request) !== 0
    if (isRequest && this.#isGivenUp(message)) {
      this.#outbox.advance(message, message.payload.length - message.offset)
      return true
    }
    if (!this.#window.admits() && !(isFirst && this.#mayOvertake(message))) return false
    const noteBytes = isRequest ? requestNoteBytes : 0
    const head = noteBytes + (isFirst ? messageHeaderBytes : messagePartHeaderBytes)
    const creditHead = isFirst ? messageCreditBytes : messagePartHeaderBytes
    const rest = message.payload.length - message.offset
    if (!isFirst && rest >= largePartBytesMin && this.#sendLargePart(message, head)) return true
    // A small rest of a record is not worth a part of a large message.
    if (writer.roomBytes < Math.min(head + rest, writer.recordRoom / 4)) writer.endRecord()
    if (writer.isBlocked) return false
    const bytes = Math.min(
      rest,
      writer.roomBytes - head,
      // Only the first part of a message can be compressed.
      isFirst && writer.isCompressing ? rest : this.#window.pieceBytes,
      this.#credit.availableTo(isUrgent(message.flags)) - creditHead,
    )
    if (bytes < 0 || (bytes === 0 && rest > 0)) return false
    this.#writePart(message, writer.begin(head + bytes), bytes)
    return true
  }

  /** Returns false if the part has to take an ordinary record. */
  #sendLargePart(message: QueuedMessage, head: number): boolean {
    const writer = this.#writer
    if (!this.connection?.writesLargeRecords || this.#bandwidth !== undefined) return false
    const bytes = Math.min(
      message.payload.length - message.offset,
      largeRecordBytesMax - 1 - head,
      this.#window.pieceBytes,
      this.#credit.availableTo(isUrgent(message.flags)) - messagePartHeaderBytes,
    )
    if (bytes < largePartBytesMin || writer.recordRoom < recordBytesMax - 1) return false
    // This writes nothing, so no transport calls back before the record is filled.
    writer.seal()
    this.#writePart(message, writer.beginLarge(), bytes)
    writer.endRecord()
    return true
  }

  #isGivenUp({ id, offset }: QueuedMessage): boolean {
    return offset === 0 ? !this.#unsent?.has(id) : this.isClosing && !this.requests?.isPending(id)
  }

  /** High priority has a second window, so that a flood of it does not delay critical messages. */
  #mayOvertake({ flags }: QueuedMessage): boolean {
    const { bytes, confirmed } = this.#window
    if (priorityOf(flags) === priorityNumbers.critical) return true
    return isUrgent(flags) && this.#writer.bytes - confirmed.bytes < 2 * bytes
  }

  #writePart(message: QueuedMessage, target: Uint8Array, bytes: number): void {
    const writer = this.#writer
    const { id, payload, offset } = message
    const [isFirst, isLast] = [offset === 0, offset + bytes === payload.length]
    const isRequest = (message.flags & messageFlags.request) !== 0
    const more = isLast ? 0 : messageFlags.more
    const note = (isRequest && this.requests?.noteOf(id, isFirst, isLast)) || emptyBytes
    target.set(note, writer.offset)
    if (isRequest) this.withdraw(id)
    else if ((message.flags & messageFlags.response) !== 0) this.unannounced?.delete(id)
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
          writer.offset + note.length,
          (message.flags & messageFlags.response) | more,
          message.id,
          bytes,
        )
    target.set(bytes === payload.length ? payload : payload.subarray(offset, offset + bytes), body)
    this.#credit.use((isFirst ? messageCreditBytes : messagePartHeaderBytes) + bytes)
    if (isRequest && isLast) this.requests?.left(id, writer.bytes + body + bytes)
    this.#outbox.advance(message, bytes)
    writer.commit(body + bytes, isFirst ? 1 : 0, 1 + (message.flags >> 8))
  }
}
