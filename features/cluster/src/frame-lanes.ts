// Sends the large frames for a member one after the other, and lets heartbeats and votes pass them. So
// a slow link loses no frame and costs no election, and what a protocol repeats travels once.

import type { Clock } from '@myelin/base'
import { largeProposalBytes } from '@myelin/consensus'
import type { ClusterFrames } from './cluster-frames.ts'
import {
  busyLaneMs,
  confirmedFrameBytes,
  laneBytesMax,
  periodicBytesPerMs,
  periodicRestFactor,
  repeatBytesPerMs,
} from './limits.ts'
import type { MemberTransfers } from './member-transfers.ts'

export interface Carriage {
  readonly snapshot?: Uint8Array | undefined
  /** It must not pass a large frame, however small it is. */
  readonly isOrdered?: boolean
  /** It carries proposals, so it is less urgent than heartbeats and votes. */
  readonly isProposal?: boolean
  /** A large frame is dropped while one with the same name is waiting or in flight. */
  readonly name?: string | undefined
  /** The same for a while afterwards, because its protocol repeats it without waiting for an answer. */
  readonly isRepeated?: boolean
  /** Its protocol may repeat it for days, so it gets only a part of a slow link. */
  readonly isPeriodic?: boolean
  /** It is large, and its turn has come. */
  begins?(): void
  /** It has not arrived. */
  lost?(): void
}

interface Waiting extends Carriage {
  readonly frame: Uint8Array
}

interface Lane {
  readonly waiting: Waiting[]
  bytes: number
  /** Until when frames of each name are dropped. */
  readonly names: Map<string, number>
  /** Until then, the session may still hold a part of a large frame. */
  busyUntilMs: number
}

export class FrameLanes {
  readonly #frames: Pick<ClusterFrames, 'deliver'>
  readonly #clock: Clock
  readonly #lanes = new Map<string, Lane>()
  readonly #transfers: MemberTransfers
  /** Members and names of the frames that have not arrived yet. */
  readonly #unconfirmed = new Set<string>()
  /** Until when periodic frames are dropped, by member and name. */
  readonly #resting = new Map<string, number>()

  constructor(frames: Pick<ClusterFrames, 'deliver'>, clock: Clock, transfers: MemberTransfers) {
    this.#transfers = transfers
    this.#frames = frames
    this.#clock = clock
  }

  send(to: string, frame: Uint8Array, carriage: Carriage = {}): void {
    const { snapshot, isOrdered = false, isProposal = false, name } = carriage
    if (this.#unconfirmed.size > 0 && this.#unconfirmed.has(`${to} ${name}`)) return
    if (carriage.isPeriodic === true && this.#isResting(`${to} ${name}`)) return
    const lane = this.#laneOf(to)
    const isLarge = snapshot !== undefined || frame.length > largeProposalBytes
    if (isLarge) this.#add(to, { ...carriage, frame })
    else if (isOrdered && lane?.waiting[0] !== undefined) this.#add(to, { frame })
    else {
      // On a far or slow link, another feature's data may wait in the session.
      const isFar = Boolean(this.#transfers.outageMs(to))
      const isUrgent = !isOrdered && (lane !== undefined || (isFar && !isProposal))
      const handedOver = this.#frames.deliver(to, frame, {
        priority: isUrgent ? 'critical' : 'high',
      })
      if (isFar && frame.length > confirmedFrameBytes)
        void this.#follow(to, { ...carriage, frame }, handedOver)
      else handedOver.catch(() => {})
    }
  }

  /** Drops all that has not begun. */
  [Symbol.dispose](): void {
    for (const { waiting } of this.#lanes.values()) waiting.length = 0
  }

  async #follow(
    to: string,
    { frame, name, isPeriodic }: Waiting,
    handedOver: Promise<void>,
  ): Promise<void> {
    const [key, startMs] = [`${to} ${name}`, this.#clock.monotonicMs()]
    if (name !== undefined) this.#unconfirmed.add(key)
    await this.#transfers.follow(to, handedOver)
    this.#unconfirmed.delete(key)
    if (isPeriodic !== true) return
    const nowMs = this.#clock.monotonicMs()
    const restMs = Math.min(
      periodicRestFactor * (nowMs - startMs),
      frame.length / periodicBytesPerMs,
    )
    this.#resting.set(key, nowMs + restMs)
  }

  #isResting(key: string): boolean {
    const nowMs = this.#clock.monotonicMs()
    for (const [one, untilMs] of this.#resting) if (untilMs <= nowMs) this.#resting.delete(one)
    return this.#resting.has(key)
  }

  #laneOf(to: string): Lane | undefined {
    const lane = this.#lanes.get(to)
    if (lane === undefined || lane.waiting.length > 0) return lane
    if (this.#clock.monotonicMs() < lane.busyUntilMs) return lane
    return void this.#lanes.delete(to)
  }

  #add(to: string, item: Waiting): void {
    const lane = this.#lanes.get(to) ?? emptyLane()
    this.#lanes.set(to, lane)
    const nowMs = this.#clock.monotonicMs()
    for (const [name, untilMs] of lane.names) if (untilMs <= nowMs) lane.names.delete(name)
    if (item.name !== undefined && lane.names.has(item.name)) return
    if (lane.bytes > laneBytesMax && item.snapshot === undefined) return
    if (item.name !== undefined) lane.names.set(item.name, Number.POSITIVE_INFINITY)
    lane.bytes += item.frame.length
    if (lane.waiting.push(item) === 1) void this.#run(to, lane)
  }

  async #run(to: string, lane: Lane): Promise<void> {
    try {
      for (let item = lane.waiting[0]; item !== undefined; item = lane.waiting[0]) {
        const { frame, snapshot, name, isRepeated } = item
        item.begins?.()
        const handedOver = this.#frames.deliver(to, frame, { snapshot })
        void this.#follow(to, item, handedOver)
        await handedOver
        const nowMs = this.#clock.monotonicMs()
        const repeatMs = isRepeated === true ? frame.length / repeatBytesPerMs : 0
        if (name !== undefined) lane.names.set(name, nowMs + repeatMs)
        lane.waiting.shift()
        lane.bytes -= frame.length
        lane.busyUntilMs = nowMs + busyLaneMs
      }
    } catch {
      // What follows a gap is of no use, and the protocol sends all of it again.
      this.#lanes.delete(to)
      for (const { lost } of lane.waiting.splice(0)) lost?.()
    }
  }
}

function emptyLane(): Lane {
  return { waiting: [], bytes: 0, names: new Map(), busyUntilMs: 0 }
}
