// Short messages that wait in the outbox as finished frames, one behind the other. They need no
// object each, and move into a record with one copy. Their bytes on the wire are the usual ones.

import { messageCreditBytes, messageHeaderBytes, writeMessageHeader } from '@myelin/wire'
import { recordBytesMax } from '../limits.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import type { SendCredit } from './credit.ts'
import { keepSpare, takeSpare } from './spare-buffers.ts'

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

  hasRoom(payloadBytes: number): boolean {
    return this.#end + messageHeaderBytes + payloadBytes <= this.#memory.length
  }

  add(typeId: number, id: number, timestamp: number, payload: Uint8Array): void {
    const { length } = payload
    const body = writeMessageHeader(this.#memory, this.#end, 0, typeId, id, timestamp, length)
    this.#memory.set(payload, body)
    this.#end = body + length
    this.count += 1
  }

  get firstFrameBytes(): number {
    return messageHeaderBytes + this.#payloadBytesAt(this.#start)
  }

  /**
   * Moves as many whole frames into the open record as room, credit and key allow, and returns their
   * bytes. The caller commits them.
   */
  moveTo(writer: RecordWriter, credit: SendCredit): number {
    const start = this.#start
    const endMax = start + writer.roomBytes
    for (let left = Math.min(this.count, writer.messagesLeft); left > 0; left -= 1) {
      const bytes = this.#payloadBytesAt(this.#start)
      const end = this.#start + messageHeaderBytes + bytes
      if (end > endMax || messageCreditBytes + bytes > credit.available) break
      credit.use(messageCreditBytes + bytes)
      this.#start = end
      this.count -= 1
    }
    const bytes = this.#start - start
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
