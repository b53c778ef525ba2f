// The handle of a vault in an attached program. It holds no data: each read asks the agent.

import type { AsyncReads } from '@myelin/feature/attached'
import { refuseMembers, requireAwaited } from '@myelin/feature/attached'
import type { AgentId } from '@myelin/identity'
import type { VaultChange, VaultConflict } from '../../changes.ts'
import { readableValue } from '../../entry-value.ts'
import { checkOptions, VaultError } from '../../errors.ts'
import type { VaultKeysOptions, VaultSyncOptions, VaultWriteOptions } from '../../options.ts'
import { changesRules, keysRules, syncRules, writeRules } from '../../options.ts'
import type { VaultSynced } from '../../ports.ts'
import { requireAgentId, requireGrant, type VaultRule } from '../../rights/rules.ts'
import type { VaultStatus } from '../../vault.ts'
import type { VaultChangesOptions } from '../../watch/change-feed.ts'
import type { WatchedVaultChange } from '../../watch/change-pages.ts'
import { decodeExact } from '../exact-values.ts'
import { AttachedTransactions, canExist } from './attached-transactions.ts'
import type { DoorTransaction, DoorVault } from './door-vault.ts'
import type { VaultClient } from './vault-client.ts'

const missing = {
  forOwner: { clean: 'myelin vault clean' },
  replaced: {
    isReadable: '(await vault.status()).isReadable',
    isAwaitingContent: '(await vault.status()).isAwaitingContent',
    lack: '(await vault.status()).lack',
    size: '(await vault.status()).size',
    watch: 'vault.changes()',
    changesAfter: 'vault.changes()',
    latestChanges: 'vault.changes()',
    may: 'await vault.members()',
    hasCoOwners: 'await vault.owners()',
    dropped: 'await vault.conflicts()',
    hasPermit: 'await vault.consents()',
    check: 'agent.vault.check(name)',
  },
}

export class AttachedVault implements DoorVault<AsyncReads> {
  readonly id: string
  readonly founder: AgentId
  readonly #client: VaultClient
  readonly #transactions: AttachedTransactions

  constructor(client: VaultClient, id: string, founder: AgentId) {
    this.id = id
    this.founder = founder
    this.#client = client
    this.#transactions = new AttachedTransactions(client, id)
    refuseMembers('vault', this, missing)
  }

