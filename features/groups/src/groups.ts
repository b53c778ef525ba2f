// All groups of one agent, and the ways to join one. No agent is added without its consent: its
// owner or program has to accept the invitation, and a Welcome is only valid with keys that were
// created for that group.

import {
  describeError,
  emptyBytes,
  hexDecode,
  hexEncode,
  type Result,
  utf8Encode,
} from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type ClientState, createGroup } from 'ts-mls/clientState.js'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import { awaitJoin } from './admission/awaited-join.ts'
import { Entrance } from './admission/entrance.ts'
import { Host } from './admission/host.ts'
import { Succession } from './admission/succession.ts'
import { type CreateGroupOptions, encodeCharter } from './epochs/charter.ts'
import { clientConfig } from './epochs/client-config.ts'
import { checkOptions, GroupError } from './errors.ts'
import { FrameDispatcher, type PendingEntry } from './frame-dispatcher.ts'
import { type Group, internals } from './group.ts'
import { type Registry, readRegistry, writeRegistry } from './group-registry.ts'
import { defaultSuite, GroupShelf } from './group-shelf.ts'
import type { GroupsEvent, GroupsFault } from './groups-event.ts'
import type { Invitation } from './joining/invitation.ts'
import { InvitationBook } from './joining/invitation-book.ts'
import { OpenKeysBook } from './joining/open-keys.ts'
import { makeOwnKeys } from './joining/own-keys.ts'
import { groupNameBytesMax } from './limits.ts'
import { Listeners } from './listeners.ts'
import { encodeFrame, type FrameKind, noEpoch } from './messages/frame.ts'
import { createGroupRules, joinRules, signalRules } from './options.ts'
import type { GroupParts } from './ports.ts'
import { RenewalRegistry } from './renewal/renewal-registry.ts'

/** The groups of an agent. */
export class Groups implements AsyncDisposable {
  readonly #parts: GroupParts
  readonly #shelf: GroupShelf
  readonly #invitations: InvitationBook
  readonly #openKeys: OpenKeysBook
  readonly #entrance: Entrance
  readonly #host: Host
  readonly #succession: Succession
  readonly #dispatcher: FrameDispatcher
  /**
   * Open groups that this agent wants to join: the member that was asked, and what to do if it
   * refuses.
   */
  readonly #entering = new Map<string, PendingEntry>()
  readonly #listeners: Listeners<GroupsEvent>

  /** The registry is not written before all groups are open, because it lists them. */
  #isLoaded = false
  #isDirty = false

