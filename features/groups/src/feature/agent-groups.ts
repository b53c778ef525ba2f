// The groups of an agent. Their frames travel as mail: they wait for members that are away, and arrive
// in the order in which they were sent.

import { type Clock, describeError } from '@myelin/base'
import type { FeatureHost, HealthLine, RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { CreateGroupOptions } from '../epochs/charter.ts'
import { GroupError } from '../errors.ts'
import type { Group } from '../group.ts'
import { Groups } from '../groups.ts'
import type { GroupsEvent } from '../groups-event.ts'
import type { Invitation } from '../joining/invitation.ts'
import type { GroupMember } from '../member.ts'
import type { GroupStore } from '../ports.ts'
import { type GroupsCore, objection, ownChain } from './certificates.ts'
import { groupLines } from './group-health.ts'
import { GroupListFile } from './group-list-file.ts'
import { leaveAll, removeFromGroups } from './group-removal.ts'
import { memberPolicy } from './member-policy.ts'
import { groupFrameType } from './names.ts'
import { watchSessions } from './session-contacts.ts'

/** A member that is away for longer asks the others for the current state when it returns. */
const frameTtlMs = 30 * 86_400_000

export type GroupsHost = FeatureHost<object, GroupsCore>

export interface AgentGroups {
  /** Creates a group with this agent as its only member. Use `invite` to add others. */
  create(name: string, options?: CreateGroupOptions): Promise<Group>
  /**
   * Accepts an invitation, by the id or name of the group: the first one, or the one of `from`.
   * Resolves when a member has added this agent.
   */
  join(
    group: string,
    options?: { readonly signal?: AbortSignal | undefined; readonly from?: AgentId | undefined },
  ): Promise<Group>
  /** Joins an open group by its id, with the help of one of its members. */
  enter(
    group: string,
    via: AgentId,
    options?: { readonly signal?: AbortSignal | undefined },
  ): Promise<Group>
  /** Declines an invitation. */
  decline(group: string): Promise<void>
  /** Open invitations to this agent. They are never answered automatically. */
  invitations(): Promise<readonly Invitation[]>
  list(): Promise<readonly Group[]>
  /** Returns a group by id or name. Throws `GROUP_UNKNOWN`. */
  open(group: string): Promise<Group>
  /**
   * Creates a new group for the members of an existing one, with another cipher suite or charter.
   * Only admins can do this.
   */
  renew(group: string, options?: CreateGroupOptions): Promise<Group>
  /** Deletes a group and its keys on this agent; by its name, also those that it has renewed. Call `leave` first. */
  forget(group: string): Promise<void>
  watch(listener: (event: GroupsEvent) => void): Promise<Disposable>
}

/** What the frames that wait know of the groups. */
export interface GroupsLife {
  /** Aborts when the agent closes. */
  readonly closing: AbortController
  /** True from `end` until the groups open again. */
  isEnded: boolean
}

export class RunningGroups implements AgentGroups {
  readonly receive: Groups['receive']
  readonly #groups: Groups
  readonly #self: AgentId
  readonly #clock: Clock
  readonly #opened: AsyncDisposableStack
  readonly #list: GroupListFile
  readonly #life: GroupsLife

  constructor(
    groups: Groups,
    {
      self,
      clock,
      list,
      life,
    }: { self: AgentId; clock: Clock; list: GroupListFile; life: GroupsLife },
    opened: AsyncDisposableStack,
  ) {
    this.#groups = groups
    this.#self = self
    this.#clock = clock
    this.#list = list
    this.#life = life
    this.#opened = opened
    this.receive = (from, frame) => groups.receive(from, frame)
  }

  async create(name: string, options?: CreateGroupOptions): Promise<Group> {
    return await this.#listed(this.#groups.create(name, options))
  }

  async join(group: string, options: Parameters<AgentGroups['join']>[1] = {}): Promise<Group> {
    return await this.#listed(this.#groups.accept(group, options))
  }

  async enter(
    group: string,
    via: AgentId,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<Group> {
    return await this.#listed(this.#groups.enter(group, via, options))
  }

  async decline(group: string): Promise<void> {
    await this.#groups.decline(group)
  }

  async invitations(): Promise<readonly Invitation[]> {
    return this.#groups.invitations()
  }

  async list(): Promise<readonly Group[]> {
    return this.#groups.list()
  }

  async open(group: string): Promise<Group> {
    return this.get(group)
  }

  /** Like `open`, in the same turn. */
  get(group: string): Group {
    const found = this.#groups.get(group)
    if (found !== undefined) return found
    const message = `no group, or more than one, is called ${JSON.stringify(group.slice(0, 80))}; use the id in "myelin group list"`
    throw new GroupError('GROUP_UNKNOWN', message, { kind: 'usage' })
  }

  async renew(group: string, options?: CreateGroupOptions): Promise<Group> {
    return await this.#listed(this.#groups.renew(this.get(group), options))
  }

  async forget(group: string): Promise<void> {
    const found = this.get(group)
    const all = found.id === group ? [found] : this.#groups.generationsOf(found)
    for (const one of all.slice(0, all.indexOf(found) + 1))
      await this.#listed(this.#groups.forget(one))
  }

  async watch(listener: (event: GroupsEvent) => void): Promise<Disposable> {
    return this.listen(listener)
  }

  /** Calls `listener` for each event, from this turn on. */
  listen(listener: (event: GroupsEvent) => void): Disposable {
    return this.#groups.watch(listener)
  }

  health(): readonly HealthLine[] {
    return groupLines(this.#groups, this.#self, this.#clock.wallMs())
  }

  forgetPeer(peer: AgentId, { mayEnd }: { readonly mayEnd: boolean }): Promise<RemainingParts> {
    return removeFromGroups(peer, this.#newest(), { self: this.#self, mayEnd })
  }

  async end(): Promise<void> {
    await leaveAll(this.#newest(), this.#self)
    this.#life.isEnded = true
  }

  close(): Promise<void> {
    return this.#opened.disposeAsync()
  }

  /** What is done to these is also done to the groups that they have renewed. */
  #newest(): Group[] {
    return this.#groups.list().filter(({ successor }) => successor === undefined)
  }

  async #listed<Value>(change: Promise<Value>): Promise<Value> {
    const value = await change
    await this.#list.update()
    return value
  }
}

/** Aborts `life.closing` when the groups begin to close with the agent. */
export async function openGroups(
  host: GroupsHost,
  life: GroupsLife,
  openStore: (opened: AsyncDisposableStack) => Promise<GroupStore>,
): Promise<RunningGroups> {
  const { fabric, home, judge, guard, clock, random, logger } = host
  const { certificates } = host.core
  const objects = (member: GroupMember) => objection(member, judge, certificates)
  await using opened = new AsyncDisposableStack()
  const groups = await Groups.open({
    self: {
      agent: home.keys.agent,
      publicKey: home.keys.publicKey,
      sign: (message) => home.keys.sign(message),
      get certificates() {
        return ownChain(home.keys.agent, certificates)
      },
    },
    store: await openStore(opened),
    clock,
    drain: fabric.drain,
    random,
    logger,
    objects,
    isShut: (peer) => judge.isShut(peer),
    hears: memberPolicy(host, objects),
    post: async (to, frame, receipt) => {
      await fabric.mail.send(to, groupFrameType, frame, {
        receipt: receipt ?? 'none',
        ttlMs: frameTtlMs,
      })
    },
  })
  const list = new GroupListFile(host, groups)
  opened.defer(() => list.update())
  opened.defer(() => groups.close())
  await list.update()
  opened.use(
    guard.watch(() => {
      groups.review().catch((error) => {
        logger.log('warn', 'group-invitations-kept', { reason: describeError(error) })
      })
    }),
  )
  opened.use(watchSessions(host, groups))
  life.isEnded = false
  opened.defer(() => {
    if (!life.isEnded) life.closing.abort(new Error('the agent is closed'))
  })
  return new RunningGroups(groups, { self: fabric.id, clock, list, life }, opened.move())
}
