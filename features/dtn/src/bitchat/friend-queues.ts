// The messages that a node keeps for its sleeping friends, in memory. A friend asks for them with a
// poll each time it wakes, and gets each inside a message of the kind `kept`:
//
//   id of the message(u32) ‖ the message, as its sender signed it

import { ByteWriter, type Clock } from '@myelin/base'
import type { Exchange } from './exchange.ts'
import type { RadioAddress } from './frame.ts'
import { friendshipMs, friendsMax, keptMessagesMax, keptMs } from './limits.ts'
import type { Message } from './message.ts'

interface Kept {
  readonly message: Message
  readonly untilMs: number
  /** Whether this node admits the sender. */
  readonly isAdmitted: boolean
}

interface Queue {
  readonly key: Uint8Array
  kept: Kept[]
  untilMs: number
  isEmptying: boolean
}

export class FriendQueues {
  readonly #exchange: Pick<Exchange, 'transfer'>
  readonly #clock: Clock
  readonly #queues = new Map<RadioAddress, Queue>()

  constructor(exchange: Pick<Exchange, 'transfer'>, clock: Clock) {
    this.#exchange = exchange
    this.#clock = clock
  }

  get hasRoom(): boolean {
    return this.#queues.size < friendsMax
  }

  /** How many messages wait for a node; undefined if it is not a friend. */
  lengthOf(address: RadioAddress): number | undefined {
    return this.#queues.get(address)?.kept.length
  }

  /** Begins or continues a friendship, and sends what waits. Returns false if there is no room. */
  poll({ source, key }: Message): boolean {
    const known = this.#queues.get(source)
    if (known === undefined && !this.hasRoom) return false
    const queue = known ?? { key, kept: [], untilMs: 0, isEmptying: false }
    queue.untilMs = this.#clock.monotonicMs() + friendshipMs
    this.#queues.set(source, queue)
    if (!queue.isEmptying) void this.#empty(queue)
    return true
  }

  /** Returns false if there is no room. Strangers cannot take the room of admitted senders. */
  keep(message: Message, isAdmitted: boolean): boolean {
    const kept = this.#queues.get(message.destination)?.kept
    if (kept === undefined) return false
    if (kept.length >= keptMessagesMax) {
      const stranger = isAdmitted ? kept.findIndex((one) => !one.isAdmitted) : -1
      if (stranger === -1) return false
      kept.splice(stranger, 1)
    }
    kept.push({ message, isAdmitted, untilMs: this.#clock.monotonicMs() + keptMs })
    return true
  }

  /** Drops messages and friendships that are too old. */
  sweep(): void {
    const nowMs = this.#clock.monotonicMs()
    for (const [address, queue] of this.#queues) {
      queue.kept = queue.kept.filter(({ untilMs }) => untilMs > nowMs)
      if (queue.untilMs <= nowMs) this.#queues.delete(address)
    }
  }

  async #empty(queue: Queue): Promise<void> {
    queue.isEmptying = true
    for (let next = queue.kept[0]; next !== undefined; next = queue.kept[0]) {
      const { id, bytes } = next.message
      const payload = new ByteWriter().u32(id).put(bytes).finish()
      const sending = this.#exchange.transfer('kept', { key: queue.key, hops: 1 }, payload)
      // Without an answer, the rest waits for the next poll.
      if ((await sending.catch(() => undefined)) === undefined) break
      queue.kept = queue.kept.filter((one) => one !== next)
    }
    queue.isEmptying = false
  }
}
