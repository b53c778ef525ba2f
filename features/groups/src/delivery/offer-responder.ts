// The reader's side of forwarding: it answers which of the offered messages it lacks, and signs its
// receipts for the others, so that their sender can rely on them.

import { emptyBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { forwardDelayMs, heldMs, membersMax } from '../limits.ts'
import type { GroupIdentity } from '../member.ts'
import type { Changes } from '../storage/group-records.ts'
import type { Confirmer } from './confirmer.ts'
import type { DiscardedCopies } from './discarded-copies.ts'
import { encodeSections, type Section, sectionText } from './forwarding-frames.ts'
import type { MemberWork } from './member-work.ts'

export interface OfferResponderParts {
  readonly group: string
  readonly identity: GroupIdentity
  readonly confirmer: Confirmer
  readonly discarded: DiscardedCopies
}

/** The member that was last asked for the messages of a sender, and those that had to wait for it. */
interface Request {
  readonly to: AgentId
  readonly atMs: number
  readonly skipped: Set<AgentId>
}

export class OfferResponder {
  readonly #work: MemberWork
  readonly #parts: OfferResponderParts
  readonly #requests = new Map<AgentId, Request>()

  constructor(work: MemberWork, parts: OfferResponderParts) {
    this.#work = work
    this.#parts = parts
  }

  async take(from: AgentId, offered: readonly Section[], changes: Changes): Promise<void> {
    const { self: reader } = this.#work
    const { group, identity, confirmer, discarded } = this.#parts
    const sections: Section[] = []
    for (const { sender, receipts } of offered) {
      for (const { status, id } of receipts)
        if (status === 'discarded') discarded.add(from, sender, id)
      const answers = confirmer.answer(sender, receipts)
      const missing = answers.filter(
        ({ status, id }) => status === 'missing' && discarded.mayRequest(from, sender, id),
      )
      const known = { sender, reader, receipts: answers.filter((one) => one.status !== 'missing') }
      if (known.receipts.length > 0)
        sections.push({ ...known, signature: await identity.sign(sectionText(group, known)) })
      if (missing.length > 0 && this.#mayAsk(from, sender))
        sections.push({ sender, reader, receipts: missing })
    }
    if (sections.length > 0) this.#send(from, sections, changes)
  }

  /** Call this in a new epoch. A member forwards only to one that is in the same epoch. */
  askAgain(changes: Changes): void {
    const sinceMs = this.#work.clock.monotonicMs() - heldMs
    const asked = [...this.#requests.values()].filter(({ atMs }) => atMs > sinceMs)
    this.#requests.clear()
    const members = [...new Set(asked.map(({ to }) => to))]
    this.#work.post(members, { kind: 'contact', body: emptyBytes }, changes)
  }

  /** Tells a member not to forward a message again. Its sender is not bound by that. */
  decline(to: AgentId, { from, id }: { from: AgentId; id: string }, changes: Changes): void {
    const receipts = [{ status: 'refused', id } as const]
    this.#send(to, [{ sender: from, reader: this.#work.self, receipts }], changes)
  }

  /** All members may offer the same messages at once. None is passed over twice in a row. */
  #mayAsk(to: AgentId, sender: AgentId): boolean {
    const atMs = this.#work.clock.monotonicMs()
    const { skipped = new Set<AgentId>(), ...last } = this.#requests.get(sender) ?? {}
    const isBusy = 'to' in last && last.to !== to && atMs - last.atMs < forwardDelayMs
    if (isBusy && !skipped.delete(to)) {
      skipped.add(to)
      return false
    }
    if (this.#requests.size >= membersMax) this.#requests.clear()
    this.#requests.set(sender, { to, atMs, skipped })
    return true
  }

  #send(to: AgentId, sections: readonly Section[], changes: Changes): void {
    this.#work.post([to], { kind: 'forwarding', body: encodeSections(sections) }, changes)
  }
}
