// What `await using` does to a stream that was not finished (docs/guides/streams.md).
//
// Disposal cannot see whether its block has thrown, and a reader must not take a part for the whole.
// So the stream is reset, unless its use or the return of its handler shows that the work is complete.

import type { Clock, Timer } from '@myelin/base'
import { warnOnce } from '@myelin/base/options'

interface Disposed {
  readonly type: string
  finish(): void
  reset(): void
  closed(): Promise<void>
}

interface StateAtDisposal {
  /** Whether the peer has finished, and all its bytes were read. */
  readonly isReadWhole: boolean
  /** Whether `closed`, `delivered` or `drained` waits. */
  readonly isAwaited: boolean
  /** Whether the program has read, or has asked for the outcome. */
  readonly isWatched: boolean
}

/** How long the end waits for a handler that may itself be waiting for that end. */
const deferralMsMax = 5000

export class StreamDisposal {
  hasWritten = false
  /** Whether a read has returned the clean end. */
  hasReadEnd = false
  /** Whether bytes of the peer have arrived and will never be read. */
  hasDropped = false
  pendingReads = 0
  readonly #stream: Disposed
  readonly #isOpener: boolean
  /** Set while the handler runs. */
  #clock: Clock | undefined
  #deferral: { readonly timer: Timer | undefined } | undefined

  constructor(stream: Disposed, isOpener: boolean) {
    this.#stream = stream
    this.#isOpener = isOpener
  }

  /** Whether the outcome of the handler will end the stream. */
  get isDeferred(): boolean {
    return this.#deferral !== undefined
  }

  dispose({ isReadWhole, isAwaited, isWatched }: StateAtDisposal): void {
    if (this.isDeferred) return
    const isInDoubt = this.hasWritten || !isReadWhole
    if (this.#isOpener && this.hasReadEnd && !this.hasWritten) this.#stream.finish()
    else if (this.#clock === undefined || this.pendingReads > 0) this.#abort(isWatched)
    else {
      const timer =
        isInDoubt || isAwaited
          ? this.#clock.setTimer(deferralMsMax, () => this.interrupt())
          : undefined
      this.#deferral = { timer }
    }
  }

  /** A handler that goes on using the stream was interrupted by its disposal, or would wait for itself. */
  interrupt(): void {
    if (this.isDeferred) this.#abort()
  }

  /** Called when the sending direction has ended in any way. */
  settled(): void {
    this.#deferral?.timer?.cancel()
    this.#deferral = undefined
  }

  async run(handler: () => unknown, clock: Clock): Promise<void> {
    this.#clock = clock
    await handler()
    if (this.hasDropped && !this.hasWritten) this.interrupt()
    this.#clock = undefined
    if (this.#deferral === undefined) return
    // The handler may have caught an exception of the block.
    this.#warn('finished, because its handler returned')
    this.settled()
    this.#stream.finish()
    // An agent that closes waits for its handlers, and so for these bytes.
    await this.#stream.closed().catch(() => {})
  }

  /** Leaving a download halfway is no mistake. A stream that was only opened may be an empty upload. */
  #abort(isWatched = true): void {
    const isEmptyUpload = this.#isOpener && !isWatched
    if (this.hasWritten || this.hasReadEnd || isEmptyUpload || this.#clock !== undefined)
      this.#warn('aborted')
    this.#stream.reset()
  }

  #warn(outcome: string): void {
    const hint = 'call finish before it is disposed of, or reset if it is incomplete'
    warnOnce('STREAM_UNFINISHED', `a stream "${this.#stream.type}" was ${outcome}; ${hint}`)
  }
}
