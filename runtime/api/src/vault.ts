// The published names of `myelin/vault`.

export {
  type ConsentRecord,
  type ProvenEntry,
  UnreadableValue,
  type Vault,
  type VaultChange,
  type VaultChangesOptions,
  type VaultConflict,
  type VaultKeysOptions,
  type VaultProof,
  type VaultRight,
  type VaultRule,
  type VaultSynced,
  type VaultSyncOptions,
  type VaultTransaction,
  type VaultWriteOptions,
  verifyProof,
  type WatchedVaultChange,
} from '@myelin/vault'
