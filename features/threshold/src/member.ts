// A member of an authority. It believes no other member: the founder only tells it what to look at.

import { type Charter, keyFingerprint, requestId } from '@myelin/authority/members'
import { base64urlEncode, type Clock, type Logger, type Random } from '@myelin/base'
import { encodeSpki } from '@myelin/crypto'
import { type FrostCommitment, FrostNonces } from '@myelin/crypto/frost'
import { Approvals } from './approvals.ts'
import {
  type AnswerOf,
  type Ask,
  type Call,
  type CallKind,
  type CallOf,
  type Commitment,
  encodeJson,
  readAnswer,
  readCall,
} from './calls.ts'
import { bytesOf } from './forms.ts'
import { judge, learn, newsOf } from './judge.ts'
import { digestOf } from './judge-certificate.ts'
import { KeyGeneration, type KeyPurpose } from './key-generation.ts'
import type { Ledger, SharedKey } from './ledger.ts'
import { answerMs, changeMs, keysMax, subsharesMs } from './limits.ts'
import { insist, Refusal } from './refusal.ts'
import { readRequest } from './requests.ts'
import { Resharing } from './resharing.ts'
import { Rounds } from './rounds.ts'
import { groupOf } from './subshares.ts'

export interface MemberParts {
  /** The id of this agent. */
  readonly self: string
  readonly ledger: Ledger
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Sends a call in a session, which tells each side who the other is, and keeps secrets. */
  request(to: string, call: Uint8Array, timeoutMs: number): Promise<unknown>
  /** Whether the peer may propose a new authority. */
  isTrusted(peer: string): boolean
  /** The name of an agent, or else its id. */
  nameOf(agent: string): string
}

interface Signing extends Disposable {
  readonly key: SharedKey
  readonly message: Uint8Array
  readonly nonces: FrostNonces
  readonly what: string
}

/** In these calls, a member may have to ask the others first, or has much to send. */
const timeoutsMs: Partial<Record<CallKind, number>> = {
  finish: 1.5 * answerMs,
  commit: 1.5 * answerMs,
  subshares: subsharesMs,
  receive: changeMs,
}

export class Member implements Disposable {
  readonly parts: MemberParts
  readonly approvals: Approvals
  readonly resharing: Resharing
  /** Whether a member has said that it has shares from a later change than this one has. */
  isOutdated = false
  /** Those that have not answered the last call. */
  readonly absent = new Set<string>()
  readonly #generations: Rounds<KeyGeneration>
  readonly #signings: Rounds<Signing>

  constructor(parts: MemberParts) {
    this.parts = parts
    this.approvals = new Approvals(parts.ledger, parts.clock)
    this.#generations = new Rounds(parts.clock)
    this.#signings = new Rounds(parts.clock)
    const switched = () => {
      this.#endRounds()
      this.approvals.clear()
      this.isOutdated = false
    }
    this.resharing = new Resharing({ ...parts, ask: this.ask, switched })
  }

  /** Throws `authority_unknown`. */
  charterOf(id: string | undefined): Charter {
    const { authority } = this.parts.ledger.state
    insist(authority !== undefined && authority.id === id, 'authority_unknown')
    return authority.charter
  }

  /** Answers any bytes. It rejects only for a trouble of this member, such as a full disk. */
  async answer(from: string, bytes: Uint8Array): Promise<Uint8Array> {
    try {
      const answer = await this.#answer(from, readCall(bytes))
      await this.parts.ledger.durable()
      return encodeJson(answer)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      const { fault, blames } = error
      // Others could fill the log.
      if (this.parts.ledger.state.authority?.charter.members.includes(from))
        this.parts.logger.log('warn', 'threshold-refused', { from, fault })
      return encodeJson({ fault, blames })
    }
  }

  readonly ask: Ask = async (to, call) => {
    const { self, ledger, request } = this.parts
    const { id, sharing } = ledger.state.authority ?? {}
    const bytes = encodeJson({ authority: id, sharing: sharing?.digest, ...call })
    if (to === self) return readAnswer(call.kind, await this.answer(self, bytes))
    const isSettling = 'settles' in call && call.settles
    const timeoutMs = timeoutsMs[call.kind] ?? (isSettling ? 3 : 1) * answerMs
    const answer = await request(to, bytes, timeoutMs).catch(() => {
      this.absent.add(to)
      throw new Refusal('member_absent')
    })
    this.absent.delete(to)
    return readAnswer(call.kind, answer)
  }

