// Holds received datagrams for the program: in a bounded queue, or by calling a handler. Senders do
// not wait, so datagrams that find no room are dropped and the caller counts them.

import { AsyncQueue, type Logger } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { FabricError } from '@myelin/connections'
import { datagramsWaitingMax, waitingBytesMax } from './limits.ts'

export class Inbox<Item> {
  readonly #queue: AsyncQueue<Item>
  readonly #logger: Logger
  #handler: ((item: Item) => void) | undefined
  #isRead = false

  /** `bytesMax` is the size of the datagram that each item may keep in memory. */
  constructor(logger: Logger, bytesMax: number) {
    const fitting = Math.floor(waitingBytesMax / bytesMax)
    this.#queue = new AsyncQueue(Math.min(datagramsWaitingMax, fitting))
    this.#logger = logger
  }

  /** Returns false if the item was dropped because the program reads too slowly. */
  push(item: Item): boolean {
    const handler = this.#handler
    if (handler === undefined) return this.#queue.push(item)
    try {
      handler(item)
    } catch (error) {
      this.#logger.log('error', 'datagram-handler-failed', exceptionFields(error))
    }
    return true
  }

  /** Gives everything that is waiting, and everything that arrives later, to `handler`. */
  handle(handler: (item: Item) => void): void {
    this.#requireUnread()
    this.#handler = handler
    const waiting = this.#queue.size
    for (let left = waiting; left > 0; left -= 1)
      void this.#queue.next().then((next) => {
        if (next.done !== true) this.push(next.value)
      })
  }

  read(): AsyncIterator<Item> {
    this.#requireUnread()
    return this.#queue
  }

  close(): void {
    this.#queue.close()
  }

  #requireUnread(): void {
    if (!this.#isRead) {
      this.#isRead = true
      return
    }
    const message = 'these datagrams have a reader already; use one handler or one loop'
    throw new FabricError('FABRIC_HANDLER_EXISTS', message, { kind: 'usage' })
  }
}
