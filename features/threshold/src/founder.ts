// What the founder of an authority does beyond being a member: it collects approvals, and leads the
// rounds. It learns no secret by that. With a replicated register, any member can do this. The methods
// throw `Refusal`.

import { type Charter, type Grounds, type Proposal, requestId } from '@myelin/authority/members'
import { base64urlEncode, hexEncode } from '@myelin/base'
import { aggregateFrost, isFrostCommitment } from '@myelin/crypto/frost'
import type { AnswerOf, CallKind, CallOf, Commitment } from './calls.ts'
import { ChangeLeader } from './change-leader.ts'
import { bytesOf } from './forms.ts'
import { commitmentOf, type Member } from './member.ts'
import { insist, Refusal, refusalOfAll } from './refusal.ts'
import { readRequest } from './requests.ts'
import { groupOf } from './subshares.ts'

type Failures = Map<string, Refusal>
type Wanted = Grounds & { readonly key: string; readonly message: string }

export class Founder {
  /** The last fault of each member that has failed in a signature, until it takes part again. */
  readonly troubles = new Map<string, string>()
  readonly changes: ChangeLeader
  readonly #member: Member

  constructor(member: Member) {
    this.#member = member
    this.changes = new ChangeLeader(member)
  }

  async propose(authority: string, written: string): Promise<Proposal> {
    const { parts, approvals, ask } = this.#member
    const request = readRequest(written, parts.clock.wallMs())
    if (request.kind === 'members') return await this.changes.propose(request)
    const id = requestId(written)
    const charter = request.kind === 'authority' ? request : this.#member.charterOf(authority)
    const { members, threshold } = charter
    const isReplication = request.kind === 'replication'
    const mayPropose =
      request.kind === 'authority'
        ? members[0] === parts.self
        : parts.ledger.mayCoordinate(parts.self)
    insist(isReplication || mayPropose, 'not_founder')
    await approvals.approve(id, request)
    // Every member takes part in the generation of a key, and has to sign for other coordinators.
    const needed = 'settings' in request || isReplication ? members.length : threshold
    const failures: Failures = new Map()
    const approved = await this.#firstOf(members, { needed, failures }, async (agent) => {
      const { isApproved } = await ask(agent, { kind: 'propose', request: written })
      return isApproved ? agent : undefined
    })
    const absent = members.filter((agent) => failures.get(agent)?.fault === 'member_absent')
    for (const agent of absent) failures.delete(agent)
    if (members.length - failures.size < needed) throw this.#refusal(failures)
    const waiting = members.filter((agent) => !approved.includes(agent))
    return {
      id,
      needed,
      approved: approved.map(parts.nameOf),
      waiting: waiting.map(parts.nameOf),
      absent: absent.map(parts.nameOf),
      lacksQuorum: members.length - absent.length < threshold,
    }
  }

  /** Resolves with the names of the members that may still approve a recovery. */
  async endRecovery({ members }: Charter): Promise<string[]> {
    const { parts, ask } = this.#member
    const failures: Failures = new Map()
    await this.#firstOf(members, { needed: members.length, failures }, (agent) =>
      ask(agent, { kind: 'end-recovery' }),
    )
    return members.filter((agent) => failures.has(agent)).map(parts.nameOf)
  }

  /** Resolves with the SubjectPublicKeyInfo, when each member has its share on its disk. */
  async generate({ members }: Charter, label: string, request?: string): Promise<string> {
    const round = this.#newRound()
    const deals = await this.#askAll(members, { kind: 'deal', round, label, request })
    await this.#askAll(members, { kind: 'share', round, deals })
    const keys = await this.#askAll(members, { kind: 'finish', round })
    const [own = '', ...others] = keys.map(({ publicKey }) => publicKey)
    const other = members[others.findIndex((key) => key !== own) + 1] as string
    if (other !== members[0]) throw this.#refusal(new Map([[other, new Refusal('deals_differ')]]))
    return own
  }

  /** A member that fails in the second round is left out, and the others begin again. */
  async sign(charter: Charter, wanted: Wanted): Promise<string> {
    const left: Failures = new Map()
    for (;;) {
      const signature = await this.#trySigning(charter, wanted, left)
      if (signature !== undefined) return signature
    }
  }

  /** Returns undefined only after it has added to `left`. */
  async #trySigning(charter: Charter, wanted: Wanted, left: Failures) {
    const { parts, ask } = this.#member
    const round = this.#newRound()
    const commitments = await this.#commitments(charter, { ...wanted, kind: 'commit', round }, left)
    const signers = commitments.map(({ member }) => charter.members[member - 1] as string)
    const failures: Failures = new Map()
    const shares = new Map<string, Uint8Array>()
    await this.#firstOf(signers, { needed: signers.length, failures }, async (agent) =>
      shares.set(agent, bytesOf((await ask(agent, { kind: 'sign', round, commitments })).share)),
    )
    const key = parts.ledger.state.keys[wanted.key]
    insist(key !== undefined, 'key_unknown')
    if (failures.size === 0) {
      const second = {
        commitments: commitments.map(commitmentOf),
        shares: signers.map((agent) => shares.get(agent) as Uint8Array),
      }
      const signature = aggregateFrost(groupOf(charter, key), second, bytesOf(wanted.message))
      if (signature.ok) {
        for (const agent of signers) this.troubles.delete(agent)
        return base64urlEncode(signature.value)
      }
      failures.set(charter.members[signature.member - 1] as string, new Refusal(signature.fault))
    }
    if (failures.has(parts.self)) throw this.#refusal(failures)
    for (const [agent, refusal] of failures) {
      left.set(agent, refusal)
      if (refusal.fault !== 'member_absent') this.troubles.set(agent, refusal.fault)
      parts.logger.log('warn', 'threshold-member-failed', { agent, fault: refusal.fault })
    }
    return undefined
  }

  /** All members are asked, although the fastest suffice, because they learn revocations from it. */
  async #commitments({ members, threshold }: Charter, call: CallOf<'commit'>, left: Failures) {
    const { parts, ask } = this.#member
    const commit = async (agent: string): Promise<Commitment> => {
      const commitment = { ...(await ask(agent, call)), member: members.indexOf(agent) + 1 }
      insist(isFrostCommitment(commitmentOf(commitment)), 'commitment_invalid')
      return commitment
    }
    const failures = new Map(left)
    const own: Commitment[] = []
    try {
      own.push(await commit(parts.self))
    } catch (error) {
      // The others may have approved a token that was created at one of them.
      const isUnapproved = error instanceof Refusal && error.fault === 'not_approved'
      if (!isUnapproved || !parts.ledger.isReplicated) throw error
      failures.set(parts.self, error)
    }
    const others = members.filter((agent) => agent !== parts.self && !left.has(agent))
    const needed = threshold - own.length
    const theirs = await this.#firstOf(others, { needed, failures }, commit)
    if (theirs.length < needed) throw this.#refusal(failures)
    return [...own, ...theirs].sort((a, b) => a.member - b.member)
  }

  async #askAll<Kind extends CallKind>(members: readonly string[], call: CallOf<Kind>) {
    const failures: Failures = new Map()
    const answers = new Map<string, AnswerOf<Kind>>()
    await this.#firstOf(members, { needed: members.length, failures }, async (agent) =>
      answers.set(agent, await this.#member.ask(agent, call)),
    )
    if (failures.size > 0) throw this.#refusal(failures)
    return members.map((agent) => answers.get(agent) as AnswerOf<Kind>)
  }

  /** Resolves with the first `needed` values, or with fewer when all work has ended. */
  #firstOf<Value>(
    agents: readonly string[],
    { needed, failures }: { readonly needed: number; readonly failures: Failures },
    work: (agent: string) => Promise<Value | undefined>,
  ): Promise<Value[]> {
    const { promise, resolve, reject } = Promise.withResolvers<Value[]>()
    const values: Value[] = []
    const run = async (agent: string) => {
      try {
        const value = await work(agent)
        if (value !== undefined && values.push(value) === needed) resolve([...values])
      } catch (error) {
        if (!(error instanceof Refusal)) throw error
        failures.set(agent, error)
      }
    }
    Promise.all(agents.map(run)).then(() => resolve(values), reject)
    return promise
  }

  #refusal(failures: Failures): Refusal {
    return refusalOfAll(failures, this.#member.parts.nameOf)
  }

  #newRound(): string {
    return hexEncode(this.#member.parts.random.fill(new Uint8Array(16)))
  }
}
