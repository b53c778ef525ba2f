// One group, as the program of a member uses it.

import { hexEncode, type Result, utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type MessageReader, type QueueReaderOptions, queueReaderRules } from '@myelin/mail/reading'
import type { ClientState } from 'ts-mls/clientState.js'
import { type CiphersuiteImpl, ciphersuites } from 'ts-mls/crypto/ciphersuite.js'
import type { WelcomeOrigin } from './branches/second-welcome.ts'
import type { GroupGap } from './delivery/gaps.ts'
import type { Change } from './epochs/change.ts'
import type { Charter } from './epochs/charter.ts'
import type { Epoch } from './epochs/epoch.ts'
import { checkOptions, GroupError } from './errors.ts'
import type { InviteOptions } from './joining/invitation-book.ts'
import { messageBytesMax, messageTypeBytesMax, removedMax } from './limits.ts'
import { Listeners, shielded } from './listeners.ts'
import type { GroupMember } from './member.ts'
import type { Epochs } from './membership/epochs.ts'
import type { GroupEvent, GroupFault, WelcomeFault } from './membership/group-event.ts'
import { Membership } from './membership/membership.ts'
import type { LetterHandler, MembershipState } from './membership/membership-parts.ts'
import { type AlertLevel, alertType, encodeAlert } from './messages/alert.ts'
import type { GroupFrame } from './messages/frame.ts'
import {
  type GroupMessage,
  Inbox,
  type InboxParts,
  randomId,
  type TakenGroupMessage,
  type Unread,
} from './messages/inbox.ts'
import { encodeLetter } from './messages/letter.ts'
import { messageLoop } from './messages/message-loop.ts'
import { amendRules, inviteRules, signalRules } from './options.ts'
import type { GroupParts } from './ports.ts'
import type { Election } from './renewal/election.ts'
import type { Generation } from './renewal/generation.ts'
import { Generations } from './renewal/generations.ts'
import type { Changes, GroupRecords } from './storage/group-records.ts'
import { type BallotGroup, Ballots } from './votes/ballots.ts'

export interface GroupState extends MembershipState {
  /** Invitations are stored for all groups together. */
  readonly host: {
    invite(group: Group, agent: AgentId, options: InviteOptions | undefined): Promise<void>
    withdraw(group: Group, agent: AgentId): Promise<void>
    elect(group: Group, candidate: AgentId): Promise<Election>
    /** The group with those that it renews and that renew it, the oldest first. */
    generationsOf(group: Group): readonly Group[]
    isAnnouncer(group: Group, agent: AgentId): boolean
  }
}

/** The properties of a group that change without an event, at one moment. */
export type GroupStatus = Pick<Group, 'unread' | 'unconfirmed' | 'outOfStep' | 'rivals'>

/** The key under which the other parts of this package reach those of a group. */
export const internals: unique symbol = Symbol('internals')

type Internals = Generation & { readonly generations: Generations }

/** A group with end-to-end encrypted messages. */
export class Group {
  readonly id: string
  /** Proposals and votes. */
  readonly ballots: Ballots
  readonly #internals: Internals
  readonly #generations: Generations
  readonly #parts: GroupParts
  readonly #suite: CiphersuiteImpl
  readonly #epochs: Epochs
  readonly #records: GroupRecords
  readonly #inbox: Inbox
  readonly #membership: Membership
  readonly #host: GroupState['host']
  readonly #listeners: Listeners<GroupEvent>

