// The write-ahead log of a database, which SQLite writes and this file syncs.

import {
  closeSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  openSync,
  readSync,
  writeSync,
} from 'node:fs'
import { performance } from 'node:perf_hooks'
import { LogPlace } from './database-place.ts'
import * as limits from './limits.ts'

export class LogFile {
  readonly #place: LogPlace
  /** SQLite holds no locks on its log, so a file descriptor of our own does no harm. */
  readonly #descriptor: number
  readonly #choice = new SyncChoice()
  readonly #checkpoint: (() => boolean) | undefined
  readonly #probe = new Uint8Array(2)
  #isReusable = true
  #bytes: number
  /** The count of I/O events at the end of the last sync. */
  #events = 0

  /** `checkpoint` returns whether the next transaction will be written to the start of the log. */
  constructor(databasePath: string, checkpoint?: () => boolean) {
    this.#checkpoint = checkpoint
    this.#descriptor = openSync(`${databasePath}-wal`, 'r+')
    this.#place = new LogPlace(databasePath, this.#descriptor)
    this.#bytes = fstatSync(this.#descriptor).size
  }

  /**
   * Resolves when everything that was committed is durable. `changes` counts those since the last
   * sync. If no caller waits for them, there is no reason to hold up the event loop.
   * `blocking` is called before a sync in the event loop, which waits for a promise that it returns.
   */
  async sync(
    changes: number,
    isAwaited: boolean,
    blocking?: () => Promise<void> | undefined,
  ): Promise<void> {
    const events = eventCount() - this.#events
    const isInLine = isAwaited && this.#choice.isInLine({ changes, events })
    const isAtEnd = this.#hasGrownALittle()
    const isReused = isAtEnd && isInLine && this.#mayReuse()
    const isExtended = isAtEnd && !isReused && this.#extend()
    const before = isInLine && !isExtended ? blocking?.() : undefined
    if (before !== undefined) await before
    const startMs = performance.now()
    if (isInLine && !isExtended) fdatasyncSync(this.#descriptor)
    else await syncInThread(this.#descriptor)
    if (!isExtended) this.#choice.took(performance.now() - startMs, isInLine)
    if (isReused && this.#choice.isInLine({ changes, events })) this.#reuse()
    this.#events = eventCount()
    this.#place.require()
  }

  close(): void {
    closeSync(this.#descriptor)
  }

  #hasGrownALittle(): boolean {
    // `fstat` would make the next sync slower (see `LogPlace`), so a read shows where the file ends.
    const last = this.#bytes - 1
    if (last >= 0 && readSync(this.#descriptor, this.#probe, 0, 2, last) === 1) return false
    const { size } = fstatSync(this.#descriptor)
    const grownBytes = size - this.#bytes
    this.#bytes = size
    return grownBytes > 0 && grownBytes <= limits.logSmallBytesMax
  }

  #mayReuse(): boolean {
    return (
      this.#checkpoint !== undefined && this.#isReusable && this.#bytes >= limits.logReusedBytesMin
    )
  }

  /**
   * Small transactions write the same few pages again and again, so a checkpoint costs less than
   * more zeros. It syncs in the event loop, and its time counts like that of any such sync. If a
   * reader prevents it, the log is extended before the next attempt.
   */
  #reuse(): void {
    const startMs = performance.now()
    this.#isReusable = this.#checkpoint?.() === true
    this.#choice.took(performance.now() - startMs, true)
  }

  /**
   * The sync of a file that has grown also writes its size and its new blocks, and takes about twice
   * as long. So when a small transaction has reached the end of the log, zeros are added for the
   * next ones. SQLite reads a log up to the first frame that is not valid, and zeros are not
   * (https://www.sqlite.org/fileformat2.html §4.1). Only this thread writes the log.
   */
  #extend(): boolean {
    const size = this.#bytes
    this.#isReusable = true
    try {
      const zeros = new Uint8Array(Math.min(size, limits.logAheadBytesMax))
      this.#bytes += writeSync(this.#descriptor, zeros, 0, zeros.length, size)
      return true
    } catch {
      // A disk without room for the zeros may still have room for a change.
      return false
    }
  }
}

function eventCount(): number {
  return performance.nodeTiming.uvMetricsInfo.events
}

/** Syncs a file outside of the event loop. */
export function syncInThread(descriptor: number): Promise<void> {
  return new Promise((resolve, reject) => {
    fdatasync(descriptor, (error) => (error === null ? resolve() : reject(error)))
  })
}

/** What has happened since the last sync. */
interface Activity {
  /** Changes to the database. */
  readonly changes: number
  /** Events of all sockets and threads of the process. */
  readonly events: number
}

/**
 * Decides whether a sync runs in the event loop or in another thread. Waking a thread and being
 * woken by it takes as long as a fast disk needs for the sync. So the event loop waits for the disk
 * itself, but only if the disk has proved fast and the agent has nothing else to do.
 */
export class SyncChoice {
  #points = 0

  isInLine({ changes, events }: Activity): boolean {
    const isLone = changes <= limits.loneChangesMax && events <= limits.loneEventsMax
    return isLone && this.#points >= limits.syncPointsMin
  }

  /** The time of a sync in a thread includes the wait for the event loop, so a busy one earns nothing. */
  took(durationMs: number, wasInLine: boolean): void {
    const points = this.#points
    if (durationMs < limits.syncFastMs) this.#points = Math.min(points + 1, limits.syncPointsMax)
    else if (durationMs > limits.syncStallMs)
      this.#points = Math.min(points, wasInLine ? limits.syncPointsStalled : 0)
    else if (points > 0) this.#points = Math.max(0, points - limits.syncPointsSlow)
  }
}
