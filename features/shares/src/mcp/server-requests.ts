// The requests of servers that a client has not answered yet. A new server counts from the start again,
// so a late "yes" to the question of a dead one must not pass for the answer to another. Pure.

import { openRequestsMax } from '../limits.ts'
import { cancelled, type IdKey, keyOf, type Message, notification } from './messages.ts'

export class ServerRequests {
  /** By the key of the id that the client knows. */
  readonly #open = new Map<IdKey, { readonly id: unknown; readonly shown: unknown }>()
  readonly #stale = new Set<IdKey>()
  readonly #prefix: string
  #renamed = 0

  /** Both sides of a share can rename a request, so each has its own prefix for the new ids. */
  constructor(prefix: string) {
    this.#prefix = prefix
  }

  /** Returns the request for the client, with another id only if the client may still answer its own. */
  ask(request: Message): Message | undefined {
    if (this.#open.size >= openRequestsMax) return undefined
    const { id } = request
    const isTaken = this.#stale.has(keyOf(id)) || this.#stale.size >= openRequestsMax
    const shown = isTaken ? `${this.#prefix}-${++this.#renamed}` : id
    this.#open.set(keyOf(shown), { id, shown })
    return isTaken ? { ...request, id: shown } : request
  }

  /** Returns the answer for the server, unless it comes too late. */
  answer(answer: Message): Message | undefined {
    const asked = this.#open.get(keyOf(answer.id))
    this.#open.delete(keyOf(answer.id))
    return asked && { ...answer, id: asked.id }
  }

  /** Returns the server's cancellation for the client, if it is about one of these requests. */
  cancel(message: Message): Message | undefined {
    const wanted = keyOf(message.params?.requestId)
    const asked = this.#open.values().find(({ id }) => keyOf(id) === wanted)
    if (asked === undefined) return undefined
    this.#drop(asked.shown)
    return { ...message, params: { ...message.params, requestId: asked.shown } }
  }

  /** Returns a cancellation for each request. */
  cancelAll(reason: string): Message[] {
    return [...this.#open.values()].map(({ shown }) => {
      this.#drop(shown)
      return notification(cancelled, { requestId: shown, reason })
    })
  }

  #drop(shown: unknown): void {
    this.#open.delete(keyOf(shown))
    if (this.#stale.size < openRequestsMax) this.#stale.add(keyOf(shown))
  }
}
