// The side of an agent that joins: it makes keys for one group and one inviting agent, and takes a
// Welcome or a public state only from the agent that it has asked.

import { describeError, err, hexEncode, ok, type Result } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { ClientState } from 'ts-mls/clientState.js'
import { type CiphersuiteImpl, ciphersuites } from 'ts-mls/crypto/ciphersuite.js'
import { encodeMlsMessage } from 'ts-mls/message.js'
import { decodeCharter } from '../epochs/charter.ts'
import { contextId, epochId } from '../epochs/epoch.ts'
import { encodeKeyPackage, readMessage } from '../epochs/mls-message.ts'
import type { Group } from '../group.ts'
import { agentSuites, type GroupShelf } from '../group-shelf.ts'
import type { GroupsFault } from '../groups-event.ts'
import { joinByCommit, joinByWelcome } from '../joining/joining.ts'
import type { OpenKeysBook } from '../joining/open-keys.ts'
import { makeOwnKeys } from '../joining/own-keys.ts'
import { epochKeptMs, welcomesMax } from '../limits.ts'
import { decodeState } from '../membership/reunion.ts'
import { encodeFrame } from '../messages/frame.ts'
import type { GroupParts } from '../ports.ts'

/** What joining needs from the groups of the agent. */
export interface EntranceParts {
  readonly shelf: GroupShelf
  readonly openKeys: OpenKeysBook
  /** Adds a new group and stores the book. */
  begin(id: string, suite: CiphersuiteImpl, state: ClientState): Promise<Group>
  save(): Promise<void>
  /** Called with a sound Welcome, before its group is used. */
  welcomed(id: string, from: AgentId): Promise<void>
  joined(group: Group): Promise<void>
}

export class Entrance {
  readonly #parts: GroupParts
  readonly #groups: EntranceParts

  constructor(parts: GroupParts, groups: EntranceParts) {
    this.#parts = parts
    this.#groups = groups
  }

  /** Makes keys that `inviter` may use, and returns the body of the acceptance. */
  async offerKeys(group: string, number: number, inviter: AgentId): Promise<Uint8Array> {
    const { shelf, openKeys } = this.#groups
    shelf.requireRoom()
    const suite = shelf.suite(number)
    const keys = await makeOwnKeys(this.#parts.self, suite, this.#parts.clock.wallMs())
    openKeys.set(group, { keys, suite, inviter })
    return encodeKeyPackage(keys.keyPackage)
  }

  /** Joins by this agent's own commit on the public state that it has asked for. */
  async enter(id: string, body: Uint8Array): Promise<Result<'done', GroupsFault>> {
    const { self, clock, post, logger } = this.#parts
    const { shelf, openKeys, begin, joined } = this.#groups
    const state = decodeState(body)
    if (state === undefined) return err('group_state_malformed')
    const { groupContext } = state.info
    const number = ciphersuites[groupContext.cipherSuite]
    if (!agentSuites.includes(number)) return err('group_suite_unknown')
    if (hexEncode(groupContext.groupId) !== id || !decodeCharter(groupContext.extensions).ok)
      return err('group_state_malformed')
    const suite = shelf.suite(number)
    const made = await joinByCommit(
      state.info,
      await makeOwnKeys(self, suite, clock.wallMs()),
      suite,
    )
    if (!made.ok) return made
    const known = shelf.get(id)
    if (known !== undefined && known.suite !== number) return err('group_welcome_suite')
    const restarted = await known?.restart(made.value.state)
    if (restarted?.ok === false) return restarted
    const group = known ?? (await begin(id, suite, made.value.state))
    openKeys.delete(id)
    const commit = encodeMlsMessage(made.value.commit)
    const frame = encodeFrame({
      kind: 'commit',
      group: id,
      epoch: contextId(groupContext),
      body: commit,
    })
    // A member that cannot be written to asks the others for the commit.
    for (const { agent } of group.members.filter((one) => one.agent !== self.agent))
      await post(agent, frame).catch((error) => {
        logger.log('warn', 'group-frame-lost', { agent, reason: describeError(error) })
      })
    await joined(group)
    return ok('done')
  }

  async welcome(from: AgentId, id: string, body: Uint8Array): Promise<Result<'done', GroupsFault>> {
    const { shelf, openKeys, begin, save, joined } = this.#groups
    const open = openKeys.get(id)
    const message = readMessage(body)
    // Everyone who sees the commit knows these keys, but only the inviting agent may use them.
    if (open?.inviter !== from || message?.wireformat !== 'mls_welcome')
      return err('group_welcome_foreign')
    const { suite, keys, welcomes = [] } = open
    const welcomed = await joinByWelcome(message.welcome, keys, suite)
    if (!welcomed.ok) return welcomed
    const { state, extensions } = welcomed.value
    if (hexEncode(state.groupContext.groupId) !== id) return err('group_welcome_foreign')
    if (!decodeCharter(state.groupContext.extensions).ok) return err('group_commit_charter')
    // A state that was taken before would lead back to keys that were already used.
    if (welcomes.includes(epochId(state)) || welcomes.length >= welcomesMax)
      return err('group_welcome_known')
    const known = shelf.get(id)
    // Either the commit that had added this agent was undone, or it has accepted a new invitation.
    const isAgain = known !== undefined && (known.isMember || open.joinedMs !== undefined)
    if (known !== undefined) {
      if (known.suite !== ciphersuites[suite.name]) return err('group_welcome_suite')
      const restarted = await known.restart(state, isAgain ? { from, extensions } : undefined)
      if (!restarted.ok) return restarted
    }
    await this.#groups.welcomed(id, from)
    const group = known ?? (await begin(id, suite, state))
    openKeys.joined(id, epochId(state))
    const isFirst = open.joinedMs === undefined
    await (isFirst ? joined(group) : save())
    if (isFirst) this.#parts.clock.setTimer(epochKeptMs + 1, () => void save().catch(() => {}))
    return ok('done')
  }
}
