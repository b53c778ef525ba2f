// Lets delayed jobs wait for their turn, and deletes expired ones. The agent that has set a time keeps it.
// The others follow a little later, in case that it has gone. Two that do the same do no harm.

import type { Timer } from '@myelin/base'
import type { JobState } from '../backend.ts'
import { hasCode } from '../errors.ts'
import type { Stored } from './broker.ts'
import { isPending } from './job-record.ts'
import { damagedMs, pollMs, probeMs } from './limits.ts'
import type { RecordStore } from './record-store.ts'

/** A poll finds later times soon enough. */
const horizonMs = 2 * pollMs
const pauseMs = 5

export class DueJobSweeper {
  readonly #records: RecordStore
  readonly #staggerMs: () => number
  #next: { readonly dueMs: number; readonly timer: Timer } | undefined
  /** The latest time that this agent has set, and the last one that it has announced. */
  #ownMs = 0
  #announcedMs = 0
  #isSweeping = false

  constructor(records: RecordStore, staggerMs: () => number) {
    this.#records = records
    this.#staggerMs = staggerMs
  }

  /** Call it when this agent has given a job a time. */
  scheduled(dueMs: number, state: JobState): void {
    const { clock, broker } = this.#records.link
    const nowMs = clock.wallMs()
    if (dueMs - nowMs > horizonMs) return
    this.#ownMs = Math.max(this.#ownMs, dueMs)
    this.sweepAt(dueMs)
    if (state !== 'delayed' || (nowMs < this.#announcedMs && this.#announcedMs <= dueMs)) return
    this.#announcedMs = dueMs
    broker.announce(`due ${dueMs}`)
  }

  heard(announcement: string): void {
    const [, dueMs] = /^due (\d+)$/.exec(announcement) ?? []
    if (dueMs !== undefined) this.sweepAt(Number(dueMs) + this.#staggerMs())
  }

  sweepAt(dueMs: number): void {
    const { clock, isClosed } = this.#records.link
    const delayMs = Math.max(this.#isSweeping ? pauseMs : 0, dueMs - clock.wallMs())
    if (isClosed || delayMs > horizonMs || (this.#next?.dueMs ?? Infinity) <= dueMs) return
    this.#next?.timer.cancel()
    this.#next = { dueMs, timer: clock.setTimer(delayMs, () => void this.#sweep()) }
  }

  stop(): void {
    this.#next?.timer.cancel()
  }

  async #sweep(): Promise<void> {
    const { link } = this.#records
    this.#next = undefined
    if (this.#isSweeping) return this.sweepAt(link.clock.wallMs() + 4 * pauseMs)
    this.#isSweeping = true
    try {
      const { jobs, nextMs = Infinity } = await link.use((broker) =>
        broker.due(link.clock.wallMs()),
      )
      await Promise.all(jobs.map((stored) => this.#advance(stored)))
      const isFirst = jobs.length > 0 || nextMs <= this.#ownMs
      this.sweepAt(isFirst ? nextMs : nextMs + this.#staggerMs())
    } catch {
      this.sweepAt(link.clock.wallMs() + probeMs)
    } finally {
      this.#isSweeping = false
    }
  }

  async #advance(stored: Stored): Promise<void> {
    const records = this.#records
    const found = await records.openOrDefer(stored)
    if (found === undefined) return
    if (isPending(found.record))
      return void (await records.followUp(found).catch((error: unknown) => {
        if (!hasCode(error, 'JOB_PROTOCOL')) throw error
        return records.link.use((broker) => broker.putBack(found.name, damagedMs))
      }))
    if (records.isExpired(found)) return void (await records.remove(found))
    const { state, dueMs = 0 } = found.record.entry
    const leftMs = Math.max(0, dueMs - records.link.clock.wallMs())
    if (state !== 'delayed' || leftMs > 0) {
      await records.link.use((broker) => broker.putBack(found.name, leftMs))
      return leftMs > 0 ? this.sweepAt(dueMs) : undefined
    }
    await records.change(found, ({ states, entry }) => {
      if (entry.state === 'delayed' && entry.dueMs === dueMs) states.release(entry)
    })
  }
}
