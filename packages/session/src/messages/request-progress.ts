// Follows one request while it or its answer is in transit. Other traffic counts as its progress
// only while it waits behind that traffic, so a handler that hangs beside a transfer still times out.

/** The counters of a session, in bytes on the wire. */
export interface Transfer {
  /** Without lanes, which requests do not take. */
  readonly mainDeliveredBytes: number
  readonly receivedBytes: number
}

export class RequestProgress {
  /** The position of its last byte, once that has left. */
  endBytes: number
  readonly #transfer: Transfer
  #deliveredBytes: number
  /** Set while the answer is known to be on its way. */
  #receivedBytes: number | undefined

  constructor(transfer: Transfer, endBytes: number) {
    this.#transfer = transfer
    this.#deliveredBytes = transfer.mainDeliveredBytes
    this.endBytes = endBytes
  }

  get isInTransit(): boolean {
    return this.#receivedBytes !== undefined || this.#deliveredBytes < this.endBytes
  }

  expectAnswer(): void {
    this.#receivedBytes ??= this.#transfer.receivedBytes
  }

  /** Returns the bytes that have moved since the last call. */
  take(): number {
    const { mainDeliveredBytes: deliveredBytes, receivedBytes } = this.#transfer
    const sent = Math.max(0, Math.min(deliveredBytes, this.endBytes) - this.#deliveredBytes)
    const received = receivedBytes - (this.#receivedBytes ?? receivedBytes)
    this.#deliveredBytes = deliveredBytes
    if (this.#receivedBytes !== undefined) this.#receivedBytes = receivedBytes
    return sent + received
  }
}
