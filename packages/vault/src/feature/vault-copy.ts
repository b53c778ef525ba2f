// The running copy of one vault: its entries, its exchange with the members, and the invitations
// that its founder sends.

import { type Clock, describeError, type Logger, type Random } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import type { FeatureHome } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { VaultStore } from '../ports.ts'
import { Exchange } from '../sync/exchange.ts'
import { encodeInvitation } from '../sync/invitation.ts'
import { Vault, type VaultNews } from '../vault.ts'
import { invitationType } from './names.ts'
import type { VaultFile, VaultFiles } from './vault-file.ts'
import type { NameHolder } from './vault-names.ts'
import { type VaultCarrier, vaultNetwork } from './vault-network.ts'
import { VaultProgress } from './vault-progress.ts'

export interface VaultCopyParts {
  readonly agent: Pick<Agent, 'id'> & VaultCarrier
  readonly home: FeatureHome
  readonly files: VaultFiles
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export class VaultCopy implements NameHolder, AsyncDisposable {
  readonly id: string
  readonly name: string
  readonly founder: AgentId
  readonly vault: Vault
  readonly exchange: Exchange
  readonly store: VaultStore
  readonly progress: VaultProgress
  holdsName = false
  /** The batches that the last check could not repair. */
  damaged = 0
  /** When the copy was opened, or got its first other member after that. */
  sharedMs: number
  readonly #parts: VaultCopyParts
  readonly #file: VaultFile

  constructor(parts: VaultCopyParts, file: VaultFile, store: VaultStore, restoreMark?: string) {
    const { agent, home, files, clock, random, logger } = parts
    const { id, founder, keys } = file
    const signer = {
      agent: agent.id,
      publicKey: home.keys.publicKey,
      sign: (bytes: Uint8Array) => home.keys.sign(bytes),
    }
    const keepKeys = () => {
      files.write(store, file)
      this.exchange.spreadKeys()
    }
    const shared = { store, keys, clock, random, keepKeys }
    const watcherFailed = (error: unknown) =>
      logger.log('error', 'vault-watcher-failed', { vault: vault.id, reason: describeError(error) })
    const vault: Vault = new Vault({ ...shared, id, founder, signer, watcherFailed })
    const network = vaultNetwork(agent)
    const own = { ...shared, self: agent.id, logger }
    const members = () => this.exchange.members()
    const progress = new VaultProgress({
      ...own,
      founder,
      restoreMark,
      members,
      resumed: () => void this.meetConnected(),
    })
    this.exchange = new Exchange({ ...own, vault, vaultId: id, network, progress })
    this.progress = progress
    this.sharedMs = clock.wallMs()
    this.#parts = parts
    this.#file = file
    this.id = vault.id
    this.name = file.name
    this.founder = founder
    this.vault = vault
    this.store = store
    if (founder === agent.id) vault.watch((news) => this.#inviteAll(news))
  }

  /** Makes this copy and that of a peer equal, if the peer may have one. */
  async meet(peer: AgentId): Promise<void> {
    if (this.exchange.members().includes(peer)) await this.exchange.compare(peer)
  }

  async meetConnected(): Promise<void> {
    await Promise.all(this.#parts.agent.peers().map(({ agent }) => this.meet(agent)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.exchange[Symbol.asyncDispose]()
    await this.vault[Symbol.asyncDispose]()
  }

  #inviteAll({ taken: { permits } }: VaultNews): void {
    for (const { agent: member, rules } of permits) {
      if (rules.length === 0) continue
      if (this.exchange.members().length === 1) this.sharedMs = this.#parts.clock.wallMs()
      this.#invite(member).catch((error) => {
        const fields = { member, reason: describeError(error) }
        this.#parts.logger.log('warn', 'vault-not-offered', fields)
      })
    }
  }

  /** Sends the keys and the name to an agent that the founder has just permitted something. */
  async #invite(member: AgentId): Promise<void> {
    // No key leaves for a permit that could not be stored.
    await this.store.settled()
    // A restored founder meets its own old permits again, perhaps with their revocation behind them.
    if (!this.vault.hasPermit(member)) return
    const { id: vault, name } = this.#file
    const mayRead = this.vault.may(member, 'read') && !this.progress.withholdsFrom(member)
    const keys = mayRead ? this.#file.keys.entries() : []
    const invitation = encodeInvitation({ vault, name, keys })
    await this.#parts.agent.send(member, invitationType, invitation, { receipt: 'none' })
  }
}
