// Collects the votes for a new admin, and renews the group when this agent has won. Votes are
// messages of the same type as the announcement of a successor, so earlier versions ignore them.

import { hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { GroupError } from '../errors.ts'
import { type Group, internals } from '../group.ts'
import { adminVoteMs, membersMax, unconfirmedMs } from '../limits.ts'
import type { GroupParts } from '../ports.ts'
import {
  type AdminVote,
  adminVoteOf,
  adminVoteText,
  countAdminVotes,
  type Election,
  type Electorate,
  verifyAdminVote,
} from '../renewal/election.ts'
import type { RenewalRegistry } from '../renewal/renewal-registry.ts'

export interface ElectionParts {
  readonly registry: RenewalRegistry
  newest(group: Group): Group
  /** Sends a value to the members of all generations. */
  send(group: Group, value: object): Promise<void>
  /** Called when this agent has enough votes, and again for each further one. */
  won(group: Group): Promise<void>
}

export class Elections {
  readonly #parts: Pick<GroupParts, 'self' | 'clock'>
  readonly #groups: ElectionParts

  constructor(parts: Pick<GroupParts, 'self' | 'clock'>, groups: ElectionParts) {
    this.#parts = parts
    this.#groups = groups
  }

  /** See `Group.elect`. */
  async vote(handle: Group, candidate: AgentId): Promise<Election> {
    const { self, clock } = this.#parts
    const group = this.#groups.newest(handle)
    const electorate = this.#electorateOf(group)
    if (!electorate.members.has(candidate)) {
      const message = `${candidate} is not a member of this group`
      throw new GroupError('GROUP_UNKNOWN', message, { kind: 'usage' })
    }
    const last = this.#groups.registry.votesIn(group.id).find(({ by }) => by === self.agent)
    const atMs = Math.max(Math.floor(clock.wallMs()), (last?.atMs ?? 0) + 1)
    const terms = { group: group.id, candidate, atMs }
    const signature = hexEncode(await self.sign(adminVoteText(electorate, terms)))
    const vote = { ...terms, by: self.agent, signature }
    await this.#groups.send(group, { vote })
    const election = this.#count(group, candidate, [vote])
    await this.take(group, vote)
    return election
  }

  async take(group: Group, vote: AdminVote): Promise<void> {
    const electorate = this.#electorateOf(group)
    if (!verifyAdminVote(electorate, vote)) return
    this.#groups.registry.addVote(group.id, vote, electorate.members)
    await this.#groups.registry.save()
    if (vote.candidate === this.#parts.self.agent) await this.#groups.won(group)
  }

  /** The votes for this agent, if they make it the admin. */
  winningVotes(group: Group): AdminVote[] | undefined {
    const votes = this.#groups.registry.votesIn(group.id)
    const election = votes.length > 0 ? this.#count(group, this.#parts.self.agent) : undefined
    return election?.hasQuorum ? votes.filter(({ by }) => election.voters.includes(by)) : undefined
  }

  /** Counts the votes in an announcement, which may have waited as long as mail does. */
  verify(group: Group, candidate: AgentId, listed: unknown): Election {
    const list = Array.isArray(listed) ? listed.slice(0, membersMax) : []
    const known = new Map(this.#groups.registry.votesIn(group.id).map((one) => [one.by, one]))
    const isWithdrawn = ({ by, atMs }: AdminVote): boolean => {
      const last = known.get(by)
      return last !== undefined && last.atMs > atMs && last.candidate !== candidate
    }
    const votes = list.flatMap((one) => adminVoteOf(one) ?? []).filter((one) => !isWithdrawn(one))
    const sinceMs = this.#parts.clock.wallMs() - adminVoteMs - unconfirmedMs
    return countAdminVotes(this.#electorateOf(group), votes, { candidate, sinceMs })
  }

  #count(group: Group, candidate: AgentId, more: readonly AdminVote[] = []): Election {
    const sinceMs = this.#parts.clock.wallMs() - adminVoteMs
    const votes = [...this.#groups.registry.votesIn(group.id), ...more]
    return countAdminVotes(this.#electorateOf(group), votes, { candidate, sinceMs })
  }

  /** Members that have not moved to the newest generation count too, or the first to move could decide alone. */
  #electorateOf(group: Group): Electorate {
    const { registry, newest } = this.#groups
    const { generations, epochs } = newest(group)[internals]
    const groups = [
      registry.rootOf(group.id),
      ...registry.renewalsOf(group.id).map((one) => one.group),
    ]
    const { members, unvetted } = generations
    return { groups, members, unvetted, admins: epochs.charter.admins }
  }
}
