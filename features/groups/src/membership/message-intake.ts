// Decides about a decrypted message, which its sender or another member has brought: whether it is
// genuine, new and permitted. An accepted one is confirmed, kept for its other readers, and delivered
// in causal order.

import type { AgentId } from '@myelin/identity'
import { CausalQueue } from '../delivery/causal-queue.ts'
import type { Confirmer } from '../delivery/confirmer.ts'
import type { DiscardedCopies } from '../delivery/discarded-copies.ts'
import type { Forwarder } from '../delivery/forwarder.ts'
import type { MemberWork } from '../delivery/member-work.ts'
import type { OfferResponder } from '../delivery/offer-responder.ts'
import type { Epoch } from '../epochs/epoch.ts'
import { agentsOf } from '../member.ts'
import type { GroupMessage } from '../messages/inbox.ts'
import { decodeLetter } from '../messages/letter.ts'
import {
  decodeForwarded,
  decodeHeader,
  type Header,
  isForwarded,
  verifyForwarded,
} from '../messages/provenance.ts'
import type { Opened } from '../messages/sealing.ts'
import type { GroupParts } from '../ports.ts'
import type { Changes } from '../storage/group-records.ts'
import type { Epochs } from './epochs.ts'
import type { GroupFault } from './group-event.ts'
import type { MembershipEvents } from './membership-parts.ts'
import { numberOf, type Tenures } from './tenures.ts'

export interface IntakeParts extends Pick<GroupParts, 'hears'> {
  readonly group: string
  readonly epochs: Epochs
  readonly events: MembershipEvents
  readonly tenures: Tenures
  readonly confirmer: Confirmer
  readonly discarded: DiscardedCopies
  readonly forwarder: Forwarder
  readonly responder: OfferResponder
}

export class MessageIntake {
  readonly queue: CausalQueue
  readonly #work: MemberWork
  readonly #parts: IntakeParts
  /** The epoch in which the message that is being taken was encrypted. */
  readonly #epochOf = new WeakMap<GroupMessage, Epoch>()

  constructor(work: MemberWork, loaded: ReadonlyMap<string, Uint8Array>, parts: IntakeParts) {
    this.#work = work
    this.#parts = parts
    const { epochs, events, tenures, confirmer } = parts
    this.queue = new CausalQueue(work, loaded, {
      lacks: (one) =>
        one.from !== work.self && one.epoch >= tenures.since && confirmer.lacks(one.from, one),
      isLate: (one) => parts.discarded.isLate(one),
      deliver: ({ message, header }, changes) => {
        const first = epochs.all.find((epoch) => numberOf(epoch) === header?.epoch)
        events.deliver(message, this.#epochOf.get(message) ?? first ?? epochs.current, changes)
      },
    })
  }

  take(opened: Opened, epoch: Epoch, changes: Changes): GroupFault | undefined {
    const { group, confirmer, forwarder } = this.#parts
    const { from: via, plaintext } = opened
    // A removed agent still has the keys of the epochs before its removal.
    if (this.#isRemoved(via)) return 'group_not_a_member'
    const forwarded = isForwarded(plaintext) ? decodeForwarded(plaintext) : undefined
    const own = { from: via, header: decodeHeader(opened.header), letter: plaintext }
    const { from, header, letter } = forwarded ?? own
    const decoded = decodeLetter(letter)
    if (!decoded.ok) return decoded.fault
    const message = { ...decoded.value, from }
    const known = confirmer.verdictOn(from, message.id)
    // A copy for the members that have not moved to a renewed group has to be kept for them.
    const isRepeated =
      known !== undefined && !forwarded && !confirmer.ownVerdictOn(from, message.id)
    if (known !== undefined && !isRepeated) return 'group_letter_known'
    if (forwarded === undefined) this.#epochOf.set(message, epoch)
    else if (!verifyForwarded(group, forwarded)) return 'group_message_invalid'
    else if (!this.#mayBeForwarded(message, forwarded.header)) {
      this.#parts.responder.decline(via, message, changes)
      return 'group_letter_forbidden'
    }
    if (isRepeated) confirmer.confirm(message, known, changes)
    if (known === 'refused') return 'group_letter_forbidden'
    const fault = known
      ? undefined
      : this.#authorize(message, { via, bytes: letter.length }, changes)
    if (fault !== undefined) return fault
    if (header !== undefined) {
      const readers = this.#otherReaders(from, header, epoch).filter((one) => one !== via)
      forwarder.keep({ from, header: { ...header, readers }, letter }, message, changes)
    }
    if (!isRepeated) this.queue.add({ message, via, header }, changes)
    return undefined
  }

  /** A member could forward what is not for this one, what it has read long ago, or a stranger's words. */
  #mayBeForwarded(message: GroupMessage, { epoch }: Header): boolean {
    const { epochs, tenures, confirmer } = this.#parts
    const { self, gaps } = this.#work
    const { from, id } = message
    if (from === self || epoch < tenures.since || !confirmer.lacks(from, message)) return false
    const wasMember = epochs.agents.has(from) || epoch < (tenures.endOf(from) ?? 0)
    if (wasMember && !this.#isRemoved(from)) return true
    gaps.add({ from, to: self, id, reason: 'refused' })
    return false
  }

  /** Applies this agent's policy, and confirms the message unless it has to come again. */
  #authorize(
    message: GroupMessage,
    { via, bytes }: { readonly via: AgentId; readonly bytes: number },
    changes: Changes,
  ): GroupFault | undefined {
    const { epochs, events, confirmer, hears } = this.#parts
    const { self, gaps } = this.#work
    const { from, id } = message
    const type = events.isHandled(message.type) ? undefined : message.type
    const sender = via === from ? undefined : epochs.members.find(({ agent }) => agent === from)
    const forwarding =
      via === from ? undefined : { by: via, sender: sender ?? { agent: from, certificates: [] } }
    const verdict = hears?.(from, type, bytes, forwarding) ?? true
    if (verdict === 'later') return 'group_letter_forbidden'
    confirmer.confirm(message, verdict === true ? 'stored' : 'refused', changes)
    gaps.close(from, id)
    this.#parts.discarded.arrived(message, via)
    if (verdict === true) return undefined
    gaps.add({ from, to: self, id, reason: 'refused' })
    return 'group_letter_forbidden'
  }

  /** Leaves out agents whose membership has ended since the message was sent. */
  #otherReaders(from: AgentId, header: Header, epoch: Epoch): AgentId[] {
    const { epochs, tenures } = this.#parts
    const members = epoch === epochs.current ? epochs.agents : agentsOf(epoch.state.ratchetTree)
    const isReader = (agent: AgentId): boolean =>
      agent !== from && agent !== this.#work.self && (tenures.endOf(agent) ?? 0) <= header.epoch
    return [...(header.readers.length > 0 ? header.readers : members)]
      .filter(isReader)
      .filter((agent) => !this.#parts.events.relatives.isBarred(agent))
  }

  #isRemoved(agent: AgentId): boolean {
    const { agents, charter } = this.#parts.epochs
    if (!agents.has(agent) && charter.removed.includes(agent)) return true
    return this.#parts.events.relatives.isBarred(agent)
  }
}
