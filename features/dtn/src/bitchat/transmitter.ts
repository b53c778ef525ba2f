// The frames that wait for one radio. Frames of short messages go first, so that receipts and
// announcements do not wait behind a long transfer.

import { encodeFrame, type Frame, layoutOf } from './frame.ts'
import type { Radio } from './radio.ts'

interface Waiting {
  readonly frame: Frame
  /** Asked when it is the turn of the frame. */
  readonly isWanted: () => boolean
  readonly done: () => void
}

export class Transmitter {
  readonly #radio: Radio
  readonly #sent: () => void
  readonly #short: Waiting[] = []
  readonly #long: Waiting[] = []
  #isBusy = false

  constructor(radio: Radio, sent: () => void) {
    this.#radio = radio
    this.#sent = sent
  }

  get waiting(): number {
    return this.#short.length + this.#long.length
  }

  /** Resolves when the frame has left, or was not wanted any more. */
  send(frame: Frame, isWanted: () => boolean): Promise<void> {
    return new Promise((done) => {
      const queue = layoutOf(frame.length).shards <= 2 ? this.#short : this.#long
      queue.push({ frame, isWanted, done })
      if (!this.#isBusy) void this.#pump()
    })
  }

  async #pump(): Promise<void> {
    this.#isBusy = true
    while (this.waiting > 0) {
      const { frame, isWanted, done } = (this.#short.shift() ?? this.#long.shift()) as Waiting
      if (isWanted()) {
        this.#sent()
        await this.#radio.send(encodeFrame(frame))
      }
      done()
    }
    this.#isBusy = false
  }
}
