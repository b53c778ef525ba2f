// Joins the parts through which each message reaches each member or is reported as a gap: commits
// that are passed on, receipts, and resending.

import { err, ok, type Result } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Move } from '../branches/branch.ts'
import { Confirmer } from '../delivery/confirmer.ts'
import { Gaps } from '../delivery/gaps.ts'
import type { MemberWork } from '../delivery/member-work.ts'
import { decodeReceipts } from '../delivery/receipts.ts'
import { Resender, type ResenderParts } from '../delivery/resender.ts'
import { charterOf } from '../epochs/charter.ts'
import type { GroupFrame } from '../messages/frame.ts'
import type { GroupParts } from '../ports.ts'
import type { Changes } from '../storage/group-records.ts'
import { CatchUp, type CatchUpParts } from './catch-up.ts'
import type { Advance, Epochs } from './epochs.ts'
import type { GroupFault } from './group-event.ts'
import type { MembershipEvents, MembershipState } from './membership-parts.ts'
import type { Return } from './reunion.ts'
import { Rivals } from './rivals.ts'

export type DeliveryParts = Pick<MemberWork, 'post' | 'plan'> &
  Pick<CatchUpParts, 'history' | 'reunion'> &
  Pick<ResenderParts, 'released' | 'update'> & {
    readonly events: MembershipEvents
    /** Called when an admin has removed an agent. */
    removed(agent: AgentId, changes: Changes): void
  }

export class Delivery {
  readonly gaps: Gaps
  readonly catchUp: CatchUp
  readonly confirmer: Confirmer
  readonly resender: Resender
  readonly rivals: Rivals
  readonly #epochs: Epochs
  readonly #removed: DeliveryParts['removed']

  constructor(parts: GroupParts, state: MembershipState, member: DeliveryParts) {
    const { records, loaded, epochs, suite } = state
    const { events, post, plan } = member
    this.#epochs = epochs
    this.#removed = member.removed
    this.gaps = new Gaps(parts, state, (gap) => events.tell({ kind: 'gap', gap }))
    const work = {
      self: parts.self.agent,
      clock: parts.clock,
      records,
      gaps: this.gaps,
      post,
      plan,
    }
    this.confirmer = new Confirmer(work, loaded)
    this.resender = new Resender(work, loaded, {
      ...member,
      suite,
      epochs,
      differs: (agent, epoch, changes) => this.catchUp.reconcile(agent, epoch, changes),
    })
    const found = (by: AgentId): void => {
      parts.logger.log('warn', 'group-split', { group: state.id, by })
      events.tell({ kind: 'split', by })
    }
    this.rivals = new Rivals(work, loaded, { ...member, epochs, found })
    const resends = (agent: AgentId): boolean => this.resender.confirms(agent)
    this.catchUp = new CatchUp(work, loaded, { ...member, epochs, resends, rivals: this.rivals })
  }

  /** Takes a frame with receipts or a request for commits. */
  async take(
    from: AgentId,
    { kind, epoch, body }: GroupFrame,
    changes: Changes,
  ): Promise<Result<'done', GroupFault>> {
    const { agents, isMember, current } = this.#epochs
    if (!agents.has(from)) return err('group_not_a_member')
    if (kind === 'commit-request') {
      if (isMember) this.catchUp.serve(from, epoch, changes)
      return ok('done')
    }
    const receipts = decodeReceipts(body)
    if (receipts === undefined) return err('group_message_malformed')
    if (epoch === current.id) this.catchUp.agrees(from, changes)
    await this.resender.take(from, { epoch, receipts }, changes)
    if (isMember) this.confirmer.take(from, receipts, changes)
    return ok('done')
  }

  entered({ parent, entered, dropped }: Advance, changes: Changes): void {
    this.resender.undone(dropped, changes)
    for (const [i, { epoch, origin, commit }] of entered.entries()) {
      const { by, added, isJoin } = origin.facts
      const made = { parent: entered[i - 1]?.epoch.id ?? parent, commit }
      this.catchUp.commits.add(epoch.id, made, changes)
      for (const agent of isJoin ? [by] : added) this.resender.joined(agent)
      this.#dropReaders({ facts: origin.facts, after: charterOf(epoch.state) }, changes)
    }
  }

  /** Call this when this agent has rejoined with its own commit. */
  returned(made: Return, changes: Changes): void {
    this.catchUp.commits.add(this.#epochs.current.id, made, changes)
    this.catchUp.strayed.clear()
    this.resender.undone(made.dropped, changes)
    for (const move of made.moves) this.#dropReaders(move, changes)
  }

  /** Call this before each write. It also plans what remains to be done. */
  save(changes: Changes): void {
    this.catchUp.save(changes)
    this.confirmer.plan()
    this.resender.plan()
    this.gaps.save(changes)
  }

  /** The present charter is not enough, because a new invitation takes an agent off its list. */
  #dropReaders({ facts, after }: Omit<Move, 'before'>, changes: Changes): void {
    for (const agent of facts.removed) {
      this.resender.left(agent, changes)
      if (![after, this.#epochs.charter].some(({ removed }) => removed.includes(agent))) continue
      this.resender.removed(agent, changes)
      this.#removed(agent, changes)
    }
  }
}
