// A run of a handler in the agent that holds its lease. It has the run's one `Replay`, whether the
// handler is in this process or stands for a program at the door.

import { equalBytes } from '@myelin/base'
import type { Lease } from './backend.ts'
import type { RunningJob } from './handler.ts'
import {
  type HandlerHost,
  HandlerRun,
  type HandlerTerms,
  type JobFacts,
  type RunEnd,
} from './handler-run.ts'
import { Replay, type Verdict } from './steps/replay.ts'
import type { RunHost, RunTerms } from './steps/run-journal.ts'

/** What a handler needs whose program runs the steps itself. */
export interface Door {
  /** Whether earlier runs have stored something in the journal. */
  readonly isReplay: boolean
  replay(): Replay
  /** Ends the run with a sleep that is over at once. Unlike a handover, that uses up nothing. */
  giveBack(remark: string): void
  /** Set before the handler throws: the calls whose failures have led to that. */
  failedCalls?: readonly string[] | undefined
  /** Called when the job goes to sleep. The promise says whether the backend has stored that. */
  onSuspend?: (lease: Lease, isStored: Promise<boolean>) => void
  /** Called when the run then stays in memory, and when it goes on. */
  onSleep?: () => void
  onWake?: () => void
}

export interface LeasedTerms extends RunTerms, Omit<HandlerTerms, 'handler'> {
  /** Only one with `decode` gets the second argument. */
  handler(job: RunningJob, door?: Door): unknown
}

export interface LeaseHost extends RunHost, Pick<HandlerHost, 'sleepDelayMs' | 'ended'> {}

export class LeasedRun implements HandlerHost {
  readonly handler: HandlerRun
  readonly #terms: LeasedTerms
  readonly #door: Door | undefined
  #host: LeaseHost
  #replay: Replay | undefined
  /** While it sleeps in memory: the number of its parts. */
  #keptParts = Infinity

  constructor(terms: LeasedTerms, host: LeaseHost) {
    this.#terms = terms
    this.#host = host
    const replay = (): Replay => {
      this.handler.noteActivity()
      return this.replay()
    }
    const giveBack = (remark: string): void => {
      const sleep = { delayMs: 0, messages: [], children: 0, isRetry: false }
      this.#host.suspend({ sleep, remark, failure: undefined, isResumable: false })
    }
    const isReplay = Boolean(host.lease.journal?.length)
    const door = terms.decode && { isReplay, replay, giveBack }
    this.#door = door
    const handler = (job: RunningJob) => terms.handler(job, door)
    this.handler = new HandlerRun(door ? { ...terms, handler } : terms, this)
  }

  get job(): JobFacts {
    return this.#host.lease
  }

  get trace(): string | undefined {
    return this.#host.trace
  }

  /** Whether its job was cancelled, and only cleans up. */
  get isCancelled(): boolean {
    return this.#replay?.isCancelled === true
  }

  /** About the memory that its journal takes. */
  get bytes(): number {
    return this.#host.lease.input.length + (this.#replay?.bytes ?? 0)
  }

  replay(): Replay {
    this.#replay ??= new Replay(this.#terms, this.#host)
    return this.#replay
  }

  load(): Promise<void> | undefined {
    return this.#host.lease.journal?.length ? this.replay().load() : undefined
  }

  add(part: Uint8Array): Promise<void> | undefined {
    const { reports } = this.#host
    this.#replay?.output.catchUp()
    reports.add(part)
    return reports.isFull ? reports.room() : undefined
  }

  save(checkpoint: Uint8Array): Promise<void> {
    void this.#replay?.storeCaught()
    if (this.handler.isRunning) this.replay().noteCheckpoint()
    return this.#host.reports.save(checkpoint)
  }

  checkEnd(): Promise<void> | undefined {
    return this.#replay?.checkEnd()
  }

  checkRefusal(message: string): Promise<void> | undefined {
    return this.#replay?.checkRefusal(message)
  }

  sleepDelayMs(): number {
    return this.#host.sleepDelayMs()
  }

  aborted(): void {
    this.#replay?.stopWatching()
  }

  ended(end: RunEnd): void {
    this.#replay?.stopWatching()
    this.#host.ended(end)
  }

  /** See `Replay.verdictOn`. */
  verdictOn(thrown: unknown): Verdict | undefined {
    return this.#replay?.verdictOn(this.#door?.failedCalls ?? this.handler.callsBehind(thrown))
  }

  /** Its job goes to sleep. A program at the door sees for itself whether its handler goes on. */
  suspend(isStored: Promise<boolean>, onGoingOn: (() => void) | undefined): void {
    if (this.#door !== undefined) this.#door.onSuspend?.(this.#host.lease, isStored)
    else if (onGoingOn !== undefined) this.handler.whenGoingOn(onGoingOn)
  }

  /** Its job sleeps, and the run may go on. */
  keep(): void {
    this.#keptParts = this.#host.reports.nextIndex
    this.handler.keep()
    this.#door?.onSleep?.()
  }

  /** Reads what the journal has gained. False if the handler has to begin again. It never rejects. */
  async prepare(host: LeaseHost): Promise<boolean> {
    const { lease } = host
    if (lease.checkpoint !== undefined || lease.parts < this.#keptParts) return false
    if (this.handler.isAborted || !equalBytes(lease.input, this.#host.lease.input)) return false
    const isSame = await this.#replay?.resume(host).catch(() => false)
    return isSame === true && !this.handler.isAborted
  }

  /** Call it when `prepare` has resolved with true. */
  resume(host: LeaseHost): void {
    host.reports.continueAt(this.#keptParts)
    this.#host = host
    this.#keptParts = Infinity
    this.handler.resume()
    this.#door?.onWake?.()
  }
}
