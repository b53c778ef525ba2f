// Memory with finished frames of short messages. Frames that several sessions send wait in one memory
// for all of them. Each session writes its own numbers into the copy in its record, so that memory does
// not change while it is shared.

import { ownBytes } from '@myelin/base'
import { messageHeaderBytes, writeMessageHeader } from '@myelin/wire'
import { recordBytesMax } from '../limits.ts'
import type { RecordSource } from '../records/repeatable-record.ts'
import { keepSpare, takeSpare } from './spare-buffers.ts'

/** Frames of plain messages, in the first `length` bytes of `memory`. */
export class Frames {
  readonly memory: Uint8Array = takeSpare(recordBytesMax, 1)
  length = 0
  count = 0
  #holders = 1

  hold(): void {
    this.#holders += 1
  }

  /** The memory is used again when its maker and all that hold it have called this. */
  release(): void {
    this.#holders -= 1
    if (this.#holders === 0) keepSpare(this.memory)
  }
}

/** What a session writes into shared frames. `id` is that of the next one. */
export interface FrameNumbers {
  readonly typeId: number
  id: number
  readonly timestamp: number
}

interface Piece {
  readonly frames: Frames
  readonly start: number
  readonly length: number
  /** Those of its first frame. */
  readonly numbers: FrameNumbers
}

/** The shared frames with which a record begins, as one session has numbered them. */
export class NumberedFrames implements RecordSource {
  length = 0
  readonly #pieces: Piece[] = []

  add(piece: Piece): void {
    piece.frames.hold()
    this.#pieces.push(piece)
    this.length += piece.length
  }

  get buffers(): RecordSource['buffers'] {
    const count = new Set(this.#pieces.map(({ frames }) => frames)).size
    return { count, continues: this.#pieces[0]?.start !== 0 }
  }

  read(): Uint8Array {
    const copy = ownBytes(this.length)
    let at = 0
    for (const { frames, start, length, numbers } of this.#pieces) {
      copy.set(frames.memory.subarray(start, start + length), at)
      numberAll(copy.subarray(at, at + length), { ...numbers })
      at += length
    }
    return copy
  }

  release(): void {
    for (const { frames } of this.#pieces.splice(0)) frames.release()
  }
}

/** A header ends with the length, and that of a short message fits into two bytes. */
export function frameBytesAt(memory: Uint8Array, frame: number): number {
  const body = frame + messageHeaderBytes
  return messageHeaderBytes + (((memory[body - 2] as number) << 8) | (memory[body - 1] as number))
}

export function numberAll(frames: Uint8Array, numbers: FrameNumbers): void {
  for (let at = 0; at < frames.length; at += frameBytesAt(frames, at))
    writeNumbers(frames, at, numbers)
}

/** Writes the type, the next id and the timestamp into the header of a message frame. */
export function writeNumbers(memory: Uint8Array, frame: number, numbers: FrameNumbers): void {
  const { typeId, id, timestamp } = numbers
  const length = frameBytesAt(memory, frame) - messageHeaderBytes
  writeMessageHeader(memory, frame, 0, typeId, id, timestamp, length)
  numbers.id = (id + 1) >>> 0
}
