// Joins the parts through which each message reaches each member or is reported as a gap: commits
// that are passed on, receipts, resending, and forwarding.

import { emptyBytes, err, ok, type Result } from '@myelin/base'
import { verifyEd25519 } from '@myelin/crypto'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { Move } from '../branches/branch.ts'
import { Confirmer } from '../delivery/confirmer.ts'
import { DiscardedCopies } from '../delivery/discarded-copies.ts'
import { Forwarder } from '../delivery/forwarder.ts'
import { decodeAwaited, decodeSections, sectionText } from '../delivery/forwarding-frames.ts'
import { Gaps } from '../delivery/gaps.ts'
import type { MemberWork } from '../delivery/member-work.ts'
import { OfferResponder } from '../delivery/offer-responder.ts'
import { decodeReceipts } from '../delivery/receipts.ts'
import { Resender, type ResenderParts } from '../delivery/resender.ts'
import { charterOf } from '../epochs/charter.ts'
import type { FrameKind, GroupFrame } from '../messages/frame.ts'
import type { GroupParts } from '../ports.ts'
import type { Changes } from '../storage/group-records.ts'
import { CatchUp, type CatchUpParts } from './catch-up.ts'
import type { Advance, Epochs } from './epochs.ts'
import type { GroupFault } from './group-event.ts'
import type { MembershipEvents, MembershipState } from './membership-parts.ts'
import { MessageIntake } from './message-intake.ts'
import { MessageSender } from './message-sender.ts'
import { RemovalNotices } from './removal-notices.ts'
import type { Return } from './reunion.ts'
import { Rivals } from './rivals.ts'
import { numberOf, Tenures } from './tenures.ts'

export type DeliveryParts = Pick<MemberWork, 'post' | 'plan'> &
  Pick<CatchUpParts, 'history' | 'reunion'> &
  Pick<ResenderParts, 'released' | 'update'> & {
    readonly events: MembershipEvents
    /** Called when an admin has removed an agent. */
    removed(agent: AgentId, changes: Changes): void
  }

/** The frames that `Delivery.take` takes. */
export const deliveryKinds: readonly FrameKind[] = [
  'receipts',
  'commit-request',
  'forwarding',
  'contact',
  'awaited',
  'amendments',
]

export class Delivery {
  readonly sender: MessageSender
  readonly intake: MessageIntake
  readonly tenures: Tenures
  readonly notices: RemovalNotices
  readonly gaps: Gaps
  readonly catchUp: CatchUp
  readonly confirmer: Confirmer
  readonly resender: Resender
  readonly rivals: Rivals
  readonly #id: string
  readonly #self: GroupParts['self']
  readonly #forwarder: Forwarder
  readonly #responder: OfferResponder
  readonly #discarded: DiscardedCopies
  readonly #epochs: Epochs
  readonly #removed: DeliveryParts['removed']

