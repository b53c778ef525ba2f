/**
 * Shared state that merges itself: each agent has a copy, signs its changes and takes those of others,
 * in any order.
 */
export {
  type Batch,
  type BatchHead,
  batchOf,
  type SeenBatch,
  vaultIdBytes,
} from './batches/batch.ts'
export type { ChangeKind } from './batches/content.ts'
export { DataKeys, dataKeyBytes } from './batches/data-keys.ts'
export { UnreadableValue } from './batches/value-codec.ts'
export type { VaultChange } from './changes.ts'
export { entryValue } from './entry-value.ts'
export { VaultError, type VaultErrorCode } from './errors.ts'
export { MemoryVaultStore } from './memory-store.ts'
export type {
  Cell,
  LogEnd,
  StoredBatch,
  StoredLog,
  VaultSigner,
  VaultStore,
  VaultSynced,
} from './ports.ts'
export {
  type ProofFault,
  type ProvenEntry,
  type VaultProof,
  verifyProof,
} from './receipts/proof.ts'
export {
  type ReceiptClaims,
  type ReceiptFault,
  signReceipt,
  verifyReceipt,
} from './receipts/receipt.ts'
export type { VaultLack } from './replica/lacks.ts'
export type { ConsentEvent, ConsentRecord } from './rights/consents.ts'
export { encodePermits, type VaultRight, type VaultRule, vaultRights } from './rights/permits.ts'
export { Exchange, type ExchangeParts } from './sync/exchange.ts'
export {
  decodeInvitation,
  encodeInvitation,
  isVaultName,
  type VaultInvitation,
} from './sync/invitation.ts'
export type { VaultNetwork } from './sync/network.ts'
export { vaultOfParcel } from './sync/parcel.ts'
export {
  decodeAnswer,
  decodeQuestion,
  encodeAnswer,
  encodeQuestion,
  type Question,
} from './sync/question.ts'
export type { VaultSuspect } from './sync/suspects.ts'
export type { VaultTransaction } from './transaction.ts'
export {
  Vault,
  type VaultConflict,
  type VaultKeysOptions,
  type VaultNews,
  type VaultParts,
  type VaultSyncOptions,
  type VaultWriteOptions,
} from './vault.ts'
export type { VaultChangesOptions } from './watch/change-feed.ts'
export type { WatchedVaultChange } from './watch/change-pages.ts'
