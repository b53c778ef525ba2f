// Drives the pure core of Raft, PBFT or the DAG: it gives it ticks, takes what it has made ready,
// and holds back what must wait for the disk. What comes in one turn shares a message and a sync.

import {
  BaseError,
  type Clock,
  describeError,
  type Logger,
  type Timer,
  withDeadline,
} from '@myelin/base'
import { ConsensusError } from '../errors.ts'
import type { NodeId } from '../raft/membership.ts'
import { noQuorum } from './decision.ts'
import type { MemberLinks } from './ports.ts'

export interface DriverParts<Ready> {
  readonly clock: Clock
  readonly logger: Logger
  readonly tickMs: number | undefined
  readonly timeoutMs: number | undefined
  readonly links?: MemberLinks | undefined
  voters(): readonly NodeId[]
  readonly node: { readonly hasReady: boolean; ready(): Ready }
  /** Whether a step that throws stops the replica, whose state is unknown then. */
  readonly stopsOnThrow: boolean
  tick(): void
  /** Gives the core what was proposed since the last turn. */
  propose?(): void
  /** Sends, saves and applies. */
  handle(ready: Ready): void
  /** Fails all that waits. It is called once. */
  stopped(error: ConsensusError): void
}

export interface DecisionOptions {
  readonly timeoutMs?: number | undefined
  readonly signal: AbortSignal | undefined
  /** Says why nothing was decided. */
  readonly message: string | (() => string)
  /** Further time for what has to travel, as long as the cluster seems to work. */
  readonly grace?: { readonly ms: number; holds(): boolean }
}

const tickMsDefault = 100
const timeoutMsDefault = 10_000

export class Driver<Ready> {
  readonly tickMs: number
  readonly timeoutMs: number
  /** Why the replica takes no further part. */
  stopped: ConsensusError | undefined
  /** The voters with which data was in flight at the last tick, and when there last was one. */
  transferring: readonly NodeId[] = []
  transferMs = Number.NEGATIVE_INFINITY
  readonly #parts: DriverParts<Ready>
  /** Saves that the disk has not finished, and the last of them. */
  #saves = 0
  #lastSave: Promise<void> = Promise.resolve()
  #timer: Timer | undefined
  #isPumping = false

  constructor(parts: DriverParts<Ready>) {
    this.#parts = parts
    this.tickMs = parts.tickMs ?? tickMsDefault
    this.timeoutMs = parts.timeoutMs ?? timeoutMsDefault
  }

  get isSaving(): boolean {
    return this.#saves > 0
  }

  start(): void {
    this.#tickLater()
    this.pump()
  }

  /** Handles what the core has made ready, at the end of this turn and until nothing is left. */
  pump(): void {
    if (this.#isPumping) return
    this.#isPumping = true
    this.#parts.clock.defer(() => {
      this.#isPumping = false
      if (this.stopped !== undefined) return
      this.#guard(() => {
        const { node, propose, handle } = this.#parts
        propose?.()
        if (!node.hasReady) return
        handle(node.ready())
        this.pump()
      })
    })
  }

  /** Calls `saved` when this save and all earlier ones are on the disk. */
  afterSave(save: Promise<void> | undefined, saved: () => void): void {
    const count = save === undefined ? 0 : 1
    this.#saves += count
    this.#lastSave = save ?? this.#lastSave
    this.#lastSave.then(
      () => {
        this.#saves -= count
        this.#guard(() => this.confirm(saved))
      },
      (cause) => this.diskFailed(cause),
    )
  }

  /** Lets `saved` tell the core and the other members what is on the disk. */
  confirm(saved: () => void): void {
    if (this.stopped !== undefined) return
    saved()
    this.pump()
  }

  /** Settles as the decision does. Rejects with `CONSENSUS_NO_QUORUM` if there is none in time. */
  async inTime<Value>(
    decision: Promise<Value>,
    { timeoutMs: fixedMs, signal, message, grace }: DecisionOptions,
  ): Promise<Value> {
    const { clock } = this.#parts
    const what = 'the decision of the cluster'
    const periodMs = fixedMs ?? this.timeoutMs
    let [timeoutMs, leftMs, sinceMs] = [periodMs, grace?.ms ?? 0, clock.monotonicMs()]
    for (; ; leftMs -= timeoutMs)
      try {
        return await withDeadline(decision, { clock, timeoutMs, signal, what })
      } catch (cause) {
        if (!(cause instanceof BaseError && cause.code === 'BASE_DEADLINE')) throw cause
        const holds = grace?.holds() === true
        if (holds) sinceMs = Math.max(sinceMs, this.transferMs)
        const waitLeftMs = fixedMs === undefined ? this.waitLeftMs(sinceMs) : 0
        timeoutMs = holds && leftMs >= periodMs ? periodMs : Math.min(periodMs, waitLeftMs)
        if (timeoutMs <= 0) throw noQuorum(typeof message === 'string' ? message : message())
      }
  }

  /**
   * How much longer a decision is awaited whose default limit has passed, in ms from now. An outage
   * of far links is waited out while a majority is connected.
   */
  waitLeftMs(sinceMs: number): number {
    const { clock, links, voters, timeoutMs } = this.#parts
    if (links === undefined || timeoutMs !== undefined) return 0
    const outages = voters().flatMap((voter) => links.outageMs(voter) ?? [])
    if (2 * (outages.length + 1) <= voters().length) return 0
    return sinceMs + this.timeoutMs + Math.max(0, ...outages) - clock.monotonicMs()
  }

  /** Runs a step in a later turn, unless the replica has stopped by then. */
  later(step: () => void, ticks = 0): void {
    this.#parts.clock.setTimer(ticks * this.tickMs, () => this.#guard(() => this.confirm(step)))
  }

  diskFailed(cause: unknown): void {
    this.#fail('the disk has failed', cause)
  }

  close(): void {
    this.#stop(new ConsensusError('CONSENSUS_CLOSED', 'the replica is closed'))
  }

  #tickLater(): void {
    this.#timer = this.#parts.clock.setTimer(this.tickMs, () =>
      this.#guard(() => {
        const { clock, links, voters } = this.#parts
        if (links) this.transferring = voters().filter((voter) => links.isTransferring(voter))
        if (this.transferring.length > 0) this.transferMs = clock.monotonicMs()
        this.#parts.tick()
        this.pump()
        this.#tickLater()
      }),
    )
  }

  /** What throws in a timer or after a save stops this replica, and not its process. */
  #guard(step: () => void): void {
    try {
      step()
    } catch (cause) {
      if (!this.#parts.stopsOnThrow) throw cause
      this.#fail('a step of the protocol has failed', cause)
    }
  }

  #fail(what: string, cause: unknown): void {
    if (this.stopped !== undefined) return
    const reason = describeError(cause)
    this.#parts.logger.log('error', 'replica-stopped', { reason })
    const message = `${what}, so this replica takes no further part (${reason})`
    this.#stop(new ConsensusError('CONSENSUS_CLOSED', message, { cause, kind: 'fatal' }))
  }

  #stop(error: ConsensusError): void {
    if (this.stopped !== undefined) return
    this.stopped = error
    this.#timer?.cancel()
    this.#parts.stopped(error)
  }
}
