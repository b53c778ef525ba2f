// Tells whether a shared-memory stream carries a transfer. It does not poll then, because the peer
// and the threads of the garbage collector need the processor.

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
}
