// The messages of one feature. They wait while it opens, keep their order, and are finished before it closes.

import type { Handler, HandlerInput } from '@myelin/fabric'
import { featureFault } from './declaration-check.ts'

export interface MessageReceiver {
  readonly name: string
  isOpen(): boolean
  open(): Promise<unknown>
}

export class FeatureMessages {
  readonly #receiver: MessageReceiver
  /** Each declared type is in it. Its handler is there while the feature is open. */
  readonly #handlers = new Map<string, Handler<unknown> | undefined>()
  readonly #running = new Set<Promise<unknown>>()
  /** The messages that wait for the feature to open. */
  #waiting: { readonly opening: Promise<unknown>; messages: number } | undefined

  constructor(receiver: MessageReceiver) {
    this.#receiver = receiver
  }

  get types(): Iterable<string> {
    return this.#handlers.keys()
  }

  declare(type: string): void {
    this.#handlers.set(type, undefined)
  }

  handle(type: string, handler: Handler<unknown>): void {
    if (!this.#handlers.has(type))
      throw featureFault(
        `the feature "${this.#receiver.name}" handles "${type}"; list it in "messageTypes"`,
      )
    this.#handlers.set(type, handler)
  }

  forgetHandlers(): void {
    for (const type of this.types) this.declare(type)
  }

  /** Resolves when the handlers that are running now have ended. Undefined if there is none. */
  handled(): Promise<unknown> | undefined {
    return this.#running.size === 0 ? undefined : Promise.allSettled(this.#running)
  }

  /** Messages that wait for the feature keep their order, because all of them wait for one promise. */
  receive(message: HandlerInput): unknown {
    if (this.#receiver.isOpen() && this.#waiting === undefined) return this.#give(message)
    // The memory of a payload belongs to the session.
    const { payload } = message
    if (payload instanceof Uint8Array) Object.assign(message, { payload: payload.slice() })
    this.#waiting ??= { opening: this.#receiver.open(), messages: 0 }
    const waiting = this.#waiting
    waiting.messages += 1
    const leave = () => {
      waiting.messages -= 1
      if (waiting.messages === 0) this.#waiting = undefined
    }
    const given = waiting.opening.then(() => {
      if (message.kind === 'request') message.signal.throwIfAborted()
      return this.#give(message)
    })
    waiting.opening.then(leave, leave)
    return given
  }

  #give(message: HandlerInput): unknown {
    const handler = this.#handlers.get(message.type)
    if (handler === undefined)
      throw featureFault(
        `the feature "${this.#receiver.name}" is closed, or has no handler for "${message.type}"`,
      )
    const answer = handler(message)
    if (!(answer instanceof Promise)) return answer
    const ended = () => this.#running.delete(answer)
    this.#running.add(answer)
    answer.then(ended, ended)
    return answer
  }
}
