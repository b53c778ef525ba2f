// Saves the home of an agent, or the folder of an authority, while it runs. The databases are saved as
// they all were at one moment. Other files follow, so they have all that the databases refer to.

import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join, posix, relative, resolve, sep } from 'node:path'
import { type Clock, describeError, type Random } from '@myelin/base'
import { isInside } from '@myelin/base/file-rules'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { fileStore, systemClock, systemRandom } from '@myelin/base/system'
import { type AnyFeature, NodeError } from '@myelin/feature'
import { readHomeVersion } from '@myelin/home'
import { databaseEndings } from '@myelin/storage'
import { featureList } from '../features/feature-list.ts'
import {
  type BackupKind,
  type BackupManifest,
  backupError,
  manifestName,
  registerName,
} from './backup-format.ts'
import { BackupKey } from './backup-key.ts'
import { BackupWriter, cannotSave, type Source, sizeOf } from './backup-writer.ts'
import { damagedFiles } from './damaged-files.ts'
import { DatabaseView, holdTogether } from './database-views.ts'
import { filesInUseName } from './files-in-use.ts'
import { isDatabase, namesIn } from './home-files.ts'
import { checkPassphrase, hasPassphrase } from './home-passphrase.ts'
import { placeOf } from './inner-homes.ts'
import { makeFolder } from './new-folder.ts'
import { describeSettings } from './saved-settings.ts'

export interface SaveOptions {
  /** The home, or the folder of the authority. */
  readonly folder: string
  /** The folder to create, which must not exist. */
  readonly target: string
  /** Databases that the settings keep outside of the home, by their place in a home: `mail/mail.db`. */
  readonly elsewhere?: ReadonlyMap<string, string>
  /** Files of settings to save, too; see `filesInUse`. Those that do not exist are skipped. */
  readonly settings?: readonly string[]
  /** Encrypts the backup. If the keys have a passphrase, it must be that one. */
  readonly passphrase?: string | undefined
  /** Saves a folder with a passphrase without one. Only its keys then stay encrypted. */
  readonly unencrypted?: boolean | undefined
  /** Features of your own, whose stores may need more than a copy. */
  readonly features?: readonly AnyFeature[] | undefined
  readonly clock?: Clock
  readonly random?: Random
}

export interface SavedFolder {
  readonly kind: BackupKind
  readonly files: number
  /** Paths that a backup must not contain, if they exist. */
  readonly left: readonly string[]
  /** The files of settings that it has. */
  readonly settings: readonly string[]
  readonly isEncrypted: boolean
}

interface Listing {
  readonly sources: readonly Source[]
  readonly left: readonly string[]
}

