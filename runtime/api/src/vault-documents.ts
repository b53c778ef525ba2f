// The published names of `myelin/vault/documents`.

export {
  type DocumentOptions,
  type DocumentVault,
  openDocument,
  type VaultDocument,
} from '@myelin/vault/documents'
