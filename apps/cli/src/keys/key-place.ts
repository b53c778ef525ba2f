// Finds the keys that a `keys` command is about: the settings keys.* of the configuration, and the
// options that change them.

import { createHash } from 'node:crypto'
import type { OptionSpecs } from '@myelin/command'
import { configurationOptions, homeByDefault, usageError } from '@myelin/command'
import type { KeyProvider, SigningKey } from '@myelin/identity'
import type { TpmKeys } from '@myelin/keystore/tpm'
import { passphraseOf } from '../agent/agent-home.ts'
import { configuredHome, loadEffectiveConfiguration } from '../configuration/configuration.ts'

/** Options of every `keys` command. */
export const keyPlaceOptions = {
  provider: {
    kind: 'text',
    short: 'p',
    value: 'NAME',
    values: ['file', 'pkcs11', 'tpm', 'vault'],
    describes:
      'Where the keys are stored: file, pkcs11, tpm, or vault for HashiCorp Vault and OpenBao.',
  },
  module: {
    kind: 'text',
    value: 'FILE',
    describes: "pkcs11: shared library of the HSM's manufacturer. MYELIN_PIN holds the PIN.",
  },
  token: {
    kind: 'text',
    value: 'LABEL',
    describes: 'pkcs11: label of the token, if there are several.',
  },
  address: {
    kind: 'text',
    value: 'URL',
    describes: 'vault: address of HashiCorp Vault or OpenBao. VAULT_TOKEN holds the token.',
  },
  home: {
    kind: 'text',
    value: 'DIR',
    describes: `file and tpm: folder of the keys (default ${homeByDefault}).`,
  },
  ...configurationOptions,
} as const satisfies OptionSpecs

export interface KeyPlaceRequest {
  readonly options: {
    readonly [Name in 'address' | 'home' | 'module' | 'provider' | 'token']: string | undefined
  } & { readonly config: readonly string[]; readonly set: readonly string[] }
  readonly environment: Readonly<Record<string, string | undefined>>
}

/** Throws `CLI_CONFIGURATION` for settings that do not describe a provider, and the errors of the provider. */
export async function openKeys({ options, environment }: KeyPlaceRequest): Promise<KeyProvider> {
  const { openKeyProvider } = await import('@myelin/keystore')
  const { fileStore, systemRandom } = await import('@myelin/base/system')
  const flags = {
    'keys.provider': options.provider,
    'keys.modulePath': options.module,
    'keys.tokenLabel': options.token,
    'keys.address': options.address,
    home: options.home,
  }
  const home = await configuredHome({ options, environment, flags })
  const { value } = await loadEffectiveConfiguration({ options, environment, flags, home })
  const { httpRules } = await import('@myelin/agent/dial-check')
  return await openKeyProvider(value.keys, {
    http: httpRules(value),
    store: fileStore(value.home ?? homeByDefault),
    passphrase: passphraseOf(environment),
    random: systemRandom,
    environment,
  })
}

/** Opens the TPM, whatever the configuration says. */
export async function openTpm({
  options,
  environment,
}: {
  readonly options: Pick<KeyPlaceRequest['options'], 'config' | 'home' | 'set'>
  readonly environment: KeyPlaceRequest['environment']
}): Promise<TpmKeys> {
  const { tpmKeys } = await import('@myelin/keystore/tpm')
  const { fileStore } = await import('@myelin/base/system')
  const flags = { home: options.home }
  const { value } = await loadEffectiveConfiguration({ options, environment, flags })
  return await tpmKeys({ store: fileStore(value.home ?? homeByDefault) })
}

/** Base64 SHA-256 of the public key (SPKI), in the form that `tls.pins` takes. */
export function fingerprintOf(publicKey: Uint8Array): string {
  return createHash('sha256').update(publicKey).digest('base64')
}

/** Throws `CLI_USAGE` if there is no key with this label. */
export async function requireKey(keys: KeyProvider, label: string): Promise<SigningKey> {
  const key = await keys.open(label)
  if (key !== undefined) return key
  const known = (await keys.list()).map((entry) => entry.label)
  const message = `the provider ${keys.name} has no key ${JSON.stringify(label)}; list the keys with "myelin keys list"`
  throw usageError(message, { name: label, known })
}
