// What flows from a program into a stream, within the credit that the agent gives.

import type { SessionStream } from '@myelin/session'
import { misuse } from '../protocol/door-faults.ts'
import { headBytes } from '../protocol/door-frame.ts'
import { doorCreditBytes } from '../protocol/limits.ts'

/** Bytes from the program to the peer. Credit returns when the session has taken them. */
export class Outflow {
  readonly #stream: SessionStream
  readonly #grant: (bytes: number) => void
  readonly #fail: (error: unknown) => void
  #openBytes = 0
  #takenBytes = 0
  #isWaiting = false

  constructor(
    stream: SessionStream,
    grant: (bytes: number) => void,
    fail: (error: unknown) => void,
  ) {
    this.#stream = stream
    this.#grant = grant
    this.#fail = fail
  }

  take(payload: Buffer): void {
    const bytes = payload.length + headBytes
    if (this.#openBytes >= doorCreditBytes) throw misuse('the program sent more than its credit')
    this.#openBytes += bytes
    this.#takenBytes += bytes
    try {
      this.#write(payload)
    } catch (error) {
      this.#fail(error)
    }
  }

  #write(payload: Buffer): void {
    if (this.#stream.write(payload)) this.#return()
    else if (!this.#isWaiting) {
      this.#isWaiting = true
      this.#stream.drained().then(this.#drained, this.#fail)
    }
  }

  readonly #drained = (): void => {
    this.#isWaiting = false
    this.#return()
  }

  /** Returns credit a quarter of the window at a time. */
  #return(): void {
    if (this.#isWaiting || this.#takenBytes < doorCreditBytes / 4) return
    this.#openBytes -= this.#takenBytes
    this.#grant(this.#takenBytes)
    this.#takenBytes = 0
  }
}
