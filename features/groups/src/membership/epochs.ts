// The epochs of one group as one member knows them: the present one, and some past ones, which are
// needed to compare commits that were made at the same time and to read late messages. Older ones
// are wiped.
//
// Every epoch except the first has the commit that began it. If another commit for the same
// previous epoch arrives, the two are ranked (commit-order.ts). If the new one wins, everything
// after it is dropped and the group continues from there. The library's states are immutable
// values, so an old epoch can be continued. A winner that would undo a decision of an admin is held
// until its branch has that decision, too (branch.ts).
//
// Only one call may run at a time. The owner has to make sure of that.

import { type Clock, compareBytes, emptyBytes, err, ok, type Result } from '@myelin/base'
import { sha256, wipe } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { ClientState } from 'ts-mls/clientState.js'
import { createCommit } from 'ts-mls/createCommit.js'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import type { Extension } from 'ts-mls/extension.js'
import { encodeMlsMessage } from 'ts-mls/message.js'
import { processMessage } from 'ts-mls/processMessages.js'
import type { Proposal } from 'ts-mls/proposal.js'
import { emptyPskIndex } from 'ts-mls/pskIndex.js'
import type { Welcome } from 'ts-mls/welcome.js'
import {
  type Branch,
  debtsOf,
  hasLeft,
  isExpelled,
  isOverruled,
  repairsOf,
} from '../branches/branch.ts'
import { type Step, stepOf } from '../branches/step.ts'
import type { Change } from '../epochs/change.ts'
import { type Charter, charterOf } from '../epochs/charter.ts'
import { type CommitOrder, rankOf } from '../epochs/commit-order.ts'
import { type CommitFacts, type CommitFault, judgeCommit } from '../epochs/commit-rules.ts'
import { type Epoch, type EpochId, epochOf, type Origin, secretsOf } from '../epochs/epoch.ts'
import { readMessage } from '../epochs/mls-message.ts'
import { judgeSigned, openCommit, type SignedCommit } from '../epochs/signed-commit.ts'
import { epochKeptMs, epochsKeptMax, leavesKeptMax, rivalCommitsMax } from '../limits.ts'
import { agentsOf, type GroupMember, membersOf } from '../member.ts'
import type { MessageFault } from '../messages/sealing.ts'

/** An epoch that a commit has begun. */
export interface Entered {
  readonly epoch: Epoch
  readonly origin: Origin
  readonly step: Step
  readonly commit: Uint8Array
}

/** Describes the move to another epoch. */
export interface Advance {
  readonly parent: EpochId
  /** The epochs after `parent`. There are several if a branch that was held has caught up. */
  readonly entered: readonly Entered[]
  /** Epochs that are not valid any more because their commits have lost, oldest first. */
  readonly dropped: readonly Epoch[]
  /** Decisions of admins in the dropped epochs, which this admin has to make again at once. */
  readonly repairs: readonly Change[]
}

export type EpochFault =
  | CommitFault
  /** It builds on an epoch that is not known, or not yet. */
  | 'group_epoch_unknown'
  | 'group_commit_known'
  /** Another commit on the same epoch has precedence. */
  | 'group_commit_outranked'
  /** Its branch lacks a decision of an admin. It counts when an admin has made it there, too. */
  | 'group_commit_held'
  | 'group_commit_invalid'
  | MessageFault

/** Returns the commits that wait for an epoch. */
export type WaitingCommits = (epoch: EpochId) => readonly Uint8Array[]

export interface EpochParts {
  readonly suite: CiphersuiteImpl
  readonly clock: Clock
  readonly order: CommitOrder
}

export class Epochs {
  readonly #parts: EpochParts
  /** The oldest comes first, and the last is the present one. */
  #epochs: Epoch[]
  /** When epochs of this process began, in monotonic ms, so that a clock that jumps wipes none. */
  readonly #begunMs = new WeakMap<Epoch, number>()
  readonly #agents = new WeakMap<Epoch, ReadonlySet<AgentId>>()

  constructor(parts: EpochParts, epochs: readonly Epoch[]) {
    this.#parts = parts
    this.#epochs = [...epochs]
  }

  static begin(parts: EpochParts, state: ClientState): Epochs {
    return new Epochs(parts, [epochOf(state, undefined, parts.clock.wallMs())])
  }

  get parts(): EpochParts {
    return this.#parts
  }

  get current(): Epoch {
    return this.#epochs.at(-1) as Epoch
  }

  get all(): readonly Epoch[] {
    return this.#epochs
  }

  get members(): GroupMember[] {
    return [...membersOf(this.current.state.ratchetTree).values()]
  }

  get agents(): ReadonlySet<AgentId> {
    const agents = this.#agents.get(this.current) ?? agentsOf(this.current.state.ratchetTree)
    this.#agents.set(this.current, agents)
    return agents
  }

  get charter(): Charter {
    return charterOf(this.current.state)
  }

