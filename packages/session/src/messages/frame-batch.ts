// Short messages that wait in the outbox as finished frames, one behind the other. They need no
// object each, and move into a record with one copy. Their bytes on the wire are the usual ones.

import { messageCreditBytes, messageHeaderBytes, writeMessageHeader } from '@myelin/wire'
import type { RecordWriter } from '../records/record-writer.ts'
import type { SendCredit } from './credit.ts'
import {
  type FrameNumbers,
  Frames,
  frameBytesAt,
  NumberedFrames,
  numberAll,
  writeNumbers,
} from './frames.ts'

export class FrameBatch {
  /** The messages that have not left. */
  count = 0
  readonly #frames: Frames
  /** Undefined if the frames have their numbers. */
  readonly #numbers: FrameNumbers | undefined
  #start: number
  #end: number

  private constructor(frames: Frames, start: number, numbers?: FrameNumbers) {
    this.#frames = frames
    this.#numbers = numbers
    this.#start = start
    this.#end = start
  }

  /** Continues in the memory of `earlier`, so that many short batches take no more than a long one. */
  static empty(earlier?: FrameBatch): FrameBatch {
    if (earlier === undefined) return new FrameBatch(new Frames(), 0)
    earlier.#frames.hold()
    return new FrameBatch(earlier.#frames, earlier.#end)
  }

  /** Nothing may be added to this batch or to its frames. */
  static sharing(frames: Frames, numbers: FrameNumbers): FrameBatch {
    frames.hold()
    const batch = new FrameBatch(frames, 0, numbers)
    batch.#end = frames.length
    batch.count = frames.count
    return batch
  }

  get isShared(): boolean {
    return this.#numbers !== undefined
  }

  hasRoom(frameBytes: number): boolean {
    return this.#end + frameBytes <= this.#frames.memory.length
  }

  add(typeId: number, id: number, timestamp: number, payload: Uint8Array): void {
    const { memory } = this.#frames
    const { length } = payload
    const body = writeMessageHeader(memory, this.#end, 0, typeId, id, timestamp, length)
    memory.set(payload, body)
    this.#end = body + length
    this.count += 1
  }

  addFrames({ memory, length, count }: Frames, numbers: FrameNumbers): void {
    const copy = this.#frames.memory.subarray(this.#end, this.#end + length)
    copy.set(memory.subarray(0, length))
    numberAll(copy, numbers)
    this.#end += length
    this.count += count
  }

  get firstFrameBytes(): number {
    return frameBytesAt(this.#frames.memory, this.#start)
  }

  /**
   * Moves as many whole frames into the open record as room, credit and key allow, and returns their
   * bytes. The caller commits them.
   */
  moveTo(writer: RecordWriter, credit: SendCredit, bytesMax = Infinity): number {
    const { firstFrameBytes } = this
    const { available } = credit
    const countMax = Math.min(this.count, writer.messagesLeft)
    if (countMax <= 0 || creditOfFrames(firstFrameBytes, 1) > available) return 0
    const start = this.#start
    const wanted = Math.min(this.#end - start, Math.max(bytesMax, firstFrameBytes))
    const copied = Math.min(wanted, writer.roomBytes, available)
    const target = writer.begin(copied)
    const { offset } = writer
    // The copy comes first, because it reads memory that has left the cache much faster than the loop.
    target.set(this.#frames.memory.subarray(start, start + copied), offset)
    const numbers = this.#numbers && { ...this.#numbers }
    let bytes = 0
    let count = 0
    for (; count < countMax && bytes + messageHeaderBytes <= copied; count += 1) {
      const next = bytes + frameBytesAt(target, offset + bytes)
      if (next > copied || creditOfFrames(next, count + 1) > available) break
      if (this.#numbers !== undefined) writeNumbers(target, offset + bytes, this.#numbers)
      bytes = next
    }
    if (numbers !== undefined && writer.hasOnlySource) {
      writer.source ??= new NumberedFrames()
      if (writer.source instanceof NumberedFrames)
        writer.source.add({ frames: this.#frames, start, length: bytes, numbers })
    }
    this.#start += bytes
    this.count -= count
    credit.use(creditOfFrames(bytes, count))
    if (this.count === 0) this.#frames.release()
    return bytes
  }
}

/** The credit that message frames with so many bytes together cost. */
function creditOfFrames(bytes: number, count: number): number {
  return bytes + count * (messageCreditBytes - messageHeaderBytes)
}
