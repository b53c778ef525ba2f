// SHA-256 of messages that begin with the same long bytes, which are hashed once and are not copied.

import { createHash } from '#platform'

export class Sha256Prefix {
  readonly #state = createHash('sha256')

  /** Appends bytes to the prefix. */
  add(bytes: Uint8Array): this {
    // One call takes less than 2 GiB.
    for (let at = 0; at < bytes.length; at += 2 ** 30)
      this.#state.update(bytes.subarray(at, at + 2 ** 30))
    return this
  }

  /** Returns the hash of the prefix followed by `end`. The prefix stays as it is. */
  digest(end: Uint8Array): Uint8Array {
    return new Uint8Array(this.#state.copy().update(end).digest())
  }
}
