// Keeps the latest messages for peers that have missed them, for a number of heartbeats. The newer
// ones are offered to other peers.

import type { AgentId } from '@myelin/identity'
import { historyBytesMax, historyMessagesMax, repeatsMax } from './limits.ts'
import type { MessageId } from './message.ts'
import type { Content } from './ports.ts'
import type { TopicTag } from './topic.ts'

export interface Kept extends Content {
  readonly id: MessageId
  readonly message: Uint8Array
  /** How often each peer has requested it. */
  readonly asked: Map<AgentId, number>
}

export class History {
  readonly #length: number
  readonly #kept = new Map<MessageId, Kept>()
  /** The newest comes first. */
  readonly #windows: Kept[][] = [[]]
  #bytes = 0

  constructor(length: number) {
    this.#length = length
  }

  get isEmpty(): boolean {
    return this.#kept.size === 0
  }

  /** Returns false if there is no room. The message is then not offered to others. */
  add(id: MessageId, { tag, type }: Content, message: Uint8Array): boolean {
    const isFull = this.#kept.size >= historyMessagesMax
    if (isFull || this.#bytes + message.length > historyBytesMax) return false
    const kept = { id, tag, type, message, asked: new Map<AgentId, number>() }
    this.#kept.set(id, kept)
    this.#windows[0]?.push(kept)
    this.#bytes += message.length
    return true
  }

  /**
   * Returns a requested message. Undefined if it is too old, or was requested too often by this
   * peer.
   */
  give(id: MessageId, peer: AgentId): Kept | undefined {
    const kept = this.#kept.get(id)
    const times = (kept?.asked.get(peer) ?? 0) + 1
    if (kept === undefined || times > repeatsMax) return undefined
    kept.asked.set(peer, times)
    return kept
  }

  /** Returns the messages from the latest heartbeats, by topic. */
  latest(heartbeats: number): Map<TopicTag, Kept[]> {
    return Map.groupBy(this.#windows.slice(0, heartbeats).flat(), ({ tag }) => tag)
  }

  /** Call this after each heartbeat. */
  shift(): void {
    this.#windows.unshift([])
    for (const { id, message } of this.#windows.splice(this.#length).flat()) {
      this.#kept.delete(id)
      this.#bytes -= message.length
    }
  }
}
