// The side of a member that invites: whom it may invite, and which keys it takes.

import { describeError, emptyBytes, equalBytes, err, ok, type Result } from '@myelin/base'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import { ciphersuites } from 'ts-mls/crypto/ciphersuite.js'
import type { KeyPackage } from 'ts-mls/keyPackage.js'
import { readMessage } from '../epochs/mls-message.ts'
import { GroupError } from '../errors.ts'
import { type Group, internals } from '../group.ts'
import type { GroupsFault } from '../groups-event.ts'
import { encodeInvitation } from '../joining/invitation.ts'
import type { InvitationBook, InviteOptions } from '../joining/invitation-book.ts'
import { isCurrent } from '../joining/own-keys.ts'
import { memberOf } from '../member.ts'
import { encodeFrame, noEpoch } from '../messages/frame.ts'
import type { GroupParts } from '../ports.ts'

export class Host {
  readonly #parts: GroupParts
  readonly #invitations: InvitationBook
  readonly #save: () => Promise<void>

  /** `save` stores the invitations. */
  constructor(parts: GroupParts, invitations: InvitationBook, save: () => Promise<void>) {
    this.#parts = parts
    this.#invitations = invitations
    this.#save = save
  }

  async invite(group: Group, agent: AgentId, options: InviteOptions = {}): Promise<void> {
    if (agent === this.#parts.self.agent) return
    // A member may have lost the group, and any member may invite it again.
    if (!group.members.some((member) => member.agent === agent)) requireRight(group, agent)
    const isPardon = group.isAdmin && group.charter.removed.includes(agent)
    const expiresMs = this.#invitations.ask(group.id, agent, { ...options, isPardon })
    await this.#save()
    const { id, name, suite, members } = group
    const terms = { name, suite, members: members.length, expiresMs, text: options.text ?? '' }
    const body = encodeInvitation(terms)
    // An agent that has missed its removal would take the invitation for needless.
    const { membership } = group[internals]
    const { notices } = membership.delivery
    if (notices.isFormer(agent)) await membership.write((changes) => notices.notify(agent, changes))
    await this.#parts.post(
      agent,
      encodeFrame({ kind: 'invitation', group: id, epoch: noEpoch, body }),
    )
  }

  async withdraw({ id, members }: Group, agent: AgentId): Promise<void> {
    if (!this.#invitations.answered(id, agent).ok) {
      const message = members.some((member) => member.agent === agent)
        ? `${agent} has joined already; an admin can run: myelin group remove ${id} ${agent}`
        : `this agent has no open invitation for ${agent}; only the member that has sent one can withdraw it`
      throw new GroupError('GROUP_UNKNOWN', message, { kind: 'usage' })
    }
    await this.#save()
    const frame = encodeFrame({ kind: 'withdrawal', group: id, epoch: noEpoch, body: emptyBytes })
    // The invitation is void even if the agent cannot be told.
    await this.#parts.post(agent, frame).catch((error) => {
      this.#parts.logger.log('warn', 'group-frame-lost', { agent, reason: describeError(error) })
    })
  }

  async accepted(
    from: AgentId,
    group: Group,
    body: Uint8Array,
  ): Promise<Result<'done', GroupsFault>> {
    const { store, logger } = this.#parts
    const answered = this.#invitations.answered(group.id, from)
    if (!answered.ok) return answered
    const { isPardon } = answered.value
    const keys = keysOf({ from, body, isPardon }, group, this.#parts)
    if (!keys.ok) return keys
    try {
      if (group.members.some(({ agent }) => agent === from)) await group.help(from)
      else await group.change({ kind: 'add', keyPackages: [keys.value], isPardon })
    } catch (error) {
      if (store.failure !== undefined) throw store.failure
      // The library refuses keys with invalid signatures.
      logger.log('warn', 'group-keys-refused', { from, reason: describeError(error) })
      return err('group_keys_foreign')
    }
    await this.#save()
    return ok('done')
  }
}

/** Throws `GROUP_FORBIDDEN` if this agent may not invite the other. */
function requireRight({ charter, isAdmin }: Group, agent: AgentId): void {
  if (isAdmin) return
  if (charter.invites === 'admins')
    throw new GroupError('GROUP_FORBIDDEN', 'only admins of this group may invite')
  if (charter.removed.includes(agent)) {
    const message = `an admin has removed ${agent} from this group; only admins may invite it`
    throw new GroupError('GROUP_FORBIDDEN', message, { kind: 'usage' })
  }
}

interface Acceptance {
  readonly from: AgentId
  readonly body: Uint8Array
  /** Whether the agent had already been removed when it was invited. */
  readonly isPardon: boolean
}

/** Returns the keys in an acceptance, if the agent may be added with them. */
function keysOf(
  { from, body, isPardon }: Acceptance,
  group: Group,
  { clock, logger, objects }: GroupParts,
): Result<KeyPackage, GroupsFault> {
  const message = readMessage(body)
  if (message?.wireformat !== 'mls_key_package') return err('group_keys_foreign')
  const { keyPackage } = message
  const isOwn = equalBytes(keyPackage.leafNode.signaturePublicKey, publicKeyOf(from))
  if (!isOwn || ciphersuites[keyPackage.cipherSuite] !== group.suite)
    return err('group_keys_foreign')
  if (!isCurrent(keyPackage, clock.wallMs())) return err('group_keys_expired')
  // An invitation from before a removal must not undo it.
  const isRemoved = !isPardon && group.charter.removed.includes(from)
  const reason = isRemoved ? 'agent_removed' : objects?.(memberOf(keyPackage.leafNode))
  if (reason === undefined) return ok(keyPackage)
  logger.log('warn', 'group-newcomer-refused', { agent: from, reason })
  return err('group_newcomer_refused')
}