  private constructor(
    parts: GroupParts,
    { keys, ...invitations }: Omit<Registry, 'groups'>,
    registry: RenewalRegistry,
  ) {
    this.#parts = parts
    this.#listeners = new Listeners(parts.logger)
    this.#shelf = new GroupShelf(parts, registry, {
      invite: (group, agent, options) => this.#host.invite(group, agent, options),
      withdraw: (group, agent) => this.#host.withdraw(group, agent),
      elect: (group, candidate) => this.#succession.elections.vote(group, candidate),
      prepare: (group) => this.#succession.watch(group),
    })
    const isNeedless = ({ group: id, from }: Invitation): boolean => {
      const group = this.#shelf.get(id)
      if (!group?.isMember) return false
      return !group[internals].membership.delivery.notices.claimants.includes(from)
    }
    this.#invitations = new InvitationBook({ ...parts, isNeedless }, invitations)
    this.#openKeys = new OpenKeysBook(parts.clock, keys, (number) => this.#shelf.suite(number))
    this.#host = new Host(parts, this.#invitations, () => this.#save())
    this.#entrance = new Entrance(parts, {
      shelf: this.#shelf,
      openKeys: this.#openKeys,
      begin: (id, suite, state) => this.#begin(id, suite, state),
      save: () => this.#save(),
      welcomed: (id, from) => this.#succession.joined(id, from),
      joined: async (group) => {
        this.#invitations.close(group.id)
        await this.#save()
        await group[internals].generations.joined()
        this.#listeners.tell({ kind: 'joined', group })
      },
    })
    this.#succession = new Succession(parts, {
      store: this.#shelf,
      registry,
      invitations: this.#invitations,
      openKeys: this.#openKeys,
      create: (name, options) => this.create(name, options),
      offerKeys: (group, suite, inviter) => this.#entrance.offerKeys(group, suite, inviter),
      save: () => this.#save(),
    })
    this.#dispatcher = new FrameDispatcher({
      succession: this.#succession,
      store: parts.store,
      shelf: this.#shelf,
      invitations: this.#invitations,
      openKeys: this.#openKeys,
      entrance: this.#entrance,
      host: this.#host,
      entering: this.#entering,
      listeners: this.#listeners,
      save: () => this.#save(),
    })
  }

  /** Opens all groups of a store. */
  static async open(parts: GroupParts): Promise<Groups> {
    const registry = await readRegistry(parts)
    const groups = new Groups(
      parts,
      registry,
      await RenewalRegistry.open(parts.store, parts.logger),
    )
    for (const [id] of registry.groups) await groups.#shelf.load(id)
    groups.#isLoaded = true
    for (const group of groups.list()) await group.keep()
    for (const group of groups.list()) groups.#succession.resume(group)
    if (groups.#isDirty || groups.#invitations.sweep()) await groups.#save()
    parts.store.watchRecovery?.(() => groups.#resume())
    return groups
  }

  /** Lists all groups. */
  list(): readonly Group[] {
    return this.#shelf.list()
  }

  /** Finds a group by id, or by name if only one group has it. A renewed group leaves its name to its successor. */
  get(idOrName: string): Group | undefined {
    const found = this.#shelf.get(idOrName)
    if (found !== undefined) return found
    const isNamed = ({ name }: Group): boolean => name === idOrName
    const named = this.list().filter(
      (group) => isNamed(group) && this.#shelf.generationsOf(group).findLast(isNamed) === group,
    )
    return named.length === 1 ? named[0] : undefined
  }

  /** Returns a group with those that it renews and that renew it, the oldest first. */
  generationsOf(group: Group): readonly Group[] {
    return this.#shelf.generationsOf(group)
  }

  /** Why the store cannot be written, and the ids of groups that could not be loaded. */
  troubles(): { readonly failure: Error | undefined; readonly damaged: readonly string[] } {
    return { failure: this.#parts.store.failure, damaged: [...this.#shelf.damaged] }
  }

  /** Calls `listener` for each event. */
  watch(listener: (event: GroupsEvent) => void): Disposable {
    return this.#listeners.watch(listener)
  }

  /** Creates a group whose only member and first admin is this agent. */
  async create(name: string, options: CreateGroupOptions = {}): Promise<Group> {
    checkOptions('groups.create', options, createGroupRules)
    const {
      suite: number = defaultSuite,
      admins = [],
      invites = 'members',
      isOpen = false,
      removed = [],
    } = options
    const { self, random } = this.#parts
    if (name === '' || utf8Encode(name).length > groupNameBytesMax) {
      const message = `a group needs a name of up to ${groupNameBytesMax} bytes`
      throw new GroupError('GROUP_INPUT', message, { kind: 'usage' })
    }
    this.#shelf.requireRoom()
    const suite = this.#shelf.suite(number)
    const everyAdmin = [...new Set([self.agent, ...admins])]
    const charter = { name, admins: everyAdmin, invites, isOpen, removed }
    const { keyPackage, secrets } = await makeOwnKeys(self, suite, this.#parts.clock.wallMs())
    const state = await createGroup(
      random.fill(new Uint8Array(16)),
      keyPackage,
      secrets,
      encodeCharter(charter),
      suite,
      clientConfig,
    )
    return await this.#begin(hexEncode(state.groupContext.groupId), suite, state)
  }

  /**
   * Creates a new group for the same members with another cipher suite or charter. They need no
   * invitation and move when they hear about it. Only admins can do this. The new group takes over
   * the name and the readers. The old one stays until you leave it.
   */
  async renew(group: Group, options: CreateGroupOptions = {}): Promise<Group> {
    checkOptions('groups.renew', options, createGroupRules)
    return await this.#succession.renew(group, options)
  }

  /** Invitations that this agent has not answered. */
  invitations(): readonly Invitation[] {
    return this.#invitations.open
  }

  /** Deletes the invitations of agents that `isShut` names. Call it when its answers may have changed. */
  async review(): Promise<void> {
    if (this.#invitations.sweep()) await this.#save()
  }

  /**
   * Accepts an invitation. Resolves with the group when a member has added this agent. If several
   * agents have invited it to the group, the first invitation counts, or the one of `from`.
   */
  async accept(
    id: string,
    options: {
      readonly signal?: AbortSignal | undefined
      readonly from?: AgentId | undefined
    } = {},
  ): Promise<Group> {
    checkOptions('groups.join', options, joinRules)
    const { signal, from: inviter } = options
    const invitation = this.#invitations.find(id, inviter)
    const { group, from, name } = invitation
    if (
      id !== group &&
      inviter === undefined &&
      this.list().some((own) => own.isMember && own.name === name && own.id !== group)
    ) {
      const message = `this agent is in a group of that name already; to join the one of ${from} as well, use its id ${group}`
      throw new GroupError('GROUP_INPUT', message, { kind: 'usage' })
    }
    const keys = await this.#entrance.offerKeys(group, invitation.suite, from)
    const joined = awaitJoin(this.#listeners, { group, from, signal })
    await this.#answer(invitation)
    await this.#post(from, group, 'acceptance', keys)
    return await joined
  }

  /**
   * Joins an open group by this agent's own commit. `via` is one of its members. Throws
   * `GROUP_FORBIDDEN` if an admin has removed this agent.
   */
  async enter(
    group: string,
    via: AgentId,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<Group> {
    checkOptions('groups.enter', options, signalRules)
    const { signal } = options
    if (hexDecode(group)?.length !== 16)
      throw new GroupError(
        'GROUP_INPUT',
        'an open group can only be joined by its id, not by its name',
        { kind: 'usage' },
      )
    this.#shelf.requireRoom()
    const joined = awaitJoin(this.#listeners, { group, signal })
    const refused = Promise.withResolvers<never>()
    refused.promise.catch(() => {})
    this.#entering.set(group, { via, refuse: refused.reject })
    try {
      // If the member's roles for this agent refuse the frame, no answer will come.
      this.#post(via, group, 'lineage', emptyBytes, 'stored').catch(refused.reject)
      return await Promise.race([joined, refused.promise])
    } finally {
      this.#entering.delete(group)
    }
  }

  /** Declines an invitation. */
  async decline(id: string): Promise<void> {
    const invitation = this.#invitations.find(id)
    await this.#answer(invitation)
    await this.#post(invitation.from, invitation.group, 'refusal', emptyBytes)
  }

  /** The invitation is open again if the answer cannot be stored. */
  async #answer(invitation: Invitation): Promise<void> {
    this.#invitations.close(invitation.group, invitation.from)
    try {
      await this.#save()
    } catch (error) {
      this.#invitations.add(invitation)
      throw error
    }
  }

  /**
   * Takes a frame that `from` has sent. When this resolves, it is stored. A fault says what was
   * wrong with it; then nothing has changed.
   */
  async receive(
    from: AgentId,
    bytes: Uint8Array,
  ): Promise<Result<'done' | 'waiting', GroupsFault>> {
    return await this.#dispatcher.receive(from, bytes)
  }

  /**
   * Call this when an agent has become reachable. If it is a member, it is asked for the messages
   * that it keeps for this one.
   */
  async contact(agent: AgentId): Promise<void> {
    await Promise.all(this.list().map((group) => group[internals].membership.contact(agent)))
  }

  /**
   * Deletes a group and its keys on this agent. The others are not informed; see `leave` for that.
   */
  async forget(group: Group): Promise<void> {
    this.#openKeys.delete(group.id)
    await group[internals].generations.forget()
    await this.#shelf.remove(group)
    await this.#save()
  }

  async close(): Promise<void> {
    await this.#succession.settled()
    for (const group of this.list()) await group.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  /** The store works again after a failure, so all groups continue what they had begun. */
  #resume(): void {
    for (const group of this.list())
      group.keep().catch((error) => {
        const reason = describeError(error)
        this.#parts.logger.log('warn', 'group-not-resumed', { group: group.id, reason })
      })
  }

  async #begin(id: string, suite: CiphersuiteImpl, state: ClientState): Promise<Group> {
    const group = await this.#shelf.begin(id, suite, state)
    try {
      await this.#save()
      return group
    } catch (error) {
      // The caller may try again after the failure, and there must not be two groups then.
      await this.#shelf.remove(group).catch(() => {})
      await this.#save().catch(() => {})
      throw error
    }
  }

  async #post(to: AgentId, group: string, kind: FrameKind, body: Uint8Array, receipt?: 'stored') {
    await this.#parts.post(to, encodeFrame({ kind, group, epoch: noEpoch, body }), receipt)
  }

  async #save(): Promise<void> {
    this.#isDirty = !this.#isLoaded
    if (this.#isDirty) return
    const expired = this.#openKeys.sweep()
    await writeRegistry(this.#parts.store, {
      ...this.#invitations.records,
      groups: this.list().map(({ id, suite }) => [id, suite]),
      keys: this.#openKeys.records,
    })
    for (const id of expired) await this.#shelf.dropEarly(id)
  }
}
