// Unread mail that delivery has gone past: mail that came back, and mail that a reader was not
// allowed to take. It is kept by sender, so a reader finds its own without looking at the rest. Pure.

import type { AgentId } from '@myelin/identity'

/** Whether mail of a sender is wanted. `origin` identifies a sending program of this agent. */
export type SenderFilter = (from: AgentId, origin?: object) => boolean

export interface BacklogEntry {
  readonly from: AgentId
  readonly cursor: number
}

interface Sender {
  readonly from: AgentId
  readonly origin: object | undefined
  /** They rise, and there is at least one. */
  readonly cursors: number[]
}

export class Backlog {
  /** Each program of this agent counts as a sender of its own. */
  readonly #senders = new Map<AgentId | object, Sender>()

  add({ from, cursor }: BacklogEntry, origin?: object): void {
    const cursors = this.#senders.get(origin ?? from)?.cursors
    if (cursors === undefined)
      this.#senders.set(origin ?? from, { from, origin, cursors: [cursor] })
    else cursors.splice(cursors.findLastIndex((one) => one < cursor) + 1, 0, cursor)
  }

  /** The oldest mail of the wanted senders. */
  first(wants: SenderFilter | undefined): BacklogEntry | undefined {
    let first: BacklogEntry | undefined
    if (this.#senders.size === 0) return first
    for (const { from, origin, cursors } of this.#senders.values()) {
      const cursor = cursors[0] as number
      const isOlder = first === undefined || cursor < first.cursor
      if (isOlder && wants?.(from, origin) !== false) first = { from, cursor }
    }
    return first
  }

  /** Removes a mail if it is the oldest of its sender. Returns false otherwise. */
  shift({ cursor }: BacklogEntry): boolean {
    for (const [key, { cursors }] of this.#senders) {
      if (cursors[0] !== cursor) continue
      cursors.shift()
      if (cursors.length === 0) this.#senders.delete(key)
      return true
    }
    return false
  }
}
