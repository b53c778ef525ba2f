// Opens the key provider that settings or flags name. Each provider is loaded only when it is used.

import { readFile } from 'node:fs/promises'
import type { Random, Store } from '@myelin/base'
import { fileKeys, type KeyProvider } from '@myelin/identity'
import type { HttpRules } from '@myelin/transport/http'
import { KeystoreError } from './errors.ts'
import { placeFileBytesMax } from './limits.ts'

/** The names of the key providers. */
export const keyPlaceNames = ['file', 'pkcs11', 'tpm', 'vault'] as const
/** One of `keyPlaceNames`. */
export type KeyPlaceName = (typeof keyPlaceNames)[number]

/** Describes a key provider, without any secret. Secrets come from a file or the environment. */
export interface KeyPlace {
  readonly provider: KeyPlaceName
  /** PKCS#11: the shared library of the token's manufacturer. */
  readonly modulePath?: string | undefined
  /** PKCS#11: the label of the token. You can leave it out if there is only one. */
  readonly tokenLabel?: string | undefined
  /** Vault: the URL of the server. */
  readonly address?: string | undefined
  /** Vault: where the transit engine is mounted. The default is `transit`. */
  readonly mount?: string | undefined
  readonly namespace?: string | undefined
  /**
   * Vault: a file with the authorities of the server's certificate (PEM), instead of public ones.
   */
  readonly caFile?: string | undefined
  /** A file with the PIN or the token, instead of `MYELIN_PIN` or `VAULT_TOKEN`. */
  readonly secretFile?: string | undefined
}

/** What the providers need in addition. */
export interface KeyPlaceParts {
  /** For keys in encrypted files, and for those that a TPM has wrapped. */
  readonly store: Store
  readonly passphrase: string | undefined
  readonly random: Random
  /** Contains `MYELIN_PIN` and `VAULT_TOKEN`. The default is the environment of the process. */
  readonly environment?: Readonly<Record<string, string | undefined>> | undefined
  /** Vault: the proxy and the TLS rules for its requests. */
  readonly http?: HttpRules | undefined
}

/** Throws `KEYSTORE_OPTION` if settings are missing, and the errors of the provider. */
export async function openKeyProvider(place: KeyPlace, parts: KeyPlaceParts): Promise<KeyProvider> {
  const { environment = process.env } = parts
  switch (place.provider) {
    case 'file':
      return fileKeys(parts)
    case 'pkcs11': {
      const { pkcs11Keys } = await import('./pkcs11/index.ts')
      const { tokenLabel } = place
      const modulePath = required(place.modulePath, 'modulePath, the library of the token')
      return await pkcs11Keys({
        modulePath,
        tokenLabel,
        pin: () => secretOf(place, environment.MYELIN_PIN, 'MYELIN_PIN'),
      })
    }
    case 'tpm': {
      const { tpmKeys } = await import('./tpm/index.ts')
      return await tpmKeys({ store: parts.store })
    }
    case 'vault': {
      const { vaultKeys } = await import('./vault/index.ts')
      const { mount, namespace, caFile } = place
      return await vaultKeys({
        address: required(place.address, 'address, the URL of the server'),
        mount,
        namespace,
        http: parts.http,
        ca:
          caFile === undefined
            ? undefined
            : await textOf(caFile, `${caFile}, the file with authorities of the key provider,`),
        token: () => secretOf(place, environment.VAULT_TOKEN, 'VAULT_TOKEN'),
      })
    }
  }
}

function required(value: string | undefined, what: string): string {
  if (value !== undefined && value !== '') return value
  throw new KeystoreError('KEYSTORE_OPTION', `the key provider needs ${what}`, { kind: 'usage' })
}

/** The secret is read each time, so that the file may be replaced. */
async function secretOf(
  { secretFile }: KeyPlace,
  value: string | undefined,
  variable: string,
): Promise<string> {
  if (secretFile === undefined) return required(value, `its secret; set secretFile or ${variable}`)
  // The value may be the secret itself by mistake, so errors do not repeat it.
  return (await textOf(secretFile, 'the file that secretFile names')).trim()
}

/**
 * `name` is the name of the file in errors. They have no cause, because the system's message
 * contains the path.
 */
async function textOf(path: string, name: string): Promise<string> {
  const text = await readFile(path, 'utf8').catch(({ code }: NodeJS.ErrnoException) => {
    const message = `${name} cannot be read (${code}); use the path of a file that this user can read`
    throw new KeystoreError('KEYSTORE_OPTION', message, { kind: 'usage' })
  })
  if (text.length <= placeFileBytesMax) return text
  const message = `${name} is longer than ${placeFileBytesMax} characters; use the right file`
  throw new KeystoreError('KEYSTORE_OPTION', message, { kind: 'usage' })
}
