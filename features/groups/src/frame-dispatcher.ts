// Decodes the frames that an agent receives, and passes each to its group. Frames about invitations
// and joining, for which there may be no group yet, go to the parts that handle those.

import { err, KeyedMutex, ok, type Result } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Entrance } from './admission/entrance.ts'
import type { Host } from './admission/host.ts'
import type { Succession } from './admission/succession.ts'
import { GroupError } from './errors.ts'
import { type Group, internals } from './group.ts'
import { agentSuites, type GroupShelf } from './group-shelf.ts'
import type { GroupsEvent, GroupsFault } from './groups-event.ts'
import { decodeInvitation } from './joining/invitation.ts'
import type { InvitationBook } from './joining/invitation-book.ts'
import type { OpenKeysBook } from './joining/open-keys.ts'
import type { Listeners } from './listeners.ts'
import { decodeFrame, type GroupFrame } from './messages/frame.ts'
import type { GroupParts } from './ports.ts'

/** A request to join an open group. */
export interface PendingEntry {
  readonly via: AgentId
  refuse(error: Error): void
}

interface DispatcherParts {
  readonly store: Pick<GroupParts['store'], 'failure'>
  readonly shelf: GroupShelf
  readonly invitations: InvitationBook
  readonly openKeys: OpenKeysBook
  readonly entrance: Entrance
  readonly host: Host
  readonly succession: Succession
  /** By the id of the group. */
  readonly entering: ReadonlyMap<string, PendingEntry>
  readonly listeners: Listeners<GroupsEvent>
  /** Stores the invitations. */
  save(): Promise<void>
}

export class FrameDispatcher {
  readonly #parts: DispatcherParts
  /** Frames of groups that are not open are handled one after the other. */
  readonly #frameMutex = new KeyedMutex<string>()

  constructor(parts: DispatcherParts) {
    this.#parts = parts
  }

  /** See `Groups.receive`. */
  async receive(
    from: AgentId,
    bytes: Uint8Array,
  ): Promise<Result<'done' | 'waiting', GroupsFault>> {
    const frame = decodeFrame(bytes)
    if (!frame.ok) return frame
    const id = frame.value.group
    const take = () => this.#receive(from, frame.value)
    // Frames are handled one after the other. Otherwise two could create the same group, and the
    // next frame may need the group that this one creates.
    if (this.#parts.shelf.get(id) !== undefined) return await take()
    return await this.#frameMutex.run(id, take)
  }

  async #receive(
    from: AgentId,
    frame: GroupFrame,
  ): Promise<Result<'done' | 'waiting', GroupsFault>> {
    const { failure } = this.#parts.store
    if (failure !== undefined) throw failure
    const { kind, group: id, body } = frame
    if (kind === 'invitation') return await this.#invitedBy(from, id, body)
    if (kind === 'withdrawal') return await this.#withdrawnBy(from, id)
    if (kind === 'welcome') return await this.#parts.entrance.welcome(from, id, body)
    const entering = this.#parts.entering.get(id)
    if (kind === 'refusal' && entering?.via === from) {
      const message =
        'an admin has removed this agent from the group; ask an admin for an invitation'
      entering.refuse(new GroupError('GROUP_FORBIDDEN', message, { kind: 'usage' }))
      return ok('done')
    }
    const group = this.#parts.shelf.get(id)
    const { inviter, joinedMs } = this.#parts.openKeys.get(id) ?? {}
    // An invited agent gets a state if it is a member already and has lost the group.
    const isAsked = entering?.via === from || (inviter === from && !(group && joinedMs))
    if (kind === 'state' && isAsked && !group?.isMember)
      return await this.#parts.entrance.enter(id, body)
    if (group === undefined) {
      if (kind === 'state') return err('group_state_unasked')
      // Frames of members may arrive before the Welcome.
      const isEarly = inviter !== undefined && ['commit', 'message', 'departure'].includes(kind)
      return isEarly ? await this.#parts.shelf.keepEarly(from, frame) : err('group_unknown')
    }
    if (kind === 'acceptance') return await this.#parts.host.accepted(from, group, body)
    if (kind !== 'refusal') return await this.#pass(from, frame, group)
    const answered = this.#parts.invitations.answered(id, from)
    if (!answered.ok) return answered
    await this.#parts.save()
    this.#parts.listeners.tell({ kind: 'refused', group: id, by: from })
    return ok('done')
  }

  /** Passes a frame to its group. It may show whether an invitation to that group was needed. */
  async #pass(
    from: AgentId,
    frame: GroupFrame,
    group: Group,
  ): Promise<Result<'done' | 'waiting', GroupsFault>> {
    const { invitations, listeners, succession, save } = this.#parts
    const { membership } = group[internals]
    const before = new Set(invitations.open)
    const result = await group.receive(from, frame)
    if (frame.kind === 'contact' && result.ok) await succession.remind(group, from)
    else if (frame.kind === 'contact' && invitations.isAsked(group.id, from))
      await membership.write((changes) => membership.delivery.notices.answer(from, changes))
    // A member sends these only to members.
    const isForMember = result.ok && ['forwarding', 'receipts'].includes(frame.kind)
    if (isForMember && group.isMember && invitations.close(group.id, from)) await save()
    for (const invitation of invitations.open)
      if (invitation.group === group.id && !before.has(invitation))
        listeners.tell({ kind: 'invited', invitation })
    return result
  }

  /** The keys stay, because the inviter may take the acceptance for a later invitation. */
  async #withdrawnBy(by: AgentId, group: string): Promise<Result<'done', GroupsFault>> {
    if (this.#parts.invitations.close(group, by)) await this.#parts.save()
    else if (this.#parts.openKeys.get(group)?.inviter !== by) return err('group_invitation_unknown')
    this.#parts.listeners.tell({ kind: 'withdrawn', group, by })
    return ok('done')
  }

  async #invitedBy(
    from: AgentId,
    group: string,
    body: Uint8Array,
  ): Promise<Result<'done', GroupsFault>> {
    const terms = decodeInvitation(body)
    if (!terms.ok) return terms
    if (!agentSuites.includes(terms.value.suite)) return err('group_suite_unknown')
    const added = this.#parts.invitations.add({ ...terms.value, group, from })
    if (!added.ok) return added
    await this.#parts.save()
    const own = this.#parts.shelf.get(group)?.[internals].membership
    if (this.#parts.invitations.open.includes(added.value))
      this.#parts.listeners.tell({ kind: 'invited', invitation: added.value })
    // Either the inviter does not know that this agent still has the group, or it is no member any more.
    else await own?.write((changes) => own.delivery.notices.inquire([from], changes))
    return ok('done')
  }
}
