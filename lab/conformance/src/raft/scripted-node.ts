// A node of a scripted cluster: the production core, a disk and a state machine that keep everything in memory, and
// what the node says when it is asked what it does.

import { isDeepStrictEqual } from 'node:util'
import {
  type Entry,
  type HardState,
  type Message,
  membershipOf,
  noMembers,
  RaftNode,
  type RaftOptions,
  type Ready,
  type Role,
  type SnapshotMark,
} from '@myelin/consensus'
import { describeMessage, describeReady, typeOf, withEntries } from './describe.ts'

/** Something on its way to a node. */
export interface Delivery {
  readonly to: string
  readonly type: string
  readonly lines: readonly string[]
  /** Comes from the node's own disk or state machine, which lose nothing. */
  readonly isLocal: boolean
  deliver(): void
}

/** What the disk or the state machine of a node has to do. */
export interface Work {
  readonly lines: readonly string[]
  readonly answers: readonly Delivery[]
  run(): void
}

export interface NodeSetup {
  readonly voters: readonly string[]
  readonly learners: readonly string[]
  /** Where the log begins; 0 for a node that knows nothing. */
  readonly index: number
  readonly options: Partial<RaftOptions>
  /** The disk and the state machine work by themselves. */
  readonly isAsync: boolean
  /** The share of the election timeout that a node waits longer. */
  readonly patience: number
}

const stateNames: Record<Role, string> = {
  follower: 'StateFollower',
  'pre-candidate': 'StatePreCandidate',
  candidate: 'StateCandidate',
  leader: 'StateLeader',
}

export class ScriptedNode {
  readonly id: string
  readonly raft: RaftNode
  readonly #isAsync: boolean
  readonly #step: (message: Message) => void
  #state: string
  /** What the node had to write last. */
  #hardState: HardState | undefined
  /** The entries on the disk, which may be behind those of the core. */
  #written: readonly Entry[] = []
  readonly appendWork: Work[] = []
  readonly applyWork: Work[] = []
  /** Whether it has given up the lead because it is no voter any more. */
  hasSteppedDown = false

  constructor(id: string, setup: NodeSetup, step: (message: Message) => void) {
    const { voters, learners, index, options, isAsync, patience } = setup
    const members = voters.length === 0 ? noMembers : membershipOf(voters, learners)
    this.id = id
    this.#isAsync = isAsync
    this.#step = step
    this.raft = new RaftNode({
      id,
      saved: {
        hardState: { term: 0, vote: undefined, commit: index },
        snapshot: { term: index > 0 ? 1 : 0, index, members },
        entries: [],
      },
      options: { ...options, appliesUnsaved: !isAsync },
      random: () => patience,
    })
    this.#state = this.state
  }

  /** What the node is, and whom it follows. */
  get state(): string {
    return `Lead:${this.raft.leader ?? 0} State:${stateNames[this.raft.role]}`
  }

  get isBusy(): boolean {
    return this.raft.hasReady || this.state !== this.#state
  }

  /** The latest state of the state machine is always at hand as a snapshot. */
  get snapshot(): SnapshotMark {
    return this.raft.log.snapshot
  }

  /** What the disk has after the last snapshot. */
  get written(): readonly Entry[] {
    return this.#written.filter(({ index }) => index >= this.raft.log.firstIndex)
  }

