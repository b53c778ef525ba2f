// Which groups renew which, and the votes for new admins. They are in one record of their own, which
// earlier versions leave alone.

import { type Logger, utf8Decode, utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { GroupStore } from '../ports.ts'
import { asidePrefix } from '../storage/group-records.ts'
import { type AdminVote, adminVoteOf } from './election.ts'

/** A group that renews another. */
export interface Renewal {
  readonly group: string
  /** The id of the first generation that this agent knows. */
  readonly root: string
  /** Later generations have higher numbers. Of two with the same, that with the higher id is the later. */
  readonly generation: number
  /** The agent that has created it. */
  readonly by: AgentId
  /** False until that agent has added this one. Anyone can name any id as a successor. */
  readonly isJoined: boolean
  /** The votes that have elected this agent. */
  readonly votes?: readonly AdminVote[] | undefined
}

const key = 'renewals'

export class RenewalRegistry {
  readonly #store: GroupStore
  readonly #renewals = new Map<string, Renewal>()
  /** The last vote of each member, by the first generation of its group. */
  readonly #votes = new Map<string, readonly AdminVote[]>()
  readonly #chains = new Map<string, readonly string[]>()

  private constructor(store: GroupStore) {
    this.#store = store
  }

  /** A damaged record is set aside. The generations of a group then go on as separate groups. */
  static async open(store: GroupStore, logger: Logger): Promise<RenewalRegistry> {
    const registry = new RenewalRegistry(store)
    const bytes = new Map(await store.read(key)).get(key)
    if (bytes === undefined) return registry
    try {
      const { renewals, votes } = JSON.parse(utf8Decode(bytes) ?? '')
      for (const renewal of renewals as Renewal[]) registry.set(renewal)
      for (const [group, list] of votes as [string, unknown[]][])
        registry.#votes.set(
          group,
          list.flatMap((one) => adminVoteOf(one) ?? []),
        )
    } catch {
      logger.log('warn', 'group-record-set-aside', { record: key })
      await store.write(
        new Map([
          [`${asidePrefix}${key}`, bytes],
          [key, undefined],
        ]),
      )
    }
    return registry
  }

  get(group: string): Renewal | undefined {
    return this.#renewals.get(group)
  }

  set(renewal: Renewal): void {
    this.#renewals.set(renewal.group, renewal)
    this.#chains.clear()
  }

  rootOf(group: string): string {
    const renewal = this.#renewals.get(group)
    return renewal?.isJoined ? renewal.root : group
  }

  /** The renewals of a group's first generation, joined or not. */
  renewalsOf(group: string): Renewal[] {
    const root = this.rootOf(group)
    return [...this.#renewals.values()].filter((renewal) => renewal.root === root)
  }

  /** The ids of all generations of a group that this agent has joined, the oldest first. */
  chainOf(group: string): readonly string[] {
    const known = this.#chains.get(group)
    if (known !== undefined) return known
    const later = this.renewalsOf(group)
      .filter(({ isJoined }) => isJoined)
      .sort((a, b) => a.generation - b.generation || (a.group < b.group ? -1 : 1))
    const chain = [this.rootOf(group), ...later.map((renewal) => renewal.group)]
    this.#chains.set(group, chain)
    return chain
  }

  votesIn(group: string): readonly AdminVote[] {
    return this.#votes.get(this.rootOf(group)) ?? []
  }

  clearVotes(group: string): void {
    this.#votes.delete(this.rootOf(group))
  }

  /** A vote replaces the one that its member has cast before. */
  addVote(group: string, vote: AdminVote, members: ReadonlySet<AgentId>): void {
    const votes = this.votesIn(group)
    if (votes.some(({ by, atMs }) => by === vote.by && atMs > vote.atMs)) return
    this.#votes.set(this.rootOf(group), [
      ...votes.filter(({ by }) => by !== vote.by && members.has(by)),
      vote,
    ])
  }

  /** Call this when a group was deleted. `exists` says whether this agent has a group. */
  async forget(group: string, exists: (group: string) => boolean): Promise<void> {
    const size = this.#renewals.size + this.#votes.size
    const isLast = !this.chainOf(group).some(exists)
    if (isLast) this.clearVotes(group)
    for (const gone of isLast ? this.renewalsOf(group).map((one) => one.group) : [group])
      this.#renewals.delete(gone)
    this.#chains.clear()
    if (this.#renewals.size + this.#votes.size < size) await this.save()
  }

  async save(): Promise<void> {
    const record = { renewals: [...this.#renewals.values()], votes: [...this.#votes] }
    const isEmpty = this.#renewals.size + this.#votes.size === 0
    const bytes = isEmpty ? undefined : utf8Encode(JSON.stringify(record))
    await this.#store.write(new Map([[key, bytes]]))
  }
}
