// The published names of `myelin/keystore/vault`.

export { type VaultOptions, vaultKeys } from '@myelin/keystore/vault'
