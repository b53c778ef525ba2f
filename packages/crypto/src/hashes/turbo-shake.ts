// TurboSHAKE128 (RFC 9861): a hash whose output has any length, with half of the rounds of SHAKE128.
// OpenSSL does not have it, so this uses the JavaScript of @noble/hashes.

import { turboshake128 } from '@noble/hashes/sha3-addons.js'
import { refuseInFipsMode } from '../fips-mode.ts'

/** Takes bytes first, and then gives as many as you read. */
export class TurboShake128 {
  readonly #state

  /** `domain` is a number from 1 to 127 that separates uses. */
  constructor(domain: number) {
    refuseInFipsMode('TurboSHAKE')
    this.#state = turboshake128.create({ D: domain })
  }

  /** Adds bytes. Throws after the first `read`. */
  update(bytes: Uint8Array): this {
    this.#state.update(bytes)
    return this
  }

  /** Returns the next bytes of the output. */
  read(length: number): Uint8Array {
    return this.#state.xof(length)
  }
}