  get<Value = unknown>(key: string): Promise<Value | undefined> {
    return this.#transactions.read('vault.get', async () => {
      return readableValue(key, await this.#transactions.entry(key)) as Value | undefined
    })
  }

  updates(key: string): Promise<readonly Uint8Array[]> {
    return this.#transactions.read('vault.updates', () => this.#transactions.updates(key))
  }

  keys(prefix = '', options: VaultKeysOptions = {}): Promise<readonly string[]> {
    checkOptions('vault.keys', options, keysRules)
    const { after, limit } = options
    const params = { vault: this.id, prefix: String(prefix), after, limit }
    return this.#transactions.read(
      'vault.keys',
      async () => (await this.#client.call('vault-keys', params)).keys,
    )
  }

  history(key: string): Promise<readonly VaultChange[]> {
    return this.#transactions.read('vault.history', async () => {
      if (!canExist(key)) return []
      const params = { vault: this.id, key, isExact: true }
      const events = await this.#client.collect('vault-history', params)
      return events.map((event) => decodeExact<VaultChange>(event))
    })
  }

  conflicts(prefix = ''): Promise<readonly VaultConflict[]> {
    return this.#transactions.read('vault.conflicts', async () => {
      const params = { vault: this.id, prefix, isExact: true }
      const events = await this.#client.collect('vault-conflicts', params)
      return events.map((event) => decodeExact<VaultConflict>(event))
    })
  }

  owners(): Promise<readonly AgentId[]> {
    return this.#transactions.read(
      'vault.owners',
      async () => (await this.#client.call('vault-owners', { vault: this.id })).owners,
    )
  }

  members(): Promise<ReadonlyMap<AgentId, readonly VaultRule[]>> {
    return this.#transactions.read('vault.members', async () => {
      const { members } = await this.#client.call('vault-status', { vault: this.id })
      return new Map(members.map(({ agent, rules }) => [agent, rules]))
    })
  }

  consents(): ReturnType<DoorVault<AsyncReads>['consents']> {
    return this.#transactions.read(
      'vault.consents',
      async () => (await this.#client.call('vault-consents', { vault: this.id })).records,
    )
  }

  async set(key: string, value: unknown, options?: VaultWriteOptions): Promise<void> {
    requireAwaited(value)
    await this.#transactions.single(
      (transaction) => transaction.set(key, value),
      lockIn('vault.set', options),
    )
  }

  async delete(key: string, options?: VaultWriteOptions): Promise<void> {
    await this.#transactions.single(
      (transaction) => transaction.delete(key),
      lockIn('vault.delete', options),
    )
  }

  async add(key: string, amount = 1, options?: VaultWriteOptions): Promise<void> {
    requireAwaited(amount)
    await this.#transactions.single(
      (transaction) => transaction.add(key, amount),
      lockIn('vault.add', options),
    )
  }

  async append(key: string, update: Uint8Array, options?: VaultWriteOptions): Promise<void> {
    requireAwaited(update)
    await this.#transactions.single(
      (transaction) => transaction.append(key, update),
      lockIn('vault.append', options),
    )
  }

  async transaction(
    change: (transaction: DoorTransaction<AsyncReads>) => unknown,
    options?: VaultWriteOptions,
  ): Promise<number> {
    return await this.#transactions.run(change, lockIn('vault.transaction', options))
  }

  version(): Promise<string> {
    return this.#transactions.read(
      'vault.version',
      async () => (await this.#client.call('vault-version', { vault: this.id })).version,
    )
  }

  has(version: string): Promise<boolean> {
    return this.#transactions.read(
      'vault.has',
      async () => (await this.#client.call('vault-has', { vault: this.id, version })).has,
    )
  }

  async sync(options: VaultSyncOptions = {}): Promise<VaultSynced> {
    checkOptions('vault.sync', options, syncRules)
    const { version, copies, signal } = options
    const goal = copies === 'all' ? { isForAll: true } : { copies }
    return await this.#client.call('vault-sync', { vault: this.id, version, ...goal }, signal)
  }

  changes(options: VaultChangesOptions = {}): AsyncGenerator<WatchedVaultChange> {
    checkOptions('vault.changes', options, changesRules)
    const { prefix = '', after, signal } = options
    if (typeof prefix !== 'string') throw new VaultError('VAULT_INPUT', 'a prefix is a string')
    const [client, vault] = [this.#client, this.id]
    return client.changes({
      after,
      signal,
      now: async () =>
        (await client.call('vault-status', { vault, withCursor: true })).cursor ?? '',
      async *read(after, signal) {
        const params = { vault, prefix, after, isExact: true }
        for await (const event of client.follow('vault-changes', params, signal))
          yield decodeExact<WatchedVaultChange>(event)
      },
    })
  }

  async status(): Promise<VaultStatus> {
    const status = await this.#client.call('vault-status', { vault: this.id })
    const { isReadable, isAwaitingContent = false, lack, size } = status
    return { isReadable, isAwaitingContent, lack, size }
  }

  async prove(key: string): ReturnType<DoorVault<AsyncReads>['prove']> {
    return await this.#client.call('vault-prove', { vault: this.id, key })
  }

  async permit(agent: AgentId, rules: readonly VaultRule[]): Promise<void> {
    requireGrant(agent, rules)
    const params = { vault: this.id, agent, rights: [], rules }
    // The agent looks the recipient up first, so later writes would overtake a revocation.
    await this.#client.before(this.#client.call('vault-permit', params))
  }

  async handOver(agent: AgentId): Promise<void> {
    requireAgentId(agent)
    await this.#client.before(this.#client.call('vault-hand-over', { vault: this.id, agent }))
  }

  async recover(agent: AgentId): Promise<number> {
    requireAgentId(agent)
    const recovering = this.#client.call('vault-recover', { vault: this.id, agent })
    return (await this.#client.before(recovering)).changes
  }

  /** Waits for the writes that were not awaited. The vault stays open. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#transactions.flush()
  }
}

/** Callers such as `keys.map(vault.delete)` pass further arguments that are no options. */
function lockIn(call: string, options: VaultWriteOptions | undefined): VaultWriteOptions['lock'] {
  if (typeof options !== 'object' || options === null) return undefined
  checkOptions(call, options, writeRules)
  return options.lock ?? undefined
}
