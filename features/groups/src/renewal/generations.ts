// Makes the generations of a renewed group one to a program: a message goes to the members of all,
// each of which reads it once, and it waits for a reader of any.

import { describeError, type Logger } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Verdict } from '../delivery/seen-messages.ts'
import { followsRenewals } from '../joining/own-keys.ts'
import { repeatedMembersMax } from '../limits.ts'
import { agentsWith } from '../member.ts'
import type { GroupEvent } from '../membership/group-event.ts'
import type { LetterHandler, Relatives } from '../membership/membership-parts.ts'
import type { Generation } from './generation.ts'
import { gatherUnread } from './unread-messages.ts'

export interface GenerationsParts {
  readonly self: AgentId
  readonly logger: Logger
  own(): Generation
  /** The oldest comes first. Only `own` if the group was never renewed. */
  all(): readonly Generation[]
  isAnnouncer(agent: AgentId): boolean
}

/** The generations as one of them sees them. */
export class Generations implements Relatives {
  readonly #parts: GenerationsParts

  constructor(parts: GenerationsParts) {
    this.#parts = parts
  }

  isAnnouncer(agent: AgentId): boolean {
    return this.#parts.isAnnouncer(agent)
  }

  isBarred(agent: AgentId): boolean {
    const newest = this.#parts.all().at(-1) as Generation
    return newest !== this.#parts.own() && isRemoved(agent, newest)
  }

  verdictOn(from: AgentId, id: string): Verdict | undefined {
    for (const { membership } of this.#others()) {
      const verdict = membership.delivery.confirmer.ownVerdictOn(from, id)
      if (verdict !== undefined) return verdict
    }
    return undefined
  }

  /**
   * Sends in the newest generation, and in each earlier one that has a member that has not moved.
   * There the others get it too, so that they can forward it. A member with an earlier version would
   * read it twice, so it gets it only in the generation on which the program has called.
   */
  async send(id: string, plaintext: Uint8Array): Promise<void> {
    const [own, all] = [this.#parts.own(), this.#parts.all()]
    const newest = all.at(-1) as Generation
    if (all.length === 1 || !newest.epochs.isMember) return await own.membership.send(id, plaintext)
    const capable = new Set(
      all.flatMap(({ epochs }) => agentsWith(epochs.current.state, followsRenewals)),
    )
    const covered = new Set([this.#parts.self])
    const isOwnOnly = (agent: AgentId): boolean =>
      !capable.has(agent) && own.epochs.isMember && own.epochs.agents.has(agent)
    const sending: Promise<void>[] = []
    for (const one of all.filter(({ epochs }) => epochs.isMember).reverse()) {
      const members = [...one.epochs.agents].filter((agent) => agent !== this.#parts.self)
      const isDue = (agent: AgentId): boolean =>
        !covered.has(agent) && !isRemoved(agent, newest) && (one === own || !isOwnOnly(agent))
      const due = new Set(members.filter(isDue))
      const isRepeated = (agent: AgentId): boolean => covered.has(agent) && capable.has(agent)
      const barred = members.filter((agent) => !due.has(agent) && !isRepeated(agent))
      // Unless it is for all, it is encrypted for each reader.
      const isLarge = barred.length > 0 && members.length > repeatedMembersMax
      const except = new Set(isLarge ? members.filter((agent) => !due.has(agent)) : barred)
      if (due.size > 0 || (one === newest && except.size === 0))
        sending.push(one.membership.send(id, plaintext, except))
      for (const agent of due) covered.add(agent)
    }
    await Promise.all(sending)
  }

  /** Sends in this generation alone. */
  async sendOwn(id: string, plaintext: Uint8Array): Promise<void> {
    const { epochs, membership } = this.#parts.own()
    const barred = [...epochs.agents].filter((agent) => this.isBarred(agent))
    await membership.send(id, plaintext, new Set(barred))
  }

  /** A handler of the program serves all generations, as a reader does. */
  handlerOf(type: string): LetterHandler | undefined {
    const owners = [...this.#parts.all(), this.#parts.own()]
    return owners.findLast(({ handlers }) => handlers.has(type))?.handlers.get(type)
  }

  /** Takes an event of this generation. A gap concerns the readers of all. */
  tell(event: GroupEvent): void {
    if (['left', 'epoch', 'returned'].includes(event.kind)) this.#start(() => this.#propagate())
    for (const one of event.kind === 'gap' ? this.#parts.all() : [this.#parts.own()])
      one.tell(event)
  }

  /** Call this when this agent has joined this generation. */
  async joined(): Promise<void> {
    const [own, all] = [this.#parts.own(), this.#parts.all()]
    if (all.at(-1) !== own) return
    await this.#propagate()
    await gatherUnread(all)
    for (const one of all.slice(0, -1)) one.tell({ kind: 'renewed', successor: own.id })
  }

  /** Call this before this generation is deleted. The others get its unread messages. */
  async forget(): Promise<void> {
    this.#parts.own().isEnding = true
    await gatherUnread(this.#parts.all())
  }

  /** The members of the newest generation, and those that have yet to move there. */
  get members(): Set<AgentId> {
    const all = this.#parts.all()
    const newest = all.at(-1) as Generation
    const { notices } = newest.membership.delivery
    const agents = all.flatMap(({ epochs }) => (epochs.isMember ? [...epochs.agents] : []))
    return new Set(agents.filter((agent) => !notices.isFormer(agent)))
  }

  /** Members that no admin has added. A renewal adds all, so it does not count. */
  get unvetted(): Set<AgentId> {
    return new Set(
      this.#parts.all().flatMap((one) => [...one.membership.delivery.tenures.unvetted]),
    )
  }

  /** Messages that the next reader of this generation gets. */
  get unread(): number {
    const idle = this.#others().filter(({ inbox }) => !inbox.hasReader)
    return idle.reduce((sum, { inbox }) => sum + inbox.size, this.#parts.own().inbox.size)
  }

  /** Call this when messages were stored, and when a reader has begun or ended. */
  gather(): void {
    const [own, all] = [this.#parts.own(), this.#parts.all()]
    if (own.inbox.hasReader) own.readerNumber = 1 + Math.max(...all.map((one) => one.readerNumber))
    this.#start(() => gatherUnread(all))
  }

  /** Starts work that concerns several generations, and so cannot wait in the line of one. */
  #start(work: () => Promise<void>): void {
    const all = this.#parts.all()
    if (all.filter(({ isEnding }) => !isEnding).length < 2) return
    work().catch((error) => {
      const reason = describeError(error)
      this.#parts.logger.log('warn', 'group-work-failed', { name: 'renewal', reason })
    })
  }

  /** What the newest generation has decided about its members holds for the earlier ones. */
  async #propagate(): Promise<void> {
    const all = this.#parts.all()
    const newest = all.at(-1) as Generation
    const by = newest.epochs.current.origin?.facts.by ?? this.#parts.self
    for (const { epochs, membership, isEnding } of all.slice(0, -1)) {
      if (isEnding || !epochs.isMember) continue
      const barred = [...epochs.agents].filter((agent) => isRemoved(agent, newest))
      if (barred.includes(this.#parts.self)) await membership.end({ by, isRemoved: true })
      else if (barred.length > 0)
        await membership.write((changes) => {
          for (const agent of barred) membership.delivery.exclude(agent, changes)
        })
    }
  }

  #others(): Generation[] {
    const own = this.#parts.own()
    return this.#parts.all().filter((one) => one !== own)
  }
}

function isRemoved(agent: AgentId, { epochs }: Generation): boolean {
  return !epochs.agents.has(agent) && epochs.charter.removed.includes(agent)
}
