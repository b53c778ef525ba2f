// When a worker picks jobs. A new job wakes one worker: an idle one, or the owner of its lane. The others
// look after a random delay, in case that one hangs.

import type { Timer } from '@myelin/base'
import type { Feed, FeedOwner, Stored, Wake } from './broker.ts'
import type { BrokerLink } from './broker-link.ts'
import type { JobPicker } from './job-picker.ts'
import { pickedMax, pollMs, settleMs } from './limits.ts'
import type { RegistryView } from './worker-registry.ts'

export interface PickLoopParts extends Omit<FeedOwner, 'woken' | 'offered'> {
  readonly link: BrokerLink
  readonly picker: JobPicker
  /** How many jobs the worker can begin now. */
  room(): number
  staggerMs(): number
}

export class PickLoop {
  readonly feed: Feed
  /** When it has last heard of a job, by the monotonic clock. */
  activeMs: number = Number.NEGATIVE_INFINITY
  isPicking = false
  readonly #parts: PickLoopParts
  #mayHave = true
  #isThorough = true
  /** Whether the broker may choose this worker for a job, or has done so. */
  #isOffered = false
  /** A job that may begin without a pick. */
  #offer: Stored | undefined
  #hasDeferred = false
  #limitTimer: Timer | undefined
  #lookMs: number | undefined
  #failedMs = Number.NEGATIVE_INFINITY

  constructor(parts: PickLoopParts) {
    this.#parts = parts
    this.feed = parts.link.broker.feed({
      ...parts,
      woken: (wake) => this.#woken(wake),
      offered: (job) => this.#offered(job),
    })
  }

  tick(view: RegistryView, isPoll: boolean): void {
    const { link, picker } = this.#parts
    const nowMs = link.clock.monotonicMs()
    // What a failed pick has taken stays hidden for a while.
    const isDue = (this.#lookMs ?? Infinity) <= nowMs || nowMs - this.#failedMs < settleMs
    this.#mayHave ||= this.#hasDeferred
    if (!(picker.readmit() || isPoll || isDue)) return void this.run()
    this.#lookMs = undefined
    picker.learn(view).then(
      () => this.look({ isThorough: true }),
      () => this.#failed(),
    )
  }

  /** Picks while there is room, and jobs may wait. */
  async run(): Promise<void> {
    if (this.isPicking) return
    const { link, picker } = this.#parts
    const room = () => (picker.isStopped ? 0 : Math.min(this.#parts.room(), pickedMax))
    this.isPicking = true
    try {
      while ((this.#mayHave || this.#offer !== undefined) && room() > 0) {
        const offer = this.#offer
        this.#offer = undefined
        if (offer !== undefined && !this.#mayHave) {
          const hasRoom = room() > 1
          this.#isOffered = hasRoom
          if (!(await picker.takeOffer(offer, { hasRoom })) || !hasRoom) this.#mayHave = true
          continue
        }
        const isThorough = this.#isThorough
        this.#mayHave = this.#isThorough = this.#isOffered = false
        const { hasMore, hasDeferred, againMs } = await picker.pick(this.feed, room(), isThorough)
        if (hasMore) this.#mayHave = true
        else this.#isOffered = true
        this.#hasDeferred = hasDeferred === true
        this.#limitTimer?.cancel()
        if (againMs !== undefined && againMs <= pollMs)
          this.#limitTimer = link.clock.setTimer(againMs, () => this.look({ isThorough: true }))
      }
    } catch {
      this.#failed()
    }
    this.isPicking = false
    this.#offer = undefined
    if (!this.#isOffered || room() > 0) return
    this.#isOffered = false
    this.#mayHave = true
    await link.use(() => this.feed.passOn()).catch(() => {})
  }

  #woken(wake: Wake): void {
    const { link, picker, staggerMs } = this.#parts
    this.activeMs = link.clock.monotonicMs()
    if (typeof wake === 'number' && !picker.mayOwn(wake)) return
    this.#lookMs ??= this.activeMs + staggerMs()
    if (wake === 'chosen') this.#isOffered = true
    if (wake !== 'other') this.look({ isThorough: false })
  }

  #offered(job: Stored): void {
    // Only a pick can put two jobs in order.
    this.#mayHave ||= this.#offer !== undefined
    this.#offer = job
    this.#isOffered = true
    // If the job is the first of a burst, news of the second has come with it.
    this.#parts.link.clock.defer(() => void this.run())
  }

  look({ isThorough }: { readonly isThorough: boolean }): void {
    this.#mayHave = true
    this.#isThorough ||= isThorough
    void this.run()
  }

  #failed(): void {
    this.#failedMs = this.#parts.link.clock.monotonicMs()
  }
}
