/**
 * Keeps keys in the transit engine of Vault or OpenBao, where they stay when they sign.
 *
 * ```ts
 * // Fragment: it needs a Vault server.
 * import { vaultKeys } from 'myelin/keystore/vault'
 *
 * await using keys = await vaultKeys({
 *   address: 'https://vault.example.org:8200',
 *   token: () => process.env.VAULT_TOKEN ?? '',
 * })
 * const issuer = (await keys.open('issuer')) ?? (await keys.generate('issuer', 'ecdsa-p256'))
 * console.log(issuer.algorithm, issuer.publicKey.length)
 * ```
 */
export { type VaultOptions, vaultKeys } from './vault-keys.ts'
