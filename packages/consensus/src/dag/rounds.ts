// Votes of all members, in rounds. In the first round each member prefers the vertex that it has seen first. If a quorum
// prefers the same one, those who see that commit to it. If the votes are split, another round begins, in which the members
// look at the votes of the last one. Should that not help, one member breaks the tie in each further round.
//
// A member that has committed to a vertex stays with it until a quorum prefers another one in a later round (Buchman, Kwon and
// Milosevic 2018, section 3.1). That keeps decisions safe however long messages take.

import { faultyMax, quorumOf } from '../pbft/quorum.ts'
import type { Contest, Voting } from './contest.ts'
import { followedRoundMax } from './limits.ts'
import type { DagVote, Proof, VertexId } from './messages.ts'

/** Rounds grow longer up to this factor, in case that the network is slow. */
const longestRound = 16

export class Rounds implements Voting {
  readonly #contest: Contest
  readonly #quorum: number
  #round = 0
  /** Ticks in this round. */
  #waited = 0
  /** Ticks since a quorum is in this round or a later one. */
  #late = 0
  /** What a quorum preferred in the latest round of which this member knows. */
  #best: Proof | undefined
  /** What this member has committed to. */
  #lock: Proof | undefined

  constructor(contest: Contest) {
    this.#contest = contest
    this.#quorum = quorumOf(contest.parts.members.length)
  }

  get lock(): Proof | undefined {
    return this.#lock
  }

  advance(): void {
    const { proof } = this.#contest.prefers
    if (proof !== undefined) this.learn(proof)
    this.#follow()
    this.#commit()
    this.#prefer()
  }

  /** Takes what a quorum prefers. */
  learn(proof: Proof): void {
    if (!this.knows(proof)) this.#best = proof
  }

  knows({ round }: Proof): boolean {
    return this.#best !== undefined && this.#best.round >= round
  }

  tick(): void {
    const { prefers } = this.#contest
    this.#waited += 1
    if (prefers.reached(this.#round) >= this.#quorum) this.#late += 1
    const { roundTicks, repeatTicks } = this.#contest.parts.options
    const timeoutTicks = this.#isSplit ? repeatTicks / 2 : roundTicks
    const hasNext = this.#round < Number.MAX_SAFE_INTEGER
    if (hasNext && this.#late > timeoutTicks * this.#length) this.#enter(this.#round + 1)
    this.#prefer()
  }

  restore(record: { readonly vote: DagVote } | { readonly proof: Proof }): void {
    if ('proof' in record) {
      this.#best = record.proof
      this.#lock = record.proof
    } else this.#round = Math.max(this.#round, record.vote.round)
  }

  repeat(): void {
    this.#contest.repeat()
    if (this.#round > 0) this.#tellBest()
  }

  get #length(): number {
    return Math.min(this.#round + 1, longestRound)
  }

  /** Whether no vertex can get a quorum in this round any more. */
  get #isSplit(): boolean {
    const { prefers, parts } = this.#contest
    const most = Math.max(0, ...prefers.wishes().values())
    return most + parts.members.length - prefers.reached(this.#round) < this.#quorum
  }

  /** One of those who are ahead is honest if they are more than may lie. */
  #follow(): void {
    const { prefers, parts } = this.#contest
    const ahead = parts.members
      .map((member) => prefers.of(member)?.round ?? 0)
      .sort((a, b) => b - a)
    const reached = Math.min(ahead[faultyMax(parts.members.length)] ?? 0, followedRoundMax)
    if (reached > this.#round) this.#enter(reached)
  }

  #enter(round: number): void {
    this.#round = round
    this.#waited = 0
    this.#late = 0
    this.#tellBest()
  }

  /** Whoever breaks the tie has to know what others have committed to. */
  #tellBest(): void {
    if (this.#best !== undefined) this.#contest.parts.send({ kind: 'proof', proof: this.#best })
  }

  /** Only in the round itself: later on, this member may have preferred something else already. */
  #commit(): void {
    const { own, parts } = this.#contest
    const proof = this.#best
    if (proof === undefined || proof.round !== this.#round) return
    if (own.commit !== undefined && own.commit.round >= proof.round) return
    if (this.#contest.vertex(proof.vertex) === undefined) this.#askFor(proof)
    else {
      this.#lock = proof
      parts.lock(proof)
      this.#contest.vote('commit', proof.round, proof.vertex)
    }
  }

  #prefer(): void {
    const { prefer } = this.#contest.own
    if (prefer !== undefined && prefer.round >= this.#round) return
    const choice = this.#choice
    if (choice !== undefined) this.#contest.vote('prefer', this.#round, choice)
  }

  get #choice(): VertexId | undefined {
    if (this.#round === 0) return this.#contest.choices[0]
    if (this.#round > 1) {
      const { members, id } = this.#contest.parts
      const breaker = members[this.#round % members.length]
      // It has to hear of all commits first, and the others wait for it.
      const timeoutTicks = breaker === id ? this.#length : 3 * this.#length
      const said = breaker === undefined ? undefined : this.#contest.prefers.of(breaker)
      const isHeard = said?.round === this.#round && this.#mayPrefer(said.vertex)
      if (isHeard) return said.vertex
      if (this.#waited < timeoutTicks) return undefined
    }
    if (this.#best === undefined) return this.#favourite
    if (this.#contest.vertex(this.#best.vertex) !== undefined) return this.#best.vertex
    this.#askFor(this.#best)
    return undefined
  }

  #mayPrefer(id: VertexId): boolean {
    if (!this.#contest.mayChoose(id)) return false
    if (this.#lock === undefined || this.#lock.vertex === id) return true
    return this.#best?.vertex === id && this.#best.round > this.#lock.round
  }

  /** What most members want. All of them break a tie in the same way. */
  get #favourite(): VertexId | undefined {
    const wishes = this.#contest.prefers.wishes()
    const count = (id: VertexId) => wishes.get(id) ?? 0
    const [favourite] = [...this.#contest.choices].sort(
      (a, b) => count(b) - count(a) || (a < b ? -1 : 1),
    )
    return favourite
  }

  #askFor({ vertex, signatures }: Proof): void {
    for (const { node } of signatures) this.#contest.parts.ask(vertex, node)
  }
}
