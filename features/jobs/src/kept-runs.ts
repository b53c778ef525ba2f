// The runs of a worker that stay in memory while their jobs sleep, so that a wake-up need not replay them.

import type { Clock, Timer } from '@myelin/base'
import type { Lease } from './backend.ts'
import type { LeasedRun } from './leased-run.ts'
import { keptBytesMax, keptRunsMax } from './limits.ts'
import { SleepDelays } from './sleep-delays.ts'

interface Kept {
  readonly run: LeasedRun
  readonly bytes: number
  readonly timer: Timer
  /** Resolves with whether the backend has stored the sleep, and all before it. */
  readonly isStored: Promise<boolean>
}

type Named = Pick<Lease, 'id' | 'from'>

export class KeptRuns {
  readonly sleepDelays: SleepDelays
  readonly #clock: Clock
  #keepMs: number
  /** The one that has slept longest comes first. */
  readonly #runs = new Map<string, Kept>()
  #bytes = 0

  constructor(clock: Clock, keepMs: number) {
    this.sleepDelays = new SleepDelays(clock)
    this.#clock = clock
    this.#keepMs = keepMs
  }

  add(lease: Named, run: LeasedRun, isStored: Promise<boolean>): void {
    if (this.#keepMs === 0) return void run.handler.drop()
    const key = keyOf(lease)
    this.#remove(key)?.run.handler.drop()
    const timer = this.#clock.setTimer(this.#keepMs, () => this.#remove(key)?.run.handler.drop())
    this.#runs.set(key, { run, bytes: run.bytes, timer, isStored })
    this.#bytes += run.bytes
    run.keep()
    for (const oldest of this.#runs.keys()) {
      if (this.#runs.size <= keptRunsMax && this.#bytes <= keptBytesMax) break
      this.#remove(oldest)?.run.handler.drop()
    }
  }

  /** The caller resumes the run, or drops it. */
  take(lease: Named): Pick<Kept, 'run' | 'isStored'> | undefined {
    return this.#runs.size === 0 ? undefined : this.#remove(keyOf(lease))
  }

  close(): void {
    this.#keepMs = 0
    for (const key of this.#runs.keys()) this.#remove(key)?.run.handler.drop()
  }

  #remove(key: string): Kept | undefined {
    const kept = this.#runs.get(key)
    this.#runs.delete(key)
    kept?.timer.cancel()
    this.#bytes -= kept?.bytes ?? 0
    return kept
  }
}

function keyOf({ id, from }: Named): string {
  return `${id} ${from}`
}
