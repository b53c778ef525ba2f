// Moves the members of a group to a new one. An admin announces it, or a member whom the others have
// elected. Members answer with their keys, as to an invitation.
//
// An announcement is a message in JSON. Earlier versions follow only that of an admin.

import { describeError, KeyedMutex, parseBoundedJson, utf8Decode, utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { CreateGroupOptions } from '../epochs/charter.ts'
import { encodeKeyPackage } from '../epochs/mls-message.ts'
import { GroupError } from '../errors.ts'
import { type Group, internals } from '../group.ts'
import { agentSuites, type GroupShelf } from '../group-shelf.ts'
import type { InvitationBook } from '../joining/invitation-book.ts'
import type { OpenKeysBook } from '../joining/open-keys.ts'
import * as limits from '../limits.ts'
import { encodeFrame, noEpoch } from '../messages/frame.ts'
import { type GroupMessage, randomId } from '../messages/inbox.ts'
import { encodeLetter } from '../messages/letter.ts'
import type { GroupParts } from '../ports.ts'
import { type AdminVote, adminVoteOf } from '../renewal/election.ts'
import type { RenewalRegistry } from '../renewal/renewal-registry.ts'
import { Elections } from './elections.ts'

export const successorType = 'group-successor'

/** What a succession needs from the groups of the agent. */
export interface SuccessionParts {
  readonly store: Pick<GroupShelf, 'get' | 'generationsOf'>
  readonly registry: RenewalRegistry
  readonly invitations: InvitationBook
  readonly openKeys: OpenKeysBook
  create(name: string, options: CreateGroupOptions): Promise<Group>
  offerKeys(group: string, suite: number, inviter: AgentId): Promise<Uint8Array>
  /** Stores the invitations and the keys. */
  save(): Promise<void>
}

export class Succession {
  readonly elections: Elections
  readonly #parts: GroupParts
  readonly #groups: SuccessionParts
  /** By the first generation. */
  readonly #mutex = new KeyedMutex<string>()
  readonly #running = new Set<Promise<void>>()
  /** When a member was last reminded, by `group agent`, in monotonic ms. */
  readonly #remindedMs = new Map<string, number>()

  constructor(parts: GroupParts, groups: SuccessionParts) {
    this.#parts = parts
    this.#groups = groups
    this.elections = new Elections(parts, {
      registry: groups.registry,
      newest: (group) => this.#newest(group),
      send: (group, value) => this.#send(group, value),
      won: (group) => this.#takeOver(group),
    })
  }

  /** Lets this agent take the announcements and votes of a group. */
  watch(group: Group): void {
    group.handle(successorType, (message) => {
      const { from, payload } = message
      const parsed = parseBoundedJson(utf8Decode(payload) ?? '')
      const fields = Object(parsed.ok ? parsed.value : undefined)
      const vote = adminVoteOf(fields.vote)
      if (vote?.by === from) this.#track(this.#extend(group, vote), from)
      const taken = vote
        ? this.elections.take(group, vote)
        : this.#inTurn(group, () => this.#follow(this.#newest(group), message, fields))
      this.#track(taken, from)
    })
  }

  /** Resolves when the announcements and votes that have arrived are stored and answered. */
  async settled(): Promise<void> {
    await Promise.all(this.#running)
  }

  /** See `Groups.renew`. */
  renew(group: Group, options: CreateGroupOptions): Promise<Group> {
    return this.#inTurn(group, async () => {
      const old = this.#newest(group)
      if (!old.isAdmin)
        throw new GroupError('GROUP_FORBIDDEN', 'only admins of the group may renew it')
      const { members } = old[internals].generations
      const next = await this.#succeed(old, options)
      // They would wait for their addition for ever.
      for (const agent of members)
        if (agent !== this.#parts.self.agent && next.charter.removed.includes(agent))
          await next.remove(agent)
      return next
    })
  }

  /** Continues an election that this agent had won when it stopped. */
  resume(group: Group): void {
    this.#track(this.#takeOver(group), this.#parts.self.agent)
  }

  /** Call this when a member has made contact. If it has not moved yet, it gets the announcement again. */
  async remind(old: Group, agent: AgentId): Promise<void> {
    const next = this.#newest(old)
    const isPending = next !== old && this.#groups.invitations.isAsked(next.id, agent)
    if (!isPending || !old.isMember || this.#groups.registry.get(next.id) === undefined) return
    const [key, nowMs] = [`${old.id} ${agent}`, this.#parts.clock.monotonicMs()]
    for (const [other, atMs] of this.#remindedMs)
      if (nowMs - atMs > limits.noticeMs) this.#remindedMs.delete(other)
    if (this.#remindedMs.has(key)) return
    this.#remindedMs.set(key, nowMs)
    const { random, clock } = this.#parts
    const payload = utf8Encode(JSON.stringify(this.#announcementOf(next)))
    const letter = { id: randomId(random), sentMs: clock.wallMs(), type: successorType, payload }
    const { epochs, membership } = old[internals]
    const except = new Set([...epochs.agents].filter((other) => other !== agent))
    await membership.send(letter.id, encodeLetter(letter), except)
  }

  /** Call this when `from` has added this agent to a group, before the group is used. */
  async joined(group: string, from: AgentId): Promise<void> {
    const { registry } = this.#groups
    const renewal = registry.get(group)
    if (renewal?.by !== from || renewal.isJoined) return
    registry.set({ ...renewal, isJoined: true })
    await registry.save()
  }

  async #succeed(old: Group, options: CreateGroupOptions, votes?: AdminVote[]): Promise<Group> {
    const { registry, invitations, create, save } = this.#groups
    const { agent: by } = this.#parts.self
    const { name, ...charter } = old.charter
    const next = await create(name, { ...charter, ...options })
    const generation = 1 + Math.max(0, ...registry.renewalsOf(old.id).map((one) => one.generation))
    for (const agent of old[internals].generations.members)
      if (agent !== by && !next.charter.removed.includes(agent))
        invitations.ask(next.id, agent, { lifetimeMs: limits.invitationLifetimeMsMax })
    await save()
    // Its readers are chosen first, so that those whom the new group leaves out are among them.
    const announced = this.#send(old, { group: next.id, suite: next.suite, generation, votes })
    const root = registry.rootOf(old.id)
    registry.set({ group: next.id, root, generation, by, isJoined: true, votes })
    await Promise.all([registry.save(), announced])
    await next[internals].generations.joined()
    return next
  }

  #announcementOf({ id, suite }: Group): object {
    const { generation, votes } = this.#groups.registry.get(id) ?? {}
    return { group: id, suite, generation, votes }
  }

  async #follow(
    old: Group,
    { from }: GroupMessage,
    fields: Record<string, unknown>,
  ): Promise<void> {
    const { self, post } = this.#parts
    const { store, registry, openKeys, offerKeys, save } = this.#groups
    const { group, suite, generation: claimed, votes } = fields
    const isSound = typeof group === 'string' && /^[0-9a-f]{32}$/.test(group)
    if (!isSound || !agentSuites.includes(suite as number) || !old.isMember) return
    const election = old.charter.admins.includes(from)
      ? undefined
      : this.elections.verify(old, from, votes)
    if (election?.hasQuorum === false) return
    // An admin that reads this is not lost, and does not give way to one member.
    if (election?.voters.length === 1 && old.isAdmin) return
    // It must not replace a group that this agent has, or has agreed to join.
    const [known, open] = [registry.get(group), openKeys.get(group)]
    const isRepeated = known?.by === from && (open?.inviter ?? from) === from
    if (store.get(group) !== undefined || (!isRepeated && (open ?? known) !== undefined)) return
    const pending = registry.renewalsOf(old.id).filter((one) => !one.isJoined && one.by === from)
    if (
      !isRepeated &&
      Math.max(openKeys.countOf(from), pending.length) >= limits.invitationsPerAgentMax
    )
      return
    // Two admins that renew at the same time claim the same number, and all members order theirs alike.
    const last = registry.get(old.id)?.generation ?? 0
    const generation = Number.isSafeInteger(claimed) ? Math.max(1, claimed as number) : last + 1
    registry.set({ group, root: registry.rootOf(old.id), generation, by: from, isJoined: false })
    await registry.save()
    if (election !== undefined && old.isAdmin && !election.voters.includes(self.agent))
      return await old[internals].membership.end({ by: from, isRemoved: true })
    const body = open
      ? encodeKeyPackage(open.keys.keyPackage)
      : await offerKeys(group, suite as number, from)
    await save()
    await post(from, encodeFrame({ kind: 'acceptance', group, epoch: noEpoch, body }))
  }

  #takeOver(handle: Group): Promise<void> {
    const { registry } = this.#groups
    const { agent: self } = this.#parts.self
    return this.#inTurn(handle, async () => {
      const group = this.#newest(handle)
      const votes = group.isMember ? this.elections.winningVotes(group) : undefined
      if (votes === undefined) return
      const { admins, removed } = group.charter
      const kept = admins.filter((admin) => votes.some(({ by }) => by === admin))
      const lost = admins.filter((admin) => !kept.includes(admin))
      const charter = {
        suite: group.suite,
        admins: [self, ...kept],
        removed: [...removed, ...lost],
      }
      registry.clearVotes(group.id)
      await this.#succeed(group, charter, votes)
    })
  }

  /** A member that knows other members, or how they came in, may need more votes than this agent did. */
  async #extend(group: Group, vote: AdminVote): Promise<void> {
    const { registry, invitations } = this.#groups
    const next = this.#newest(group)
    const own = registry.get(next.id)
    const isLate = vote.candidate === own?.by && invitations.isAsked(next.id, vote.by)
    if (!isLate || own.votes === undefined || own.votes.some(({ by }) => by === vote.by)) return
    registry.set({ ...own, votes: [...own.votes, vote] })
    await registry.save()
    await this.#send(next, this.#announcementOf(next))
  }

  async #send(group: Group, value: object): Promise<void> {
    await group.send(successorType, utf8Encode(JSON.stringify(value)))
  }

  #track(work: Promise<void>, from: AgentId): void {
    const running = work
      .catch((error) => {
        const reason = describeError(error)
        this.#parts.logger.log('warn', 'group-successor-refused', { from, reason })
      })
      .finally(() => this.#running.delete(running))
    this.#running.add(running)
  }

  #newest(group: Group): Group {
    return this.#groups.store.generationsOf(group).at(-1) as Group
  }

  #inTurn<Value>({ id }: Group, work: () => Promise<Value>): Promise<Value> {
    return this.#mutex.run(this.#groups.registry.rootOf(id), work)
  }
}
