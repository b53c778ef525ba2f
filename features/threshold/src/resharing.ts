// A member's part in a change of the members (design/decisions/0036-changing-members.md):
//
//   receive   it fetches subshares from each dealer, and stores its new shares beside the old ones
//   settle    it replaces the old ones, once a new threshold of members has the same new sharing
//
// So a threshold of either sharing is on disk at every moment. The methods throw `Refusal`.

import { type MemberChange, requestId } from '@myelin/authority/members'
import type { Clock, Logger, Random } from '@myelin/base'
import { type Ask, type CallOf, encodeJson, type Standing, type Subshares } from './calls.ts'
import { learn, newsOf } from './judge.ts'
import { digestOf } from './judge-certificate.ts'
import type { Approval, Ledger, PendingShares } from './ledger.ts'
import { changeMs, rootRevocationsMax } from './limits.ts'
import { insist, Refusal } from './refusal.ts'
import { hasExpired, readRequest } from './requests.ts'
import { Rounds } from './rounds.ts'
import { combineSubshares, Dealing, fixedFacts } from './subshares.ts'

interface ResharingParts {
  readonly self: string
  readonly ledger: Ledger
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly ask: Ask
  isTrusted(peer: string): boolean
  /** Called when the old shares are gone. */
  switched(): void
}

/** The kinds of approvals that new members take over. */
const lastingKinds: readonly string[] = ['issuer', 'server', 'recovery', 'grace', 'replication']

export class Resharing implements Disposable {
  readonly #parts: ResharingParts
  readonly #dealings: Rounds<Dealing>
  /** A slow round must not store its shares over those of a later one. */
  #newestRound = ''

  constructor(parts: ResharingParts) {
    this.#parts = parts
    this.#dealings = new Rounds(parts.clock, changeMs)
  }

  /** A key that is generated now would be missing among the new shares. */
  get isUnderway(): boolean {
    return this.#parts.ledger.state.pending !== undefined || !this.#dealings.isEmpty
  }

  standingIn(id: string): Standing {
    const { authority, pending } = this.#parts.ledger.state
    return {
      sharing: authority?.id === id ? authority.sharing : undefined,
      pending: pending?.authority.id === id ? pending.authority.sharing.digest : undefined,
    }
  }