  /**
   * Learns the revocations that the others know. Returns those that have answered. A member could
   * invent some, so only the founder is believed, unless this one is restored or `believesAll`.
   */
  async catchUp({ believesAll = false } = {}): Promise<readonly string[]> {
    const { self, ledger, clock } = this.parts
    const { members, threshold } = this.charterOf(ledger.state.authority?.id)
    const others = members.filter((agent) => agent !== self)
    const { isRestored } = ledger.state
    const heard: string[] = []
    const remembering: string[] = []
    const hear = async (agent: string) => {
      const news = await this.ask(agent, { kind: 'news' })
      if (believesAll || isRestored || agent === members[0]) learn(ledger, news, clock.wallMs())
      heard.push(agent)
      if (!news.isRestored) remembering.push(agent)
    }
    await Promise.allSettled(others.map(hear))
    // So many include another signer of each list that this member has signed. The founder is one,
    // but may lie, so it counts only where it may be the only one.
    const witnesses = remembering.filter((agent) => threshold === 2 || agent !== members[0])
    // With a replicated register, that may be any member, so one more has to answer.
    const hasCoordinators = threshold > 2 && (ledger.state.wasReplicated || ledger.isReplicated)
    const count = hasCoordinators ? remembering.length - 1 : witnesses.length
    if (count > members.length - threshold) this.resume()
    await ledger.durable()
    return heard
  }

  /** Ends the wait after a restore. */
  resume(): void {
    const { ledger } = this.parts
    if (!ledger.state.isRestored) return
    ledger.state.isRestored = false
    ledger.changed()
  }

  [Symbol.dispose](): void {
    this.#endRounds()
    this.resharing[Symbol.dispose]()
  }

