// What `await using` does to a stream that was not finished (docs/guides/messages/streams.md).
//
// Disposal cannot see whether its block has thrown, and a reader must not take a part for the whole.
// So the stream is reset, unless the program has only read it, and to its end.

interface Disposed {
  finish(): void
  reset(): void
  closed(): Promise<void>
}

export class StreamDisposal {
  hasWritten = false
  /** Whether a read has returned the clean end. */
  hasReadEnd = false
  /** True from disposal until the return of the handler, which confirms an upload. */
  awaitsHandler = false
  readonly #stream: Disposed
  readonly #isOpener: boolean
  #isHandling = false

  constructor(stream: Disposed, isOpener: boolean) {
    this.#stream = stream
    this.#isOpener = isOpener
  }

  /** `isAwaited` means that a call waits for the end of the stream, perhaps in its handler. */
  dispose(isAwaited: boolean): void {
    const isOnlyRead = this.hasReadEnd && !this.hasWritten
    if (isOnlyRead && this.#isOpener) this.#stream.finish()
    else if (isOnlyRead && this.#isHandling && !isAwaited) this.awaitsHandler = true
    else this.#stream.reset()
  }

  /** A handler that goes on using the stream was interrupted by its disposal, or would wait for itself. */
  interrupt(): void {
    if (!this.awaitsHandler) return
    this.awaitsHandler = false
    this.#stream.reset()
  }

  async run(handler: () => unknown): Promise<void> {
    this.#isHandling = true
    await handler()
    this.#isHandling = false
    if (!this.awaitsHandler) return
    this.awaitsHandler = false
    this.#stream.finish()
    // An agent that closes waits for its handlers, and so for this end.
    await this.#stream.closed().catch(() => {})
  }
}
