// The data that an agent stores: its keys, its trust store and open join tokens. It is in a folder
// of its own (mode 0700, files 0600), or in memory if no folder is named. The identity key may be
// stored elsewhere: see agent-keys.ts.

import { mkdir, stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { Random, Store } from '@myelin/base'
import { fileStore, memoryStore, systemClock } from '@myelin/base/system'
import { NodeError } from '@myelin/feature'
import { type AgentKeys, JoinTokenBook, type ProvidedAgentKeys, TrustStore } from '@myelin/identity'
import { foreignWriterOf } from '@myelin/transport'
import type { HttpRules } from '@myelin/transport/http'
import { type AgentKeyLocation, checkKeyPermissions, openAgentKeys } from './agent-keys.ts'
import { HomeDatabase } from './home-database.ts'
import { refuseAgentFolder, refuseDeepHome } from './home-folder.ts'
import { homeVersion, migrateOwnFiles, readHomeVersion, writeHomeVersion } from './home-version.ts'

export interface HomeOptions {
  /** The folder. Undefined keeps everything in memory. */
  readonly path?: string | undefined
  readonly passphrase?: string | undefined
  readonly random: Random
  /** A store to use instead of a folder. */
  readonly store?: Store | undefined
  /** Where the identity key is stored. By default, it is in a file of the home. */
  readonly place?: AgentKeyLocation | undefined
  /** The proxy and the TLS rules for requests to a key server. */
  readonly http?: HttpRules | undefined
}

export interface Home {
  readonly store: Store
  readonly keys: AgentKeys | ProvidedAgentKeys
  readonly trust: TrustStore
  readonly tokens: JoinTokenBook
  /** True if the keys have just been created. */
  readonly isNew: boolean
  /** The version of the format that it had when it was opened. @internal */
  readonly version: number
  /** Closes the connection to the provider of the identity key. May be called more than once. */
  releaseKeys(): Promise<void>
  /** Closes the home, and resolves when all changes are durable. May be called more than once. */
  close(): Promise<void>
}

/** Opens a home, and creates keys if it has none. Throws `NODE_HOME` and the errors of identity and keystore. */
export async function openHome(options: HomeOptions): Promise<Home> {
  const { path, passphrase, random, place, http } = options
  if (path !== undefined) {
    refuseDeepHome(path)
    refuseAgentFolder(resolve(path))
    await refuseForeignWriters(resolve(path))
    await checkKeyPermissions(resolve(path))
  }
  const files = options.store ?? (path === undefined ? memoryStore() : fileStore(resolve(path)))
  // This comes before anything that changes the home.
  const stored = await readHomeVersion(files, path && resolve(path))
  const { store, close } =
    options.store !== undefined || path === undefined
      ? { store: files, close: async () => {} }
      : homeStore(resolve(path))
  await using opened = new AsyncDisposableStack()
  opened.defer(close)
  const found = await openAgentKeys({ store, passphrase, random, place, http })
  const { keys, isNew, close: releaseKeys } = found
  opened.defer(releaseKeys)
  const version = isNew ? homeVersion : stored
  // If this fails, the home keeps its stored version, and an agent that reads that tries again.
  await (version > stored ? writeHomeVersion(store) : migrateOwnFiles(store, version)).catch(
    () => {},
  )
  const [trust, tokens] = [
    await TrustStore.open(store, systemClock),
    await JoinTokenBook.open(store),
  ]
  const open = opened.move()
  const closeAll = (): Promise<void> => open.disposeAsync()
  return { store, keys, trust, tokens, isNew, version, releaseKeys, close: closeAll }
}

/** The files of a home, and the documents that several processes change. */
export function homeStore(folder: string): { readonly store: Store; close(): Promise<void> } {
  const files = fileStore(folder)
  const database = HomeDatabase.open(folder)
  // Each document is a file of its own. The home then belongs to one process.
  if (database === undefined) return { store: files, close: async () => {} }
  const share: Store['share'] = (document, read) => database.share(document, read)
  return { store: { ...files, share }, close: () => database.close() }
}

/**
 * A user who can write to a home controls the agent's identity and trust. Folders that cannot be
 * examined are left to the store.
 */
async function refuseForeignWriters(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 }).catch(() => {})
  const owner = await stat(folder).then(
    ({ uid }) => uid,
    () => undefined,
  )
  // Root also works on the homes of services.
  const uid = process.getuid?.() === 0 ? owner : undefined
  const writer = await foreignWriterOf(folder, { uid }).catch(() => undefined)
  if (writer === undefined) return
  const hint = `check its content, then run: ${writer.mend}`
  throw new NodeError('NODE_HOME', `${folder} ${writer.problem}; ${hint}`, { kind: 'usage' })
}
