// Leads a change of the members. Any member that stays can, so that a lost founder can be replaced.
// The leader sees no secret of others, and each step can be repeated. The methods throw `Refusal`.

import { type MemberChange, type Proposal, requestId } from '@myelin/authority/members'
import { hexEncode } from '@myelin/base'
import type { AnswerOf, CallKind, CallOf } from './calls.ts'
import type { Member } from './member.ts'
import { insist, Refusal, refusalOfAll } from './refusal.ts'

export interface WantedMembers {
  /** With the leader. */
  readonly members: readonly string[]
  readonly threshold?: number | undefined
  /** The default is the present one if it stays, and otherwise the leader. */
  readonly founder?: string | undefined
}

export class ChangeLeader {
  readonly #member: Member
  #isRunning = false

  constructor(member: Member) {
    this.#member = member
  }

  /** Finishes an interrupted change first. `isDone` says that this was the wanted one. */
  async plan(wanted: WantedMembers): Promise<{ change: MemberChange; isDone: boolean }> {
    const { parts, resharing } = this.#member
    const { state } = parts.ledger
    insist(!this.#isRunning, 'member_busy')
    await resharing.settle({ isLeading: true })
    const before = state.authority
    insist(before !== undefined, 'authority_unknown')
    if (state.isRestored) await this.#member.catchUp()
    const { charter } = before
    const present = wanted.members.find((agent) => agent === charter.members[0])
    const { threshold = charter.threshold, founder = present ?? parts.self } = wanted
    const members = [founder, ...wanted.members.filter((agent) => agent !== founder).sort()]
    const isSame = members.join() === charter.members.join() && threshold === charter.threshold
    const isDone = isSame && state.isUnconfirmed === true && (await this.#confirm())
    return { change: { kind: 'members', before, members, threshold }, isDone }
  }

  async propose(change: MemberChange): Promise<Proposal> {
    return (await this.#survey(change)).proposal
  }

  /** Resolves when all new members use their new shares, and have deleted their old ones. */
  async run(change: MemberChange): Promise<void> {
    insist(!this.#isRunning, 'member_busy')
    this.#isRunning = true
    try {
      const { parts, resharing } = this.#member
      const { proposal, dealers } = await this.#survey(change)
      const fault = proposal.absent.length > 0 ? 'member_absent' : 'not_approved'
      if (proposal.approved.length < proposal.needed)
        throw new Refusal(fault, { says: proposal.waiting.join(', ') })
      const round = hexEncode(parts.random.fill(new Uint8Array(16)))
      const call = { kind: 'receive', round, change: proposal.id, dealers } as const
      const { answers, failures } = await this.#askEach(change.members, call)
      if (failures.size > 0) throw refusalOfAll(failures, parts.nameOf)
      const [digest, other] = new Set([...answers.values()].map((answer) => answer.digest))
      insist(other === undefined, 'deals_differ')
      await resharing.settle({ isLeading: true })
      const hasSwitched = parts.ledger.state.authority?.sharing?.digest === digest
      insist(hasSwitched && (await this.#confirm()), 'change_unfinished')
    } finally {
      this.#isRunning = false
    }
  }

  /** All new members have to approve. Those that leave are asked only if too few dealers stay. */
  async #survey(change: MemberChange) {
    const { parts, approvals, resharing } = this.#member
    const { members, before } = change
    const { threshold, members: old } = before.charter
    const call = { kind: 'propose', request: JSON.stringify(change) } as const
    const id = requestId(call.request)
    resharing.check(change, parts.self)
    await approvals.approve(id, change)
    const { answers, failures } = await this.#askEach(members, call)
    const absent = members.filter((agent) => failures.get(agent)?.fault === 'member_absent')
    if (failures.size > absent.length) throw refusalOfAll(failures, parts.nameOf)
    const staying = old.filter((agent) => absent.includes(agent) || answers.get(agent)?.canDeal)
    const lacking = Math.max(0, threshold - staying.length)
    const leaving = lacking > 0 ? old.filter((agent) => !members.includes(agent)) : []
    for (const [agent, answer] of (await this.#askEach(leaving, call)).answers)
      answers.set(agent, answer)
    const helping = leaving.filter((agent) => answers.get(agent)?.canDeal)
    const names = (agents: readonly string[]) => agents.map(parts.nameOf)
    if (helping.length < lacking) {
      const unable = names(old.filter((agent) => !answers.get(agent)?.canDeal)).join(', ')
      throw new Refusal('shares_too_few', { says: `it takes ${threshold}, and ${unable} cannot` })
    }
    const hasApproved = (agent: string) => answers.get(agent)?.isApproved === true
    const helpers = helping.filter(hasApproved).slice(0, lacking)
    const asked = [...members, ...(helpers.length < lacking ? helping : helpers)]
    const proposal = {
      id,
      needed: members.length + lacking,
      approved: names(asked.filter(hasApproved)),
      waiting: names(asked.filter((agent) => !hasApproved(agent))),
      absent: names(absent),
    }
    return { proposal, dealers: [...staying, ...helpers] }
  }

  /** Tells the members to use the new shares. False if one has none, which takes another change. */
  async #confirm(): Promise<boolean> {
    const { parts, resharing } = this.#member
    const { ledger, nameOf } = parts
    const { id, charter, sharing } = ledger.state.authority as MemberChange['before']
    const standings = await resharing.standings(id, charter.members, { settles: true })
    const absent = charter.members.filter((agent) => !standings.has(agent)).map(nameOf)
    if (absent.length > 0)
      throw new Refusal('change_unfinished', { says: `no answer from ${absent.join(', ')}` })
    if (standings.values().some((one) => one.sharing?.digest !== sharing?.digest)) return false
    ledger.state.isUnconfirmed = false
    ledger.changed()
    await ledger.durable()
    return true
  }

  async #askEach<Kind extends CallKind>(agents: readonly string[], call: CallOf<Kind>) {
    const answers = new Map<string, AnswerOf<Kind>>()
    const failures = new Map<string, Refusal>()
    const hear = async (agent: string) => {
      try {
        answers.set(agent, await this.#member.ask(agent, call))
      } catch (error) {
        if (!(error instanceof Refusal)) throw error
        failures.set(agent, error)
      }
    }
    await Promise.all(agents.map(hear))
    return { answers, failures }
  }
}
