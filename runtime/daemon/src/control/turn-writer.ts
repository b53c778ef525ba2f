// Lets the writes of one turn of the event loop share a system call. They then reach the other side
// together, so calls that were made together can share a sync there.

import type { ByteStream } from '@myelin/transport'

type Corkable = Pick<ByteStream, 'write' | 'cork' | 'uncork'>

export class TurnWriter {
  readonly #stream: Corkable
  #isCorked = false

  constructor(stream: Corkable) {
    this.#stream = stream
  }

  /** Returns false if the stream is full, as its own `write` does. */
  write(bytes: Uint8Array): boolean {
    if (!this.#isCorked) {
      this.#isCorked = true
      this.#stream.cork()
      // A microtask would run before the promises that are settled in this turn have gone on.
      process.nextTick(this.flush)
    }
    return this.#stream.write(bytes)
  }

  /** Call this before the stream is destroyed. */
  readonly flush = (): void => {
    if (!this.#isCorked) return
    this.#isCorked = false
    this.#stream.uncork()
  }
}
