// Unread mail that delivery has gone past: mail that came back, and mail that a reader was not
// allowed to take. It is kept by sender, so a reader finds its own without looking at the rest. Pure.

import type { AgentId } from '@myelin/identity'

/** Whether mail of a sender is wanted. */
export type SenderFilter = (from: AgentId) => boolean

export interface BacklogEntry {
  readonly from: AgentId
  readonly cursor: number
}

export class Backlog {
  /** The cursors of each sender, rising. No list is empty. */
  readonly #cursors = new Map<AgentId, number[]>()

  add({ from, cursor }: BacklogEntry): void {
    const cursors = this.#cursors.get(from)
    if (cursors === undefined) this.#cursors.set(from, [cursor])
    else cursors.splice(cursors.findLastIndex((one) => one < cursor) + 1, 0, cursor)
  }

  /** The oldest mail of the wanted senders. */
  first(wants: SenderFilter | undefined): BacklogEntry | undefined {
    let first: BacklogEntry | undefined
    if (this.#cursors.size === 0) return first
    for (const [from, cursors] of this.#cursors) {
      const cursor = cursors[0] as number
      const isOlder = first === undefined || cursor < first.cursor
      if (isOlder && wants?.(from) !== false) first = { from, cursor }
    }
    return first
  }

  /** Removes a mail if it is the oldest of its sender. Returns false otherwise. */
  shift({ from, cursor }: BacklogEntry): boolean {
    const cursors = this.#cursors.get(from)
    if (cursors?.[0] !== cursor) return false
    cursors.shift()
    if (cursors.length === 0) this.#cursors.delete(from)
    return true
  }
}
