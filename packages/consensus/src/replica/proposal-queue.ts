// Collects the proposals of one turn, so that they share a message to each member and its answer.

import { proposalGroupBytesMax } from '../limits.ts'
import { entryBytes } from '../raft/log.ts'
import type { EntryContent } from '../raft/messages.ts'

export class ProposalQueue {
  #groups: EntryContent[][] = []
  /** Of the last group. */
  #bytes = 0

  size = 0

  add(content: EntryContent): void {
    this.size += 1
    const bytes = entryBytes({ content })
    const last = this.#groups.at(-1)
    if (last !== undefined && this.#bytes + bytes <= proposalGroupBytesMax) {
      last.push(content)
      this.#bytes += bytes
    } else {
      this.#groups.push([content])
      this.#bytes = bytes
    }
  }

  /** Empties the queue. The proposals keep their order, and a large one is a group by itself. */
  take(): readonly (readonly EntryContent[])[] {
    const groups = this.#groups
    this.#groups = []
    this.size = 0
    return groups
  }
}