  constructor(parts: GroupParts, state: GroupState) {
    const { id, suite, epochs, records, loaded } = state
    this.id = id
    this.#host = state.host
    this.#parts = parts
    this.#suite = suite
    this.#epochs = epochs
    this.#records = records
    this.#listeners = new Listeners(parts.logger)
    this.#inbox = new Inbox(this.#inboxParts(), loaded)
    this.#generations = new Generations({
      self: parts.self.agent,
      logger: parts.logger,
      own: () => this.#internals,
      all: () => this.#all().map((group) => group.#internals),
      isAnnouncer: (agent) => this.#host.isAnnouncer(this, agent),
    })
    this.#membership = new Membership(parts, state, {
      relatives: this.#generations,
      tell: (event) => {
        if (event.kind === 'gap' && event.gap.to === parts.self.agent) this.#noteGap(event.gap)
        this.#generations.tell(event)
      },
      isHandled: (type) => this.#generations.handlerOf(type) !== undefined,
      deliver: (message, epoch, changes) => this.#deliver(message, epoch, changes),
      saved: () => {
        this.#inbox.announce()
        this.#generations.gather()
      },
    })
    this.#internals = {
      id,
      epochs,
      membership: this.#membership,
      inbox: this.#inbox,
      generations: this.#generations,
      handlers: new Map(),
      readerNumber: 0,
      isEnding: false,
      store: (unread, changes) => this.#store(unread, changes),
      tell: (event) => this.#listeners.tell(event),
    }
    // The voters of a ballot are the members of one generation.
    const group: BallotGroup = {
      id,
      get members() {
        return epochs.members
      },
      handle: (type, handler) => this.handle(type, handler),
      send: (type, payload) => this.#send(type, payload, 'sendOwn'),
    }
    this.ballots = new Ballots({ group, ...parts }, (decode) =>
      records.decoded(loaded, 'ballots', decode),
    )
  }

  /** Not for programs. */
  get [internals](): Internals {
    return this.#internals
  }

  /** The id of the newest group that renews this one, once this agent has moved to it. */
  get successor(): string | undefined {
    const newest = this.#newest()
    return newest === this ? undefined : newest.id
  }

  /** The number of the group's cipher suite. */
  get suite(): number {
    return ciphersuites[this.#suite.name]
  }

  get name(): string {
    return this.charter.name
  }

  /** The name of the group, and who may change it. */
  get charter(): Charter {
    return this.#epochs.charter
  }

  /** The number of commits since the group was created. */
  get epoch(): bigint {
    return this.#epochs.current.state.groupContext.epoch
  }

  /** Equal for members that are in the same epoch with the same history, and for no others. */
  get authenticator(): string {
    return hexEncode(this.#epochs.current.state.keySchedule.epochAuthenticator)
  }

  /** Lists the members. */
  get members(): readonly GroupMember[] {
    return this.#epochs.members
  }

  /** Whether this agent is a member. */
  get isMember(): boolean {
    return this.#epochs.isMember
  }

  /** Whether this agent is an admin. */
  get isAdmin(): boolean {
    return this.isMember && this.charter.admins.includes(this.#parts.self.agent)
  }

  /** Members whose last frames could not be read, because they are in an epoch that is not known here. */
  get outOfStep(): readonly AgentId[] {
    return [...this.#membership.delivery.catchUp.strayed]
  }

  /** Removed admins that have recently gone on with a branch of their own; see the event `split`. */
  get rivals(): readonly AgentId[] {
    return this.#membership.delivery.rivals.all
  }

  /** The latest messages from or to this agent that were not delivered. */
  get gaps(): readonly GroupGap[] {
    return this.#all().flatMap((group) => group.#membership.delivery.gaps.all)
  }

  /** The number of this agent's messages that some member has not confirmed yet. */
  get unconfirmed(): number {
    return Math.max(...this.#all().map((one) => one.#membership.delivery.resender.unconfirmed))
  }

  /** Messages that wait for a reader. */
  get unread(): number {
    return this.#generations.unread
  }

  /** Returns the properties that change without an event. An attached program can read them only this way. */
  async status(): Promise<GroupStatus> {
    const { unread, unconfirmed, outOfStep, rivals } = this
    return { unread, unconfirmed, outOfStep, rivals }
  }

  /**
   * Starts or continues the group. Called before the group is used, and when a failed store works
   * again.
   */
  async keep(): Promise<void> {
    await this.#membership.begin()
  }

  /** Sends a message to all members. Resolves with its id when it is on its way to each of them. */
  async send(type: string, payload: Uint8Array): Promise<string> {
    return await this.#send(type, payload, 'send')
  }

  async #send(type: string, payload: Uint8Array, how: 'send' | 'sendOwn'): Promise<string> {
    if (!ArrayBuffer.isView(payload)) {
      const message = 'the payload must be a Uint8Array; use utf8Encode for text'
      throw new GroupError('GROUP_INPUT', message, { kind: 'usage' })
    }
    const size = utf8Encode(type).length
    if (size === 0 || size > messageTypeBytesMax || payload.length > messageBytesMax) {
      const message = `a message can have a type of up to ${messageTypeBytesMax} bytes and a payload of up to ${messageBytesMax}`
      throw new GroupError('GROUP_INPUT', message, { kind: 'usage' })
    }
    const id = randomId(this.#parts.random)
    const sentMs = this.#parts.clock.wallMs()
    await this.#generations[how](id, encodeLetter({ id, sentMs, type, payload }))
    return id
  }

  /** Sends an urgent message to all members, which receive it with the type `group-alert`. */
  async alert(level: AlertLevel, text: string): Promise<string> {
    return await this.send(alertType, encodeAlert({ level, text }))
  }

  /** Reads the messages of other members. Each waits in the store until you end it (docs/reference/messages.md#readers). */
  inbox(options: QueueReaderOptions = {}): MessageReader<TakenGroupMessage> {
    checkOptions('group.inbox', options, queueReaderRules)
    return this.#inbox.reader(options)
  }

  /**
   * Reads the messages with one loop at a time. Each is acknowledged when you ask for the next one, and
   * comes again if you leave the loop before.
   */
  messages(
    options: { readonly signal?: AbortSignal } = {},
  ): AsyncGenerator<TakenGroupMessage, void, void> {
    checkOptions('group.messages', options, signalRules)
    const recovers = this.#parts.store.watchRecovery !== undefined
    return messageLoop(() => this.#inbox.soleReader(), options.signal, recovers)
  }

  /** Calls `listener` for each event of the group. */
  watch(listener: (event: GroupEvent) => void): Disposable {
    return this.#listeners.watch(listener)
  }

  /** Handles messages of a type before readers get them. */
  handle(type: string, handler: LetterHandler): void {
    this.#internals.handlers.set(type, handler)
  }

  /** Invites an agent, or a member that has lost the group. It is added when it has accepted. */
  async invite(agent: AgentId, options?: InviteOptions): Promise<void> {
    checkOptions('group.invite', options, inviteRules)
    await this.#host.invite(this.#newest(), agent, options)
  }

  /** Withdraws this agent's invitation to another. Throws `GROUP_UNKNOWN` if none is open. */
  async withdraw(agent: AgentId): Promise<void> {
    await this.#host.withdraw(this.#newest(), agent)
  }

  /**
   * Votes for a member to replace the admins, instead of this agent's earlier vote. When it has enough
   * votes, its own among them, it renews the group as its admin.
   */
  async elect(candidate: AgentId): Promise<Election> {
    return await this.#host.elect(this, candidate)
  }

  /** Makes a change. Throws `GROUP_FORBIDDEN` if the charter does not allow it. */
  async change(change: Change): Promise<void> {
    await this.#membership.change(change)
  }

  /**
   * Removes a member, which cannot read any later messages. It can only return with an admin's
   * invitation. Only admins can do this.
   */
  async remove(agent: AgentId): Promise<void> {
    if (agent === this.#parts.self.agent) return await this.leave()
    const having = this.#all().filter((group) => group.#epochs.agents.has(agent))
    if (having.length === 0)
      throw new GroupError('GROUP_UNKNOWN', `${agent} is not a member of this group`, {
        kind: 'usage',
      })
    // The newest comes first, and refuses if this agent is no admin.
    for (const group of new Set([this.#newest(), ...having.filter(({ isAdmin }) => isAdmin)]))
      await group.#remove(agent)
  }

  async #remove(agent: AgentId): Promise<void> {
    // The charter is changed first, so that the member cannot join again at any moment. This takes
    // two commits: the MLS library encrypts the keys of a commit that does both in a way that
    // members cannot decrypt.
    const { admins, removed } = this.charter
    await this.amend({
      // Otherwise it would be an admin again after returning.
      admins: admins.filter((admin) => admin !== agent),
      removed: [...removed.filter((other) => other !== agent), agent],
    })
    await this.change({ kind: 'remove', agents: [agent] })
  }

  /** Replaces this agent's keys, so that an attacker who has the old ones cannot read any more. */
  async update(): Promise<void> {
    for (const group of new Set([this.#newest(), this])) await group.change({ kind: 'update' })
  }

  /**
   * Changes the charter. Throws `GROUP_LIMIT` if you open a group whose list of removed agents is
   * full.
   */
  async amend(charter: Partial<Charter>): Promise<void> {
    checkOptions('group.amend', charter, amendRules)
    const before = this.charter
    const wanted = { ...before, ...charter }
    if (charter.isOpen === true && wanted.removed.length >= removedMax) {
      const message = `the list "removed" of the group is full with ${removedMax} agents; shorten it to open the group`
      throw new GroupError('GROUP_LIMIT', message, { kind: 'usage' })
    }
    await this.change({ kind: 'charter', charter: wanted, before })
  }

  /**
   * Asks the other members to remove this agent. The event `left` follows when they have done so.
   */
  async leave(): Promise<void> {
    const { self } = this.#parts
    const { admins } = this.charter
    const others = [...this.#generations.members].filter((agent) => agent !== self.agent)
    const isNewest = this.#newest() === this
    if (isNewest && others.length > 0 && !others.some((agent) => admins.includes(agent))) {
      const message = 'the last admin cannot leave; make another member an admin first'
      throw new GroupError('GROUP_FORBIDDEN', message, { kind: 'usage' })
    }
    for (const group of isNewest ? this.#all() : [this])
      if (group === this || group.isMember) await group.#membership.leave()
  }

  /** Takes a frame from another agent. When this resolves, its content is stored. */
  receive(from: AgentId, frame: GroupFrame): Promise<Result<'done' | 'waiting', GroupFault>> {
    return this.#membership.receive(from, frame)
  }

  /** Helps a member to return that has lost the group, for example after a restore. */
  async help(agent: AgentId): Promise<void> {
    await this.#membership.help(agent)
  }

  /** Continues from another welcome, because the commit that had added this agent was undone. */
  restart(state: ClientState, origin?: WelcomeOrigin): Promise<Result<'done', WelcomeFault>> {
    return this.#membership.restart(state, origin)
  }

  /** Stops the group. It stays in the store. */
  async close(): Promise<void> {
    this.#internals.isEnding = true
    this.ballots[Symbol.dispose]()
    await this.#inbox.close()
    await this.#membership.line.close()
  }

  /** Closes the readers. The agent remains a member; see `leave`. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#inbox.interrupt()
  }

  #all(): readonly Group[] {
    return this.#host.generationsOf(this)
  }

  #newest(): Group {
    return this.#all().at(-1) as Group
  }

  #deliver(message: GroupMessage, epoch: Epoch, changes: Changes): void {
    const handler = this.#generations.handlerOf(message.type)
    if (handler === undefined) this.#store({ message }, changes)
    else
      shielded(this.#parts.logger, () =>
        handler(message, (agents) => this.#epochs.isRoster(agents, epoch)),
      )
  }

  #inboxParts(): InboxParts {
    const { clock, drain, store } = this.#parts
    return {
      clock,
      drain,
      records: this.#records,
      recovers: store.watchRecovery !== undefined,
      write: (collect) =>
        this.#membership.line.run(async () => {
          const changes: Changes = new Map()
          collect(changes)
          this.#membership.delivery.gaps.save(changes)
          await store.write(changes)
        }),
      readerChanged: () => this.#generations.gather(),
    }
  }

  /** The inbox notes by itself what it drops. */
  #noteGap({ reason }: GroupGap): void {
    if (reason === 'unread') return
    if (reason === 'unreadable' || reason === 'missing') this.#inbox.noteGap(reason)
    else this.#inbox.noteGap(reason === 'refused' ? 'forbidden' : 'dropped')
  }

  #store(unread: Unread, changes: Changes): void {
    const old = this.#inbox.add(unread, changes)
    if (old === undefined) return
    const to = this.#parts.self.agent
    this.#membership.delivery.gaps.add({ from: old.from, to, id: old.id, reason: 'unread' })
  }
}
