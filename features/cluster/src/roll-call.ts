// Who of a cluster is there, and whether this agent still belongs to it. Followers of Raft hear only
// their leader, so they ask it. One without a leader asks all, and so learns if it was removed or the
// cluster recovered while it was away. None of this takes part in a decision.

import { type Clock, sleep, type Timer } from '@myelin/base'
import { nodesOf } from '@myelin/consensus'
import type { ClusterKind } from '@myelin/engines/replicas'
import { faultyOf } from './cluster-members.ts'
import type { CoreStatus } from './cluster-status.ts'
import { answersMs, rollMs, silenceMs, startGraceMs } from './limits.ts'
import {
  bareAnswer,
  decodeRoll,
  encodeRoll,
  type RollAnswer,
  type RollQuestion,
} from './roll-frames.ts'
import { isPair, type StuckPair, stuckPairOf } from './stuck-pair.ts'

export interface RollCallParts {
  readonly id: string
  readonly clock: Clock
  status(): CoreStatus
  kind(): ClusterKind
  send(to: string, frame: Uint8Array): void
  /** Whether a peer says that it is in another cluster. */
  isForeign(peer: string): boolean
  /** Is called with each roll. */
  rolled(): void
  /** Gets every answer, also of agents that are no members. */
  answered(from: string, answer: RollAnswer): void
  /** A voter has recovered the cluster from its copy. */
  superseded(by: string): void
}

export interface Attendance {
  readonly unreachable: readonly string[]
  /** Members that have not spoken since this agent expects them. They count as unreachable only after a while. */
  readonly unheard: readonly string[]
  /** Members that answer, and yet do not count: in another cluster, stopped, or without their log. */
  readonly foreign: readonly string[]
  readonly stopped: readonly string[]
  readonly recovering: readonly string[]
  /** Entries that this agent lacks. */
  readonly lag: number
  readonly isRemoved: boolean
  /** Members that say that they have recovered the cluster. */
  readonly heirs: readonly string[]
  /** Of two voters, the one that has lost its log, and the other one. They elect no leader. */
  readonly stuckPair: StuckPair | undefined
  /** For how long no leader is known. */
  readonly leaderlessMs: number
  /** The agent has only just started, and has not met enough members yet. */
  readonly isStarting: boolean
}

export class RollCall implements Disposable {
  /** This agent is about to recover the cluster. */
  isHeir = false
  readonly #parts: RollCallParts
  readonly #startMs: number
  readonly #heardMs = new Map<string, number>()
  readonly #answers = new Map<string, RollAnswer & { readonly atMs: number }>()
  /** Since when this agent expects to hear each member. */
  #expectedMs = new Map<string, number>()
  /** What was committed here when a member said that this agent is removed. */
  #removedAt: number | undefined
  #ledMs: number | undefined
  #timer: Timer

  constructor(parts: RollCallParts) {
    this.#parts = parts
    this.#startMs = parts.clock.monotonicMs()
    this.#timer = parts.clock.setTimer(rollMs / 4, () => this.#roll())
  }

