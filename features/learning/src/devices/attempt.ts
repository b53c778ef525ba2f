// One attempt at a round, as a coordinator or a beacon makes it: it calls for the state of each device, sends the weights to
// those that are chosen, and takes one answer from each. Every participant that does not count has a reason.

import type { AgentId } from '@myelin/identity'
import { weightsFromBytes, weightsToBytes } from '../federated.ts'
import { type DeviceLimits, type DeviceState, deviceFault } from '../sessions/device.ts'
import type { FederatedRound } from '../sessions/federated-round.ts'
import type { Channel } from './channel.ts'
import type { Downward, LeftOutReason, Upward } from './messages.ts'
import { Repeats } from './repeats.ts'

export interface AttemptTerms {
  readonly round: number
  readonly weights: Float32Array
  readonly limits: DeviceLimits
  readonly roundMs: number
  /** Until when states are of use, in monotonic time. */
  readonly deadlineMs: number
  /** A round that runs already, and admits each able device as it reports. */
  readonly openRound?: FederatedRound
}

type Answer = Extract<Upward, { attempt: number }>

export class Attempt {
  readonly number: number
  /** The devices that can afford the round. */
  readonly able = new Map<AgentId, DeviceState>()
  readonly counted: AgentId[] = []
  readonly leftOut = new Map<AgentId, LeftOutReason>()
  readonly #channel: Channel
  readonly #terms: AttemptTerms
  readonly #bytes: Uint8Array
  readonly #asks = new Repeats()
  readonly #notices = new Repeats()
  /** The participants that have a task, and have not answered it. */
  readonly #busy = new Set<AgentId>()
  #round: FederatedRound | undefined

  constructor(channel: Channel, number: number, terms: AttemptTerms) {
    this.number = number
    this.#channel = channel
    this.#terms = terms
    this.#bytes = weightsToBytes(terms.weights)
    this.#round = terms.openRound
  }

  get busy(): ReadonlySet<AgentId> {
    return this.#busy
  }

  hasReported(agent: AgentId): boolean {
    return this.able.has(agent) || this.leftOut.has(agent)
  }

  /** Asks a member for what it still owes, which it may have forgotten in a restart. */
  ask(agent: AgentId): void {
    if (!this.#asks.allows(agent)) return
    const { round, roundMs, deadlineMs, openRound } = this.#terms
    const isCalling = this.#round === openRound
    if (isCalling && this.leftOut.get(agent) === 'participant_left') this.leftOut.delete(agent)
    if (this.#busy.has(agent)) this.#sendTask(agent)
    else if (isCalling && !this.hasReported(agent))
      this.#post(agent, { kind: 'call', attempt: this.number, round, roundMs }, deadlineMs)
  }

  /** Sends the weights to the participants of the round, and tells the other able devices. */
  begin(round: FederatedRound): void {
    this.#round = round
    const invited = new Set(round.invited)
    for (const agent of this.able.keys()) {
      if (invited.has(agent)) this.#sendTask(agent)
      else this.leaveOut(agent, 'not_chosen')
    }
  }

  take(from: AgentId, answer: Answer): void {
    if (answer.kind === 'state') this.#takeState(from, answer)
    else if (answer.kind === 'update') this.#takeUpdate(from, answer)
    else if (this.#busy.has(from)) this.drop(from, answer.reason)
  }

  /** Goes on without a member, unless its update has counted. */
  drop(agent: AgentId, reason: LeftOutReason): void {
    if (this.leftOut.has(agent) || this.counted.includes(agent)) return
    this.leftOut.set(agent, reason)
    this.able.delete(agent)
    this.#busy.delete(agent)
    this.#channel.report({ kind: 'left-out', agent, round: this.#terms.round, reason })
    this.#channel.wake()
  }

  /** Drops a member, and tells it why. */
  leaveOut(agent: AgentId, reason: LeftOutReason): void {
    this.drop(agent, reason)
    notify(this.#channel, agent, { ...this.#terms, reason })
  }

  #takeState(from: AgentId, state: DeviceState): void {
    if (this.hasReported(from)) return
    const { limits, openRound } = this.#terms
    const isLate = this.#round !== openRound
    const fault = isLate ? 'report_too_late' : deviceFault(state, limits, this.#bytes.length)
    if (fault !== undefined) {
      this.leaveOut(from, fault)
      return
    }
    this.able.set(from, state)
    openRound?.admit(from)
    if (openRound !== undefined) this.#sendTask(from)
  }

  #takeUpdate(from: AgentId, update: Extract<Answer, { kind: 'update' }>): void {
    const fault = this.#count(from, update)
    if (fault === undefined) {
      this.#busy.delete(from)
      this.counted.push(from)
    } else if (this.#busy.has(from)) this.leaveOut(from, fault)
    else if (this.#notices.allows(from))
      notify(this.#channel, from, { ...this.#terms, reason: fault })
  }

  #count(from: AgentId, update: Extract<Answer, { kind: 'update' }>): LeftOutReason | undefined {
    if (this.#round === undefined || !this.#busy.has(from))
      return this.#round?.invited.includes(from) ? 'update_repeated' : 'participant_unknown'
    const read = weightsFromBytes(update.weights, this.#terms.weights.length)
    if (!read.ok)
      return read.fault === 'weights_not_finite' ? 'update_not_finite' : 'update_length_mismatch'
    const { round, examples } = update
    const nowMs = this.#channel.clock.monotonicMs()
    const taken = this.#round.take(from, { round, examples, weights: read.value }, nowMs)
    return taken.ok ? undefined : taken.fault
  }

  #sendTask(agent: AgentId): void {
    const { clock } = this.#channel
    const { round, roundMs, limits } = this.#terms
    const { batteryMin, memoryBytesMin, transferSecMax } = limits
    const { deadlineMs } = this.#round!.options
    const withinMs = Math.max(0, Math.floor(deadlineMs - clock.monotonicMs()))
    const task = {
      attempt: this.number,
      round,
      roundMs,
      weights: this.#bytes,
      withinMs,
      untilMs: Math.floor(clock.wallMs()) + withinMs,
      batteryMin,
      memoryBytesMin,
      transferSecMax,
    }
    this.#busy.add(agent)
    this.#post(agent, { kind: 'task', ...task }, deadlineMs)
  }

  #post(agent: AgentId, message: Downward, deadlineMs: number): void {
    const ttlMs = Math.ceil(deadlineMs - this.#channel.clock.monotonicMs())
    this.#channel.send(agent, message, { ttlMs }).catch(() => {
      if (!this.#channel.signal.aborted) this.drop(agent, 'participant_unreachable')
    })
  }
}

/** Tells an agent why it does not count. Nothing depends on the arrival. */
export function notify(
  channel: Channel,
  agent: AgentId,
  { round, roundMs, reason }: { round: number; roundMs: number; reason: LeftOutReason },
): void {
  channel.send(agent, { kind: 'notice', round, roundMs, reason }).catch(() => {})
}
