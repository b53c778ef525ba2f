// How long a lock is certain to last, as its holder reckons it. The lease is renewed when a third of
// what is left has passed, and is lost as soon as the cluster may have given the lock to another.
//
// The monotonic clock stands still while a machine is suspended, and the wall clock goes on. So the
// time of a lease is monotonic, plus all forward jumps of the wall clock. Such a jump may also be a
// correction of the clock, so a lease that is over only by jumps gets a moment to be confirmed.

import type { Clock, Timer } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { clockJumpMsMin, leaseDoubtMs, leaseLookMs } from '../limits.ts'

/** Resolves with the time of the lock from the call on, in ms, or with 0 if it is lost. Rejects if that is not known. */
export type Renewal = () => Promise<number>

interface Moment {
  readonly monotonicMs: number
  /** With the jumps. */
  readonly elapsedMs: number
}

export class Lease {
  readonly #key: string
  readonly #clock: Clock
  readonly #lost = new AbortController()
  #wallOffsetMs: number
  #jumpedMs = 0
  #end: Moment
  #dueMs = 0
  #pauseMsMin = 0
  #renew: Renewal | undefined
  #renewals = 0
  #doubt: { readonly endMs: number; readonly over: PromiseWithResolvers<void> } | undefined
  #timer: Timer | undefined
  #isReleased = false

  /** Create it before you ask for the lock, because its time may begin at once. */
  constructor(key: string, clock: Clock) {
    this.#key = key
    this.#clock = clock
    this.#wallOffsetMs = clock.wallMs() - clock.monotonicMs()
    this.#end = this.#now()
  }

  /** Aborts when the lock is lost, and not when it is released. */
  get signal(): AbortSignal {
    return this.#lost.signal
  }

  /** Begins with the first answer. `pauseMsMin` is the shortest pause between two renewals. */
  keep(forMs: number, renew: Renewal, pauseMsMin: number): void {
    this.#renew = renew
    this.#pauseMsMin = pauseMsMin
    this.#answered(this.#end, forMs)
  }

  /** It cannot wait for the cluster, so a lease that is in doubt is lost. */
  assertHeld(): void {
    if (this.#now().elapsedMs >= this.#end.elapsedMs) this.lose()
    this.signal.throwIfAborted()
    if (this.#isReleased)
      throw new NodeError('NODE_CLUSTER', `the lock "${this.#key}" was released`, { kind: 'usage' })
  }

  /** How long the lock lasts without a further renewal, in ms. */
  async remainingMs(): Promise<number> {
    this.#look()
    await this.#doubt?.over.promise
    return this.#isOver ? 0 : Math.max(0, Math.floor(this.#end.elapsedMs - this.#now().elapsedMs))
  }

  lose(): void {
    if (this.#isOver) return
    this.#stop()
    this.#lost.abort(
      new NodeError('NODE_CLUSTER', `the lock "${this.#key}" is lost`, { reason: 'lock_lost' }),
    )
  }

  release(): void {
    this.#isReleased = true
    this.#stop()
  }

  get #isOver(): boolean {
    return this.#isReleased || this.signal.aborted
  }

  #now(): Moment {
    const monotonicMs = this.#clock.monotonicMs()
    const offsetMs = this.#clock.wallMs() - monotonicMs
    const jumpMs = offsetMs - this.#wallOffsetMs
    this.#wallOffsetMs = offsetMs
    if (jumpMs > clockJumpMsMin) this.#jumpedMs += jumpMs
    return { monotonicMs, elapsedMs: monotonicMs + this.#jumpedMs }
  }

  #look(): void {
    if (this.#isOver) return
    const now = this.#now()
    const leftMs = this.#end.elapsedMs - now.elapsedMs
    const lastMs = Math.min(this.#end.monotonicMs, this.#doubt?.endMs ?? Number.POSITIVE_INFINITY)
    if (now.monotonicMs >= lastMs) return void this.lose()
    if (leftMs <= 0 && this.#doubt === undefined) {
      this.#doubt = { endMs: now.monotonicMs + leaseDoubtMs, over: Promise.withResolvers() }
      // The answer to an earlier question would come too late.
      this.#ask(now)
    } else if (this.#renewals === 0 && now.elapsedMs >= this.#dueMs) this.#ask(now)
    const waits = [leaseLookMs, lastMs - now.monotonicMs, leftMs, this.#dueMs - now.elapsedMs]
    this.#timer?.cancel()
    this.#timer = this.#clock.setTimer(Math.min(...waits.filter((ms) => ms > 0)), () =>
      this.#look(),
    )
  }

  #ask(asked: Moment): void {
    this.#renewals += 1
    void this.#renew?.()
      .catch(() => undefined)
      .then((forMs) => {
        this.#renewals -= 1
        this.#answered(asked, forMs)
      })
  }

  #answered(asked: Moment, forMs: number | undefined): void {
    if (forMs === 0) return void this.lose()
    if (forMs !== undefined && asked.elapsedMs + forMs > this.#end.elapsedMs)
      this.#end = { monotonicMs: asked.monotonicMs + forMs, elapsedMs: asked.elapsedMs + forMs }
    const { elapsedMs } = this.#now()
    // Little is left if the cluster took long to answer.
    const leftMs = this.#end.elapsedMs - elapsedMs
    if (leftMs > 0) this.#endDoubt()
    this.#dueMs = elapsedMs + Math.max(leftMs / 3, this.#pauseMsMin)
    this.#look()
  }

  #endDoubt(): void {
    this.#doubt?.over.resolve()
    this.#doubt = undefined
  }

  #stop(): void {
    this.#timer?.cancel()
    this.#endDoubt()
  }
}
