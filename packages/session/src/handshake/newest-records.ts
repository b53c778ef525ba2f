// Remembers the sequence number and static key of the newest peer record of each agent. An agent
// that replaces its static key shows a newer record. From then on, an older record with the old key
// opens no session, even if it is valid for weeks. Records with the same key are equally good,
// because an agent may run in several processes, each of which signs one when it starts.

import { equalBytes, RecentMap } from '@myelin/base'
import type { AgentId, PeerRecord } from '@myelin/identity'
import { newestRecordsMax } from '../limits.ts'

/** What is remembered of a peer record. */
export type RecordMark = Pick<PeerRecord, 'agent' | 'sequence' | 'staticKey'>

/** Recognises peer records whose static key was replaced. */
export class NewestRecords {
  readonly #marks: RecentMap<AgentId, RecordMark>

  constructor(capacity = newestRecordsMax) {
    this.#marks = new RecentMap(capacity)
  }

  /**
   * Remembers a genuine record. Call this only for agents that are admitted, because others could
   * push out what is known.
   */
  note({ agent, sequence, staticKey }: RecordMark): void {
    const known = this.#marks.peek(agent)
    const isNewer = known === undefined || sequence > known.sequence
    this.#marks.set(agent, isNewer ? { agent, sequence, staticKey } : known)
  }

  /** Whether the agent has shown a newer record with another static key. */
  isReplaced({ agent, sequence, staticKey }: RecordMark): boolean {
    const known = this.#marks.peek(agent)
    return (
      known !== undefined && sequence < known.sequence && !equalBytes(staticKey, known.staticKey)
    )
  }
}
