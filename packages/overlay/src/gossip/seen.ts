// Recognises messages that were received before. They are in two halves, and the older one is
// deleted as a whole.

import { seenMax, seenMs } from './limits.ts'
import type { MessageId } from './message.ts'

export class Seen {
  readonly #sizeMax: number
  #young = new Set<MessageId>()
  #old = new Set<MessageId>()
  #sinceMs = 0

  constructor(sizeMax = seenMax) {
    this.#sizeMax = sizeMax
  }

  has(id: MessageId): boolean {
    return this.#young.has(id) || this.#old.has(id)
  }

  add(id: MessageId, nowMs: number): void {
    if (this.#young.size >= this.#sizeMax / 2 || nowMs - this.#sinceMs > seenMs) {
      this.#old = this.#young
      this.#young = new Set()
      this.#sinceMs = nowMs
    }
    this.#young.add(id)
  }
}