  #endRounds(): void {
    this.#generations[Symbol.dispose]()
    this.#signings[Symbol.dispose]()
  }

  async #answer(from: string, call: Call): Promise<object> {
    const { self, ledger, clock, random } = this.parts
    const { resharing } = this
    if (call.kind === 'standing') return await this.#standing(from, call)
    // This member was not told of the end of a change, but the caller uses its shares already.
    const { pending } = resharing.standingIn(call.authority)
    if (pending && pending === call.sharing && ledger.isParty(from)) await resharing.settle()
    if (call.kind === 'propose') return this.#propose(from, call)
    if (call.kind === 'subshares') return await resharing.subsharesFor(from, call)
    if (call.kind === 'receive') return { digest: await resharing.receive(from, call) }
    const charter = this.charterOf(call.authority)
    const [caller, member] = [from, self].map((agent) => charter.members.indexOf(agent) + 1)
    insist(caller && member, 'member_unknown')
    insist(call.sharing === ledger.state.authority?.sharing?.digest, 'members_changed')
    if (call.kind === 'news')
      return { ...newsOf(ledger, clock.wallMs()), isRestored: ledger.state.isRestored }
    if (call.kind === 'end-recovery') {
      insist(ledger.mayCoordinate(from), 'not_founder')
      this.approvals.endRecovery()
      return {}
    }
    const { round } = call
    if (call.kind === 'secret')
      return { secret: this.#generations.get(round).secretFor(caller, call.digest) }
    insist(ledger.mayCoordinate(from), 'not_founder')
    switch (call.kind) {
      case 'deal': {
        const parts = {
          charter,
          member,
          round,
          random,
          purpose: this.#purpose(charter, call),
        }
        return this.#generations.begin(round, new KeyGeneration(parts)).deal
      }
      case 'share':
        this.#generations.get(round).share(call.deals)
        return {}
      case 'finish':
        return await this.#finish(this.#generations.get(round))
      case 'commit':
        return await this.#commit(member, call)
      case 'sign':
        return await this.#sign(charter, call)
    }
  }

  async #standing(from: string, call: Call & CallOf<'standing'>): Promise<AnswerOf<'standing'>> {
    if (call.settles && this.parts.ledger.isParty(from)) await this.resharing.settle()
    return this.resharing.standingIn(call.authority)
  }

  #propose(from: string, call: Call & CallOf<'propose'>): AnswerOf<'propose'> {
    const { self, ledger, clock, logger, isTrusted } = this.parts
    const request = readRequest(call.request, clock.wallMs())
    const id = requestId(call.request)
    const isApproved = this.approvals.has(id)
    if (request.kind === 'members') this.resharing.check(request, from)
    else if (request.kind === 'authority') {
      insist(request.members[0] === from, 'not_founder')
      insist(isApproved || (request.members.includes(self) && isTrusted(from)), 'member_unknown')
      insist(isApproved || !ledger.hasKeyInUse, 'authority_exists')
    } else {
      const { members } = this.charterOf(call.authority)
      const isForAll = request.kind === 'replication' && members.includes(from)
      insist(isForAll || ledger.mayCoordinate(from), 'not_founder')
      insist(call.sharing === ledger.state.authority?.sharing?.digest, 'members_changed')
    }
    if (!isApproved && this.approvals.show({ id, from, request }))
      logger.log('info', 'threshold-request', { id, kind: request.kind, from })
    if (request.kind !== 'members') return { isApproved }
    return { isApproved, canDeal: this.resharing.canDeal(request) }
  }

  #purpose(charter: Charter, { label, request: written }: CallOf<'deal'>): KeyPurpose {
    const { ledger, clock } = this.parts
    const { keys } = ledger.state
    insist(Object.keys(keys).length < keysMax, 'keys_too_many')
    const family = label.slice(0, label.lastIndexOf('-'))
    if (family === 'root') return { label, family, settings: charter.settings }
    insist(written !== undefined, 'not_approved')
    const [id, request] = [requestId(written), readRequest(written, clock.wallMs())]
    insist(request.kind === 'issuer' && request.family === family, 'not_approved')
    // A successor is not proposed, but its approval may have been withdrawn, or lost in a restore.
    if (!this.approvals.has(id)) {
      this.approvals.show({ id, from: charter.members[0] as string, request })
      throw new Refusal('not_approved')
    }
    return { label, family, settings: request.settings }
  }

  /** The round stays open, because a slower member may still need its secret. */
  async #finish(generation: KeyGeneration): Promise<AnswerOf<'finish'>> {
    const { ledger } = this.parts
    const { group, share } = await generation.finish(this.ask)
    const spki = encodeSpki('ed25519', group.publicKey)
    const publicKey = base64urlEncode(spki)
    const sealedShare = await ledger
      .sealShare(share.secret, publicKey)
      .finally(() => share.secret.fill(0))
    const verifyingShares = group.verifyingShares.map((one) => base64urlEncode(one))
    // The operator may have approved another charter since the first step.
    insist(ledger.state.authority?.charter === generation.charter, 'round_unknown')
    insist(!this.resharing.isUnderway, 'change_unfinished')
    ledger.dropUnused(generation.purpose.label)
    insist(Object.keys(ledger.state.keys).length < keysMax, 'keys_too_many')
    const key = { ...generation.purpose, publicKey, verifyingShares, sealedShare }
    ledger.state.keys[keyFingerprint({ publicKey: spki })] = key
    ledger.changed()
    return { publicKey }
  }

  async #commit(member: number, call: CallOf<'commit'>): Promise<AnswerOf<'commit'>> {
    const { ledger, clock, random } = this.parts
    if (ledger.state.isRestored) await this.catchUp()
    insist(!ledger.state.isRestored, 'member_restored')
    const key = ledger.state.keys[call.key]
    insist(key !== undefined, 'key_unknown')
    const message = bytesOf(call.message)
    const asked = { ledger, key, fingerprint: call.key, grounds: call, nowMs: clock.wallMs() }
    const what = await judge(asked, message)
    if (key.certified !== digestOf(message)) ledger.use(key)
    const secret = await ledger.openShare(key)
    const nonces = new FrostNonces({ member, secret }, random)
    secret.fill(0)
    const dispose = () => nonces[Symbol.dispose]()
    this.#signings.begin(call.round, { key, message, nonces, what, [Symbol.dispose]: dispose })
    const { hiding, binding } = nonces.commitment
    return { hiding: base64urlEncode(hiding), binding: base64urlEncode(binding) }
  }

  /** The message is the one that was judged in the first round. */
  async #sign(charter: Charter, call: CallOf<'sign'>): Promise<AnswerOf<'sign'>> {
    const { ledger, logger } = this.parts
    const { key, message, nonces, what } = this.#signings.get(call.round)
    insist(Object.values(ledger.state.keys).includes(key), 'round_unknown')
    const share = { member: nonces.commitment.member, secret: await ledger.openShare(key) }
    const commitments = call.commitments.map(commitmentOf)
    const signed = nonces.sign({ group: groupOf(charter, key), share }, commitments, message)
    share.secret.fill(0)
    this.#signings.end(call.round)
    if (!signed.ok) throw new Refusal(signed.fault)
    if (what !== 'status') logger.log('info', 'threshold-signed', { issuer: key.label, what })
    return { share: base64urlEncode(signed.value) }
  }
}

export function commitmentOf({ member, hiding, binding }: Commitment): FrostCommitment {
  return { member, hiding: bytesOf(hiding), binding: bytesOf(binding) }
}
