// The running copy of one vault: its entries, its exchange with the members, and the invitations
// that its founder sends.

import { type Clock, describeError, type Logger, type Random } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import type { Agent } from '@myelin/fabric'
import type { FeatureHome } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { VaultStore } from '../ports.ts'
import { Exchange } from '../sync/exchange.ts'
import { encodeInvitation } from '../sync/invitation.ts'
import type { VaultNews } from '../watch/watchers.ts'
import { Erasing } from './erasing.ts'
import { contentWaitMs, droppedLogMs } from './limits.ts'
import { invitationType } from './names.ts'
import { SharedVault } from './shared-vault.ts'
import type { VaultFile, VaultFiles } from './vault-file.ts'
import type { NameHolder } from './vault-names.ts'
import { AgentNetwork, type VaultCarrier } from './vault-network.ts'
import type { VaultPeers } from './vault-peers.ts'
import { VaultProgress } from './vault-progress.ts'

export interface VaultCopyParts {
  readonly agent: Pick<Agent, 'id'> & VaultCarrier
  readonly home: FeatureHome
  readonly files: VaultFiles
  readonly peers: VaultPeers
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export class VaultCopy implements NameHolder, AsyncDisposable {
  readonly id: string
  readonly name: string
  readonly founder: AgentId
  readonly vault: SharedVault
  exchange!: Exchange
  store!: VaultStore
  progress!: VaultProgress
  holdsName = false
  /** The batches that the last check could not repair. */
  damaged = 0
  /** When the copy was opened, or got its first other member after that. */
  sharedMs: number
  readonly #parts: VaultCopyParts
  readonly #restoreMark: string | undefined
  #file!: VaultFile
  #network!: AgentNetwork
  #erasing!: Erasing
  /** Calls that wait for the first content. */
  readonly #waiting = new Set<() => void>()
  /** What the log has said of dropped changes. */
  #dropped: ReadonlyMap<AgentId, number> = new Map()
  #isReporting = false
  #hasHeard = false
  #isClosed = false

  constructor(parts: VaultCopyParts, file: VaultFile, store: VaultStore, restoreMark?: string) {
    this.#parts = parts
    this.#restoreMark = restoreMark
    this.sharedMs = parts.clock.wallMs()
    this.name = file.name
    this.founder = file.founder
    this.vault = this.#load(file, store, undefined)
    this.id = this.vault.id
    this.vault.watch((news) => this.#inviteAll(news))
    this.vault.watch((news) => this.#reportDropped(news))
  }

  /** After a failed write, goes on from what the disk has. It may be called again if `open` throws. */
  async reopen(open: () => VaultStore): Promise<void> {
    this.#erasing[Symbol.dispose]()
    await this.exchange[Symbol.asyncDispose]().catch(() => {})
    await this.store.close().catch(() => {})
    if (this.#isClosed) return
    const store = open()
    try {
      this.#load(this.#parts.files.read(store) as VaultFile, store, this.vault)
    } catch (error) {
      await store.close()
      throw error
    }
    void this.meetConnected()
    this.exchange.askByMail()
  }

  #load(file: VaultFile, store: VaultStore, known: SharedVault | undefined): SharedVault {
    const parts = this.#parts
    const { agent, home, files, clock, random, logger } = parts
    const { id, founder, inviter, keys } = file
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
      logger.log('error', 'vault-watcher-failed', { vault: vault.id, ...exceptionFields(error) })
    const given = { ...shared, id, founder, inviter, signer, watcherFailed }
    const vault: SharedVault = known ?? new SharedVault(given)
    if (known !== undefined) SharedVault.load(known, given)
    const network = new AgentNetwork(agent, parts.peers, () => this.exchange.mailLeft())
    this.#network = network
    const own = { ...shared, self: agent.id, logger }
    const members = () => this.exchange.members()
    const progress = new VaultProgress({
      ...own,
      owners: () => vault.owners(),
      restoreMark: this.#restoreMark,
      members,
      resumed: () => {
        void this.meetConnected()
        this.exchange.askByMail()
      },
    })
    this.exchange = new Exchange({
      ...own,
      vault,
      vaultId: id,
      network,
      progress,
      listArrived: () => this.#erasing.lookSoon(),
    })
    this.#erasing = new Erasing({ ...own, vault })
    this.progress = progress
    this.#file = file
    this.store = store
    return vault
  }

  /** Makes this copy and that of a peer equal, if the peer may have one. */
  async meet(peer: AgentId): Promise<void> {
    if (this.exchange.members().includes(peer)) await this.exchange.compare(peer)
  }

  async meetConnected(): Promise<void> {
    await Promise.all(this.#parts.agent.peers().map(({ agent }) => this.meet(agent)))
  }

  /** Takes what a peer has told or posted. Resolves when it is on the disk. */
  async hear(from: AgentId, bytes: Uint8Array): Promise<void> {
    this.#hasHeard = true
    await this.exchange.hear(from, bytes)
    await this.store.settled()
    for (const wake of this.#waiting) wake()
  }

  /** Resolves when a joined copy has its content, or none comes for now, or on `signal`. */
  async fill(signal?: AbortSignal): Promise<void> {
    const { vault } = this
    const { inviter } = vault
    let isCompared = false
    void this.meet(inviter).then(() => {
      isCompared = true
      for (const wake of this.#waiting) wake()
    })
    // In a session, the comparison brings all that there is.
    const isConnected = () => this.#network.isConnected(inviter)
    const isOver = () => (isConnected() ? isCompared : !vault.isAwaitingContent)
    while (!isOver() && !this.#isClosed && signal?.aborted !== true) {
      const { promise, resolve } = Promise.withResolvers<boolean>()
      const wake = () => resolve(true)
      const waitMs = contentWaitMs + (this.#hasHeard ? this.#network.outageMs : 0)
      const timer = this.#parts.clock.setTimer(waitMs, () => resolve(false))
      this.#waiting.add(wake)
      signal?.addEventListener('abort', wake)
      const isWoken = await promise
      timer.cancel()
      this.#waiting.delete(wake)
      signal?.removeEventListener('abort', wake)
      if (!isWoken && !isConnected()) return
    }
  }

  /** Posts the last changes for members without a session. Call this before the agent closes. */
  async handOver(): Promise<void> {
    await this.exchange.flush()
    await this.#network.handOver(this.#parts.clock)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#erasing[Symbol.dispose]()
    for (const wake of this.#waiting) wake()
    await this.exchange[Symbol.asyncDispose]()
    await SharedVault.close(this.vault)
  }

  #reportDropped({ taken }: VaultNews): void {
    if (this.#isReporting || (!taken.isUnpermitted && taken.permits.length === 0)) return
    this.#isReporting = true
    this.#parts.clock.setTimer(droppedLogMs, () => {
      this.#isReporting = false
      // The health report says why a store fails.
      if (!this.#isClosed)
        Promise.resolve()
          .then(() => this.#logDropped())
          .catch(() => {})
    })
  }

  #logDropped(): void {
    const [before, now] = [this.#dropped, this.vault.dropped()]
    this.#dropped = now
    for (const [writer, count] of now)
      if (count > (before.get(writer) ?? 0))
        this.#parts.logger.log('warn', 'vault-changes-dropped', { vault: this.id, writer, count })
  }

  #inviteAll({ batch, taken: { permits } }: VaultNews): void {
    const self = this.#parts.agent.id
    if (permits.length === 0 || this.vault.replica.logs.agentOf(batch.head.writer) !== self) return
    for (const { agent: member, rules } of permits) {
      if (rules.length === 0 || member === self) continue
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
    const founder = this.founder === this.#parts.agent.id ? undefined : this.founder
    const mayRead = this.vault.may(member, 'read') && !this.progress.withholdsFrom(member)
    const keys = mayRead && founder === undefined ? this.#file.keys.entries() : []
    const invitation = encodeInvitation({ vault, name, keys, founder })
    await this.#network.mail(member, invitationType, invitation, 'normal')
  }
}
