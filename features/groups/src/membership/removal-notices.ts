// Tells an agent that it is not a member any more, and decides whether such a notice is true. The
// commit that removes an agent may never reach it, because its author has also ended its trust.
//
//   u8 reason · u64 the first epoch without the agent · links of the proof
//
// Without a proof, a notice counts only from an admin, or from most of the other members. Otherwise
// any member could make another one stop.

import { ByteReader, ByteWriter, emptyBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { History } from '../branches/history.ts'
import { decodeLink, decodeLinks, encodeLinks } from '../branches/link.ts'
import { proveRemoval, verifyRemoval } from '../branches/removal-proof.ts'
import type { MemberWork } from '../delivery/member-work.ts'
import { commitHelpersMax, inheritedBytesMax, noticeMs } from '../limits.ts'
import type { Changes } from '../storage/group-records.ts'
import type { Epochs } from './epochs.ts'
import type { Relatives } from './membership-parts.ts'
import { numberOf, type Tenures } from './tenures.ts'

/** `unknown` comes from a member that has invited the agent, and may only be behind. */
const reasons = ['unknown', 'left', 'removed'] as const

export interface RemovalNoticeParts {
  readonly epochs: Epochs
  readonly history: History
  readonly tenures: Tenures
  readonly relatives: Relatives
}

/** The end of this agent's membership. */
export interface Ending {
  readonly by: AgentId
  /** False if it has left. */
  readonly isRemoved: boolean
}

export class RemovalNotices {
  readonly #work: MemberWork
  readonly #parts: RemovalNoticeParts
  /** Members that say without a proof that this agent is none. */
  readonly #claims = new Map<AgentId, (typeof reasons)[number]>()
  /** Agents that have just got a notice. */
  readonly #notified = new Set<AgentId>()
  /** Removed agents that have got one in this process because they were reachable. */
  readonly #greeted = new Set<AgentId>()

  constructor(work: MemberWork, parts: RemovalNoticeParts) {
    this.#work = work
    this.#parts = parts
  }

  /** Members that say without a proof that this agent is none. */
  get claimants(): AgentId[] {
    const { agents, isMember } = this.#parts.epochs
    return isMember ? [...this.#claims.keys()].filter((agent) => agents.has(agent)) : []
  }

  /** Whether an agent is known to have been a member, and is none any more. */
  isFormer(agent: AgentId): boolean {
    const { epochs, tenures, relatives } = this.#parts
    if (relatives.isBarred(agent)) return true
    if (epochs.agents.has(agent)) return false
    return tenures.endOf(agent) !== undefined || epochs.charter.removed.includes(agent)
  }

  /** Whether a reachable agent is due for a notice. It may not know this member, and then would not ask. */
  isDue(agent: AgentId): boolean {
    const { agents, charter } = this.#parts.epochs
    if (agents.has(agent) || !charter.removed.includes(agent) || this.#greeted.has(agent))
      return false
    this.#greeted.add(agent)
    return true
  }

  /** Gives the members that this one has added the latest amendments, as proofs of earlier removals. */
  added(agents: readonly AgentId[], changes: Changes): void {
    const { epochs, history } = this.#parts
    if (agents.length === 0 || epochs.charter.removed.length === 0) return
    let bytes = 0
    const all = history.amendments()
    const first = all.findLastIndex((link) => {
      bytes += 4 + link.length
      return bytes > inheritedBytesMax
    })
    this.#work.post(
      agents,
      { kind: 'amendments', body: encodeLinks(all.slice(first + 1)) },
      changes,
    )
  }

  /** Takes what `added` has sent. */
  inherit(body: Uint8Array): void {
    const { history, tenures } = this.#parts
    const links = body.length > inheritedBytesMax ? [] : decodeLinks(body)
    history.inherit(links.filter(({ groupContext }) => groupContext.epoch < tenures.since))
  }

  /** Call this when a former member has sent a frame. */
  answer(agent: AgentId, changes: Changes): void {
    if (!this.#notified.has(agent)) this.notify(agent, changes)
  }

  notify(agent: AgentId, changes: Changes): void {
    const { epochs, history, tenures, relatives } = this.#parts
    const isBarred = relatives.isBarred(agent)
    if (!epochs.isMember || (epochs.agents.has(agent) && !isBarred)) return
    const isRemoved = isBarred || epochs.charter.removed.includes(agent)
    const proof = isRemoved ? proveRemoval(agent, history.amendments()) : undefined
    const reason = isRemoved ? 'removed' : this.isFormer(agent) ? 'left' : 'unknown'
    // A removal that this member has not seen lies before its own addition.
    const latest =
      (reason === 'removed' && !isBarred && tenures.since) || numberOf(epochs.current) + 1
    const epoch = proof?.epoch ?? (isBarred ? latest : (tenures.endOf(agent) ?? latest))
    const writer = new ByteWriter().u8(reasons.indexOf(reason)).u53(epoch)
    const body = writer.put(encodeLinks(proof?.links ?? [])).finish()
    this.#work.post([agent], { kind: 'removal', body }, changes)
    this.#notified.add(agent)
    this.#work.plan('notified', noticeMs, () => this.#notified.clear())
  }

  /** Call this when another member has removed an agent. A few members tell it, after that member's turn. */
  removed(agent: AgentId, by: AgentId): void {
    const others = [...this.#parts.epochs.agents].filter((member) => member !== by)
    if (!others.slice(0, commitHelpersMax).includes(this.#work.self)) return
    this.#work.plan(`notice ${agent}`, noticeMs, (changes) => this.answer(agent, changes))
  }

  /** Call this when a member has shown that it takes this agent for one. */
  withdraw(agent: AgentId): void {
    this.#claims.delete(agent)
  }

  /** Asks a few members, beginning with `first` and the admins, whether this agent is still one. */
  inquire(first: readonly AgentId[], changes: Changes): void {
    const { agents, charter } = this.#parts.epochs
    const asked = [...new Set([...first, ...charter.admins, ...agents])]
      .filter((agent) => agents.has(agent) && agent !== this.#work.self)
      .filter((agent) => first.includes(agent) || !this.#claims.has(agent))
      .slice(0, commitHelpersMax)
    this.#work.post(asked, { kind: 'contact', body: emptyBytes }, changes)
  }

  async take(from: AgentId, body: Uint8Array, changes: Changes): Promise<Ending | undefined> {
    const { epochs, history, tenures, relatives } = this.#parts
    const { agents, charter, current, isMember } = epochs
    const reader = new ByteReader(body)
    const [reason, epoch] = [reasons[reader.u8()], reader.u53()]
    // A member that is behind may speak of an earlier membership.
    const since = Math.max(tenures.since, numberOf(current) - history.length + 1)
    if (!isMember || !reader.isValid || reason === undefined) return undefined
    if (reason !== 'unknown' && epoch <= since) return undefined
    const by = await this.#provedRemover(reader.rest(), since)
    if (by !== undefined) return { by, isRemoved: true }
    if (!agents.has(from)) return undefined
    const isNew = !this.#claims.has(from)
    this.#claims.set(from, reason)
    // One member can invite any number of others.
    const vetted = [...agents].filter(
      (one) => one !== this.#work.self && !tenures.unvetted.has(one),
    )
    const { length } = vetted.filter(
      (agent) => (this.#claims.get(agent) ?? 'unknown') !== 'unknown',
    )
    const isExpected = tenures.isLeaving || charter.removed.includes(this.#work.self)
    const isVouched = charter.admins.includes(from) || relatives.isAnnouncer(from)
    const isMajority = length > 1 && 2 * length > vetted.length
    if (reason !== 'unknown' && (isExpected || isVouched || isMajority)) {
      this.#claims.clear()
      return { by: from, isRemoved: reason === 'removed' }
    }
    if (isNew) this.inquire([], changes)
    return undefined
  }

  /** An amendment from before the last one that this member knows could bring back a former admin. */
  async #provedRemover(proof: Uint8Array, first: number): Promise<AgentId | undefined> {
    const { epochs, history } = this.#parts
    const links = decodeLinks(proof)
    if (links.length === 0) return undefined
    const last = decodeLink(history.amendments().at(-1) ?? emptyBytes)
    const since = Math.max(first, Number(last?.groupContext.epoch ?? 0))
    const claim = { agent: this.#work.self, links, since }
    return await verifyRemoval(epochs.current.state, claim, epochs.parts.suite).catch(
      () => undefined,
    )
  }
}
