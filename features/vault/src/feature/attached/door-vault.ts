// The types of vaults in an attached program, and in a program that takes either kind of agent.

import type { Read } from '@myelin/feature/attached'
import type { VaultKeysOptions, VaultWriteOptions } from '../../options.ts'
import type { VaultTransaction } from '../../transaction.ts'
import type { Vault } from '../../vault.ts'
import type { JoinVaultOptions, ListedVault, Vaults } from '../agent-vaults.ts'

type Identity = 'id' | 'founder'
type Write = 'set' | 'delete' | 'add' | 'append' | 'permit' | 'handOver' | 'recover'
type Returned<
  Name extends 'updates' | 'keys' | 'history' | 'members' | 'consents' | 'conflicts' | 'owners',
> = ReturnType<Vault[Name]>

/** The changes of a transaction. They take effect together or not at all. */
export interface DoorTransaction<Mode> extends Omit<VaultTransaction, 'get'> {
  /** Reads a value with the changes of this transaction so far. Await the result. */
  get<Value = unknown>(key: string): Read<Mode, Value | undefined>
}

/** A vault whose copy may be in another process, so that you have to await its reads. */
export interface DoorVault<Mode>
  extends Pick<Vault, Identity | Write | 'changes' | 'prove' | 'status' | 'sync'>,
    AsyncDisposable {
  /** Reads a value as the agent knows it. It is undefined if there is none. */
  get<Value = unknown>(key: string): Read<Mode, Value | undefined>
  /** Reads the updates of a document, for the library that merges them. */
  updates(key: string): Read<Mode, Returned<'updates'>>
  /** Lists the keys with a prefix, sorted. For pages, pass a `limit`, and the last key of a page as `after`. */
  keys(prefix?: string, options?: VaultKeysOptions): Read<Mode, Returned<'keys'>>
  /** Lists the changes of an entry that were not cleaned up, the oldest first. */
  history(key: string): Read<Mode, Returned<'history'>>
  /** Lists the changes below a prefix that have lost against a concurrent one, or were dropped; the oldest first. */
  conflicts(prefix?: string): Read<Mode, Returned<'conflicts'>>
  /** Lists the agents that can change the members. */
  owners(): Read<Mode, Returned<'owners'>>
  /** Lists what other agents may do. An owner may do everything. */
  members(): Read<Mode, Returned<'members'>>
  /** Lists what the owners have ever permitted, and what has become of it. */
  consents(): Read<Mode, Returned<'consents'>>
  /** Names all that the agent's copy has. Another member can wait for it with `sync`. */
  version(): Read<Mode, string>
  /** Says whether the agent's copy has all that a `version` names. */
  has(version: string): Read<Mode, boolean>
  /**
   * Makes several changes together, when `change` has returned or its promise has resolved. If it
   * throws, nothing is stored. No program of the agent changes what it has read in between.
   */
  transaction(
    change: (transaction: DoorTransaction<Mode>) => unknown,
    options?: VaultWriteOptions,
  ): Promise<number>
}

/** The vaults of an agent, without the calls that need its owner. */
export interface DoorVaults<Mode>
  extends Pick<Vaults, 'ask' | 'check' | 'decline' | 'offers' | 'unavailable'> {
  /** Opens a vault of which the agent has a copy, by name or id, or creates one. */
  open(name: string): Promise<DoorVault<Mode>>
  /** Returns a vault that the agent has created or joined. Throws `NODE_VAULT`. */
  get(name: string): Promise<DoorVault<Mode>>
  /** Creates a vault. Throws `NODE_VAULT` if the name is taken. */
  create(name: string): Promise<DoorVault<Mode>>
  /** Accepts a vault that was shared with the agent, by name or id. It waits for the offer. */
  join(name: string, options?: JoinVaultOptions): Promise<DoorVault<Mode>>
  /** Lists the vaults of which the agent has a copy. */
  list(): Promise<readonly (Omit<ListedVault, 'vault'> & { readonly vault: DoorVault<Mode> })[]>
}
