// The side of a session that devices and beacons share: it joins, reports its state at each call, answers tasks and waits for the
// end. It hears only the agent that it has joined. A task that comes again gets the same answer, without new work or new noise.

import { describeError, hexEncode, type Result } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { Refusal } from '@myelin/fabric'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { demand, LearningError } from '../errors.ts'
import { type WeightUpdate, weightsFromBytes, weightsToBytes } from '../federated.ts'
import { type DeviceState, deviceFault } from '../sessions/device.ts'
import type { Channel, SessionRoleOptions } from './channel.ts'
import { lastingMs, patienceMsMin, patienceRounds, roundMsMax } from './limits.ts'
import type { Downward, End, LeftOutReason, Task, Upward } from './messages.ts'

/** How a session has ended. */
export interface SessionResult {
  readonly status: 'converged' | 'finished'
  readonly rounds: number
  readonly weights: Float32Array
}

/** What a device and a beacon both take. */
export interface ParticipantOptions extends SessionRoleOptions {
  /** The agent id of the coordinator, or of the beacon that speaks for this agent. */
  readonly coordinator: string
  /** Says how the device is. It is asked before each round. Without it, a device meets no limit, and a beacon all. */
  readonly device?: () => DeviceState | Promise<DeviceState>
  /** After how long a silence to give up. The default is ten round timeouts, and at least an hour. */
  readonly patienceSec?: number
}

export type Outcome = Result<WeightUpdate, LeftOutReason>
export type Work = (weights: Float32Array, task: Task, signal: AbortSignal) => Promise<Outcome>

interface Job {
  readonly key: string
  readonly stop: AbortController
  /** The latest task that has asked for this work. */
  task: Task
  update?: WeightUpdate
}

const mains: DeviceState = {
  battery: 1,
  isCharging: true,
  memoryBytes: Number.MAX_SAFE_INTEGER,
  bandwidth: Number.MAX_SAFE_INTEGER,
}

export class Participant {
  readonly #channel: Channel
  readonly #options: ParticipantOptions
  readonly #work: Work
  readonly #above: AgentId
  #roundMs = 0
  #heardMs: number
  #job: Job | undefined
  #end: End | undefined

  constructor(channel: Channel, options: ParticipantOptions, work: Work) {
    const { coordinator, patienceSec = 1 } = options
    const above = parseAgentId(String(coordinator))
    demand(
      above.ok && above.value !== channel.agent.id,
      'LEARNING_OPTION_INVALID',
      'coordinator must be the id of another agent, such as the one that agent.join returns',
    )
    const isTime = patienceSec > 0 && Number.isFinite(patienceSec)
    demand(isTime, 'LEARNING_OPTION_INVALID', 'patienceSec must be a finite number above 0')
    this.#channel = channel
    this.#options = options
    this.#work = work
    this.#above = above.value
    this.#heardMs = channel.clock.monotonicMs()
  }

