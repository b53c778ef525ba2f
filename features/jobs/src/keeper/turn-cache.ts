// The first waiting jobs of the lanes with affinity keys. Each deal looks at all these lanes and takes
// from a few, so without this it would make hundreds of queries.

import { cachedTurnsMax, lanesCount } from '../limits.ts'
import type { JobEntry } from './job-entry.ts'

export interface Turn {
  readonly seq: number
  readonly priority: number
}

interface Head {
  turns: readonly Turn[]
  /** Whether the lane has no other jobs. */
  readonly isComplete: boolean
}

type Read = (queue: string, lane: number, limit: number) => readonly Turn[]

export class TurnCache {
  readonly #read: Read
  readonly #queues = new Map<string, Map<number, Head>>()

  constructor(read: Read) {
    this.#read = read
  }

  turns(queue: string, lane: number, limit: number): readonly Turn[] {
    if (lane === 0 || lane > lanesCount) return this.#read(queue, lane, limit)
    const heads = this.#queues.get(queue) ?? new Map<number, Head>()
    const head = heads.get(lane)
    if (head !== undefined && (head.isComplete || head.turns.length >= limit))
      return head.turns.slice(0, limit)
    const turns = this.#read(queue, lane, Math.max(limit, cachedTurnsMax))
    const isComplete = turns.length < cachedTurnsMax
    if (turns.length > 0)
      this.#queues.set(
        queue,
        heads.set(lane, { turns: turns.slice(0, cachedTurnsMax), isComplete }),
      )
    return turns.slice(0, limit)
  }

  /** Call it when a job has begun or ceased to wait. */
  changed({ queue, lane, seq, state }: JobEntry): void {
    const heads = this.#queues.get(queue)
    const head = heads?.get(lane)
    if (heads === undefined || head === undefined) return
    head.turns = state === 'waiting' ? [] : head.turns.filter((turn) => turn.seq !== seq)
    if (head.turns.length === 0) heads.delete(lane)
    if (heads.size === 0) this.#queues.delete(queue)
  }
}
