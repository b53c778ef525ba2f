// Members of a vault in memory that have no session unless the test opens one. Their mail waits until
// the test delivers it.

import { silentLogger } from '@myelin/base'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import {
  DataKeys,
  Exchange,
  type ExchangeParts,
  MemoryVaultStore,
  Vault,
  type VaultRight,
} from '@myelin/vault'

export interface Mail {
  readonly from: AgentId
  readonly to: AgentId
  readonly bytes: Uint8Array
}

export interface Resident {
  readonly id: AgentId
  readonly keys: AgentKeys
  store: MemoryVaultStore
  dataKeys: DataKeys
  vault: Vault
  exchange: Exchange
  isUp: boolean
}

export const dayMs = 86_400_000

export class PostOffice {
  readonly clock: VirtualClock = new VirtualClock()
  readonly random: SeededRandom
  readonly vaultId: Uint8Array
  readonly founder: Resident
  /** Not delivered yet. */
  waiting: Mail[] = []
  readonly posted: Mail[] = []
  hasPaths = true
  readonly #all = new Map<AgentId, Resident>()
  readonly #sessions = new Set<string>()

  constructor(seed = 'post') {
    this.random = new SeededRandom(seed)
    this.vaultId = this.random.fill(new Uint8Array(16))
    const keys = AgentKeys.generate(this.random)
    const dataKeys = new DataKeys([[1, this.random.fill(new Uint8Array(32))]])
    this.founder = { id: keys.agent, keys, dataKeys, store: new MemoryVaultStore() } as Resident
    this.start(this.founder)
  }

  /** The founder shares the vault with a new agent, which joins. */
  async join(may: readonly VaultRight[] = ['read', 'write']): Promise<Resident> {
    const keys = AgentKeys.generate(this.random)
    await this.founder.vault.permit(keys.agent, [{ may }])
    const dataKeys = new DataKeys(may.includes('read') ? this.founder.dataKeys.entries() : [])
    const one = { id: keys.agent, keys, dataKeys, store: new MemoryVaultStore() } as Resident
    this.start(one)
    return one
  }

  start(one: Resident, more: Pick<ExchangeParts, 'progress'> = {}): void {
    const { id: self, keys, store, dataKeys } = one
    const { clock, random, vaultId } = this
    const keepKeys = () => one.exchange.spreadKeys()
    const parts = { store, keys: dataKeys, clock, random, keepKeys }
    const signer = { agent: self, publicKey: keys.publicKey, sign: (b: Uint8Array) => keys.sign(b) }
    const vault = new Vault({ ...parts, id: vaultId, founder: this.founder.id, signer })
    const isConnected = (to: AgentId) => this.#sessions.has(`${self} ${to}`)
    const exchangeOf = (to: AgentId) => (this.#all.get(to) as Resident).exchange
    const network = {
      request: async (to: AgentId, bytes: Uint8Array) => {
        if (!isConnected(to)) throw new Error('there is no session')
        return await exchangeOf(to).receive(self, bytes)
      },
      tell: (to: AgentId, bytes: Uint8Array) => void exchangeOf(to).hear(self, bytes),
      post: async (to: AgentId, bytes: Uint8Array) => {
        for (const list of [this.waiting, this.posted]) list.push({ from: self, to, bytes })
      },
      isConnected,
      connected: () => [],
      trusts: () => true,
      hasMailPath: () => this.hasPaths,
    }
    const own = { ...parts, vault, vaultId, self, network, logger: silentLogger }
    const exchange = new Exchange({ ...own, ...more, verify: async () => true })
    this.#all.set(self, Object.assign(one, { vault, exchange, isUp: true }))
  }

  async stop(one: Resident, { isKilled = false } = {}): Promise<void> {
    if (!isKilled) await one.exchange.flush()
    one.isUp = false
    await one.exchange[Symbol.asyncDispose]()
  }

  async connect(a: Resident, b: Resident): Promise<void> {
    this.#sessions.add(`${a.id} ${b.id}`).add(`${b.id} ${a.id}`)
    await a.exchange.compare(b.id)
  }

  disconnect(): void {
    this.#sessions.clear()
  }

  /** Gives the agents that run their mail, all at once as a mailbox does, and lets time pass. */
  async deliver(ms = 1000): Promise<void> {
    const due = this.waiting.filter(({ to }) => this.#all.get(to)?.isUp)
    this.waiting = this.waiting.filter((mail) => !due.includes(mail))
    await Promise.all(
      due.map(({ from, to, bytes }) => this.#all.get(to)?.exchange.hear(from, bytes)),
    )
    await this.clock.advance(ms)
  }

  async settle(rounds = 8, ms = 1000): Promise<void> {
    for (let round = 0; round < rounds; round += 1) await this.deliver(ms)
  }

  /** Runs the agents one after the other, each alone. All have to be stopped. */
  async inTurn(...residents: readonly Resident[]): Promise<void> {
    for (const one of residents) {
      this.start(one)
      await this.deliver()
      await this.stop(one)
    }
  }

  bytesFor({ id }: Resident, from = 0): number {
    const mails = this.posted.slice(from).filter(({ to }) => to === id)
    return mails.reduce((sum, { bytes }) => sum + bytes.length, 0)
  }
}
