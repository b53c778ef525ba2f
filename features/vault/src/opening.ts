// The parts of a vault that belong to one opening of its store, and how they are connected. After a
// failed write, the vault replaces all of them.

import type { Clock, Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { DataKeys } from './batches/data-keys.ts'
import { Cleaning } from './cleaning.ts'
import { type EntryAccess, entryAccess } from './entry-access.ts'
import { KeyIndex } from './keys/key-index.ts'
import type { VaultMembers, VaultSigner, VaultStore } from './ports.ts'
import { BatchTree } from './receipts/batch-tree.ts'
import type { Copy } from './replica/clean-plan.ts'
import { Lacks } from './replica/lacks.ts'
import { Replica } from './replica/replica.ts'
import { Writer } from './replica/writer.ts'
import { Permissions } from './rights/permissions.ts'
import { Sharing } from './sharing.ts'
import { HybridClock } from './stamp.ts'
import { Transactions } from './transactions.ts'
import type { Watchers } from './watch/watchers.ts'

export interface VaultParts {
  readonly id: Uint8Array
  readonly founder: AgentId
  /** The owner that has shared the vault with this agent, if that is not the founder. */
  readonly inviter?: AgentId | undefined
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly signer: VaultSigner
  readonly clock: Pick<Clock, 'wallMs'> & Partial<Pick<Clock, 'setTimer'>>
  readonly random: Random
  /** Stores the data keys. Called before one is used. */
  keepKeys(keys: DataKeys): void
  /** Gets what is thrown after a batch was taken, for example by a callback of `watch`. */
  watcherFailed?(error: unknown): void
}

export class Opening implements Copy {
  readonly store: VaultStore
  readonly permissions: Permissions
  readonly replica: Replica
  readonly index: KeyIndex
  readonly tree: BatchTree
  readonly lacks: Lacks
  readonly writer: Writer
  readonly cleaning: Cleaning
  readonly sharing: Sharing
  readonly access: EntryAccess
  readonly transactions: Transactions
  /** Undefined for a copy without an exchange. */
  members: VaultMembers | undefined

  constructor(parts: VaultParts, watchers: Watchers) {
    const { store } = parts
    const permissions = new Permissions(parts.founder)
    const stamped = { ...parts, vault: parts.id, clock: new HybridClock(parts.clock), permissions }
    const replica = new Replica(stamped)
    const copy = { ...parts, replica, permissions }
    this.store = store
    this.permissions = permissions
    this.replica = replica
    this.index = new KeyIndex(copy)
    this.tree = new BatchTree(store)
    watchers.load({ ...parts, index: this.index, tree: this.tree })
    this.lacks = new Lacks(copy)
    this.writer = new Writer({
      ...stamped,
      replica,
      written: (batch, taken) => watchers.notify(batch, taken),
    })
    this.cleaning = new Cleaning({
      ...copy,
      tree: this.tree,
      index: this.index,
      isAtOwner: (batch) => this.members?.isAtOwner(batch) === true,
    })
    this.sharing = new Sharing({ ...copy, writer: this.writer, members: () => this.members })
    this.access = entryAccess({ ...copy, lacks: this.lacks })
    this.transactions = new Transactions({
      ...this.access,
      writer: this.writer,
      lastPosition: () => store.size,
    })
  }
}
