// What a member does while frames wait for an epoch. First it asks a few members for the commits
// that it lacks, with which it can read everything. Only if that does not help does it compare
// lineages (reunion.ts), which may end in a return that skips epochs.

import { emptyBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { History } from '../branches/history.ts'
import type { MemberWork } from '../delivery/member-work.ts'
import { commitHelpersMax, commitWaitMs, strayMs } from '../limits.ts'
import type { Changes } from '../storage/group-records.ts'
import type { Epochs } from './epochs.ts'
import { KeptCommits } from './kept-commits.ts'
import type { Answer, Reunion } from './reunion.ts'
import type { Rivals } from './rivals.ts'
import { type WaitingFrame, WaitingFrames } from './waiting-frames.ts'

export interface CatchUpParts {
  readonly epochs: Epochs
  readonly history: History
  readonly reunion: Reunion
  readonly rivals: Rivals
}

export class CatchUp {
  readonly waiting: WaitingFrames
  readonly commits: KeptCommits
  /** Senders whose frames have waited in vain, until one of theirs is taken. */
  readonly strayed: Set<AgentId> = new Set()
  readonly #work: MemberWork
  readonly #parts: CatchUpParts
  /** When each frame began to wait, in monotonic ms. */
  readonly #sinceMs = new WeakMap<WaitingFrame, number>()
  /** Members that have just got commits. */
  readonly #served = new Set<AgentId>()

  constructor(work: MemberWork, loaded: ReadonlyMap<string, Uint8Array>, parts: CatchUpParts) {
    this.#work = work
    this.#parts = parts
    this.waiting = new WaitingFrames(work.records, loaded)
    this.commits = new KeptCommits(work.records, loaded)
  }

  /** Call this before each write. */
  save(changes: Changes): void {
    const { epochs } = this.#parts
    this.commits.keepOnly(epochs.all, changes)
    for (const agent of this.strayed) if (!epochs.agents.has(agent)) this.strayed.delete(agent)
    if (this.#served.size > 0)
      this.#work.plan('served', commitWaitMs / 2, () => this.#served.clear())
    const [oldestMs] = this.waiting.all.map((frame) => this.#ageOf(frame))
    if (oldestMs === undefined || !epochs.isMember) return
    const untilRoundMs = strayMs - (oldestMs % strayMs)
    this.#work.plan('stray', untilRoundMs, (later) => this.#seekOthers(later))
    if (oldestMs < strayMs)
      this.#work.plan('commits', commitWaitMs, (later) => this.#seekCommits(later))
  }

  /** Sends a member the commits after its epoch, if they are kept. */
  serve(agent: AgentId, epoch: string, changes: Changes): void {
    if (this.#served.has(agent)) return
    for (const frame of this.commits.after(epoch, this.#parts.epochs.all)) {
      this.#served.add(agent)
      this.#work.post([agent], frame, changes)
    }
  }

  /** Brings this member and one in another epoch together, whichever lags. */
  reconcile(agent: AgentId, epoch: string, changes: Changes): void {
    this.serve(agent, epoch, changes)
    this.#work.post([agent], { kind: 'commit-request', body: emptyBytes }, changes)
    this.answer(this.#parts.reunion.ask([agent]), changes)
  }

  /** Call this for a member that is in the present epoch. It resends its messages of other ones. */
  agrees(agent: AgentId, changes: Changes): void {
    this.strayed.delete(agent)
    this.waiting.drop(({ from, frame }) => from === agent && frame.kind === 'message', changes)
  }

  answer(answers: readonly Answer[], changes: Changes): void {
    for (const answer of answers) this.#work.post([answer.to], answer, changes)
  }

  #seekCommits(changes: Changes): void {
    const { epochs } = this.#parts
    if (this.waiting.all.length === 0 || !epochs.isMember) return
    this.#parts.rivals.check(this.waiting.all, changes)
    const { agents } = epochs
    const helpers = [...new Set([...this.waiting.senders, ...agents])]
      .filter((agent) => agent !== this.#work.self && agents.has(agent))
      .slice(0, commitHelpersMax)
    this.#work.post(helpers, { kind: 'commit-request', body: emptyBytes }, changes)
  }

  #seekOthers(changes: Changes): void {
    const { epochs, reunion, history } = this.#parts
    const [oldest] = this.waiting.all
    // The frame for which the timer was set may have been taken long ago.
    if (oldest === undefined || !epochs.isMember || this.#ageOf(oldest) < strayMs) return
    const { senders } = this.waiting
    const { agents } = epochs
    this.strayed.add(oldest.from)
    this.#seekCommits(changes)
    // A sender that is no member here may have joined on the other branch.
    const isKnown = senders.some((sender) => agents.has(sender))
    this.answer(isKnown ? reunion.ask(senders) : reunion.askAdmin(), changes)
    // The oldest frame outlasts the first question, whose answer may make it readable.
    const isOver = (waiting: WaitingFrame): boolean =>
      (waiting === oldest && this.#ageOf(oldest) >= 2 * strayMs) ||
      (waiting.frame.kind === 'message' && history.has(waiting.frame.epoch))
    this.waiting.drop(isOver, changes)
  }

  #ageOf(frame: WaitingFrame): number {
    const nowMs = this.#work.clock.monotonicMs()
    const sinceMs = this.#sinceMs.get(frame) ?? nowMs
    this.#sinceMs.set(frame, sinceMs)
    return nowMs - sinceMs
  }
}
