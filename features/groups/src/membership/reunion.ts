// How members find together again after a long separation or a lost commit. A member that has
// frames of an epoch that stays unknown sends its lineage to their sender. The answer is the
// group's public state with the signed commits since the last common epoch. If it passes
// (state-judgement.ts), the member returns with its own commit.
//
// Only members of the present epoch are asked, and only their answers count.

import { ByteReader, ByteWriter, concatBytes, err, ok, type Result } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { ClientState } from 'ts-mls/clientState.js'
import { createGroupInfoWithExternalPubAndRatchetTree } from 'ts-mls/createCommit.js'
import { encodeMlsMessage } from 'ts-mls/message.js'
import { encodeProof } from '../branches/link.ts'
import { stepOf } from '../branches/step.ts'
import { contextId, type Epoch, type EpochId } from '../epochs/epoch.ts'
import { decodeLineage, encodeLineage } from '../epochs/lineage.ts'
import { readMessage } from '../epochs/mls-message.ts'
import { publicCommitOf, type SignedCommit } from '../epochs/signed-commit.ts'
import { type JoinFault, joinByCommit } from '../joining/joining.ts'
import { makeOwnKeys } from '../joining/own-keys.ts'
import { answerMs, lineageBytesMax, strayMs } from '../limits.ts'
import type { GroupIdentity } from '../member.ts'
import {
  type Crossing,
  judgeState,
  type OfferedState,
  type Standpoint,
  type StateFault,
} from './state-judgement.ts'

/** A frame to send. */
export interface Answer {
  readonly to: AgentId
  readonly kind: 'lineage' | 'state'
  readonly body: Uint8Array
}

/** This agent is on the other branch. The others still have to get `commit`. */
export interface Return extends Pick<Crossing, 'moves' | 'repairs'> {
  readonly parent: EpochId
  readonly commit: Uint8Array
  readonly dropped: readonly Epoch[]
}

export class Reunion {
  readonly #own: Standpoint
  readonly #identity: GroupIdentity
  /** The agents that got this one's lineage, and when. */
  readonly #asked = new Map<AgentId, { readonly atMs: number; isAnswered: boolean }>()

  constructor(identity: GroupIdentity, own: Omit<Standpoint, 'self'>) {
    this.#identity = identity
    this.#own = { ...own, self: identity.agent }
  }

  /** Asks the member among `agents` whose turn it is, unless all were asked recently. */
  ask(agents: readonly AgentId[]): Answer[] {
    const { self, parts, epochs, history } = this.#own
    const nowMs = parts.clock.monotonicMs()
    for (const [agent, { atMs }] of this.#asked)
      if (nowMs - atMs > answerMs) this.#asked.delete(agent)
    const askedMs = (agent: AgentId): number => this.#asked.get(agent)?.atMs ?? nowMs - 2 * answerMs
    const members = epochs.agents
    const [to] = agents
      .filter((agent) => agent !== self && members.has(agent))
      .sort((a, b) => askedMs(a) - askedMs(b))
    if (to === undefined || nowMs - askedMs(to) < strayMs) return []
    this.#asked.set(to, { atMs: nowMs, isAnswered: false })
    return [{ to, kind: 'lineage', body: encodeLineage(history.lineage) }]
  }

  /** Asks an admin, whose word counts where a proof is missing. */
  askAdmin(): Answer[] {
    return this.ask(this.#own.epochs.charter.admins)
  }

  /**
   * Answers a lineage. If both sides have commits that the other lacks, each gets the other's state
   * and judges for itself.
   */
  async meet(from: AgentId, body: Uint8Array): Promise<Answer[]> {
    const { self, epochs, history } = this.#own
    const { isOpen, admins } = epochs.charter
    const theirs = decodeLineage(body)
    if (!theirs.ok) return []
    if (theirs.value.length === 0) return isOpen ? [await this.help(from)] : []
    const common = theirs.value.findLast(({ id }) => history.has(id))?.id
    if (common === undefined) {
      if (admins.includes(self)) return [await this.help(from), ...this.ask([from])]
      return epochs.agents.has(from) ? [...this.ask([from]), ...this.askAdmin()] : []
    }
    const help = common === epochs.current.id ? [] : [await this.help(from, common)]
    return common === theirs.value.at(-1)?.id ? help : [...help, ...this.ask([from])]
  }

  /**
   * Returns the lineage and a GroupInfo with which an agent can join by its own commit (RFC 9420
   * §12.4.3.2). It holds the commits after the epoch `since`.
   */
  async help(to: AgentId, since?: EpochId): Promise<Answer> {
    const { parts, epochs, history } = this.#own
    const steps = since === undefined ? [] : (history.stepsAfter(since) ?? [])
    const groupInfo = await createGroupInfoWithExternalPubAndRatchetTree(
      epochs.current.state,
      encodeProof(steps.map(({ link }) => link)),
      parts.suite,
    )
    const body = concatBytes(
      new ByteWriter().bytes32(encodeLineage(history.lineage)).finish(),
      encodeMlsMessage({ version: 'mls10', wireformat: 'mls_group_info', groupInfo }),
    )
    return { to, kind: 'state', body }
  }

  /** Takes the state of a member that was asked for it. After a fault, nothing has changed. */
  async accept(from: AgentId, body: Uint8Array): Promise<Result<Return, StateFault | JoinFault>> {
    const { self, parts, epochs, history } = this.#own
    const asked = this.#asked.get(from)
    if (asked === undefined || asked.isAnswered) return err('group_state_unasked')
    asked.isAnswered = true
    const offered = decodeState(body)
    if (offered === undefined) return err('group_state_malformed')
    const crossing = await judgeState(this.#own, from, offered)
    if (!crossing.ok) return crossing
    const keys = await makeOwnKeys(this.#identity, parts.suite, parts.clock.wallMs())
    const joined = await joinByCommit(offered.info, keys, parts.suite)
    if (!joined.ok) return joined
    const { target, fork, passages, moves, repairs } = crossing.value
    const state: ClientState = joined.value.state
    const parent = contextId(target.groupContext)
    const facts = { by: self, added: [], removed: [], isJoin: true }
    const commit = encodeMlsMessage(joined.value.commit)
    const dropped = epochs.restart(state, { parent, facts, commit })
    const { id, origin } = epochs.current
    const link = { ...offered.info, commit: publicCommitOf(joined.value.commit) as SignedCommit }
    const step = stepOf(link, target.ratchetTree, state.ratchetTree)
    history.enter(fork, [...passages, { id, rank: origin?.rank as Uint8Array, step }])
    return ok({ parent, commit, dropped, moves, repairs })
  }
}

/** Decodes the body of a `state` frame. */
export function decodeState(body: Uint8Array): OfferedState | undefined {
  const reader = new ByteReader(body)
  const lineage = decodeLineage(reader.bytes32(lineageBytesMax))
  const message = readMessage(reader.rest())
  if (!lineage.ok || message?.wireformat !== 'mls_group_info') return undefined
  return { lineage: lineage.value, info: message.groupInfo }
}
