// One step of a round, in which each worker gets a task of its own. No other worker could do it, so the step waits a
// while for one that is lost or late, and then ends without it.

import { type Clock, withDeadline } from '@myelin/base'
import type { Coordinator } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { modelDeadlineMsMax } from '../limits.ts'
import { deadlineMs, returnMs } from '../rounds/deadline.ts'
import { type OnTurn, turnEnd } from '../rounds/events.ts'
import type { Member, Roster } from '../rounds/roster.ts'
import type { WholeTask } from './hiding.ts'

/** The longer a step lasts, the more seldom it looks at its workers. */
const looks = { minMs: 250, maxMs: 10_000, share: 0.01 }
const namesLengthMax = 200
/** The user hears of a silent worker after this time at the latest, and again whenever the silence has doubled. */
const silentMsMax = 300_000

export type StepKind = 'plan' | 'train' | 'evaluate'

export interface ModelStepParts {
  readonly coordinator: Coordinator
  readonly roster: Roster
  readonly clock: Clock
  readonly signal: AbortSignal
  /** What the tasks of all workers have in common. Its body is the file of the weights. */
  readonly task: WholeTask & { readonly kind: StepKind }
  /** How a worker gets the weights: in the body, or by parameters that name them. */
  readonly weightsFor: (worker: AgentId) => Pick<WholeTask, 'body' | 'parameters'>
  /** The workers that get the task, if not all. */
  readonly only?: readonly Member[] | undefined
  /** Until so many results are there, no worker is late. */
  readonly quorum: number
  readonly deadlineMs: number | undefined
  /** How long to wait at least for a lost worker that the quorum needs. */
  readonly gatherMs: number
  /** Whether no absent worker is worth waiting for. */
  readonly isBroken: () => boolean
  readonly onSilence: (worker: AgentId, seconds: number) => void
  readonly onTurn?: OnTurn
}

interface Turn {
  readonly member: Member
  readonly taskId: string
  startedMs: number
  /** When it began, or when its weights last moved. */
  movedMs: number
  seenMs: number
  /** After how long its silence is told next. */
  silentMs: number
  isOver: boolean
}

export class ModelStep {
  readonly #parts: ModelStepParts
  readonly #turns = new Map<AgentId, Turn>()
  readonly #startedMs: number
  /** What the tasks that count have taken. */
  readonly #timesMs: number[] = []
  /** The workers whose result counts. */
  readonly counted = new Set<AgentId>()
  /** Those whose measurement lacks a metric. */
  readonly partial = new Set<AgentId>()
  /** Why the others have no result, or no whole one. */
  readonly reasons = new Map<AgentId, string>()

  constructor(parts: ModelStepParts) {
    this.#parts = parts
    this.#startedMs = parts.clock.monotonicMs()
  }

  get task(): WholeTask {
    return this.#parts.task
  }

  /** The median of what the workers have needed so far. */
  get usualMs(): number {
    return this.#timesMs.toSorted((a, b) => a - b)[this.#timesMs.length >> 1] ?? 0
  }