  /** A frame of this cluster has come. */
  heard(from: string): void {
    const { clock, status } = this.#parts
    if (this.#expectedMs.has(from) || this.#others(status()).includes(from))
      this.#heardMs.set(from, clock.monotonicMs())
  }

  /** Takes a question or an answer. Returns false for any other frame. */
  take(from: string, frame: Uint8Array): boolean {
    const roll = decodeRoll(frame)
    if (roll === undefined) return false
    if (roll.kind === 'answer') this.#takeAnswer(from, roll)
    else
      this.#parts.send(
        from,
        encodeRoll({ ...this.#answer(from, roll), awaits: this.#awaits(roll) }),
      )
    return true
  }

  /** Asks all members, and resolves with the answers that come in time. */
  async askAll(): Promise<ReadonlyMap<string, RollAnswer>> {
    const { clock, status } = this.#parts
    const others = this.#others(status())
    const askedMs = clock.monotonicMs()
    for (;;) {
      const fresh = new Map([...this.#answers].filter(([, { atMs }]) => atMs > askedMs))
      const missing = others.filter((one) => !fresh.has(one))
      if (missing.length === 0 || clock.monotonicMs() - askedMs >= answersMs) return fresh
      this.ask(missing)
      await sleep(clock, answersMs / 20)
    }
  }

  get isRemoved(): boolean {
    const { id, kind, status } = this.#parts
    const { members, committed } = status()
    if (this.#removedAt === committed) return true
    if (members.voters.length === 0 || members.voters.includes(id)) return false
    // An agent that waits to return to PBFT hears of its earlier removal on the way.
    const isFounder = kind().members.some((one) => one === id)
    if (kind().tolerates === 'lies' && committed === 0 && !isFounder) return false
    return !nodesOf(members).includes(id) && kind().formerMembers?.includes(id) === true
  }

  get attendance(): Attendance {
    const { id, clock } = this.#parts
    const status = this.#parts.status()
    const { leader, tolerates, applied } = status
    const nowMs = clock.monotonicMs()
    this.#look(status)
    const isFollowing = tolerates === 'crashes' && leader !== undefined && leader !== id
    const told = (isFollowing && this.#answers.get(leader)?.absent) || []
    const answers = [...this.#answers].filter(([, { atMs }]) => nowMs - atMs < silenceMs)
    const saying = (says: (answer: RollAnswer) => boolean | undefined) =>
      answers.flatMap(([one, answer]) => (says(answer) === true ? [one] : []))
    const foreign = this.#others(status).filter(this.#parts.isForeign)
    const stopped = saying(({ hasFailed }) => hasFailed)
    const unreachable = this.#others(status).filter((one) => {
      if (foreign.includes(one) || stopped.includes(one)) return true
      return isFollowing && one !== leader ? told.includes(one) : this.#isSilent(one)
    })
    const ahead = answers.map(([, answer]) => answer.committed).sort((a, b) => b - a)
    const hasMet = tolerates === 'crashes' && this.#ledMs !== undefined
    return {
      unreachable,
      unheard: this.#others(status).filter((one) => !this.#heardMs.has(one)),
      foreign,
      stopped,
      recovering: saying(({ isRecovering }) => isRecovering),
      lag: Math.max(0, (ahead[faultyOf(status)] ?? 0) - applied),
      isRemoved: this.isRemoved,
      heirs: saying(({ standing }) => standing === 'superseded'),
      stuckPair: stuckPairOf(id, status, new Map(answers)),
      leaderlessMs: nowMs - (this.#ledMs ?? this.#startMs),
      isStarting: !hasMet && nowMs - this.#startMs < startGraceMs,
    }
  }

  [Symbol.dispose](): void {
    this.#timer.cancel()
  }

  #roll(): void {
    const { id, clock } = this.#parts
    this.#timer = clock.setTimer(rollMs, () => this.#roll())
    const status = this.#parts.status()
    const { leader, tolerates } = status
    this.#look(status)
    if (this.isRemoved || status.failure !== undefined) return
    this.#parts.rolled()
    const others = this.#others(status)
    if (tolerates === 'lies' || leader === undefined) this.ask(others)
    else this.ask(leader === id ? others.filter((one) => this.#isSilent(one)) : [leader])
  }

  /** A member that is new, or that a follower had no reason to hear, gets time to speak. */
  #look(status: CoreStatus): void {
    const { id, clock } = this.#parts
    const { leader, tolerates } = status
    const nowMs = clock.monotonicMs()
    if (leader !== undefined) this.#ledMs = nowMs
    const isFollowing = tolerates === 'crashes' && leader !== undefined && leader !== id
    const since = (one: string) =>
      isFollowing && one !== leader ? nowMs : (this.#expectedMs.get(one) ?? nowMs)
    this.#expectedMs = new Map(this.#others(status).map((one) => [one, since(one)]))
    for (const known of [this.#heardMs, this.#answers])
      for (const one of known.keys()) if (!this.#expectedMs.has(one)) known.delete(one)
  }

  #isSilent(member: string): boolean {
    const nowMs = this.#parts.clock.monotonicMs()
    const lastMs = Math.max(this.#heardMs.get(member) ?? 0, this.#expectedMs.get(member) ?? nowMs)
    return nowMs - lastMs > silenceMs
  }

  #others({ members }: CoreStatus): readonly string[] {
    return nodesOf(members).filter((one) => one !== this.#parts.id)
  }

  ask(members: readonly string[]): void {
    const { kind, status, send } = this.#parts
    const { lineage = '' } = kind()
    const frame = encodeRoll({ kind: 'question', lineage, committed: status().committed })
    for (const member of members) send(member, frame)
  }

  /** An agent that waits for Raft takes the lineage of the cluster that adds it. */
  #awaits(question: RollQuestion): RollAnswer['awaits'] {
    const { id, kind, status } = this.#parts
    const { members, tolerates, isRecovering } = status()
    const isWaiting =
      tolerates === 'lies'
        ? !members.voters.includes(id) && question.lineage === (kind().lineage ?? '')
        : members.voters.length === 0 && !isRecovering
    return isWaiting ? tolerates : undefined
  }

  #answer(from: string, question: RollQuestion): RollAnswer {
    const { lineage = '', replaces, formerMembers = [] } = this.#parts.kind()
    const status = this.#parts.status()
    const { members, committed, last, leader, role, tolerates, failure } = status
    if (question.lineage === replaces?.lineage && replaces.members.includes(from))
      return bareAnswer('superseded')
    if (question.lineage !== lineage || this.#parts.isForeign(from)) return bareAnswer('stranger')
    if (!nodesOf(members).includes(from)) {
      // One that knows more may have been added again.
      const isRemoved = formerMembers.includes(from) && committed >= question.committed
      return bareAnswer(isRemoved ? 'removed' : 'stranger')
    }
    // A member that may not lead never forgets its leader, and the one that asks knows if it leads.
    const hasLeader = leader !== undefined && leader !== from && !this.#isSilent(leader)
    const isLed = tolerates === 'crashes' && hasLeader && failure === undefined
    const absent = role === 'leader' ? this.attendance.unreachable : []
    const flags = {
      isHeir: this.isHeir,
      hasFailed: failure !== undefined,
      isRecovering: status.isRecovering,
      isPair: isPair(status, this.#parts.id, from),
    }
    return { kind: 'answer', standing: 'member', isLed, ...flags, committed, last, absent }
  }

  #takeAnswer(from: string, answer: RollAnswer): void {
    const { clock, superseded, answered } = this.#parts
    answered(from, answer)
    const status = this.#parts.status()
    this.#look(status)
    // A cluster that was recovered is another one.
    const isForeign = this.#parts.isForeign(from) && answer.standing !== 'superseded'
    if (!this.#expectedMs.has(from) || isForeign) return
    this.#answers.set(from, { ...answer, atMs: clock.monotonicMs() })
    if (answer.standing === 'member') this.heard(from)
    // Where members may lie, the word of one changes nothing.
    if (status.tolerates === 'lies' || !status.members.voters.includes(from)) return
    // While there is a leader, only its word counts: a removed member may delete its log.
    const mayRemove = (status.leader ?? from) === from
    if (answer.standing === 'removed' && mayRemove) this.#removedAt = status.committed
    else if (answer.standing === 'superseded') superseded(from)
  }
}
