// Short messages that wait in the outbox as finished frames, one behind the other. They need no
// object each, and move into a record with one copy. Their bytes on the wire are the usual ones.

import { messageCreditBytes, messageHeaderBytes, writeMessageHeader } from '@myelin/wire'
import { recordBytesMax } from '../limits.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import type { SendCredit } from './credit.ts'
import { keepSpare, takeSpare } from './spare-buffers.ts'

/** Frames of plain messages, in the first `length` bytes of `memory`. */
export interface Frames {
  readonly memory: Uint8Array
  length: number
  count: number
}

export class FrameBatch {
  /** The messages that have not left. */
  count = 0
  readonly #memory: Uint8Array
  #start: number
  #end: number
  /** Whether a later batch continues in the same memory. */
  #isContinued = false

  /** Continues in the memory of `earlier`, so that many short batches take no more than a long one. */
  constructor(earlier?: FrameBatch) {
    this.#memory = earlier ? earlier.#memory : takeSpare(recordBytesMax)
    this.#start = earlier ? earlier.#end : 0
    this.#end = this.#start
    if (earlier) earlier.#isContinued = true
  }

  hasRoom(frameBytes: number): boolean {
    return this.#end + frameBytes <= this.#memory.length
  }

  add(typeId: number, id: number, timestamp: number, payload: Uint8Array): void {
    const { length } = payload
    const body = writeMessageHeader(this.#memory, this.#end, 0, typeId, id, timestamp, length)
    this.#memory.set(payload, body)
    this.#end = body + length
    this.count += 1
  }

  addFrames(frames: Uint8Array, count: number): void {
    this.#memory.set(frames, this.#end)
    this.#end += frames.length
    this.count += count
  }

  get firstFrameBytes(): number {
    return messageHeaderBytes + this.#payloadBytesAt(this.#start)
  }

  /**
   * Moves as many whole frames into the open record as room, credit and key allow, and returns their
   * bytes. The caller commits them.
   */
  moveTo(writer: RecordWriter, credit: SendCredit, bytesMax = Infinity): number {
    const start = this.#start
    const endMax = start + Math.min(writer.roomBytes, Math.max(bytesMax, this.firstFrameBytes))
    const countMax = Math.min(this.count, writer.messagesLeft)
    const { available } = credit
    let count = 0
    for (; count < countMax; count += 1) {
      const end = this.#start + messageHeaderBytes + this.#payloadBytesAt(this.#start)
      if (end > endMax || creditOfFrames(end - start, count + 1) > available) break
      this.#start = end
    }
    const bytes = this.#start - start
    this.count -= count
    credit.use(creditOfFrames(bytes, count))
    if (bytes > 0) writer.begin(bytes).set(this.#memory.subarray(start, this.#start), writer.offset)
    if (this.count === 0 && !this.#isContinued) keepSpare(this.#memory)
    return bytes
  }

  /** A header ends with the length, and that of a short message fits into two bytes. */
  #payloadBytesAt(frame: number): number {
    const body = frame + messageHeaderBytes
    return ((this.#memory[body - 2] as number) << 8) | (this.#memory[body - 1] as number)
  }
}

/** Writes the type, consecutive ids and the timestamp into the headers of message frames. */
export function numberFrames(
  { memory, length }: Frames,
  typeId: number,
  firstId: number,
  timestamp: number,
): void {
  const view = new DataView(memory.buffer, memory.byteOffset, length)
  for (let at = 0, id = firstId; at < length; id += 1) {
    view.setUint16(at + 2, typeId)
    view.setUint32(at + 4, id)
    view.setUint32(at + 8, timestamp)
    at += messageHeaderBytes + view.getUint32(at + 12)
  }
}

/** The credit that message frames with so many bytes together cost. */
export function creditOfFrames(bytes: number, count: number): number {
  return bytes + count * (messageCreditBytes - messageHeaderBytes)
}
