// The bytes that arrive on an outer connection: first a greeting that is waited for, and then all the rest.

import { concatBytes, emptyBytes, equalBytes } from '@myelin/base'
import { earlyBytesMax } from './limits.ts'

export interface IncomingHandlers {
  data(chunk: Uint8Array): void
  closed(): void
}

export class IncomingBytes {
  #unread: Uint8Array = emptyBytes
  #handlers: IncomingHandlers | undefined
  #wake: (() => void) | undefined
  #isClosed = false

  push(chunk: Uint8Array): void {
    if (this.#isClosed) return
    if (this.#handlers !== undefined) this.#handlers.data(chunk)
    else if (this.#unread.length + chunk.length > earlyBytesMax) this.close()
    else this.#unread = concatBytes(this.#unread, chunk)
    this.#wake?.()
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#handlers?.closed()
    this.#wake?.()
  }

  /** Resolves to undefined if the connection ends before. */
  async take(length: number): Promise<Uint8Array | undefined> {
    while (this.#unread.length < length) {
      if (this.#isClosed) return undefined
      await this.#change()
    }
    const taken = this.#unread.subarray(0, length)
    this.#unread = this.#unread.slice(length)
    return taken
  }

  /** Takes these bytes. Resolves to false as soon as others come. */
  async expect(bytes: Uint8Array): Promise<boolean> {
    for (let at = 0; at < bytes.length; ) {
      const next = await this.take(Math.min(Math.max(1, this.#unread.length), bytes.length - at))
      if (next === undefined || !equalBytes(next, bytes.subarray(at, at + next.length)))
        return false
      at += next.length
    }
    return true
  }

  /** Passes on what was not taken, and all that follows. */
  attach(handlers: IncomingHandlers): void {
    const [unread, isClosed] = [this.#unread, this.#isClosed]
    this.#unread = emptyBytes
    this.#handlers = handlers
    if (unread.length > 0) handlers.data(unread)
    if (isClosed) handlers.closed()
  }

  async #change(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#wake = resolve
    })
    this.#wake = undefined
  }
}
