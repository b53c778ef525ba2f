// The static key of an agent whose identity key stays in a provider. The file is like a key file
// with only this secret, and is bound to the agent's id. It is encrypted with a secret that only
// the provider can give (provider-seal.ts), so a copy of the file is useless without the provider.

import { base64urlDecode, base64urlEncode, type Random, type Store, utf8Encode } from '@myelin/base'
import { wipe, X25519KeyPair } from '@myelin/crypto'
import { type AgentId, parseAgentId } from '../agent-id.ts'
import {
  type KeyDocument,
  keyFileError,
  readKeyDocument,
  unsealDocument,
  type WriteKeyOptions,
  writeKeyDocument,
} from './key-document.ts'
import { type SealingKey, sealingPassphrase, sealingSaltBytes } from './provider-seal.ts'
import { sealSecret } from './sealed-secret.ts'

const formatName = 'myelin-static-key'
const secretBytes = 32

interface StaticKeyDocument extends KeyDocument {
  readonly agent: AgentId
  /**
   * In base64url: what the provider signs in order to open the file. It is empty if the provider
   * cannot protect it, and missing in files of earlier versions. The passphrase alone opens both.
   */
  readonly providerSalt?: string
}

/** Where the static key is stored. */
export interface StaticKeyFile {
  readonly store: Store
  /** The name of the file within the store. */
  readonly path: string
  readonly passphrase: string | undefined
}

type NewStaticKeyFile = StaticKeyFile & WriteKeyOptions & { readonly random: Random }

/** The identity key of the agent, in memory or in a provider. */
export interface IdentityKey extends SealingKey {
  readonly agent: AgentId
}

/**
 * Returns the agent to which the static key belongs; undefined if there is no file. Throws
 * `IDENTITY_KEY_FILE`.
 */
export async function ownerOfStaticKey({
  store,
  path,
}: Pick<StaticKeyFile, 'store' | 'path'>): Promise<AgentId | undefined> {
  const file = await readKeyDocument(store, path, formatName)
  return file === undefined ? undefined : ownerOf(file, path)
}

/**
 * Encrypts the key with a secret of the provider, and with the passphrase if there is one. Resolves
 * with false if the provider's signatures differ each time. Then the file is only protected by the
 * passphrase.
 */
export async function sealStaticKey(
  identity: IdentityKey,
  staticKey: X25519KeyPair,
  file: NewStaticKeyFile,
): Promise<boolean> {
  const salt = file.random.fill(new Uint8Array(sealingSaltBytes))
  const passphrase = await sealingPassphrase(identity, salt, file.passphrase)
  const isSealed = passphrase !== undefined
  const providerSalt = isSealed ? base64urlEncode(salt) : ''
  const sealing = isSealed ? { ...file, passphrase } : file
  await writeStaticKey(identity.agent, staticKey, sealing, providerSalt)
  return isSealed
}

/**
 * Reads the key. Resolves with undefined if there is no file. `wasOpen` means that an earlier
 * version has written the file without the provider's secret, so that a copy of the file is enough
 * to get the key. Throws `IDENTITY_KEY_FILE` or `IDENTITY_PASSPHRASE`.
 */
export async function unsealStaticKey(
  identity: IdentityKey,
  file: StaticKeyFile,
): Promise<{ readonly staticKey: X25519KeyPair; readonly wasOpen: boolean } | undefined> {
  const document = await readKeyDocument(file.store, file.path, formatName)
  if (document === undefined) return undefined
  const { providerSalt } = document
  if (providerSalt === undefined || providerSalt === '')
    return { staticKey: openKey(document, file), wasOpen: providerSalt === undefined }
  const salt = typeof providerSalt === 'string' ? base64urlDecode(providerSalt) : undefined
  if (salt === undefined) throw keyFileError(file.path, '"providerSalt" is not base64url')
  const passphrase = await sealingPassphrase(identity, salt, file.passphrase)
  if (passphrase === undefined)
    throw keyFileError(file.path, 'the provider of the identity key signs differently each time')
  return { staticKey: openKey(document, { ...file, passphrase }), wasOpen: false }
}

async function writeStaticKey(
  agent: AgentId,
  staticKey: X25519KeyPair,
  { store, path, passphrase, random, isNew }: NewStaticKeyFile,
  providerSalt: string,
): Promise<void> {
  const secret = staticKey.exportSecret()
  const sealed = sealSecret(secret, { passphrase, random, associatedData: utf8Encode(agent) })
  wipe(secret)
  const head = { format: formatName, version: 1, agent } as const
  const document: StaticKeyDocument = { ...head, providerSalt, ...sealed }
  await writeKeyDocument(store, path, document, { isNew })
}

function ownerOf(document: Readonly<Record<string, unknown>>, path: string): AgentId {
  const agent = parseAgentId(typeof document.agent === 'string' ? document.agent : '')
  if (agent.ok) return agent.value
  throw keyFileError(path, 'it does not name an agent')
}

function openKey(
  document: KeyDocument & Readonly<Record<string, unknown>>,
  { path, passphrase }: StaticKeyFile,
): X25519KeyPair {
  const associatedData = utf8Encode(ownerOf(document, path))
  const secret = unsealDocument(document, { path, passphrase, associatedData })
  try {
    if (secret.length !== secretBytes) throw keyFileError(path, '"secrets" has the wrong length')
    return X25519KeyPair.fromSecret(secret)
  } finally {
    wipe(secret)
  }
}
