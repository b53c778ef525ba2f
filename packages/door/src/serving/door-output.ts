// Writes frames to a program. Small frames of one turn are gathered in a block, so that a burst of
// messages costs few writes; large payloads are passed on without a copy.

import type { ByteStream } from '@myelin/transport'
import { wasMarkedAsText } from '@myelin/wire/values'
import { Buffer, nextTick } from '#platform'
import {
  encodeFrame,
  type FrameParts,
  frameHeadBytes,
  textFlag,
  writeFrameHead,
} from '../protocol/door-frame.ts'
import { doorBlockBytes } from '../protocol/limits.ts'

/** Payloads from this size on are written by themselves. */
const largeBytes = 16 * 1024

export class DoorOutput {
  readonly #stream: ByteStream
  #block: Buffer | undefined
  #filled = 0
  #isScheduled = false

  constructor(stream: ByteStream) {
    this.#stream = stream
  }

  /** What the program has not read yet, as far as this side knows. */
  get unreadBytes(): number {
    return this.#stream.bufferedBytes + this.#filled
  }

  /** Queues a frame and returns its length. The payload belongs to the door from then on. */
  write(given: FrameParts): number {
    const { payload } = given
    const isText = payload !== undefined && wasMarkedAsText(payload)
    const parts = isText ? { ...given, flags: (given.flags ?? 0) | textFlag } : given
    const payloadBytes = payload?.length ?? 0
    const bytes = frameHeadBytes(parts) + payloadBytes
    if (payloadBytes >= largeBytes) {
      const { payload: _, ...head } = parts
      const frame = encodeFrame(head)
      frame.writeUInt32BE(bytes - 4, 0)
      this.#gather(frame)
      this.#flushBlock()
      this.#stream.write(payload as Uint8Array)
      return bytes
    }
    if (this.#block !== undefined && this.#block.length - this.#filled < bytes) this.#flushBlock()
    this.#block ??= Buffer.allocUnsafeSlow(Math.max(doorBlockBytes, bytes))
    const end = writeFrameHead(this.#block, this.#filled, parts)
    if (payload !== undefined) this.#block.set(payload, end)
    this.#filled += bytes
    this.#schedule()
    return bytes
  }

  /** The same for frames that come one by one through promises, which then share a write. */
  readonly gather = (parts: FrameParts): number => {
    if (!this.#isScheduled) nextTick(this.flush)
    this.#isScheduled = true
    return this.write(parts)
  }

  /** Writes what is queued. */
  readonly flush = (): void => {
    this.#isScheduled = false
    this.#flushBlock()
  }

  readonly #flushSoon = (): void => queueMicrotask(this.flush)

  #gather(frame: Buffer): void {
    this.#flushBlock()
    this.#stream.write(frame)
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    // After what is ready now, whose frames then share the write.
    queueMicrotask(this.#flushSoon)
  }

  #flushBlock(): void {
    const block = this.#block
    if (block === undefined || this.#filled === 0) return
    const bytes = block.subarray(0, this.#filled)
    // A block that is nearly empty is used up to its end.
    const rest = block.subarray(this.#filled)
    this.#block = rest.length >= doorBlockBytes / 4 ? rest : undefined
    this.#filled = 0
    this.#stream.write(bytes)
  }
}
