// Sends messages that may be lost. What a member does not accept in time is dropped, because newer
// messages will follow. The first message to a member without a session opens one.

import type { Fabric, Subject } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Priority } from '@myelin/session'

export interface LossySenderOptions {
  readonly type: string
  readonly priority: Priority
  /** Limits for messages to one member, and for the bytes to all, that wait for a session or for room in it. */
  readonly messagesMax: number
  readonly bytesMax: number
  /** Called when a message could not be sent. */
  failed?(to: AgentId, error: unknown): void
}

export class LossySender {
  dropped = 0
  readonly #agent: Pick<Fabric, 'tell'>
  readonly #options: LossySenderOptions
  readonly #waiting = new Map<AgentId, number>()
  #bytes = 0

  constructor(agent: Pick<Fabric, 'tell'>, options: LossySenderOptions) {
    this.#agent = agent
    this.#options = options
  }

  /** The peer gets it only if it may be told this type, and what the message `carries`. */
  send(to: AgentId, message: Uint8Array, carries?: Subject): void {
    const { type, priority, messagesMax, bytesMax } = this.#options
    const before = this.#waiting.get(to) ?? 0
    if (before >= messagesMax || this.#bytes + message.length > bytesMax) {
      this.dropped += 1
      return
    }
    this.#waiting.set(to, before + 1)
    this.#bytes += message.length
    const done = () => {
      this.#bytes -= message.length
      const left = (this.#waiting.get(to) ?? 1) - 1
      if (left > 0) this.#waiting.set(to, left)
      else this.#waiting.delete(to)
    }
    this.#agent.tell(to, type, message, { priority, carries }).then(done, (error) => {
      done()
      this.#options.failed?.(to, error)
    })
  }
}
