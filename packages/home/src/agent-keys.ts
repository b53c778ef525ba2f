// The keys of an agent. Either both are in a file of the home, or a provider holds the identity
// key. In that case the home holds only the static key for handshakes, encrypted with a secret that
// only the provider has.

import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { base64urlEncode, type Random, type Store, shellWord, utf8Encode } from '@myelin/base'
import { wipe, X25519KeyPair } from '@myelin/crypto'
import { NodeError } from '@myelin/feature'
import {
  type AgentIdentity,
  AgentKeys,
  type KeyProvider,
  loadAgentKeys,
  MailKeys,
  openOrMake,
  ownerOfStaticKey,
  ProvidedAgentKeys,
  saveAgentKeys,
  sealHome,
  sealingPassphrase,
  sealStaticKey,
  unsealStaticKey,
} from '@myelin/identity'
import type { KeyPlace } from '@myelin/keystore'
import type { HttpRules } from '@myelin/transport/http'
import { keyFileName, keyFileNames, staticKeyFileName } from './home-folder.ts'

/** If a file with this name exists, the next start creates a new static key. Its content does not matter. */
export const replacementFileName = 'replace-static-key'
const tpmSecretBytes = 32
/** For a secret that a provider seals in a home beside the static key. It has a salt of its own. */
const homeSalt = utf8Encode('home')
/** The settings `keys`. */
export interface AgentKeyLocation extends KeyPlace {
  /** The name of the identity key in its provider. */
  readonly label: string
}

export interface AgentKeyOptions {
  readonly store: Store
  readonly passphrase: string | undefined
  readonly random: Random
  readonly place: AgentKeyLocation | undefined
  readonly http?: HttpRules | undefined
}

export interface OpenedKeys {
  readonly keys: AgentKeys | ProvidedAgentKeys
  /** True if the keys have just been created. */
  readonly isNew: boolean
  close(): Promise<void>
}

/** Opens the keys, or creates them if there are none. */
export function openAgentKeys(options: AgentKeyOptions): Promise<OpenedKeys> {
  return openOrMake(() => openKeysOnce(options))
}

async function openKeysOnce(options: AgentKeyOptions): Promise<OpenedKeys> {
  const { store, passphrase, random, place } = options
  const provider = place?.provider ?? 'file'
  await refuseOtherProvider(store, provider)
  if (place && provider === 'tpm') return await openSealedByTpm(options, place)
  if (place && provider !== 'file') return await openProvided(options, place)
  return await openFile({ store, passphrase, random })
}

/** The key file that a home has with this provider, and the one that it has with the others. */
export function keyFilesOf(provider: string): readonly [own: string, other: string] {
  return provider === 'file' || provider === 'tpm' ? keyFileNames : [staticKeyFileName, keyFileName]
}

/** A new identity would make another agent of the home, so none is created. */
async function refuseOtherProvider(store: Store, provider: string): Promise<void> {
  const [own, other] = keyFilesOf(provider)
  const has = async (name: string): Promise<boolean> => (await store.get(name)) !== undefined
  if ((await has(own)) || !(await has(other))) return
  throw homeError(
    `keys.provider is "${provider}", but this agent was created with another provider, and none imports a key; set it back, or use another home for a new agent`,
  )
}

async function openFile({
  store,
  passphrase,
  random,
}: Omit<AgentKeyOptions, 'place'>): Promise<OpenedKeys> {
  const file = { store, path: keyFileName, passphrase, random }
  const close = async () => {}
  const found = await loadAgentKeys(file)
  if (found !== undefined && !(await isReplacementDue(store)))
    return { keys: found, isNew: false, close }
  const keys = found === undefined ? AgentKeys.generate(random) : found.withStaticKey(random)
  const save = () => saveAgentKeys(keys, { ...file, isNew: found === undefined })
  if (found === undefined) await save()
  else await replaceStaticKey(found, keys, { store, random, save })
  return { keys, isNew: found === undefined, close }
}

/**
 * No TPM signs with Ed25519. Instead, the TPM holds a secret of 32 bytes that it releases only on
 * this machine, and without which the key file cannot be opened.
 */
