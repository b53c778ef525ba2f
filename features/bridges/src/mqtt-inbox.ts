// What an MQTT broker has sent and the bridge has not acknowledged. The broker sends at most `receiveMax`
// such messages and keeps the rest (MQTT 5.0 §4.9). Acknowledgements leave in the order of arrival (§4.6).

import type { IPublishPacket } from 'mqtt'
import { heldBytesMax, heldMax, receiveMax } from './limits.ts'

interface Received {
  readonly packet: IPublishPacket
  isSafe: boolean
}

export class MqttInbox {
  readonly #take: (packet: IPublishPacket) => Promise<unknown>
  readonly #unacknowledged = new Set<Received>()
  /** Those of earlier connections, by their numbers. The broker sends them again (§4.4). */
  readonly #earlier = new Map<number | undefined, Received>()
  #acknowledge: (number: number) => void = () => {}
  #readOn: (() => void) | undefined
  readonly #onFull: () => void
  #isFull = false
  #held = 0
  #heldBytes = 0

  /**
   * `take` resolves when a message is safe. If it rejects, the broker keeps the message. `onFull` is
   * called once for each time in which the broker has to hold messages back.
   */
  constructor(take: (packet: IPublishPacket) => Promise<unknown>, onFull = () => {}) {
    this.#onFull = onFull
    this.#take = take
  }

  get size(): number {
    return this.#unacknowledged.size
  }

  /** A connection begins. */
  begin(isResumed: boolean, acknowledge: (number: number) => void): void {
    for (const one of this.#unacknowledged) this.#earlier.set(one.packet.messageId, one)
    this.#unacknowledged.clear()
    if (!isResumed) this.#earlier.clear()
    this.#acknowledge = acknowledge
    this.#readOn = undefined
  }

  /** Takes a message with QoS 1. Calls `readOn` when there is room for another. */
  receive(packet: IPublishPacket, readOn: () => void): void {
    const known = this.#earlier.get(packet.messageId)
    // New messages come after all that are sent again. A restarted broker may not mark those.
    if (known === undefined && !packet.dup) this.#earlier.clear()
    this.#earlier.delete(packet.messageId)
    this.#unacknowledged.add(known && isSame(known.packet, packet) ? known : this.#hold(packet))
    this.#readOn = readOn
    this.#advance()
  }

  #hold(packet: IPublishPacket): Received {
    const received = { packet, isSafe: false }
    this.#held += 1
    this.#heldBytes += packet.payload.length
    const release = () => {
      received.isSafe = true
      this.#held -= 1
      this.#heldBytes -= packet.payload.length
      this.#advance()
    }
    this.#take(packet).then(release, () => {})
    return received
  }

  #advance(): void {
    for (const received of this.#unacknowledged) {
      if (!received.isSafe) break
      this.#unacknowledged.delete(received)
      this.#acknowledge(received.packet.messageId ?? 0)
    }
    const hasNoRoom = Math.max(this.#held, this.size) >= heldMax || this.#heldBytes >= heldBytesMax
    const isFull = hasNoRoom || this.size >= (this.#isFull ? receiveMax / 2 : receiveMax)
    if (isFull && !this.#isFull) this.#onFull()
    this.#isFull = isFull
    if (hasNoRoom) return
    const readOn = this.#readOn
    this.#readOn = undefined
    readOn?.()
  }
}

function isSame(one: IPublishPacket, other: IPublishPacket): boolean {
  return one.topic === other.topic && Buffer.from(one.payload).equals(Buffer.from(other.payload))
}
