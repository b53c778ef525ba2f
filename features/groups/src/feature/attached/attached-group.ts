// The handle of a group in an attached program. Its members work like those of `Group`.

import type { AsyncReads } from '@myelin/feature/attached'
import { refuseMembers } from '@myelin/feature/attached'
import type { AgentId } from '@myelin/identity'
import type { MessageReader, QueueReaderOptions } from '@myelin/mail/reading'
import { queueReaderRules } from '@myelin/mail/reading'
import type { GroupGap } from '../../delivery/gaps.ts'
import type { Charter } from '../../epochs/charter.ts'
import { checkOptions } from '../../errors.ts'
import type { GroupStatus } from '../../group.ts'
import type { InviteOptions } from '../../joining/invitation-book.ts'
import type { GroupMember } from '../../member.ts'
import type { GroupEvent } from '../../membership/group-event.ts'
import { type AlertLevel, alertType, encodeAlert } from '../../messages/alert.ts'
import type { TakenGroupMessage } from '../../messages/inbox.ts'
import { messageLoop } from '../../messages/message-loop.ts'
import { amendRules, inviteRules, proposeRules, signalRules } from '../../options.ts'
import type { Election } from '../../renewal/election.ts'
import type { DoorBallots, DoorGroup } from './door-group.ts'
import { charterParams, type GroupClient } from './group-client.ts'
import { type GroupMirror, wholeBallot } from './group-mirror.ts'
import { GroupReaders } from './group-reader.ts'

const replaced = {
  unread: '(await group.status()).unread',
  unconfirmed: '(await group.status()).unconfirmed',
  outOfStep: '(await group.status()).outOfStep',
  rivals: '(await group.status()).rivals',
  handle: 'group.messages()',
  change: 'group.amend, group.remove or group.update',
}

export class AttachedGroup implements DoorGroup<AsyncReads> {
  readonly id: string
  readonly ballots: DoorBallots<AsyncReads>
  readonly #client: GroupClient
  readonly #mirror: GroupMirror
  readonly #readers: GroupReaders

  constructor(client: GroupClient, mirror: GroupMirror) {
    this.id = mirror.id
    this.ballots = attachedBallots(client, mirror)
    this.#client = client
    this.#mirror = mirror
    this.#readers = new GroupReaders(client, mirror)
    refuseMembers('group', this, { replaced, forOwner: { close: 'myelin down' } })
  }

  get suite(): number {
    return this.#mirror.state.suite
  }

  get name(): string {
    return this.charter.name
  }

  get charter(): Charter {
    return this.#mirror.state.charter
  }

  get epoch(): bigint {
    return BigInt(this.#mirror.state.epoch)
  }

  get authenticator(): string {
    return this.#mirror.state.authenticator
  }

  get members(): readonly GroupMember[] {
    return this.#mirror.state.members
  }

  get isMember(): boolean {
    return this.#mirror.state.isMember
  }

  get isAdmin(): boolean {
    return this.#mirror.state.isAdmin
  }

  get successor(): string | undefined {
    return this.#mirror.state.successor
  }

  get gaps(): readonly GroupGap[] {
    return this.#mirror.state.gaps
  }

  async status(): Promise<GroupStatus> {
    const { unread, unconfirmed, outOfStep, rivals } = await this.#mirror.refresh()
    return { unread, unconfirmed, outOfStep, rivals }
  }

  async send(type: string, payload: Uint8Array): Promise<string> {
    const sending = this.#client.call('group-publish', { group: this.id, type, payload })
    return (await this.#client.door.hold(sending)).id
  }

  async alert(level: AlertLevel, text: string): Promise<string> {
    return await this.send(alertType, encodeAlert({ level, text }))
  }

  messages(
    options: { readonly signal?: AbortSignal } = {},
  ): AsyncGenerator<TakenGroupMessage, void, void> {
    checkOptions('group.messages', options, signalRules)
    return messageLoop(() => this.#readers.open({ isSole: true }), options.signal)
  }

  inbox(options: QueueReaderOptions = {}): MessageReader<TakenGroupMessage> {
    checkOptions('group.inbox', options, queueReaderRules)
    const { attemptsMax, deadLetters } = options
    return this.#readers.open({ attemptsMax, deadLetters })
  }

  watch(listener: (event: GroupEvent) => void): Disposable {
    return this.#mirror.listeners.watch(listener)
  }

  async invite(agent: AgentId, options?: InviteOptions): Promise<void> {
    checkOptions('group.invite', options, inviteRules)
    const { text, lifetimeMs } = options ?? {}
    const params = { group: this.id, agent, text: text || undefined, lifetimeMs }
    // The agent looks the guest up first, so a withdrawal would overtake the invitation.
    await this.#client.before(this.#client.call('group-invite', params))
  }

  async withdraw(agent: AgentId): Promise<void> {
    await this.#client.call('group-withdraw', { group: this.id, agent, isExact: true })
  }

  async remove(agent: AgentId): Promise<void> {
    await this.#change(this.#client.call('group-remove', { group: this.id, agent, isExact: true }))
  }

  async elect(candidate: AgentId): Promise<Election> {
    const params = { group: this.id, agent: candidate, isExact: true }
    return await this.#change(this.#client.call('group-elect', params))
  }

  async update(): Promise<void> {
    await this.#change(this.#client.call('group-update', { group: this.id }))
  }

  async amend(charter: Partial<Charter>): Promise<void> {
    checkOptions('group.amend', charter, amendRules)
    const params = { group: this.id, name: charter.name, ...charterParams(charter) }
    await this.#change(this.#client.call('group-amend', params))
  }

  async leave(): Promise<void> {
    await this.#change(this.#client.call('group-leave', { group: this.id, isExact: true }))
  }

  /** Closes the readers. The agent remains a member. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#readers.interrupt()
  }

  /** A change that was made has succeeded, even if the agent goes away before the state is read. */
  async #change<Value>(call: Promise<Value>): Promise<Value> {
    const value = await call
    await this.#mirror.refresh().catch(() => {})
    return value
  }
}

function attachedBallots(client: GroupClient, mirror: GroupMirror): DoorBallots<AsyncReads> {
  const group = mirror.id
  const list = async (id?: string) =>
    (await client.call('group-ballots', { group, id })).ballots.map(wholeBallot)
  return {
    list: () => client.read('ballots.list', list),
    get: (id) => client.read('ballots.get', async () => (await list(String(id)))[0]),
    watch: (listener) => mirror.ballotListeners.watch(listener),
    propose: async (question, options = {}) => {
      checkOptions('ballots.propose', options, proposeRules)
      const { choices, forMs } = options
      const params = { group, question, choices: choices && [...choices], forMs }
      return wholeBallot(await client.call('group-poll', params))
    },
    vote: async (proposal, choice) =>
      void (await client.call('group-vote', { group, proposal, choice })),
  }
}