  constructor(parts: GroupParts, state: MembershipState, member: DeliveryParts) {
    const { records, loaded, epochs, suite } = state
    const { events, post, plan } = member
    this.#id = state.id
    this.#self = parts.self
    this.#epochs = epochs
    this.tenures = new Tenures(records, loaded, epochs.current)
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
    const { relatives } = events
    this.notices = new RemovalNotices(work, { ...member, epochs, relatives, tenures: this.tenures })
    this.confirmer = new Confirmer(work, loaded, (from, id) => relatives.verdictOn(from, id))
    const differs: ResenderParts['differs'] = (...lagging) => this.catchUp.reconcile(...lagging)
    this.resender = new Resender(work, loaded, { ...member, suite, epochs, differs })
    this.#forwarder = new Forwarder(work, loaded, {
      epochs,
      differs,
      sendTo: (reader, plaintext, changes) => this.resender.sendTo(reader, { plaintext }, changes),
    })
    this.sender = new MessageSender(work, {
      group: state.id,
      identity: parts.self,
      epochs,
      resender: this.resender,
      forwarder: this.#forwarder,
    })
    this.#discarded = new DiscardedCopies(work, loaded, this.confirmer)
    const shared = { group: state.id, confirmer: this.confirmer, discarded: this.#discarded }
    this.#responder = new OfferResponder(work, { ...shared, identity: parts.self })
    const found = (by: AgentId): void => {
      parts.logger.log('warn', 'group-split', { group: state.id, by })
      events.tell({ kind: 'split', by })
    }
    this.rivals = new Rivals(work, loaded, { ...member, epochs, found })
    this.catchUp = new CatchUp(work, loaded, { ...member, epochs, rivals: this.rivals })
    this.intake = new MessageIntake(work, loaded, {
      ...shared,
      epochs,
      events,
      hears: parts.hears,
      tenures: this.tenures,
      forwarder: this.#forwarder,
      responder: this.#responder,
    })
  }

  /** Takes a frame of one of the `deliveryKinds`. */
  async take(
    from: AgentId,
    frame: GroupFrame,
    changes: Changes,
  ): Promise<Result<'done', GroupFault>> {
    const { kind, epoch, body } = frame
    const { agents, isMember, current } = this.#epochs
    if (!agents.has(from) || this.notices.isFormer(from)) return err('group_not_a_member')
    this.notices.withdraw(from)
    if (epoch === current.id && kind !== 'commit-request') this.catchUp.agrees(from, changes)
    if (kind !== 'receipts') {
      if (isMember && kind === 'commit-request') this.catchUp.serve(from, epoch, changes)
      if (isMember && kind === 'amendments') this.notices.inherit(body)
      if (isMember && kind === 'contact') this.#forwarder.offer(from, changes)
      if (isMember && kind === 'forwarding') return await this.#forward(from, frame, changes)
      const awaited = kind === 'awaited' ? decodeAwaited(body) : []
      if (awaited === undefined) return err('group_message_malformed')
      this.#forwarder.narrow(from, awaited, changes)
      return ok('done')
    }
    const receipts = decodeReceipts(body)
    if (receipts === undefined) return err('group_message_malformed')
    await this.resender.take(from, { epoch, receipts }, changes)
    if (isMember) this.confirmer.take(from, receipts, changes)
    return ok('done')
  }

  entered({ parent, entered, dropped }: Advance, changes: Changes): void {
    this.resender.undone(dropped, changes)
    if (this.#epochs.isMember) this.#responder.askAgain(changes)
    for (const [i, { epoch, origin, commit }] of entered.entries()) {
      const { by, added, isJoin } = origin.facts
      const made = { parent: entered[i - 1]?.epoch.id ?? parent, commit }
      this.catchUp.commits.add(epoch.id, made, changes)
      for (const agent of isJoin ? [by] : added) this.resender.joined(agent)
      this.#dropReaders(
        { facts: origin.facts, after: charterOf(epoch.state) },
        numberOf(epoch),
        changes,
      )
    }
  }

  /** Call this when this agent has rejoined with its own commit. */
  returned(made: Return, changes: Changes): void {
    this.catchUp.commits.add(this.#epochs.current.id, made, changes)
    this.catchUp.strayed.clear()
    this.#responder.askAgain(changes)
    this.resender.undone(made.dropped, changes)
    const first = numberOf(this.#epochs.current) - made.moves.length
    for (const [i, move] of made.moves.entries()) this.#dropReaders(move, first + i, changes)
  }

  /** An agent that an admin has removed gets nothing of what it lacks. */
  exclude(agent: AgentId, changes: Changes): void {
    this.#forwarder.drop(agent, changes)
    this.resender.removed(agent, changes)
    this.#removed(agent, changes)
  }

  /** Call this before each write. It also plans what remains to be done. */
  save(changes: Changes): void {
    this.catchUp.save(changes)
    this.confirmer.plan()
    this.resender.plan()
    this.#forwarder.plan()
    this.intake.queue.save(changes)
    this.#discarded.save(changes)
    this.tenures.save(changes)
    this.gaps.save(changes)
  }

  /** Each section is an offer to this member, an answer to its offer, or receipts for its messages. */
  async #forward(
    from: AgentId,
    { epoch, body }: GroupFrame,
    changes: Changes,
  ): Promise<Result<'done', GroupFault>> {
    const all = decodeSections(body)
    if (all === undefined) return err('group_message_malformed')
    const { agent: self } = this.#self
    for (const section of all.filter(({ sender }) => sender === self)) {
      const { reader, receipts, signature = emptyBytes } = section
      if (!verifyEd25519(publicKeyOf(reader), sectionText(this.#id, section), signature))
        return err('group_message_invalid')
      this.resender.settle(reader, receipts, changes)
    }
    const foreign = all.filter(({ sender }) => sender !== self)
    const offered = foreign.filter(({ reader }) => reader === self)
    await this.#responder.take(from, offered, changes)
    const sections = foreign.filter(({ reader }) => reader === from)
    if (sections.length > 0) await this.#forwarder.take(from, { epoch, sections }, changes)
    return ok('done')
  }

  /** The present charter is not enough, because a new invitation takes an agent off its list. */
  #dropReaders({ facts, after }: Omit<Move, 'before'>, epoch: number, changes: Changes): void {
    for (const agent of facts.added)
      this.tenures.added(agent, !facts.isJoin && after.admins.includes(facts.by))
    for (const agent of facts.removed) {
      this.tenures.left(agent, epoch)
      this.#forwarder.drop(agent, changes)
      this.resender.left(agent, changes)
      if (![after, this.#epochs.charter].some(({ removed }) => removed.includes(agent))) continue
      this.exclude(agent, changes)
      this.notices.removed(agent, facts.by)
    }
  }
}
