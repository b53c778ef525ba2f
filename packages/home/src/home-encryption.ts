// Encrypts the keys of a home that was created without a passphrase, and those of the homes that its
// features keep. Each file is replaced atomically, and the agent's own key comes last. So after a crash that key
// is still plain, and the next start with the passphrase finishes the work.

import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Random, Store } from '@myelin/base'
import { type FeatureStore, isInStore } from '@myelin/feature'
import { readStoredKey, type StoredKey } from '@myelin/identity'
import { keyFileName, staticKeyFileName } from './home-folder.ts'

export interface HomeEncryption {
  readonly store: Store
  /** The folder of the store, if it has one. */
  readonly folder: string | undefined
  /** A home in any other folder is that of another agent, and stays as it is. */
  readonly stores: readonly FeatureStore[]
  readonly passphrase: string
  readonly random: Random
}

const ownKeyNames: readonly string[] = [keyFileName, staticKeyFileName]
/** What a crash leaves of an atomic write. */
const leftoverForm = /\.key\.[0-9a-f]+\.tmp$/

/**
 * Resolves with whether the home was plain. Throws `IDENTITY_PASSPHRASE`, and changes nothing, if a key
 * has another passphrase already.
 */
export async function encryptHome(parts: HomeEncryption): Promise<boolean> {
  const { store, folder, passphrase, random } = parts
  if (!(await hasPlainKey(store))) return false
  const all = await keysOf(store)
  const others = [...all.keys()]
    .filter((path) => isOwn(path) && folderOf(path) !== '')
    .filter((path) => !parts.stores.some((one) => isInStore(one, path)))
    .map(folderOf)
  const isOurs = (path: string): boolean => !others.some((one) => path.startsWith(one))
  const keys = [...all].flatMap(([path, key]) => (isOurs(path) ? key : []))
  for (const key of keys) key.check(passphrase)
  if (folder !== undefined)
    for (const name of await readdir(folder, { recursive: true }))
      if (leftoverForm.test(name) && isOurs(name)) await rm(join(folder, name), { force: true })
  for (const key of keys) if (!key.isEncrypted) await key.encrypt(passphrase, random)
  return true
}

/** Whether the agent's own key can be read without a secret. Never rejects. */
export async function hasPlainKey(store: Store): Promise<boolean> {
  for (const name of ownKeyNames) {
    const key = await readStoredKey(store, name).catch(() => undefined)
    if (key !== undefined) return !key.isEncrypted
  }
  return false
}

/** Whether the agent of the home needs no passphrase. Keys of `myelin keys` may have their own. */
export async function isUnencrypted(store: Store): Promise<boolean> {
  if (!(await hasPlainKey(store))) return false
  const isOfAgent = (path: string): boolean =>
    !path.includes('/') || /^keys\/(?:post-quantum|hybrid-records|ml-dsa)\.key$/.test(path)
  return ![...(await keysOf(store))].some(([path, key]) => key.isEncrypted && isOfAgent(path))
}

/** By their paths. The key of an agent comes after all others of its home. */
async function keysOf(store: Store): Promise<Map<string, StoredKey>> {
  const paths = (await store.list('')).filter((path) =>
    /^(?:[\w-][\w.-]*\/)*[\w-][\w.-]*\.key$/.test(path),
  )
  const own = paths
    .filter(isOwn)
    .sort((one, other) => folderOf(other).length - folderOf(one).length)
  const keys = new Map<string, StoredKey>()
  for (const path of [...paths.filter((one) => !isOwn(one)), ...own]) {
    const home = own.map(folderOf).find((one) => path.startsWith(one)) ?? ''
    const key = await readStoredKey(store, path, path.slice(home.length))
    if (key !== undefined) keys.set(path, key)
  }
  return keys
}

function folderOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/') + 1)
}

function isOwn(path: string): boolean {
  return ownKeyNames.includes(path.slice(folderOf(path).length))
}
