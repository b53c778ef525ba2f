// Spares the garbage collector while a shared-memory stream carries a transfer. Chunks that had to
// wait for room are freed once they are in the ring, because their writer can free only those that
// leave at once. And the stream does not poll, because the collector's threads need the processor.

import { shmTransferBytes } from '../limits.ts'

export class Thrift {
  /** The larger of the last delivery and what was written before it, and the bytes written since. */
  #recentBytes = 0
  #saidBytes = 0

  get isInTransfer(): boolean {
    return Math.max(this.#recentBytes, this.#saidBytes) > shmTransferBytes
  }

  heard(bytes: number): void {
    if (bytes === 0) return
    this.#recentBytes = Math.max(bytes, this.#saidBytes)
    this.#saidBytes = 0
  }

  said(bytes: number): void {
    this.#saidBytes += bytes
  }

  /** Detaches a large chunk that has memory of its own. */
  copied({ buffer, length }: Uint8Array): void {
    const isOwn = buffer instanceof ArrayBuffer && buffer.byteLength === length
    if (isOwn && length > shmTransferBytes) buffer.transfer(0)
  }
}
