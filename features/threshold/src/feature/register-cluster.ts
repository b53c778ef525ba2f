// The agent's cluster as the store of its authority's register. The methods throw `Refusal`.

import type { Charter, LogAppend, LogPage, LogRead, LogStatus } from '@myelin/authority/members'
import { MyelinError } from '@myelin/base'
import type { AgentCluster } from '@myelin/cluster/feature'
import type { HealthLine } from '@myelin/feature'
import { clusterMembersMin } from '../limits.ts'
import type { Member } from '../member.ts'
import { insist, Refusal } from '../refusal.ts'
import { type ChainParts, RegisterChain } from '../register-chain.ts'

export type MembersCluster = ChainParts['cluster'] & Pick<AgentCluster, 'isMember' | 'status'>

export class RegisterCluster {
  readonly #member: Member
  readonly #cluster: MembersCluster

  constructor(member: Member, cluster: MembersCluster) {
    this.#member = member
    this.#cluster = cluster
  }

  /** Rejects unless the cluster is fit to get a register, or has one. */
  async status(authority: string): Promise<LogStatus> {
    const charter = this.#member.charterOf(authority)
    const { length } = charter.members
    if (length < clusterMembersMin && !this.#member.parts.ledger.isReplicated)
      throw new Refusal('members_too_few', { says: `this authority has ${length}` })
    return await this.#withChain(authority, async (chain) => {
      const hasRegister = (await chain.head(false)).name !== undefined
      const says = await this.#difference(charter)
      if (!hasRegister && says !== undefined) throw new Refusal('cluster_differs', { says })
      const isFounder = charter.members[0] === this.#member.parts.self
      return { hasRegister, isFounder, keys: this.#keys }
    })
  }

  async read(authority: string, wanted: LogRead): Promise<LogPage> {
    const page = await this.#withChain(authority, (chain) => chain.read(wanted))
    return { ...page, keys: this.#keys }
  }

  append(authority: string, wanted: LogAppend): Promise<string | undefined> {
    return this.#withChain(authority, (chain) =>
      chain.append(wanted).catch(async (error: unknown) => {
        // After any other error, the transaction may still be committed.
        if (isFull(error)) await chain.abandon(wanted)
        throw error
      }),
    )
  }

  /** A folder from before the replication would sign lists and certificates that the others lack. */
  async requireUnreplicated(authority: string): Promise<void> {
    if (!this.#member.parts.ledger.isReplicated || (await this.#voters()) === undefined) return
    const { name } = await this.#withChain(authority, (chain) => chain.head(true))
    insist(name === undefined, 'register_replicated')
  }

  async health(): Promise<HealthLine[]> {
    const { state, isReplicated } = this.#member.parts.ledger
    if (!isReplicated || state.authority === undefined) return []
    const difference = await this.#difference(state.authority.charter)
    if (difference === undefined) return []
    const says = `the cluster for the register does not consist of the members: ${difference}`
    return [{ check: 'register', state: 'warning', says, mend: 'myelin cluster status' }]
  }

  get #keys(): string[] {
    return Object.keys(this.#member.parts.ledger.state.keys)
  }

  async #withChain<Value>(
    authority: string,
    work: (chain: RegisterChain) => Promise<Value>,
  ): Promise<Value> {
    const { self, nameOf, random, logger } = this.#member.parts
    const others = this.#member.charterOf(authority).members.filter((agent) => agent !== self)
    if ((await this.#voters()) === undefined) {
      const says = `here: myelin cluster start ${others.map(nameOf).join(' ')} --tolerates byzantine`
      throw new Refusal('cluster_missing', { says })
    }
    try {
      return await work(new RegisterChain({ cluster: this.#cluster, authority, random, logger }))
    } catch (error) {
      if (!(error instanceof MyelinError)) throw error
      throw new Refusal(isFull(error) ? 'cluster_full' : 'cluster_unavailable', {
        says: error.message,
      })
    }
  }

  /** Undefined if the voters are exactly the members. */
  async #difference({ members }: Charter): Promise<string | undefined> {
    const { nameOf } = this.#member.parts
    const voters = await this.#voters()
    if (voters === undefined) return 'this agent is in no Byzantine cluster'
    const missing = members.filter((agent) => !voters.includes(agent))
    const foreign = voters.filter((agent) => !members.includes(agent))
    const facts = [
      ...missing.map((agent) => `${nameOf(agent)} is not in the cluster`),
      ...foreign.map((agent) => `${nameOf(agent)} is no member of the authority`),
    ]
    return facts.join(', ') || undefined
  }

  /** Undefined unless the agent is in a cluster that runs PBFT. */
  async #voters(): Promise<readonly string[] | undefined> {
    const status = this.#cluster.isMember ? await this.#cluster.status() : undefined
    return status?.tolerates === 'lies' ? status.members.voters : undefined
  }
}

function isFull(error: unknown): boolean {
  return error instanceof MyelinError && error.code === 'CONSENSUS_TOO_LARGE'
}
