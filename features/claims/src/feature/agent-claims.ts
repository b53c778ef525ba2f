// The claims of an agent: names that one agent has at a time, and budgets that are spent once. Agents keep a register of
// them together, without a leader.

import { describeError } from '@myelin/base'
import { is } from '@myelin/base/options'
import type { ClaimOptions, StoredDecision } from '@myelin/consensus'
import type { FeatureDuties, FeatureHost, HealthLine, RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { ClaimProof } from '../claim-proof.ts'
import type { Handover } from '../handover.ts'
import type { BudgetHolding, Holding } from '../holding.ts'
import { checkOptions, claimFault, claimRules, spendRules } from './claim-input.ts'
import type { ClaimsCore } from './claim-network.ts'
import type { ClaimRegister, ClaimsStatus, Spending } from './claim-register.ts'
import { RegisterLife, type RegisterOptions } from './register-life.ts'

type ClaimsHost = FeatureHost<object, ClaimsCore>

/** A signature has 7 KB, and each certificate those of most members. */
const postQuantumMembersMax = 16

export function openClaims(host: ClaimsHost): Claims {
  const claims = new Claims(host)
  void claims.resume()
  return claims
}

export class Claims implements FeatureDuties {
  readonly #host: ClaimsHost
  readonly #life: RegisterLife

  constructor(host: ClaimsHost) {
    this.#host = host
    this.#life = new RegisterLife(host)
  }

  /** Whether this agent keeps a register with others. */
  get isMember(): boolean {
    return this.#life.isMember
  }

  /** Takes part again after a restart. */
  async resume(): Promise<void> {
    await this.#life.seat.resume()
  }

  /**
   * Starts a register with other agents. Call this at each of them, with the same members and options. For other members, see `handOver`.
   */
  async start(members: readonly AgentId[], options: RegisterOptions = {}): Promise<void> {
    checkOptions('claims.start', options, {
      isPostQuantum: is.flag,
      name: is.text,
      after: is.list,
    })
    if (options.name !== undefined && options.after !== undefined)
      throw claimFault('a successor takes no name')
    const all = new Set([this.#host.fabric.id, ...members])
    if (all.size < 2) throw claimFault('name at least one other agent')
    const { isPostQuantum = false } = options
    if (isPostQuantum && all.size > postQuantumMembersMax)
      throw claimFault(
        `a register with post-quantum signatures has at most ${postQuantumMembersMax} members`,
      )
    await this.#life.start([...all], options)
  }

  /**
   * Ends the register at this member for good. `successors` are all members of the next one, and have to be the same at each member.
   * They pass the results of a quorum to `start`, as `after`.
   */
  async handOver(successors: readonly AgentId[]): Promise<Handover> {
    if (new Set(successors).size < 2) throw claimFault('a successor has at least two members')
    return await this.#life.handOver(successors)
  }

  async status(): Promise<ClaimsStatus> {
    return (await this.#register).status
  }

  /**
   * Claims a name. Resolves to its owner: this agent, or the one that was faster. Rejects with `CONSENSUS_NO_QUORUM` if too few
   * members answer in time; the claim may still succeed then.
   */
  async take(name: string, options?: ClaimOptions): Promise<AgentId> {
    checkOptions('claims.take', options, claimRules)
    return await (await this.#agreed(options)).take(name, options)
  }

  /** Gives up a name of this agent, or of one that is no member, so that others can take it. */
  async release(name: string, options?: ClaimOptions): Promise<void> {
    checkOptions('claims.release', options, claimRules)
    await (await this.#agreed(options)).release(name, options)
  }

  /** Opens a budget from which all members can spend, or changes the total of one that this agent has opened. */
  async fund(budget: string, total: number, options?: ClaimOptions): Promise<BudgetHolding> {
    checkOptions('claims.fund', options, claimRules)
    return await (await this.#agreed(options)).fund(budget, total, options)
  }

  /**
   * Spends from a budget. Resolves when the members have agreed to it, or when too little is left. `isSpent` says which. `note` tells
   * the others what it was for.
   */
  async spend(
    budget: string,
    amount: number,
    options?: ClaimOptions & { readonly note?: string | undefined },
  ): Promise<Spending> {
    checkOptions('claims.spend', options, spendRules)
    return await (await this.#agreed(options)).spend(budget, amount, options)
  }

  /** All names and budgets, as far as this agent has heard. */
  async list(): Promise<readonly Holding[]> {
    return (await this.#agreed()).list()
  }

  /** Returns a proof of a claim, which `verifyClaim` checks without a connection. */
  async prove(kind: Holding['kind'], name: string): Promise<ClaimProof> {
    return (await this.#agreed()).prove(kind, name)
  }

  /** Decides on a topic once and for all: the first value wins. `agent.cluster.propose` offers this as the level `dag`. */
  async decide(topic: string, value: Uint8Array, timeoutMs: number): Promise<StoredDecision> {
    return await (await this.#agreed({ timeoutMs })).decide(topic, value, timeoutMs)
  }

  /** Only a successor has other members, so the register is only listed. */
  async forgetPeer(peer: AgentId): Promise<RemainingParts> {
    const kind = 'register'
    try {
      const isIn = (await this.#life.seat.get())?.status.members.includes(peer)
      // `claim end` cannot be undone and takes a quorum, so the advice is its help.
      const part = { kind, note: 'it takes a successor', command: 'myelin help claim end' }
      return { remaining: isIn ? [part] : [], unchecked: [] }
    } catch (error) {
      return { remaining: [], unchecked: [{ kind, reason: describeError(error) }] }
    }
  }

  health(): Promise<readonly HealthLine[]> {
    return this.#life.health()
  }

  async end(): Promise<void> {
    await this.#life.leave()
  }

  async close(): Promise<void> {
    await this.#life.seat.close()
  }

  async #agreed(options?: ClaimOptions): Promise<ClaimRegister> {
    const register = await this.#register
    await register.agreed(options)
    return register
  }

  get #register(): Promise<ClaimRegister> {
    return this.#life.register()
  }
}