/** A witness that forgets what it has seen would let a log rewrite its past. */
const unrepeatable = /^witness\//
/** Items travel from these to the mailbox, and from there to the other stores. */
const upstream = [/^(?:bundles\b|mail\/relay\.db$)/, /^mail\//, /^/]
const roundsMax = 16

const saveRules: OptionRules<SaveOptions> = {
  folder: is.text,
  target: is.text,
  elsewhere: is.object,
  settings: is.list,
  passphrase: is.text,
  unencrypted: is.flag,
  features: is.list,
  clock: is.object,
  random: is.object,
}

export async function writeBackup(options: SaveOptions): Promise<SavedFolder> {
  checkOptions('saveFolder', options, saveRules)
  const { folder, passphrase, random = systemRandom } = options
  const target = resolve(options.target)
  if (isInside(folder, target))
    throw backupError(`${target} is inside of ${folder}; name a folder outside of it`)
  if (passphrase !== undefined) await checkPassphrase(folder, { passphrase, random })
  else if (!options.unencrypted && (await hasPassphrase(folder))) {
    const message = `${folder} has a passphrase; set MYELIN_PASSPHRASE to encrypt the backup, or pass --unencrypted to leave all but its keys readable (in a program: passphrase, or unencrypted)`
    throw new NodeError('NODE_BACKUP', message, { kind: 'usage' })
  }
  using key = passphrase === undefined ? undefined : BackupKey.generate(passphrase, random)
  try {
    return await makeFolder(target, (partial) => save(options, partial, key))
  } catch (cause) {
    if (cause instanceof NodeError) throw cause
    throw backupError(`cannot save ${folder}: ${describeError(cause)}`, cause)
  }
}

async function save(
  options: SaveOptions,
  partial: string,
  key: BackupKey | undefined,
): Promise<SavedFolder> {
  const { folder, clock = systemClock, elsewhere = [] } = options
  await requireSound(options)
  await using writer = new BackupWriter(folder, partial, key)
  const madeMs = clock.wallMs()
  await saveDatabases((await list(options)).sources, writer)
  const left = await saveRest(options, writer)
  const settings = []
  for (const setting of describeSettings(folder, options.settings ?? []))
    if (await writer.save({ name: setting.file, path: setting.path })) settings.push(setting)
  const kind = writer.files.has(registerName) ? 'authority' : 'agent'
  const manifest: BackupManifest = {
    ...({ format: 'myelin-backup', version: 2, kind, madeMs, settings } as const),
    elsewhere: Object.fromEntries([...elsewhere].map(([name, path]) => [name, resolve(path)])),
    files: Object.fromEntries(writer.files),
  }
  const text = `${JSON.stringify(key?.protect(manifest) ?? manifest, null, 2)}\n`
  await writeFile(join(partial, manifestName), text, { mode: 0o600 })
  const paths = settings.map(({ path }) => path)
  return { kind, files: writer.files.size, left, settings: paths, isEncrypted: key !== undefined }
}

/** A backup of a damaged file would be found out only when it is needed. */
async function requireSound({ folder, features, elsewhere }: SaveOptions): Promise<void> {
  // A later release may have stores that this one would save wrongly.
  await readHomeVersion(fileStore(folder), folder)
  const stores = featureList(features).flatMap((feature) => feature.stores ?? [])
  for (const { path, reason, advice } of await damagedFiles(folder, elsewhere)) {
    if (placeOf(relative(folder, path).replaceAll(sep, '/'), stores).store?.save === 'never')
      continue
    throw backupError(`cannot save ${path}, which is damaged: ${reason}; ${advice}`)
  }
}

async function list({ folder, features, elsewhere = new Map() }: SaveOptions): Promise<Listing> {
  const stores = featureList(features).flatMap((feature) => feature.stores ?? [])
  const moved = new Set(
    [...elsewhere.values()].flatMap((path) => databaseEndings.map((end) => resolve(path) + end)),
  )
  const paths = new Map<string, string>()
  for (const name of await namesIn(folder))
    if (name !== manifestName && name !== filesInUseName && !moved.has(resolve(folder, name)))
      paths.set(name, join(folder, name))
  for (const [name, path] of elsewhere) if (existsSync(path)) paths.set(name, path)
  const sources: (Source & { readonly rank: number })[] = []
  const left: string[] = []
  for (const [name, path] of paths) {
    const { name: inHome, store } = placeOf(name, stores)
    if (unrepeatable.test(inHome) || store?.save === 'never') left.push(name)
    else sources.push({ name, path, store, rank: upstream.findIndex((one) => one.test(inHome)) })
  }
  return { sources: sources.sort((one, other) => one.rank - other.rank), left }
}

async function saveDatabases(sources: readonly Source[], writer: BackupWriter): Promise<void> {
  using opened = new DisposableStack()
  const held = []
  for (const source of sources) {
    if (typeof source.store?.save === 'function') continue
    try {
      if (!(await isDatabase(source.path))) continue
      const view = opened.use(new DatabaseView(source.path))
      if (view.hasLog) held.push({ source, view, bytes: await sizeOf(source.path) })
    } catch (cause) {
      if (existsSync(source.path)) throw cannotSave(source, cause)
    }
  }
  await holdTogether(held.map(({ view }) => view))
  // The log of a database grows while it is held, so the small ones do not wait for the large.
  held.sort((one, other) => one.bytes - other.bytes)
  for (const { source, view } of held) await writer.save(source, view)
}

/**
 * A file that is gone may have been replaced by one with another name, as the log of a cluster is,
 * so the home is listed again. Resolves with what must not be saved.
 */
async function saveRest(options: SaveOptions, writer: BackupWriter): Promise<readonly string[]> {
  for (let round = 1; ; round += 1) {
    const { sources, left } = await list(options)
    const gone: Source[] = []
    for (const source of sources)
      if (!writer.files.has(source.name) && !(await writer.save(source))) gone.push(source)
    if (gone.length === 0) return left
    if (round < roundsMax) continue
    // Plain files that come and go all the time are a queue. Those with a `save` belong together.
    const torn = gone.find(({ store }) => typeof store?.save === 'function')
    if (torn === undefined) return left
    const location = join(options.folder, posix.dirname(torn.name))
    throw backupError(`the files in ${location} change faster than they can be saved; try again`)
  }
}
