// Notices that a group may have split. If two admins remove each other at the same time, each member
// keeps the removal that it saw first. A removal takes two commits, so every member then gets a
// commit of the removed admin in an epoch that it never enters.
//
// That admin could also have made it later, on an old state. So this only warns, and changes nothing.

import type { AgentId } from '@myelin/identity'
import type { History } from '../branches/history.ts'
import type { MemberWork } from '../delivery/member-work.ts'
import { rivalShownMs } from '../limits.ts'
import { type Changes, documentOf } from '../storage/group-records.ts'
import type { Epochs } from './epochs.ts'
import type { WaitingFrame } from './waiting-frames.ts'

export interface RivalsParts {
  readonly epochs: Epochs
  readonly history: History
  found(rival: AgentId): void
}

export class Rivals {
  readonly #work: MemberWork
  readonly #parts: RivalsParts
  /** When each was noticed, in Unix ms. */
  readonly #noticedMs: Map<AgentId, number>

  constructor(work: MemberWork, loaded: ReadonlyMap<string, Uint8Array>, parts: RivalsParts) {
    this.#work = work
    this.#parts = parts
    const read = () => new Map(documentOf<[AgentId, number][]>(loaded, 'rivals'))
    this.#noticedMs = work.records.decoded(loaded, 'rivals', read) ?? new Map()
  }

  get all(): AgentId[] {
    const sinceMs = this.#work.clock.wallMs() - rivalShownMs
    for (const [agent, atMs] of this.#noticedMs)
      if (atMs < sinceMs || this.#parts.epochs.agents.has(agent)) this.#noticedMs.delete(agent)
    return [...this.#noticedMs.keys()]
  }

  /** Call this with the frames that have waited for a while. */
  check(waiting: readonly WaitingFrame[], changes: Changes): void {
    const { epochs, history, found } = this.#parts
    const foreign = waiting.filter(
      ({ frame }) => frame.kind === 'commit' && !history.has(frame.epoch),
    )
    for (const agent of new Set(foreign.map(({ from }) => from))) {
      const isRemoved = !epochs.agents.has(agent) && epochs.charter.removed.includes(agent)
      if (!isRemoved || this.all.includes(agent) || !history.hadAdmin(agent)) continue
      this.#noticedMs.set(agent, this.#work.clock.wallMs())
      this.#work.records.document('rivals', [...this.#noticedMs], changes)
      found(agent)
    }
  }
}
