// The agents of a history, with their copies, clocks and readers of changes. They are connected only while a
// step says so.

import { setImmediate } from 'node:timers/promises'
import { type AgentId, AgentKeys } from '@myelin/identity'
import type { SeededRandom, Simulation } from '@myelin/testkit'
import { DataKeys, MemoryVaultStore, type VaultNews, type WatchedVaultChange } from '@myelin/vault'
import { must } from '../scenario.ts'
import { type Copy, openCopy } from '../vault/copy.ts'
import { agentsCount } from './steps.ts'

export interface Member extends Copy {
  readonly at: number
  readonly agent: AgentId
  readonly keys: DataKeys
  readonly inviter: AgentId | undefined
  /** What its reader of `changes` has got, over all restarts. */
  readonly changes: WatchedVaultChange[]
}

/** Far more than a step needs. */
const requestsMax = 400

export class Team {
  /** One more than the steps name, for the newcomer at the end. */
  readonly agents: readonly AgentKeys[]
  readonly skewsMs: number[] = Array(agentsCount + 1).fill(0)
  readonly #simulation: Simulation
  readonly #random: SeededRandom
  readonly #members = new Map<number, Member>()
  readonly #took: (member: Member, news: VaultNews) => void
  #requests = 0
  #links: { readonly at: number; readonly reach: readonly number[] } = { at: 0, reach: [] }

  constructor(simulation: Simulation, took: (member: Member, news: VaultNews) => void) {
    this.#simulation = simulation
    this.#random = simulation.random('team')
    this.#took = took
    this.agents = this.skewsMs.map(() => AgentKeys.generate(this.#random))
  }

  get members(): readonly Member[] {
    return [...this.#members.values()]
  }

  get wallMs(): number {
    return this.#simulation.wallMs
  }

  /** Undefined until it has joined. */
  at(at: number): Member | undefined {
    return this.#members.get(at)
  }

  idOf(at: number): AgentId {
    return (this.agents[at] as AgentKeys).agent
  }

  join(at: number, keys: DataKeys, inviter?: AgentId): Member {
    return this.#open({ at, keys, inviter, store: new MemoryVaultStore(), changes: [] })
  }

  async restart(member: Member): Promise<void> {
    await member.exchange[Symbol.asyncDispose]()
    await member.vault[Symbol.asyncDispose]()
    this.#open(member)
  }

  /** Connects `at` with some others until `work` and all that it has started are done. */
  async connected<Result>(
    at: number,
    reach: readonly number[],
    work: () => Promise<Result>,
  ): Promise<Result> {
    this.#links = { at, reach }
    this.#requests = 0
    try {
      return await work()
    } finally {
      await setImmediate()
      this.#links = { at, reach: [] }
      must(
        this.#requests < requestsMax,
        `members call each other without end: ${at} and ${reach}`,
        this.#simulation,
      )
    }
  }

  /** The first of the two that counts the other as a member calls it. */
  async meet(at: number, other: number): Promise<void> {
    await this.connected(at, [other], () => this.compare(at, other))
  }

  async compare(at: number, other: number): Promise<void> {
    for (const [from, to] of [
      [at, other],
      [other, at],
    ] as const) {
      const exchange = this.at(from)?.exchange
      if (exchange?.members().includes(this.idOf(to))) return await exchange.compare(this.idOf(to))
    }
  }

  #peersOf(at: number): readonly Member[] {
    const { at: hub, reach } = this.#links
    if (this.#requests >= requestsMax) return []
    const peers = at === hub ? reach : reach.includes(at) ? [hub] : []
    return peers.flatMap((peer) => (peer === at ? [] : (this.at(peer) ?? [])))
  }

  #open(stored: Pick<Member, 'at' | 'keys' | 'inviter' | 'store' | 'changes'>): Member {
    const { at, inviter, store, changes } = stored
    const self = this.agents[at] as AgentKeys
    const keys = new DataKeys(stored.keys.entries())
    const peer = (id: AgentId) => this.#peersOf(at).find(({ agent }) => agent === id)
    const copy = openCopy({
      simulation: this.#simulation,
      random: this.#random,
      self,
      founder: this.idOf(0),
      inviter,
      store,
      keys,
      skewMs: () => this.skewsMs[at] as number,
      network: {
        request: async (to, parcel) => {
          this.#requests += 1
          const answer = await peer(to)?.exchange.receive(self.agent, parcel)
          if (answer === undefined) throw new Error('the member is away')
          return answer
        },
        tell: (to, parcel) => void peer(to)?.exchange.hear(self.agent, parcel),
        isConnected: (id) => peer(id) !== undefined,
        connected: () => this.#peersOf(at).map(({ agent }) => agent),
      },
    })
    const member = { ...copy, at, agent: self.agent, keys, inviter, changes }
    this.#members.set(at, member)
    copy.vault.watch((news) => this.#took(member, news))
    if (!keys.isEmpty) void follow(member)
    return member
  }
}

async function follow({ vault, changes }: Member): Promise<void> {
  for await (const change of vault.changes({ after: changes.at(-1)?.cursor ?? '' }))
    changes.push(change)
}