  /** Joins, and resolves to the end of the session, which is a failure after too long a silence. */
  async run(): Promise<End> {
    const channel = this.#channel
    const { patienceSec } = this.#options
    channel.signal.throwIfAborted()
    this.#send({ kind: 'join' })
    while (this.#end === undefined) {
      const [heardMs, roundMs] = [this.#heardMs, this.#roundMs]
      const usualMs = Math.max(patienceMsMin, patienceRounds * roundMs)
      const patienceMs = patienceSec === undefined ? usualMs : 1000 * patienceSec
      const hasNews = () =>
        this.#end !== undefined || this.#heardMs !== heardMs || this.#roundMs !== roundMs
      await channel.until(hasNews, heardMs + patienceMs)
      if (hasNews()) continue
      const failure = `${this.#above} has been silent for ${patienceMs / 1000} s; see that it runs this session and trusts its members, or raise patienceSec`
      this.#end = { status: 'failed', failure, rounds: 0, roundMs, weights: new Uint8Array() }
    }
    this.#job?.stop.abort()
    channel.wake()
    return this.#end
  }

  take(from: AgentId, message: Downward): void {
    if (from !== this.#above) throw new Refusal('this agent has joined another coordinator')
    if (this.#end !== undefined) return
    this.#heardMs = this.#channel.clock.monotonicMs()
    this.#roundMs = Math.min(roundMsMax, message.roundMs || this.#roundMs)
    const fail = (error: unknown) => this.#channel.fail(error)
    if (message.kind === 'end') this.#end = { ...message, roundMs: this.#roundMs }
    else if (message.kind === 'notice') this.#reportLeftOut(message.round, message.reason)
    else if (message.kind === 'call') this.#answerCall(message).catch(fail)
    else this.#answerTask(message).catch(fail)
  }

  /** Tells the agent above not to wait for this one. */
  async leave(): Promise<void> {
    await this.#channel.send(this.#above, { kind: 'leave' }).catch(() => {})
  }

  async #answerCall({ attempt, round }: { attempt: number; round: number }): Promise<void> {
    this.#send({ kind: 'state', attempt, round, ...(await this.#state()) })
  }

  async #answerTask(task: Task): Promise<void> {
    const key = `${task.round}/${hexEncode(sha256(task.weights))}`
    const last = this.#job
    const isAtWork = last !== undefined && last.update === undefined
    // Mail can be overtaken by a request.
    if (isAtWork && task.attempt < last.task.attempt) return
    if (last?.key === key) last.task = task
    if (last?.key === key && isAtWork) return
    const job = last?.key === key ? last : { key, task, stop: new AbortController() }
    if (job !== last) last?.stop.abort()
    this.#job = job
    this.#channel.wake()
    const signal = AbortSignal.any([job.stop.signal, this.#channel.signal])
    try {
      const reason = job.update === undefined ? await this.#do(job, signal) : undefined
      if (!signal.aborted) this.#answer(job, reason)
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }

  async #do(job: Job, signal: AbortSignal): Promise<LeftOutReason | undefined> {
    const { task } = job
    const weights = readWeights(task.weights)
    // The task may have been on its way for hours, so the reported state may be outdated.
    const fault = deviceFault(await this.#state(), task, task.weights.length)
    if (fault !== undefined) return fault
    signal.throwIfAborted()
    const outcome = await this.#work(weights, task, signal)
    if (!outcome.ok) return outcome.fault
    job.update = outcome.value
    return undefined
  }

  #answer({ task: { attempt, round }, update }: Job, reason: LeftOutReason | undefined): void {
    if (update !== undefined) {
      const weights = weightsToBytes(update.weights)
      this.#send({ kind: 'update', attempt, round, weights, examples: update.examples })
    } else if (reason !== undefined) {
      this.#job = undefined
      this.#reportLeftOut(round, reason)
      this.#send({ kind: 'decline', attempt, round, reason })
    }
  }

  async #state(): Promise<DeviceState> {
    const state = await (this.#options.device ?? (() => mains))()
    const { battery, isCharging, memoryBytes, bandwidth, isMetered = false } = state
    demand(
      battery >= 0 && battery <= 1 && memoryBytes >= 0 && bandwidth >= 0,
      'LEARNING_OPTION_INVALID',
      'device must return a battery from 0 to 1, and memoryBytes and bandwidth of at least 0',
    )
    return { battery, isCharging, memoryBytes, bandwidth, isMetered }
  }

  #reportLeftOut(round: number, reason: LeftOutReason): void {
    this.#channel.report({ kind: 'left-out', agent: this.#channel.agent.id, round, reason })
  }

  /** A `join` waits for its receipt, since that brings a refusal. */
  #send(message: Upward): void {
    const ttlMs = Math.max(lastingMs, this.#roundMs)
    const posting = { ttlMs, ...(message.kind === 'join' && { receipt: 'read' as const }) }
    const sent = this.#channel.send(this.#above, message, posting)
    sent
      .then(() => this.#channel.stayWith(this.#above))
      .catch((cause: unknown) => {
        // A session that answers has the `join`, whatever has become of its receipt.
        if (this.#end !== undefined || (message.kind === 'join' && this.#roundMs > 0)) return
        const text = `cannot take part in ${this.#channel.sessionId} at ${this.#above}: ${describeError(cause)}`
        this.#channel.fail(
          new LearningError('LEARNING_SWARM_FAILED', text, { kind: 'recoverable', cause }),
        )
      })
  }
}

/** Returns the result of a session, or throws why it has none. */
export function resultOf({ status, rounds, weights, failure = '' }: End): SessionResult {
  if (status !== 'failed') return { status, rounds, weights: readWeights(weights) }
  const text = `the session has failed: ${failure.replace(/\p{C}/gu, ' ')}`
  throw new LearningError('LEARNING_SWARM_FAILED', text, { kind: 'recoverable' })
}

function readWeights(bytes: Uint8Array): Float32Array {
  const weights = weightsFromBytes(bytes, bytes.length >>> 2)
  const mend = 'the coordinator has sent weights that cannot be read; compare the versions of both'
  demand(weights.ok && bytes.length > 0, 'LEARNING_TASK_INVALID', mend)
  return weights.value
}
