// Jobs whose handlers have gone on by themselves during a sleep, because they had awaited something that the
// journal does not have. A worker wakes such a job, and from then on stays awake for that long before it sleeps.

import { type Clock, describeError, type Logger } from '@myelin/base'
import { isPassing } from './holds.ts'
import { sleepDelaysMax, sleepSlackMs, wakeTriesMax } from './limits.ts'
import { pause } from './retrier.ts'

export interface EarlySleep {
  readonly id: string
  /** Ends the sleep once it is stored. False if the job does not sleep. */
  wake(): Promise<boolean>
  /** How long after its beginning the handler has gone on. */
  readonly sleptMs: number
  /** Such a job tries again by itself, so it may have had other runs since. */
  readonly isMisfit: boolean
  readonly logger: Logger
}

export class SleepDelays {
  readonly #clock: Clock
  /** By the ids of the jobs. The oldest comes first. */
  readonly #delaysMs = new Map<string, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  of(id: string): number {
    return this.#delaysMs.get(id) ?? 0
  }

  /** Never rejects. */
  async wake({ id, wake, sleptMs, isMisfit, logger }: EarlySleep): Promise<void> {
    const beforeMs = this.of(id)
    const tookMs = beforeMs + sleptMs
    this.#set(id, tookMs + Math.min(Math.max(tookMs, sleepSlackMs.min), sleepSlackMs.max))
    try {
      const isWoken = await this.#insist(wake)
      if (!isWoken && !isMisfit) this.#set(id, beforeMs)
    } catch (error) {
      logger.log('warn', 'job-not-woken', { job: id, reason: describeError(error) })
    }
  }

  async #insist(wake: EarlySleep['wake']): Promise<boolean> {
    for (let round = 1; ; round += 1)
      try {
        return await wake()
      } catch (error) {
        if (!isPassing(error) || round === wakeTriesMax) throw error
        await pause(this.#clock, round)
      }
  }

  #set(id: string, delayMs: number): void {
    this.#delaysMs.delete(id)
    if (delayMs > 0) this.#delaysMs.set(id, Math.ceil(delayMs))
    const [oldest = ''] = this.#delaysMs.keys()
    if (this.#delaysMs.size > sleepDelaysMax) this.#delaysMs.delete(oldest)
  }
}
