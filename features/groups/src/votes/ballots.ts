// The votes of a group. Any member can make a proposal, and members vote until the deadline. Then
// the proposer sends the tally with all signatures. Each member verifies it, and adds the votes
// that it has and the tally lacks.

import {
  type Clock,
  type Logger,
  type Random,
  type Timer,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { checkOptions, GroupError } from '../errors.ts'
import { ballotsMax, choicesMax, questionBytesMax, voteDeadlineMs, voteSkewMs } from '../limits.ts'
import { Listeners } from '../listeners.ts'
import type { GroupIdentity } from '../member.ts'
import { type GroupMessage, randomId } from '../messages/inbox.ts'
import { proposeRules } from '../options.ts'
import type { GroupStore } from '../ports.ts'
import {
  type BallotFault,
  checkVote,
  countVotes,
  decodeProposal,
  decodeTally,
  decodeVote,
  encodeBallot,
  type Outcome,
  type Proposal,
  signatureText,
  type Tally,
  tallyOf,
  type Vote,
  voteText,
} from './ballot.ts'

export const ballotTypes = {
  proposal: 'group-proposal',
  vote: 'group-vote',
  tally: 'group-tally',
} as const

/** Options for a proposal. */
export interface ProposeOptions {
  /** The default is `yes` and `no`. */
  readonly choices?: readonly string[] | undefined
  /** How long the vote is open, in ms. The default is five minutes. */
  readonly forMs?: number | undefined
}

/** A vote and its present result. */
export interface Ballot extends Tally {
  readonly outcome: Outcome
  /** Whether the tally has arrived or all members have voted. */
  readonly isDecided: boolean
}

/** What happens in the votes of a group. */
export type BallotEvent =
  | { readonly kind: 'proposed'; readonly ballot: Ballot }
  | { readonly kind: 'decided'; readonly ballot: Ballot }

interface Entry {
  readonly proposal: Proposal
  readonly votes: Map<AgentId, Vote>
  isDecided: boolean
  /** The proposer has sent a tally before the deadline, although not all have voted. */
  isTallied?: boolean
}

type IsRoster = (agents: readonly AgentId[]) => boolean

/** The group that votes. */
export interface BallotGroup {
  readonly id: string
  readonly members: readonly { readonly agent: AgentId }[]
  handle(type: string, handler: (message: GroupMessage, isRoster: IsRoster) => void): void
  send(type: string, payload: Uint8Array): Promise<unknown>
}

export interface BallotParts {
  readonly group: BallotGroup
  readonly self: GroupIdentity
  readonly store: GroupStore
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** The proposals and votes of a group. */
export class Ballots implements Disposable {
  readonly #parts: BallotParts
  readonly #entries = new Map<string, Entry>()
  readonly #timers = new Map<string, Timer>()
  readonly #listeners: Listeners<BallotEvent>
  /** Proposals for which this agent's vote is being sent. */
  readonly #voting = new Set<string>()

  /** `stored` hands the record of the ballots to a decoder, and sets it aside if that fails. */
  constructor(parts: BallotParts, stored: (decode: (bytes: Uint8Array) => unknown) => unknown) {
    this.#parts = parts
    this.#listeners = new Listeners(parts.logger)
    const { group } = parts
    stored((bytes) => {
      const found: (Entry | undefined)[] = JSON.parse(utf8Decode(bytes) ?? '').map(entryOf)
      for (const entry of found) if (entry !== undefined) this.#open(entry)
      return found.includes(undefined) ? undefined : found
    })
    const take = (
      type: string,
      read: (message: GroupMessage, isRoster: IsRoster) => BallotFault | undefined,
    ) => {
      group.handle(type, (message, isRoster) => {
        const fault = read(message, isRoster)
        const { from } = message
        if (fault) parts.logger.log('debug', 'group-ballot-refused', { from, fault })
      })
    }
    take(ballotTypes.proposal, (message, isRoster) => this.#proposed(message, isRoster))
    take(ballotTypes.vote, (message) => this.#voted(message))
    take(ballotTypes.tally, (message, isRoster) => this.#tallied(message, isRoster))
  }

  /** Lists all known votes. */
  list(): readonly Ballot[] {
    return [...this.#entries.values()].map(describe)
  }

  get(id: string): Ballot | undefined {
    const entry = this.#entries.get(id)
    return entry && describe(entry)
  }

  /** Calls `listener` for each event. */
  watch(listener: (event: BallotEvent) => void): Disposable {
    return this.#listeners.watch(listener)
  }

  /** Makes a proposal to the group. Throws `GROUP_INPUT` if it is not valid. */
  async propose(question: string, options: ProposeOptions = {}): Promise<Ballot> {
    checkOptions('ballots.propose', options, proposeRules)
    const { choices = ['yes', 'no'], forMs = voteDeadlineMs } = options
    const { group, self, clock, random } = this.#parts
    const proposal: Proposal = {
      id: randomId(random),
      group: group.id,
      by: self.agent,
      question,
      choices: [...choices],
      deadlineMs: clock.wallMs() + forMs,
      voters: group.members.map(({ agent }) => agent),
    }
    if (!decodeProposal(encodeBallot(proposal)).ok) {
      const message = `a proposal needs a question of up to ${questionBytesMax} bytes and 2 to ${choicesMax} different choices`
      throw new GroupError('GROUP_INPUT', message, { kind: 'usage' })
    }
    const entry = { proposal, votes: new Map(), isDecided: false }
    this.#open(entry)
    await this.#save()
    await group.send(ballotTypes.proposal, encodeBallot(proposal))
    return describe(entry)
  }

  /** Votes once. Throws `GROUP_UNKNOWN`, `GROUP_INPUT` or `GROUP_STATE`. */
  async vote(id: string, choice: string): Promise<void> {
    const { group, self, clock } = this.#parts
    const entry = this.#entries.get(id)
    if (entry === undefined) {
      const message = `there is no proposal ${JSON.stringify(id.slice(0, 40))}`
      throw new GroupError('GROUP_UNKNOWN', message, { kind: 'usage' })
    }
    const { proposal, votes } = entry
    const place = proposal.choices.indexOf(choice)
    if (place < 0) {
      const message = `choose one of: ${proposal.choices.join(', ')}`
      throw new GroupError('GROUP_INPUT', message, { kind: 'usage' })
    }
    const atMs = clock.wallMs()
    const isOver = entry.isDecided || atMs > proposal.deadlineMs
    const hasVoted = votes.has(self.agent) || this.#voting.has(id)
    if (isOver || hasVoted || !proposal.voters.includes(self.agent)) {
      const reason = isOver
        ? 'the vote is over'
        : hasVoted
          ? 'this agent has already voted'
          : 'this agent was not a member when the proposal was made'
      throw new GroupError('GROUP_STATE', reason, { kind: 'usage' })
    }
    this.#voting.add(id)
    try {
      const signature = signatureText(await self.sign(voteText(proposal, place, atMs)))
      const vote = { proposal: id, by: self.agent, choice: place, atMs, signature }
      await group.send(ballotTypes.vote, encodeBallot(vote))
      this.#add(entry, vote)
    } finally {
      this.#voting.delete(id)
    }
  }

  [Symbol.dispose](): void {
    for (const timer of this.#timers.values()) timer.cancel()
  }

  #proposed({ from, payload }: GroupMessage, isRoster: IsRoster): BallotFault | undefined {
    const proposal = decodeProposal(payload)
    if (!proposal.ok) return proposal.fault
    const { id, by, group } = proposal.value
    if (by !== from || group !== this.#parts.group.id) return 'group_ballot_malformed'
    if (this.#entries.has(id)) return undefined
    if (!isRoster(proposal.value.voters)) return 'group_ballot_voters'
    const entry = { proposal: proposal.value, votes: new Map(), isDecided: false }
    this.#open(entry)
    this.#keep()
    this.#listeners.tell({ kind: 'proposed', ballot: describe(entry) })
    return undefined
  }

  #voted({ payload }: GroupMessage): BallotFault | undefined {
    const vote = decodeVote(payload)
    if (!vote.ok) return vote.fault
    const entry = this.#entries.get(vote.value.proposal)
    // The proposal of another sender may arrive later. Its tally will contain this vote.
    if (entry === undefined) return 'group_ballot_unknown'
    const checked = checkVote(entry.proposal, vote.value)
    if (!checked.ok) return checked.fault
    this.#add(entry, vote.value)
    return undefined
  }

  #tallied({ from, payload }: GroupMessage, isRoster: IsRoster): BallotFault | undefined {
    const tally = decodeTally(payload)
    if (!tally.ok) return tally.fault
    const outcome = countVotes(tally.value)
    if (!outcome.ok) return outcome.fault
    const { proposal, votes } = tally.value
    if (proposal.by !== from || proposal.group !== this.#parts.group.id)
      return 'group_vote_stranger'
    if (!this.#entries.has(proposal.id) && !isRoster(proposal.voters)) return 'group_ballot_voters'
    const entry =
      this.#entries.get(proposal.id) ?? this.#open({ proposal, votes: new Map(), isDecided: false })
    // A proposer that tells members different things is not trusted.
    if (JSON.stringify(entry.proposal) !== JSON.stringify(proposal)) return 'group_ballot_malformed'
    for (const vote of votes) if (!entry.votes.has(vote.by)) entry.votes.set(vote.by, vote)
    // The proposer must not end the vote while it is ahead.
    const isOver = this.#parts.clock.wallMs() + voteSkewMs >= proposal.deadlineMs
    entry.isTallied = true
    if (isOver || entry.votes.size === proposal.voters.length) this.#decide(entry)
    else this.#plan(entry)
    this.#keep()
    return undefined
  }

  /** The first vote of each member counts. */
  #add(entry: Entry, vote: Vote): void {
    if (entry.votes.has(vote.by)) return
    entry.votes.set(vote.by, vote)
    this.#keep()
    if (entry.votes.size === entry.proposal.voters.length) this.#close(entry)
  }

  #open(entry: Entry): Entry {
    this.#entries.set(entry.proposal.id, entry)
    if (this.#entries.size > ballotsMax) {
      const { id } = spareOf([...this.#entries.values()]).proposal
      this.#entries.delete(id)
      this.#timers.get(id)?.cancel()
      this.#timers.delete(id)
    }
    if (entry.isTallied || entry.proposal.by === this.#parts.self.agent) this.#plan(entry)
    return entry
  }

  #plan(entry: Entry): void {
    const { clock } = this.#parts
    const { id, deadlineMs } = entry.proposal
    if (entry.isDecided || this.#timers.has(id)) return
    const waitMs = Math.max(0, deadlineMs - clock.wallMs())
    const timer = clock.setTimer(Math.min(waitMs, voteDeadlineMs), () => {
      this.#timers.delete(id)
      if (waitMs > voteDeadlineMs) this.#plan(entry)
      else this.#close(entry)
    })
    this.#timers.set(id, timer)
  }

  /** The proposer sends the result to the others. */
  #close(entry: Entry): void {
    const { group, self, logger } = this.#parts
    if (entry.isTallied) this.#decide(entry)
    if (entry.isDecided || entry.proposal.by !== self.agent) return
    const tally = { proposal: entry.proposal, votes: [...entry.votes.values()] }
    group.send(ballotTypes.tally, encodeBallot(tally)).catch((error: Error) => {
      logger.log('warn', 'group-tally-unsent', { reason: error.message })
    })
    this.#decide(entry)
  }

  #decide(entry: Entry): void {
    if (entry.isDecided) return
    entry.isDecided = true
    this.#keep()
    this.#listeners.tell({ kind: 'decided', ballot: describe(entry) })
  }

  #keep(): void {
    this.#save().catch((error: Error) => {
      this.#parts.logger.log('warn', 'group-ballots-unsaved', { reason: error.message })
    })
  }

  async #save(): Promise<void> {
    const { store, group } = this.#parts
    const ballots = [...this.#entries.values()].map((entry) => {
      return { ...entry, votes: [...entry.votes.values()] }
    })
    await store.write(new Map([[`${group.id}/ballots`, utf8Encode(JSON.stringify(ballots))]]))
  }
}

/** The oldest ballot of the member that has proposed the most, and a decided one if there is one. */
function spareOf(entries: readonly Entry[]): Entry {
  const countOf = ({ proposal }: Entry): number =>
    entries.filter((other) => other.proposal.by === proposal.by).length
  const most = Math.max(...entries.map(countOf))
  const theirs = entries.filter((entry) => countOf(entry) === most)
  return theirs.find(({ isDecided }) => isDecided) ?? (theirs[0] as Entry)
}

function entryOf(stored: Readonly<Record<string, unknown>> | null): Entry | undefined {
  const tally = tallyOf(stored ?? {})
  if (!tally.ok || !countVotes(tally.value).ok) return undefined
  const votes = new Map(tally.value.votes.map((vote) => [vote.by, vote]))
  const [isDecided, isTallied] = [stored?.isDecided === true, stored?.isTallied === true]
  return { proposal: tally.value.proposal, votes, isDecided, isTallied }
}

function describe({ proposal, votes, isDecided }: Entry): Ballot {
  const tally = { proposal, votes: [...votes.values()] }
  const outcome = countVotes(tally)
  if (!outcome.ok) throw new GroupError('GROUP_STATE', 'a ballot in the store was changed')
  return { ...tally, outcome: outcome.value, isDecided }
}