async function openSealedByTpm(
  { store, passphrase = '', random }: AgentKeyOptions,
  { label }: AgentKeyLocation,
): Promise<OpenedKeys> {
  const { tpmKeys } = await import('@myelin/keystore/tpm')
  await using tpm = await tpmKeys({ store })
  let secret = await tpm.openSecret(label)
  if (secret === undefined) {
    if ((await store.get(keyFileName)) !== undefined) {
      const message = `the keys in this home were not encrypted with the secret "${label}" of this TPM`
      throw homeError(
        `${message}; set keys.label to the right name, or use another home for a new agent`,
      )
    }
    secret = random.fill(new Uint8Array(tpmSecretBytes))
    await tpm.sealSecret(label, secret)
  }
  const sealing = `${base64urlEncode(secret)}.${passphrase}`
  wipe(secret)
  sealHome(store, sealing)
  return await openFile({ store, passphrase: sealing, random })
}

async function openProvided(
  options: AgentKeyOptions,
  location: AgentKeyLocation,
): Promise<OpenedKeys> {
  const { openKeyProvider } = await import('@myelin/keystore')
  const provider = await openKeyProvider(location, options)
  try {
    const { keys, isNew } = await providedKeys(provider, options, location.label)
    return { keys, isNew, close: async () => await provider[Symbol.asyncDispose]() }
  } catch (error) {
    await provider[Symbol.asyncDispose]()
    throw error
  }
}

async function providedKeys(
  provider: KeyProvider,
  { store, passphrase, random }: AgentKeyOptions,
  label: string,
): Promise<Omit<OpenedKeys, 'close'>> {
  const file = { store, path: staticKeyFileName, passphrase, random }
  const owner = await ownerOfStaticKey(file)
  const found = await provider.open(label)
  // A home that belongs to one agent never becomes the home of another without an error.
  if (found === undefined && owner !== undefined) {
    const message = `the provider ${provider.name} has no key "${label}", which is the identity of ${owner}`
    throw homeError(`${message}; correct the settings keys.*, or use another home for a new agent`)
  }
  const signing = found ?? (await provider.generate(label, 'ed25519'))
  const fresh = new ProvidedAgentKeys(signing, X25519KeyPair.generate(random))
  if (owner !== undefined && owner !== fresh.agent) {
    const message = `the key "${label}" belongs to ${fresh.agent}, but this home belongs to ${owner}`
    throw homeError(`${message}; set keys.label to the right name, or use another home`)
  }
  const sealing = await sealingPassphrase(fresh, homeSalt, passphrase)
  if (sealing !== undefined) sealHome(store, sealing)
  const isNew = found === undefined
  const known = await unsealStaticKey(fresh, file)
  const target = { ...file, isNew: known === undefined }
  const save = async () => void (await sealStaticKey(fresh, fresh.staticKey, target))
  if (known === undefined) {
    await save()
    return { keys: fresh, isNew }
  }
  const keys = new ProvidedAgentKeys(signing, known.staticKey)
  if (!known.wasOpen && !(await isReplacementDue(store))) return { keys, isNew }
  await replaceStaticKey(keys, fresh, { store, random, save })
  return { keys: fresh, isNew }
}

async function isReplacementDue(store: Store): Promise<boolean> {
  return (await store.get(replacementFileName)) !== undefined
}

interface Replacement {
  readonly store: Store
  readonly random: Random
  /** Stores the new key. */
  save(): Promise<void>
}

/** Peers that have seen the new key refuse the old one as soon as they have the new record. */
async function replaceStaticKey(
  from: AgentIdentity,
  to: AgentIdentity,
  { store, random, save }: Replacement,
): Promise<void> {
  await MailKeys.follow({ from, to }, { store, random }, save)
  await store.delete(replacementFileName)
  from.staticKey[Symbol.dispose]()
}

/** A key that others can read is no longer a secret, so it is refused, as ssh does. */
export async function checkKeyPermissions(folder: string): Promise<void> {
  if (process.platform === 'win32') return
  for (const name of keyFileNames) {
    const path = join(folder, name)
    const mode = await stat(path).then(
      (info) => info.mode,
      () => undefined,
    )
    if (mode === undefined || (mode & 0o077) === 0) continue
    const octal = (mode & 0o777).toString(8)
    throw homeError(
      `other users can read ${path} (mode ${octal}); run: chmod 600 ${shellWord(path)}`,
    )
  }
}

function homeError(message: string): NodeError {
  return new NodeError('NODE_HOME', message, { kind: 'usage' })
}