  /**
   * Whether `agents` are the members of an epoch, or those before their last change, which may have
   * crossed a message. An agent that an admin has removed does not count.
   */
  isRoster(agents: readonly AgentId[], epoch: Epoch): boolean {
    const claimed = new Set(agents)
    const isOf = ({ state }: Epoch): boolean => {
      const members = agentsOf(state.ratchetTree)
      return members.size === agents.length && [...members].every((agent) => claimed.has(agent))
    }
    if (isOf(epoch)) return true
    const changed = this.#epochs
      .slice(0, this.#epochs.indexOf(epoch) + 1)
      .findLastIndex(
        ({ origin }) => origin && origin.facts.added.length + origin.facts.removed.length > 0,
      )
    const before = this.#epochs[changed - 1]
    return (
      before !== undefined &&
      isOf(before) &&
      !this.charter.removed.some((agent) => claimed.has(agent))
    )
  }

  /** False if a commit has removed this agent. */
  get isMember(): boolean {
    return this.current.state.groupActiveState.kind === 'active'
  }

  /**
   * Begins the next epoch with a commit by this agent. Send `commit` to the members and `welcome`
   * to new ones when the result is stored durably. Returns a fault if the charter does not allow
   * it.
   */
  async commit(
    proposals: readonly Proposal[],
    { departures, proof }: { readonly departures: Uint8Array; readonly proof: Extension[] },
  ): Promise<Result<Advance & { commit: Uint8Array; welcome: Welcome | undefined }, CommitFault>> {
    const parent = this.current
    const { state } = parent
    const { suite } = this.#parts
    const leaf = state.privatePath.leafIndex
    const facts = judgeCommit({ state, leaf, joiner: undefined, proposals, departures })
    if (!facts.ok) return facts
    const made = await createCommit(
      { state, cipherSuite: suite, pskIndex: emptyPskIndex },
      {
        extraProposals: [...proposals],
        ratchetTreeExtension: true,
        authenticatedData: departures,
        groupInfoExtensions: proof,
      },
    )
    const commit = encodeMlsMessage(made.commit)
    const signed = (await openCommit(made.commit, state, suite)) as SignedCommit
    const next = this.#next(parent, made.newState, { signed, facts: facts.value, commit })
    return ok({ ...this.#enter(parent, [next]), commit, welcome: made.welcome })
  }

  /** Takes a commit of another member on the epoch `id`. */
  async take(
    id: EpochId,
    commit: Uint8Array,
    waiting: WaitingCommits,
  ): Promise<Result<Advance, EpochFault>> {
    const at = this.#epochs.findIndex((epoch) => epoch.id === id)
    const parent = this.#epochs[at]
    if (parent === undefined) return err('group_epoch_unknown')
    const rival = this.#epochs[at + 1]?.origin
    if (rival !== undefined && compareBytes(rival.hash, sha256(commit)) === 0)
      return err('group_commit_known')
    const next = await this.#follow(parent, commit)
    if (!next.ok) return next
    if (rival === undefined) return ok(this.#enter(parent, [next.value]))
    if (compareBytes(rival.rank, next.value.origin.rank) < 0) return err('group_commit_outranked')
    return await this.#cross(parent, next.value, waiting)
  }

  /**
   * Replaces everything by the state from a welcome, or from this agent's own commit on the epoch
   * `parent`. Returns the epochs that were dropped.
   */
  restart(
    state: ClientState,
    own?: { readonly parent: EpochId; readonly facts: CommitFacts; readonly commit: Uint8Array },
  ): readonly Epoch[] {
    const dropped = this.#epochs
    const origin = own && this.#originOf(own.parent, state, own.facts, own.commit)
    this.#epochs = [epochOf(state, origin, this.#parts.clock.wallMs())]
    this.#wipe(dropped)
    return dropped
  }

  /** Ends the membership without a commit. No commit on the present epoch outranks that. */
  end(state: ClientState, facts: CommitFacts): void {
    const origin = { rank: emptyBytes, hash: emptyBytes, facts }
    this.#epochs.push(epochOf(state, origin, this.#parts.clock.wallMs()))
  }

  /** Wipes expired past epochs and returns them. */
  forget(): readonly Epoch[] {
    const { clock } = this.#parts
    const last = this.#epochs.length - 1
    const leaves = (this.current.state.ratchetTree.length + 1) / 2
    const keptMax = Math.min(epochsKeptMax, Math.max(2, Math.floor(leavesKeptMax / leaves)))
    const first = this.#epochs.findIndex((_epoch, i) => {
      if (i === last) return true
      // An epoch has been past since the next one began.
      const next = this.#epochs[i + 1] as Epoch
      const begunMs = this.#begunMs.get(next)
      const pastMs =
        begunMs === undefined ? clock.wallMs() - next.sinceMs : clock.monotonicMs() - begunMs
      return last - i < keptMax && pastMs < epochKeptMs
    })
    const gone = this.#epochs.splice(0, first)
    this.#wipe(gone)
    return gone
  }

  /** Moves to the branch that begins with `first`, as soon as no decision of an admin is lost. */
  async #cross(
    parent: Epoch,
    first: Entered,
    waiting: WaitingCommits,
  ): Promise<Result<Advance, EpochFault>> {
    const ours = branchOf(this.#epochs.slice(this.#epochs.indexOf(parent)))
    // An agent that has left or was removed still has the keys of the epochs before.
    if (hasLeft(first.origin.facts.by, ours)) return err('group_commit_outranked')
    const { ratchetTree, privatePath } = parent.state
    const self = membersOf(ratchetTree).get(privatePath.leafIndex)?.agent as AgentId
    const chain = [first]
    for (let tries = rivalCommitsMax; ; ) {
      const theirs = branchOf([parent, ...chain.map(({ epoch }) => epoch)])
      const debts = debtsOf(ours, theirs)
      const mayRepair = theirs.charter.admins.includes(self) && theirs.members.has(self)
      if (!isOverruled(theirs, ours)) {
        if (debts.length === 0 || (mayRepair && this.isMember))
          return ok({ ...this.#enter(parent, chain), repairs: repairsOf(debts, theirs.charter) })
        // The debts are settled in epochs that a removed member never sees, and it sends no more.
        if (this.isMember && isExpelled(self, ours, theirs)) return ok(this.#enter(parent, chain))
      }
      const tip = (chain.at(-1) as Entered).epoch
      const rivals: Entered[] = []
      for (const commit of waiting(tip.id).slice(0, tries)) {
        tries -= 1
        const next = await this.#follow(tip, commit)
        if (next.ok) rivals.push(next.value)
      }
      const [best] = rivals.sort((a, b) => compareBytes(a.origin.rank, b.origin.rank))
      if (best === undefined) return err('group_commit_held')
      chain.push(best)
    }
  }

  /** Returns the epoch that a commit begins. Nothing changes. */
  async #follow(parent: Epoch, commit: Uint8Array): Promise<Result<Entered, EpochFault>> {
    const { state } = parent
    const { suite } = this.#parts
    const message = readMessage(commit)
    if (
      message?.wireformat !== 'mls_public_message' &&
      message?.wireformat !== 'mls_private_message'
    )
      return err('group_message_malformed')
    try {
      const signed = await openCommit(message, state, suite)
      if (signed === undefined) return err('group_message_malformed')
      const facts = judgeSigned(state, signed)
      // A refusal can make an admin act, so it counts only after the library has checked the signature.
      const verdict = facts.ok ? 'accept' : 'reject'
      const { newState } = await processMessage(message, state, emptyPskIndex, () => verdict, suite)
      return facts.ok
        ? ok(this.#next(parent, newState, { signed, facts: facts.value, commit }))
        : facts
    } catch {
      return err('group_commit_invalid')
    }
  }

  #next(
    parent: Epoch,
    state: ClientState,
    { signed, facts, commit }: { signed: SignedCommit; facts: CommitFacts; commit: Uint8Array },
  ): Entered {
    const { groupContext, confirmationTag, ratchetTree } = parent.state
    const origin = this.#originOf(parent.id, parent.state, facts, commit)
    const link = { groupContext, confirmationTag, commit: signed }
    const step = stepOf(link, ratchetTree, state.ratchetTree)
    return { epoch: epochOf(state, origin, this.#parts.clock.wallMs()), origin, step, commit }
  }

  #originOf(parent: EpochId, state: ClientState, facts: CommitFacts, commit: Uint8Array): Origin {
    const hash = sha256(commit)
    const rank = rankOf(this.#parts.order, { parent, charter: charterOf(state), facts, hash })
    return { rank, hash, facts }
  }

  #enter(parent: Epoch, entered: readonly Entered[]): Advance {
    const dropped = this.#epochs.splice(this.#epochs.indexOf(parent) + 1)
    for (const { epoch } of entered) this.#begunMs.set(epoch, this.#parts.clock.monotonicMs())
    this.#epochs.push(...entered.map(({ epoch }) => epoch))
    this.#wipe(dropped)
    return { parent: parent.id, entered, dropped, repairs: [] }
  }

  /** Overwrites the secrets of dropped epochs, except for those that remaining epochs still use. */
  #wipe(gone: readonly Epoch[]): void {
    if (gone.length === 0) return
    const alive = new Set(this.#epochs.flatMap(({ state }) => [...secretsOf(state)]))
    for (const { state } of gone)
      for (const secret of secretsOf(state)) if (!alive.has(secret)) wipe(secret)
  }
}

/** Describes the epochs after the first one. */
function branchOf(epochs: readonly Epoch[]): Branch {
  const moves = epochs.slice(1).map(({ state, origin }, i) => ({
    facts: (origin as Origin).facts,
    before: charterOf((epochs[i] as Epoch).state),
    after: charterOf(state),
  }))
  const { state } = epochs.at(-1) as Epoch
  return { moves, charter: charterOf(state), members: agentsOf(state.ratchetTree) }
}