  /** Throws unless `leader` may ask this agent for the change. */
  check(change: MemberChange, leader: string): void {
    const { self, ledger, isTrusted } = this.#parts
    const { authority, pending } = ledger.state
    const { before, members } = change
    const old = before.charter.members
    insist(old.includes(leader) && members.includes(leader), 'member_unknown')
    insist(old.includes(self) || members.includes(self), 'member_unknown')
    if (authority?.id !== before.id) {
      insist(isTrusted(leader), 'member_unknown')
      insist(!ledger.hasKeyInUse || pending?.authority.id === before.id, 'authority_exists')
      return
    }
    insist(authority.charter.members.includes(leader), 'member_unknown')
    const isBehind = (authority.sharing?.number ?? 0) < (before.sharing?.number ?? 0)
    insist(isBehind || this.#isCurrent(change), 'members_changed')
  }

  canDeal(change: MemberChange): boolean {
    return this.#isCurrent(change) && !this.#parts.ledger.state.isRestored
  }

  async subsharesFor(to: string, { round, change: id }: CallOf<'subshares'>): Promise<Subshares> {
    const { ledger, clock, random } = this.#parts
    const change = this.#approved(id)
    insist(change.members.includes(to), 'member_unknown')
    insist(this.canDeal(change), 'shares_too_few')
    const name = `${id} ${round}`
    const dealing =
      this.#dealings.find(name) ?? this.#dealings.begin(name, new Dealing(ledger, change, random))
    const nowMs = clock.wallMs()
    const approved = Object.values(ledger.state.approvals)
      .filter(({ request }) => lastingKinds.includes(request.kind) && !hasExpired(request, nowMs))
      .map(({ request }) => JSON.stringify(request))
    const keys = await dealing.keysFor(change.members.indexOf(to))
    return { ...newsOf(ledger, nowMs), approved, keys }
  }

  /** Resolves with the digest of the new sharing. */
  async receive(
    leader: string,
    { round, change: id, dealers }: CallOf<'receive'>,
  ): Promise<string> {
    const { self, ledger, ask } = this.#parts
    // Others may already use the shares that these would overwrite.
    await this.settle()
    const change = this.#approved(id)
    const { before, members, threshold } = change
    this.check(change, leader)
    insist(members.includes(self), 'member_unknown')
    const known = before.charter.members.filter((agent) => dealers.includes(agent))
    insist(known.length >= before.charter.threshold, 'shares_too_few')
    this.#newestRound = round
    const call = { kind: 'subshares', authority: before.id, round, change: id } as const
    const fetch = async (agent: string) => {
      const answer = await ask(agent, call).catch((error) => {
        throw error instanceof Refusal ? new Refusal(error.fault, { blames: agent }) : error
      })
      return [agent, answer] as const
    }
    const answers = new Map(await Promise.all(known.map(fetch)))
    const keys = await combineSubshares(this.#parts, change, answers)
    insist(this.#newestRound === round && this.#approved(id) === change, 'round_unknown')
    const digest = digestOf(encodeJson([id, Object.values(keys).map(fixedFacts).sort()]))
    const sharing = { number: (before.sharing?.number ?? 0) + 1, digest }
    const all = [...answers.values()]
    ledger.state.pending = {
      authority: { id: before.id, charter: { ...before.charter, members, threshold }, sharing },
      keys,
      approvals: this.#isCurrent(change) ? {} : this.#approvalsOf(all, before.charter.threshold),
      news: this.#newsOf(all, keys),
    }
    ledger.changed()
    return digest
  }

  /**
   * Begins to use the pending shares if another member does. The leader of a change is the first, if
   * all members that answer have them.
   */
  async settle({ isLeading = false } = {}): Promise<void> {
    const { ledger } = this.#parts
    const { pending } = ledger.state
    if (pending === undefined) return
    const { id, charter, sharing } = pending.authority
    const all = [...(await this.standings(id, charter.members)).values()]
    const using = all.filter((one) => one.sharing?.digest === sharing.digest).length
    const holding = using + all.filter((one) => one.pending === sharing.digest).length
    const isDecided = using > 0 || (isLeading && holding === all.length)
    if (!isDecided || holding < charter.threshold || ledger.state.pending !== pending) return
    this.#switchTo(pending)
    ledger.state.isUnconfirmed = isLeading
    await ledger.durable()
  }

  /** Leaves out those that do not answer. */
  async standings(authority: string, agents: readonly string[], { settles = false } = {}) {
    const standings = new Map<string, Standing>()
    const hear = async (agent: string) =>
      standings.set(agent, await this.#parts.ask(agent, { kind: 'standing', authority, settles }))
    await Promise.allSettled(agents.map(hear))
    return standings
  }

  [Symbol.dispose](): void {
    this.#dealings[Symbol.dispose]()
  }

  #switchTo({ authority, keys, approvals, news }: PendingShares): void {
    const { ledger, clock, logger, switched } = this.#parts
    const { state } = ledger
    const own = Object.entries(state.authority?.id === authority.id ? state.approvals : {})
    const kept = own.filter(([, { request }]) => request.kind !== 'members')
    // What this member has seen of a key counts more than what dealers say.
    const merged = Object.entries(keys).map(([name, key]) => {
      const { verifyingShares, sealedShare } = key
      return [name, { ...key, ...state.keys[name], verifyingShares, sealedShare }] as const
    })
    Object.assign(state, { authority, keys: Object.fromEntries(merged), pending: undefined })
    learn(ledger, news, clock.wallMs(), Number.POSITIVE_INFINITY)
    state.approvals = { ...approvals, ...Object.fromEntries(kept) }
    ledger.changed()
    this.#dealings[Symbol.dispose]()
    switched()
    const { members, threshold } = authority.charter
    logger.log('info', 'threshold-members-changed', { members: members.join(' '), threshold })
  }

  #isCurrent({ before }: MemberChange): boolean {
    return JSON.stringify(before) === JSON.stringify(this.#parts.ledger.state.authority)
  }

  #approved(id: string): MemberChange {
    const request = this.#parts.ledger.state.approvals[id]?.request
    insist(request?.kind === 'members', 'not_approved')
    return request
  }

  /** Returns what enough dealers to sign have approved. */
  #approvalsOf(answers: readonly Subshares[], threshold: number): Record<string, Approval> {
    const entries = [...new Set(answers.flatMap(({ approved }) => approved))]
      .filter(
        (text) => answers.filter(({ approved }) => approved.includes(text)).length >= threshold,
      )
      .map(
        (text) =>
          [requestId(text), { request: readRequest(text, this.#parts.clock.wallMs()) }] as const,
      )
    return Object.fromEntries(
      entries.filter(([, { request }]) => lastingKinds.includes(request.kind)),
    )
  }

  #newsOf(answers: readonly Subshares[], keys: PendingShares['keys']): PendingShares['news'] {
    const nowMs = this.#parts.clock.wallMs()
    const draft = { state: { keys, revocations: [], distrusted: [] }, changed: () => {} }
    for (const answer of answers) learn(draft, answer, nowMs, rootRevocationsMax)
    return newsOf(draft, nowMs)
  }
}
