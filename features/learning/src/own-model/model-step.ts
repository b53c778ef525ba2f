// One step of a round, in which each worker gets a task of its own. No other worker could do it, so the step waits a
// while for one that is lost or late, and then ends without it.

import { type Clock, emptyBytes, withDeadline } from '@myelin/base'
import type { Coordinator } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { modelDeadlineMsMax, modelMessageBytesMax } from '../limits.ts'
import { deadlineMs } from '../rounds/deadline.ts'
import type { TaskParameters } from '../rounds/events.ts'
import type { Member, Roster } from '../rounds/roster.ts'
import type { WholeTask } from './hiding.ts'

const lookMs = 250
const namesLengthMax = 200
/** How long the others wait for a worker whose connection is lost. */
const returnMsMax = 10_000
/** The user hears of a silent worker after this time at the latest, and again whenever the silence has doubled. */
const silentMsMax = 300_000

export type StepKind = 'train' | 'evaluate'

export interface ModelStepParts {
  readonly coordinator: Coordinator
  readonly roster: Roster
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly kind: StepKind
  readonly round: number
  /** The weights as a safetensors file. */
  readonly file: Uint8Array
  readonly parameters: TaskParameters | undefined
  /** How long to wait if all workers are lost. */
  readonly gatherMs: number
  readonly onSilence: (worker: AgentId, seconds: number) => void
}

interface Turn {
  readonly member: Member
  readonly taskId: string
  readonly startedMs: number
  seenMs: number
  /** After how long its silence is told next. */
  silentMs: number
  isOver: boolean
}

export class ModelStep {
  readonly #parts: ModelStepParts
  readonly #turns = new Map<AgentId, Turn>()
  /** The workers whose result counts. */
  readonly counted = new Set<AgentId>()
  /** Those whose measurement lacks a metric. */
  readonly partial = new Set<AgentId>()
  /** Why the others have no result, or no whole one. */
  readonly reasons = new Map<AgentId, string>()

  constructor(parts: ModelStepParts) {
    this.#parts = parts
  }

  /** What the tasks of all workers have in common. */
  get task(): WholeTask {
    const { kind, round, parameters = {}, file } = this.#parts
    return { kind, round, parameters, body: file }
  }

  /** Gives a worker its task, also one that comes while the step is under way. */
  include(member: Member): void {
    if (this.#turns.has(member.agent)) return
    const { coordinator, roster, clock, kind, round, file } = this.#parts
    const taskId = `round-${round}-${kind}-${this.#turns.size + 1}`
    const nowMs = clock.monotonicMs()
    this.#turns.set(member.agent, {
      member,
      taskId,
      startedMs: nowMs,
      seenMs: nowMs,
      silentMs: Math.min(silentMsMax, deadlineMs('model', member.tookMs?.[kind])),
      isOver: false,
    })
    const shard = { shardIndex: roster.members.indexOf(member), shardCount: roster.size }
    const isLarge = file.length > modelMessageBytesMax
    const size = isLarge && { modelBytes: file.length }
    const parameters = { ...this.#parts.parameters, ...shard, ...size }
    const body = isLarge ? emptyBytes : file
    coordinator.submit([{ taskId, kind, round, parameters, body }], member.agent)
  }

  /** Whether a worker has got its task and has yet to answer. With `taskId`, it must be that task. */
  awaits(worker: AgentId, taskId?: string): boolean {
    const turn = this.#turns.get(worker)
    if (turn === undefined || turn.isOver || (taskId ?? turn.taskId) !== turn.taskId) return false
    return this.#parts.coordinator.verdictOn(worker, turn.taskId) === 'accepted'
  }

  /** Ends the turn of a worker. With a reason, it has given no result. */
  end(worker: AgentId, reason?: string): void {
    const { coordinator, clock, kind } = this.#parts
    const turn = this.#turns.get(worker)
    if (turn === undefined || turn.isOver) return
    turn.isOver = true
    if (reason === undefined) {
      this.counted.add(worker)
      turn.member.tookMs = { ...turn.member.tookMs, [kind]: clock.monotonicMs() - turn.startedMs }
      coordinator.report(worker, turn.taskId)
    } else {
      this.reasons.set(worker, reason)
      coordinator.giveUp(turn.taskId)
    }
  }

  /** Notes the metrics that a worker has no usable number for, if any. Its other ones count. */
  lacks(worker: AgentId, metrics: readonly string[]): void {
    if (metrics.length === 0) return
    const names = metrics.join(', ').slice(0, namesLengthMax).replace(/\p{C}/gu, ' ')
    this.partial.add(worker)
    this.reasons.set(
      worker,
      `has no usable value for ${names} (NaN, too large, or too many metrics)`,
    )
  }

  async run(): Promise<void> {
    const { coordinator, roster, clock, signal } = this.#parts
    for (const member of roster.present) this.include(member)
    while (coordinator.counts.pending + coordinator.counts.assigned > 0) {
      const options = { clock, signal, timeoutMs: lookMs, what: 'the round' }
      await withDeadline(coordinator.settled(), options).catch(() => signal.throwIfAborted())
      for (const turn of this.#turns.values()) if (!turn.isOver) this.#look(turn)
    }
    for (const worker of this.#turns.keys()) this.end(worker, 'has lost its connection too often')
    for (const { agent, absence } of roster.members)
      if (absence !== undefined && !this.#turns.has(agent)) this.reasons.set(agent, absence.reason)
  }

  #look(turn: Turn): void {
    const { roster, clock, kind, gatherMs } = this.#parts
    const { member, startedMs } = turn
    const nowMs = clock.monotonicMs()
    if (member.absence !== undefined) {
      const isAlone = this.counted.size === 0 && roster.present.length === 0
      const waitMs = isAlone ? gatherMs : Math.min(gatherMs, returnMsMax)
      if (nowMs - turn.seenMs >= waitMs) this.end(member.agent, member.absence.reason)
      return
    }
    turn.seenMs = nowMs
    // While no worker has answered, none is late: the task is long.
    const dueMs =
      this.counted.size === 0 ? modelDeadlineMsMax : deadlineMs('model', member.tookMs?.[kind])
    if (nowMs - startedMs < dueMs) {
      if (nowMs - startedMs < turn.silentMs) return
      turn.silentMs = 2 * (nowMs - startedMs)
      this.#parts.onSilence(member.agent, Math.round((nowMs - startedMs) / 1000))
      return
    }
    member.tookMs = { ...member.tookMs, [kind]: nowMs - startedMs }
    const reason = `has not answered within ${Math.round(dueMs / 1000)} s`
    member.absence = { kind: 'late', reason }
    this.end(member.agent, reason)
  }
}
