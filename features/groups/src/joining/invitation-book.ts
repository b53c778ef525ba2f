// Open invitations: those to this agent until it answers, and those that it has sent until the
// others answer. Their number is limited, and they expire. Any agent can claim any group's id or
// name, so the invitation of one never replaces that of another.

import { err, ok, type Result, utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { GroupError } from '../errors.ts'
import {
  invitationLifetimeMs,
  invitationLifetimeMsMax,
  invitationsMax,
  invitationsPerAgentMax,
  invitationTextBytesMax,
  membersMax,
} from '../limits.ts'
import type { GroupParts } from '../ports.ts'
import type { Invitation } from './invitation.ts'

/** Options for an invitation. */
export interface InviteOptions {
  /** A message to the invited agent. */
  readonly text?: string | undefined
  /** How long the invitation is valid, in ms; seven days by default. */
  readonly lifetimeMs?: number | undefined
}

export interface InvitationRecords {
  readonly invitations: readonly Invitation[]
  readonly invited: readonly (readonly [key: string, endMs: number, isPardon?: boolean])[]
}

export type AnswerFault = 'group_invitation_unknown' | 'group_invitation_expired'

interface InvitationParts extends Pick<GroupParts, 'clock' | 'isShut'> {
  /** Whether this agent takes itself for a member. The invitation shows if it learns otherwise. */
  isNeedless?(invitation: Invitation): boolean
}

export class InvitationBook {
  readonly #parts: InvitationParts
  /** By `group agent`, the oldest first. */
  readonly #toUs = new Map<string, Invitation>()
  /** By `group agent`. `isPardon` says that an admin has invited an agent that was removed. */
  readonly #ours = new Map<string, { readonly endMs: number; readonly isPardon: boolean }>()

  constructor(parts: InvitationParts, { invitations, invited }: InvitationRecords) {
    this.#parts = parts
    for (const invitation of invitations) this.#put(invitation)
    for (const [key, endMs, isPardon = false] of invited) this.#ours.set(key, { endMs, isPardon })
  }

  get records(): InvitationRecords {
    const invited = [...this.#ours].map(
      ([key, { endMs, isPardon }]) => [key, endMs, isPardon] as const,
    )
    return { invitations: [...this.#toUs.values()], invited }
  }

  /** Invitations that wait for this agent's answer. */
  get open(): readonly Invitation[] {
    return [...this.#toUs.values()].filter(
      (invitation) => this.#isOpen(invitation) && this.#parts.isNeedless?.(invitation) !== true,
    )
  }

  /** Whether this agent waits for the answer of another. */
  isAsked(group: string, agent: AgentId): boolean {
    return (this.#ours.get(`${group} ${agent}`)?.endMs ?? 0) > this.#parts.clock.wallMs()
  }

  /** Deletes invitations that have expired or whose sender is shut out. True if there were any. */
  sweep(): boolean {
    const size = this.#toUs.size + this.#ours.size
    const nowMs = this.#parts.clock.wallMs()
    for (const [key, invitation] of this.#toUs)
      if (!this.#isOpen(invitation)) this.#toUs.delete(key)
    for (const [key, { endMs }] of this.#ours) if (endMs <= nowMs) this.#ours.delete(key)
    return this.#toUs.size + this.#ours.size < size
  }

  add(
    invitation: Invitation,
  ): Result<Invitation, 'group_invitation_expired' | 'group_invitations_full'> {
    const { group, from } = invitation
    if (!this.#isOpen(invitation)) return err('group_invitation_expired')
    this.sweep()
    const others = [...this.#toUs.values()].filter(
      (other) => other.group !== group || other.from !== from,
    )
    const countOf = (agent: AgentId): number =>
      others.filter((other) => other.from === agent).length
    const count = countOf(from)
    if (count >= invitationsPerAgentMax) return err('group_invitations_full')
    if (others.length >= invitationsMax) {
      // A few agents must not keep all others from inviting.
      const spare = others.findLast((other) => countOf(other.from) > count + 1)
      if (spare === undefined) return err('group_invitations_full')
      this.close(spare.group, spare.from)
    }
    return ok(this.#put(invitation))
  }

  /** Finds the oldest invitation to a group, by its id or name. Throws `GROUP_UNKNOWN`. */
  find(id: string, from?: AgentId): Invitation {
    const open = this.open.filter((invitation) => invitation.from === (from ?? invitation.from))
    const named = open.filter(({ name }) => name === id)
    const isOneGroup = named.every(({ group }) => group === named[0]?.group)
    const found = open.find(({ group }) => group === id) ?? (isOneGroup ? named[0] : undefined)
    if (found !== undefined) return found
    const shown = JSON.stringify(id.slice(0, 80))
    const message = isOneGroup
      ? `there is no open invitation ${shown}`
      : `several groups that invite this agent are called ${shown}; use the id in "myelin group invites"`
    throw new GroupError('GROUP_UNKNOWN', message, { kind: 'usage' })
  }

  /** Call this when this agent has answered `from`, or without it when it has joined. True if one was open. */
  close(group: string, from?: AgentId): boolean {
    const { size } = this.#toUs
    for (const [key, other] of this.#toUs)
      if (other.group === group && other.from === (from ?? other.from)) this.#toUs.delete(key)
    return this.#toUs.size < size
  }

  /**
   * Records that this agent invites another, and returns when the invitation expires. Throws
   * `GROUP_LIMIT` or `GROUP_INPUT`.
   */
  ask(
    group: string,
    agent: AgentId,
    options: InviteOptions & { readonly isPardon?: boolean } = {},
  ): number {
    const { text = '', lifetimeMs, isPardon = false } = options
    if (utf8Encode(text).length > invitationTextBytesMax) {
      const message = `the text of an invitation can have up to ${invitationTextBytesMax} bytes`
      throw new GroupError('GROUP_INPUT', message, { kind: 'usage' })
    }
    const nowMs = this.#parts.clock.wallMs()
    this.sweep()
    // The successor of a full group invites all its members.
    if (this.#ours.size >= invitationsMax + membersMax)
      throw new GroupError(
        'GROUP_LIMIT',
        'too many invitations are open; wait until some are answered or expire',
      )
    const expiresMs = nowMs + (lifetimeMs ?? invitationLifetimeMs)
    this.#ours.set(`${group} ${agent}`, { endMs: expiresMs, isPardon })
    return expiresMs
  }

  /** Call this when another agent has answered an invitation from this one. */
  answered(group: string, agent: AgentId): Result<{ readonly isPardon: boolean }, AnswerFault> {
    const key = `${group} ${agent}`
    const asked = this.#ours.get(key)
    if (asked === undefined) return err('group_invitation_unknown')
    this.#ours.delete(key)
    return asked.endMs <= this.#parts.clock.wallMs()
      ? err('group_invitation_expired')
      : ok({ isPardon: asked.isPardon })
  }

  /** Its time and its number of members are claims, and are cut to what is possible. */
  #put(claimed: Invitation): Invitation {
    const expiresMs = Math.min(
      claimed.expiresMs,
      this.#parts.clock.wallMs() + invitationLifetimeMsMax,
    )
    const invitation = { ...claimed, expiresMs, members: Math.min(claimed.members, membersMax) }
    this.#toUs.set(`${claimed.group} ${claimed.from}`, invitation)
    return invitation
  }

  #isOpen({ from, expiresMs }: Invitation): boolean {
    return expiresMs > this.#parts.clock.wallMs() && this.#parts.isShut?.(from) !== true
  }
}