  /** Gives a worker its task, also one that comes while the step is in progress. */
  include(member: Member): void {
    if (this.#turns.has(member.agent) || !this.#concerns(member)) return
    const { coordinator, roster, clock, task, weightsFor } = this.#parts
    const { kind, round } = task
    const taskId = `round-${round}-${kind}-${this.#turns.size + 1}`
    const nowMs = clock.monotonicMs()
    this.#turns.set(member.agent, {
      member,
      taskId,
      startedMs: nowMs,
      movedMs: nowMs,
      seenMs: nowMs,
      silentMs: Math.min(silentMsMax, deadlineMs('model', member.tookMs?.[kind])),
      isOver: false,
    })
    const shard = { shardIndex: roster.members.indexOf(member), shardCount: roster.size }
    const { body, parameters: names } = weightsFor(member.agent)
    const parameters = { ...task.parameters, ...shard, ...names }
    coordinator.submit([{ taskId, kind, round, parameters, body }], member.agent)
  }

  /** Whether a worker has got its task and has yet to answer. With `taskId`, it must be that task. */
  awaits(worker: AgentId, taskId?: string): boolean {
    const turn = this.#turns.get(worker)
    if (turn === undefined || turn.isOver || (taskId ?? turn.taskId) !== turn.taskId) return false
    return this.#parts.coordinator.verdictOn(worker, turn.taskId) === 'accepted'
  }

  /** A worker whose transfer advances is not late. */
  advanced(worker: AgentId): void {
    const turn = this.#turns.get(worker)
    if (turn !== undefined) turn.movedMs = this.#parts.clock.monotonicMs()
  }

  /** A worker that sends a kept result says how long that has taken, which this coordinator may not have seen. */
  hasWorked(worker: AgentId, tookMs: number): void {
    const turn = this.#turns.get(worker)
    const sinceMs = this.#parts.clock.monotonicMs() - Math.min(modelDeadlineMsMax / 2, tookMs)
    if (turn !== undefined && sinceMs < turn.startedMs) turn.startedMs = sinceMs
  }

  /** Ends the turn of a worker. With a reason, it has given no result. */
  end(worker: AgentId, reason?: string): void {
    const { coordinator } = this.#parts
    const turn = this.#turns.get(worker)
    if (turn === undefined || turn.isOver) return
    turn.isOver = true
    this.#parts.onTurn?.(turnEnd(worker, reason))
    if (reason === undefined) {
      this.counted.add(worker)
      this.#timesMs.push(this.#noteTime(turn))
      coordinator.report(worker, turn.taskId)
    } else {
      this.reasons.set(worker, reason)
      coordinator.giveUp(turn.taskId)
    }
  }

  /** Takes back a result that has counted, because it is in no sum. The first reason stays. */
  leaveOut(worker: AgentId, reason: string): void {
    if (this.counted.delete(worker)) this.reasons.set(worker, reason)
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
      const shareMs = looks.share * (clock.monotonicMs() - this.#startedMs)
      const timeoutMs = Math.min(looks.maxMs, Math.max(looks.minMs, shareMs))
      const options = { clock, signal, timeoutMs, what: 'the round' }
      await withDeadline(coordinator.settled(), options).catch(() => signal.throwIfAborted())
      for (const turn of this.#turns.values()) if (!turn.isOver) this.#look(turn)
    }
    for (const { agent, absence } of roster.members.filter((member) => this.#concerns(member)))
      if (absence !== undefined && !this.#turns.has(agent)) this.reasons.set(agent, absence.reason)
  }

  #concerns(member: Member): boolean {
    return this.#parts.only?.includes(member) ?? true
  }

  #look(turn: Turn): void {
    const { clock, deadlineMs: givenMs } = this.#parts
    const { member, startedMs } = turn
    const nowMs = clock.monotonicMs()
    const isOverdue = givenMs !== undefined && nowMs - this.#startedMs >= givenMs
    if (member.absence !== undefined) {
      const isOver = isOverdue || this.#parts.isBroken()
      if (isOver || this.#isGone(turn, nowMs)) this.end(member.agent, member.absence.reason)
      return
    }
    turn.seenMs = nowMs
    const missedMs = isOverdue ? givenMs : givenMs === undefined && this.#missedMs(turn, nowMs)
    if (missedMs === false) {
      if (nowMs - startedMs < turn.silentMs) return
      turn.silentMs = 2 * (nowMs - startedMs)
      this.#parts.onSilence(member.agent, Math.round((nowMs - startedMs) / 1000))
      return
    }
    this.#noteTime(turn)
    const reason = `has not answered within ${Math.round(missedMs / 1000)} s`
    member.absence = { kind: 'late', reason }
    this.end(member.agent, reason)
  }

  /** The time that a worker has exceeded, if it has. */
  #missedMs({ member, startedMs, movedMs }: Turn, nowMs: number): number | false {
    if (nowMs - startedMs >= modelDeadlineMsMax) return modelDeadlineMsMax
    if (this.counted.size < this.#parts.quorum) return false
    const dueMs = deadlineMs('model', member.tookMs?.[this.#parts.task.kind], this.usualMs)
    return nowMs - movedMs >= dueMs && dueMs
  }

  /** To wait for a lost worker costs nothing while others work, and after that it has to be worth its work. */
  #isGone({ member, startedMs, seenMs }: Turn, nowMs: number): boolean {
    const { task, quorum, gatherMs, deadlineMs: givenMs } = this.#parts
    const isWorking = (turn: Turn) => !turn.isOver && turn.member.absence === undefined
    if (this.#turns.values().some(isWorking)) return false
    const isNeeded = this.counted.size < quorum
    if (isNeeded && givenMs !== undefined) return false
    const workMs = Math.max(seenMs - startedMs, member.tookMs?.[task.kind] ?? 0, this.usualMs)
    return nowMs - seenMs >= returnMs(isNeeded ? 'needed' : 'spare', workMs, gatherMs)
  }

  #noteTime({ member, startedMs }: Turn): number {
    const tookMs = this.#parts.clock.monotonicMs() - startedMs
    member.tookMs = { ...member.tookMs, [this.#parts.task.kind]: tookMs }
    return tookMs
  }
}