  /** Does what the core asks for. Returns what that was, and what is on its way to others. */
  handleReady(): { lines: string[]; sent: Delivery[] } {
    const { raft } = this
    const isNews = this.state !== this.#state
    const change = isNews ? [this.state] : []
    this.#state = this.state
    const ready = raft.ready()
    const isRepeated = isDeepStrictEqual(ready.hardState, this.#hardState)
    this.#hardState = ready.hardState ?? this.#hardState
    const outgoing = this.#isAsync
      ? ready.messages
      : [...ready.messages, ...ready.afterSave.filter(({ to }) => to !== this.id)]
    const messages = outgoing.flatMap(describeMessage)
    if (this.#isAsync)
      messages.push(...this.#planSave(ready, isRepeated), ...this.#planApply(ready.committed))
    const parts = [...change, ...describeReady(ready, { isRepeated })]
    if (messages.length > 0) parts.push('Messages:', ...messages)
    const head = `Ready MustSync=${ready.mustSync}:`
    const lines = parts.length === 0 ? ['<empty Ready>'] : [head, ...parts]
    if (!this.#isAsync) {
      this.#write(ready)
      this.#apply(ready.committed)
      raft.saved(ready)
      const index = ready.committed.at(-1)?.index ?? ready.snapshot?.index
      if (index !== undefined) raft.applied(index)
    }
    return { lines, sent: outgoing.map((message) => this.#delivery(message)) }
  }

  #planSave(ready: Ready, isRepeated: boolean): readonly string[] {
    const { entries, afterSave } = ready
    const hardState = isRepeated ? undefined : ready.hardState
    if (hardState === undefined && entries.length === 0 && afterSave.length === 0) return []
    const { log } = this.raft
    const head = `${this.id}->AppendThread MsgStorageAppend Term:${hardState?.term ?? 0} Log:0/0`
    const commit = hardState === undefined ? '' : ` Commit:${hardState.commit}`
    const vote = hardState?.vote === undefined ? '' : ` Vote:${hardState.vote}`
    const lines = withEntries(`${head}${commit}${vote}`, entries)
    const answers = afterSave.map((message) => this.#delivery(message))
    if (log.saved < log.last.index) {
      const { term, index } = ready.last
      const line = `AppendThread->${this.id} MsgStorageAppendResp Term:${this.raft.term} Log:${term}/${index}`
      answers.push(this.#answer('MsgStorageAppendResp', [line], () => {}))
    }
    // The core handles its own answers itself when it hears that all of this is saved.
    const last = answers.findLast(({ isLocal }) => isLocal)
    const work = answers.map((one) => {
      const deliver = one === last ? () => this.raft.saved(ready) : () => {}
      return one.isLocal ? { ...one, deliver } : one
    })
    this.appendWork.push({ lines, answers: work, run: () => this.#write(ready) })
    return withAnswers(lines, answers)
  }

  #planApply(entries: readonly Entry[]): readonly string[] {
    const last = entries.at(-1)
    if (last === undefined) return []
    const lines = withEntries(`${this.id}->ApplyThread MsgStorageApply Term:0 Log:0/0`, entries)
    const type = 'MsgStorageApplyResp'
    const described = withEntries(`ApplyThread->${this.id} ${type} Term:0 Log:0/0`, entries)
    const answers = [this.#answer(type, described, () => this.raft.applied(last.index))]
    this.applyWork.push({ lines, answers, run: () => this.#apply(entries) })
    return withAnswers(lines, answers)
  }

  #answer(type: string, lines: readonly string[], deliver: () => void): Delivery {
    return { to: this.id, type, lines, isLocal: true, deliver }
  }

  #write({ snapshot, entries }: Ready): void {
    const from = snapshot === undefined ? (entries[0]?.index ?? Number.POSITIVE_INFINITY) : 0
    this.#written = [...this.#written.filter(({ index }) => index < from), ...entries]
  }

  #apply(entries: readonly Entry[]): void {
    const { raft } = this
    for (const { term, index, content } of entries) {
      const wasLeader = raft.role === 'leader'
      if (content.kind === 'members') raft.changeMembers(content.change)
      this.hasSteppedDown ||= wasLeader && raft.role !== 'leader'
      raft.log.snapshot = { term, index, members: raft.members }
    }
  }

  #delivery(message: Message): Delivery {
    return {
      to: message.to,
      type: typeOf(message),
      lines: describeMessage(message),
      isLocal: message.to === this.id,
      deliver: () => this.#step(message),
    }
  }
}

function withAnswers(lines: readonly string[], answers: readonly Delivery[]): readonly string[] {
  if (answers.length === 0) return lines
  const responses = answers.flatMap((answer) => answer.lines)
  return [...lines.slice(0, -1), `${lines.at(-1)} Responses:[`, ...responses, ']']
}
