// The owner's side of a multicast group: it admits members, numbers them, and distributes a new key
// after one has left. No number is given twice and secrets are random, so an owner that restarts
// begins with unused keys.

import type { Clock, Random, Timer } from '@myelin/base'
import { checkedVerdict } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import type {
  DatagramLink,
  GroupOptions,
  GroupStats,
  OwnedGroup,
  ReceivedFromGroup,
} from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { PlainSuite } from '@myelin/session'
import { encodeControl, groupSecretBytes, senderMax } from './control-codec.ts'
import type { Group } from './group.ts'
import { generationGraceMs, membersMax, rekeyWaitMs } from './limits.ts'

export interface GroupOwnerParts {
  readonly clock: Clock
  readonly random: Random
  readonly group: Group
  readonly id: Uint8Array
  readonly suite: PlainSuite
  readonly bytesMax: number
  readonly options: GroupOptions
  /** Sends a control message in a session. A message that cannot be sent ends the session. */
  tell(link: DatagramLink, bytes: Uint8Array): void
}

/** The owner's own sender number. */
export const ownerSender = 0

export class GroupOwner implements OwnedGroup {
  readonly #parts: GroupOwnerParts
  readonly #group: Group
  readonly #members = new Map<AgentId, DatagramLink>()
  /** The members that may send, too. */
  readonly #senders = new Set<AgentId>()
  readonly #membersMax: number
  #secret: Uint8Array
  #generation = 0
  #nextSender = ownerSender + 1
  #rekeyTimer: Timer | undefined

  constructor(parts: GroupOwnerParts) {
    this.#parts = parts
    this.#group = parts.group
    this.#membersMax = Math.min(parts.options.membersMax ?? membersMax, membersMax)
    this.#secret = parts.random.fill(new Uint8Array(groupSecretBytes))
    this.#group.install(0, this.#secret.slice(), 0)
  }

  get members(): readonly AgentId[] {
    return [...this.#members.keys()]
  }

  /** Whether the group has no room or no number for another member. */
  get isFull(): boolean {
    return this.#members.size >= this.#membersMax || this.#nextSender > senderMax
  }

  allows({ session }: DatagramLink): boolean {
    return (
      checkedVerdict('allow', this.#parts.options.allow?.(session.peer.agent, session.roles)) ??
      true
    )
  }

  /**
   * Returns the welcome for an admitted member. It contains the secret, which the session owns from
   * then on.
   */
  admit(link: DatagramLink, isListener: boolean): Uint8Array {
    const { id, suite, bytesMax } = this.#parts
    const { agent } = link.session.peer
    this.#forget(agent)
    this.#members.set(agent, link)
    link.datagramUses += 1
    const sender = isListener ? undefined : this.#nextSender
    if (!isListener) {
      this.#nextSender += 1
      this.#senders.add(agent)
    }
    return encodeControl({
      kind: 'welcome',
      group: id,
      generation: this.#generation,
      sender,
      suite,
      secret: this.#secret,
      bytesMax,
      type: this.type,
      address: this.address,
    })
  }

  /** Called when a member has left, or when its session has ended. */
  gone(link: DatagramLink): void {
    const { agent } = link.session.peer
    if (this.#members.get(agent)?.session !== link.session) return
    this.#forget(agent)
    this.#rekeyTimer ??= this.#parts.clock.setTimer(rekeyWaitMs, () =>
      this.#replaceKey(generationGraceMs),
    )
  }

  remove(agent: AgentId): boolean {
    const link = this.#members.get(agent)
    if (link === undefined) return false
    this.#dismiss(agent, link)
    this.#replaceKey(0)
    return true
  }

  /** Removes the members that would not be admitted any more. */
  review(): void {
    const { type } = this
    const isOut = ([agent, { gate }]: readonly [AgentId, DatagramLink]) =>
      !gate.mayBeTold(type) || (this.#senders.has(agent) && !gate.maySend(type))
    const out = [...this.#members].filter(isOut)
    // All of them go before the key is replaced, so that none gets the new one.
    for (const [agent, link] of out) this.#dismiss(agent, link)
    if (out.length > 0) this.#replaceKey(0)
  }

  rekey(): void {
    this.#replaceKey(generationGraceMs)
  }

  #replaceKey(graceMs: number): void {
    if (!this.isOpen) return
    this.#rekeyTimer?.cancel()
    this.#rekeyTimer = undefined
    const { random, id, tell } = this.#parts
    wipe(this.#secret)
    this.#secret = random.fill(new Uint8Array(groupSecretBytes))
    this.#generation += 1
    const terms = {
      kind: 'rekey',
      group: id,
      generation: this.#generation,
      secret: this.#secret,
      graceMs,
    } as const
    // Each session owns the bytes that it is given, so each gets a copy.
    for (const link of this.#members.values()) tell(link, encodeControl(terms))
    this.#group.install(this.#generation, this.#secret.slice(), graceMs)
  }

  /** Ends the group and tells its members. */
  ended(): void {
    this.#rekeyTimer?.cancel()
    const { id, tell } = this.#parts
    for (const [agent, link] of [...this.#members]) {
      this.#forget(agent)
      tell(link, encodeControl({ kind: 'leave', group: id }))
    }
    wipe(this.#secret)
  }

  #dismiss(agent: AgentId, link: DatagramLink): void {
    this.#forget(agent)
    this.#parts.tell(link, encodeControl({ kind: 'leave', group: this.#parts.id }))
  }

  #forget(agent: AgentId): void {
    const link = this.#members.get(agent)
    if (link !== undefined) link.datagramUses -= 1
    this.#members.delete(agent)
    this.#senders.delete(agent)
  }

  // ── The group itself ───────────────────────────────────────────────────────────────────────────────────

  get name(): string {
    return this.#group.name
  }

  get type(): string {
    return this.#group.type
  }

  get owner(): AgentId {
    return this.#group.owner
  }

  get isOwner(): boolean {
    return true
  }

  get address(): string {
    return this.#group.address
  }

  get sender(): number | undefined {
    return this.#group.sender
  }

  get generation(): number {
    return this.#group.generation
  }

  get payloadBytesMax(): number {
    return this.#group.payloadBytesMax
  }

  get isOpen(): boolean {
    return this.#group.isOpen
  }

  get stats(): GroupStats & { readonly lost: number } {
    return this.#group.stats
  }

  get closed(): Promise<string> {
    return this.#group.closed
  }

  send(payload: unknown): boolean {
    return this.#group.send(payload)
  }

  handle(handler: (received: ReceivedFromGroup) => void): void {
    this.#group.handle(handler)
  }

  [Symbol.asyncIterator](): AsyncIterator<ReceivedFromGroup> {
    return this.#group[Symbol.asyncIterator]()
  }

  close(): void {
    this.#group.close()
  }

  [Symbol.dispose](): void {
    this.#group.close()
  }
}
