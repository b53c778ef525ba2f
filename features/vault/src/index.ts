/**
 * Shared state that merges itself: each agent has a copy, signs its changes and takes those of others,
 * in any order.
 */
export { type Batch, batchOf } from './batches/batch.ts'
export type { ChangeKind } from './batches/content.ts'
export { DataKeys } from './batches/data-keys.ts'
export { UnreadableValue } from './batches/value-codec.ts'
export type { VaultChange } from './changes.ts'
export { entryValue } from './entry-value.ts'
export { VaultError } from './errors.ts'
export { MemoryVaultStore } from './memory-store.ts'
export type { StoredBatch, VaultStore, VaultSynced } from './ports.ts'
export { type ProvenEntry, type VaultProof, verifyProof } from './receipts/proof.ts'
export { verifyReceipt } from './receipts/receipt.ts'
export type { ConsentRecord } from './rights/consents.ts'
export { encodePermits, type VaultRight, type VaultRule } from './rights/permits.ts'
export { Exchange, type ExchangeParts } from './sync/exchange.ts'
export { decodeInvitation, encodeInvitation } from './sync/invitation.ts'
export type { VaultNetwork } from './sync/network.ts'
export type { VaultTransaction } from './transaction.ts'
export {
  Vault,
  type VaultConflict,
  type VaultKeysOptions,
  type VaultNews,
  type VaultSyncOptions,
  type VaultWriteOptions,
} from './vault.ts'
export type { VaultChangesOptions } from './watch/change-feed.ts'
export type { WatchedVaultChange } from './watch/change-pages.ts'
