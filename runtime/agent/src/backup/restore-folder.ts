// Restores a home or an authority from a backup. It is not known what the original did after the
// backup, so numbers of mail, lists and trust bundles, and tokens that it may have used, are not
// used again, and peers are held back until the owner has repeated later revocations.

import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join, resolve, sep } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { type Clock, describeError, type Random } from '@myelin/base'
import { isInside } from '@myelin/base/file-rules'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { fileStore, systemClock, systemRandom } from '@myelin/base/system'
import type { AnyFeature } from '@myelin/feature'
import { NodeError } from '@myelin/feature'
import {
  homeDatabaseName,
  homeStore,
  homeVersion,
  migrateOwnFiles,
  readHomeVersion,
  refuseDeepHome,
} from '@myelin/home'
import { type RestoreHold, restoreHold } from '@myelin/storage'
import { featureList } from '../features/feature-list.ts'
import {
  type BackupManifest,
  backupError,
  readManifest,
  registerName,
  type SavedSetting,
} from './backup-format.ts'
import { BackupKey } from './backup-key.ts'
import { copyCoded } from './file-copy.ts'
import { filesInUseName } from './files-in-use.ts'
import { homesOf, placeOf } from './inner-homes.ts'
import type { CarriedOver } from './later-changes.ts'
import { makeFolder } from './new-folder.ts'
import { renewEpoch, renewMailbox } from './renew-mailbox.ts'
import { applyRestoreEffects, endAuditLog, setAside } from './restore-effects.ts'
import { keepHolds, keepTodo } from './restore-todo.ts'
import {
  describeKept,
  putBack,
  settingsFolder,
  settingsPrefix,
  storedPathOf,
} from './saved-settings.ts'

/** The names that version 0.1 used. */
const tokensOfOldHomes = 'join-tokens.json'

const trustedAgain =
  'Agents that were removed from the trust store after the backup would be trusted again, so this agent connects to no peer until you confirm the restore; check "myelin trust list".'
const validAgain =
  'Certificates that were revoked after the backup would be valid again, so this authority serves nothing until you confirm the restore; revoke them again with "myelin ca revoke", and repeat any later "myelin ca retire" or --grants.'
const uncompared =
  'The settings have not been compared with those of the original; compare them, or restore again.'
const heldUntilDone = 'No peer is served until you confirm the restore.'
const removedHome =
  'This agent was removed or replaced after the backup, and is back; remove it again if you do not want it.'

export interface RestoreOptions {
  /** The folder of the backup. */
  readonly from: string
  /** The folder to create, which must not exist. */
  readonly folder: string
  /** All members of the agent's cluster are restored, so none is left from which it could catch up. */
  readonly isWholeCluster?: boolean | undefined
  /** For a backup that is encrypted. */
  readonly passphrase?: string | undefined
  /** The original home, if it can still be read. What it has removed or revoked since stays so. */
  readonly after?: string | undefined
  /** Features of your own, which may have something to say of their stores. */
  readonly features?: readonly AnyFeature[] | undefined
  readonly clock?: Clock
  readonly random?: Random
}

export interface RestoredFolder extends BackupManifest {
  /** What has gone back in this home, and what its owner has to do about it, in sentences. */
  readonly todo: readonly string[]
  /** The same for the trust list. Unless this is empty, peers are held back until `confirmRestore`. */
  readonly trustTodo: readonly string[]
  /** The number of agents, certificates, issuers, measurements and settings that `after` has restricted. */
  readonly withdrawn: number
  /** Files of settings that are in their places. The others are named in `todo`. */
  readonly putBack: readonly string[]
}

type Effects = Omit<RestoredFolder, keyof BackupManifest | 'putBack'>

const allHolds: readonly RestoreHold[] = ['peers', 'jobs']

const restoreRules: OptionRules<RestoreOptions> = {
  from: is.text,
  folder: is.text,
  isWholeCluster: is.flag,
  passphrase: is.text,
  after: is.text,
  features: is.list,
  clock: is.object,
  random: is.object,
}

export async function restoreBackup(options: RestoreOptions): Promise<RestoredFolder> {
  checkOptions('restoreFolder', options, restoreRules)
  const { from } = options
  const folder = resolve(options.folder)
  refuseDeepHome(folder)
  const manifest = await readManifest(from)
  const { settings = [] } = manifest
  using key = BackupKey.open(manifest, options.passphrase)
  const todoWith = ({ todo }: Effects, kept: readonly SavedSetting[]) => [
    ...todo,
    ...kept.map((setting) => describeKept(folder, setting)),
  ]
  const keep = async (home: string, effects: Effects, kept: readonly SavedSetting[]) => {
    await keepTodo(home, [...effects.trustTodo, ...todoWith(effects, kept)])
  }
  const { carryOverSettings, readOriginalSettings } = await import('./later-settings.ts')
  // This comes first, because a saved file may be put back where the original had its own.
  const later =
    options.after === undefined || manifest.kind !== 'agent'
      ? undefined
      : await readOriginalSettings(options.after, settings)
  let holds: readonly RestoreHold[] = []
  let effects = await makeFolder(folder, async (partial) => {
    await copyFiles(options, { manifest, key, partial })
    const effects = await renewHomes(options, manifest, partial)
    holds = allHolds.filter((one) => restoreHold(partial, one)())
    // Settings can be compared only in their places, and the process may end before that.
    if (later !== undefined) await keepHolds(partial, allHolds)
    const trustTodo = [...effects.trustTodo, ...(later === undefined ? [] : [uncompared])]
    await keep(partial, { ...effects, trustTodo }, settings)
    return effects
  }).catch((cause) => {
    if (cause instanceof NodeError && cause.code === 'NODE_BACKUP') throw cause
    throw backupError(`cannot restore ${from}: ${describeError(cause)}`, cause)
  })
  // Only a restore that has succeeded changes anything outside its folder.
  const locations: (string | undefined)[] = []
  for (const setting of settings) locations.push(await putBack(folder, setting))
  const kept = settings.filter((_, at) => locations[at] === undefined)
  if (later !== undefined) {
    const { count, doubts, notes } = await carryOverSettings(folder, later, locations)
    effects = {
      todo: [...effects.todo, ...notes],
      trustTodo: [...effects.trustTodo, ...doubts.map((doubt) => `${doubt} ${heldUntilDone}`)],
      withdrawn: effects.withdrawn + count,
    }
    if (doubts.length === 0) await keepHolds(folder, holds)
  }
  if (later !== undefined || kept.length < settings.length) await keep(folder, effects, kept)
  const done = locations.filter((location) => location !== undefined)
  return { ...manifest, ...effects, todo: todoWith(effects, kept), putBack: done }
}

async function copyFiles(
  { from, features }: RestoreOptions,
  parts: { manifest: BackupManifest; key: BackupKey | undefined; partial: string },
): Promise<void> {
  const { manifest, key, partial } = parts
  const stores = featureList(features).flatMap((feature) => feature.stores ?? [])
  const copy = async (path: string, to: string) => {
    if (!to.startsWith(partial + sep)) throw new Error(`"${path}" leads out of the folder`)
    if (!existsSync(join(from, path))) throw new Error(`${path} is missing`)
    const hash = await copyCoded(join(from, path), to, { hashes: 'from', coder: key?.opener(path) })
    if (hash === undefined || hash !== manifest.files[path])
      throw new Error(`${path} is damaged: it was changed, cut or swapped; use another backup`)
  }
  for (const path of Object.keys(manifest.files)) {
    const { name, store } = placeOf(path, stores)
    if (name === tokensOfOldHomes || name === filesInUseName) continue
    // Earlier versions saved these for homes inside homes, and the command does for features that it does not know.
    if (store?.save === 'never') continue
    if (!path.startsWith(settingsPrefix)) await copy(path, join(partial, path))
  }
  // An earlier restore may have left some.
  await setAside(partial, settingsFolder)
  for (const setting of manifest.settings ?? [])
    await copy(setting.file, storedPathOf(partial, setting))
}

async function renewHomes(
  options: RestoreOptions,
  { kind, files, elsewhere = {} }: BackupManifest,
  partial: string,
): Promise<Effects> {
  const { isWholeCluster = false, clock = systemClock, random = systemRandom } = options
  const features = featureList(options.features)
  const stores = features.flatMap((feature) => feature.stores ?? [])
  const paths = Object.keys(files).filter((path) => !path.startsWith(settingsPrefix))
  const [todo, trustTodo]: [string[], string[]] = [[], []]
  const { certificateSteps } = await import('./saved-certificate.ts')
  let withdrawn = 0
  for (const home of homesOf(paths, stores)) {
    const folder = resolve(partial, home)
    if (!isInside(partial, folder)) throw new Error(`"${home}" leads out of the folder`)
    const names = paths.flatMap((path) => (path.startsWith(home) ? [path.slice(home.length)] : []))
    const where = home === '' ? '' : `In the home ${resolve(options.folder, home)}: `
    await mkdir(folder, { recursive: true, mode: 0o700 })
    if (kind === 'agent') await migrateRestored(folder)
    await renewOwnStores(folder, { clock, random })
    const original = await originalOf(folder, home, options.after)
    const carried = original === undefined ? undefined : await carryOver(kind, folder, original)
    withdrawn += carried?.count ?? 0
    // An original whose own restore was never confirmed lacks revocations, too.
    const isHeld = carried === undefined || restoreHold(original, 'peers')()
    const isBack = original === undefined && options.after !== undefined
    const doubt = kind === 'agent' ? trustedAgain : validAgain
    if (isHeld) trustTodo.unshift(where + (isBack ? removedHome : doubt))
    const { doubts = [], notes = [] } = carried ?? {}
    trustTodo.unshift(...doubts.map((one) => `${where}${one} ${heldUntilDone}`))
    const holds = new Set(isHeld || doubts.length > 0 ? allHolds : [])
    const holdJobs = (): void => void holds.add('jobs')
    const aside = (name: string) => setAside(folder, name)
    const restoring = { folder, names, isWholeCluster, original, holdJobs, setAside: aside }
    const sentences = [
      ...notes,
      ...(await applyRestoreEffects(restoring, features)),
      ...(await certificateSteps(folder, clock.wallMs())),
    ]
    await keepHolds(folder, [...holds])
    todo.unshift(...sentences.map((sentence) => where + sentence))
  }
  const [mail, audit] = [elsewhere['mail/mail.db'], elsewhere['audit/log.db']]
  if (mail !== undefined)
    todo.push(
      `The setting mailbox.file named ${mail}, but the restored mail is in the home; remove the setting, or move mail/mail.db there, before you start the agent.`,
    )
  if (audit !== undefined)
    todo.push(
      `The setting audit.file named ${audit}; if a log is there, move it away, with the files whose names begin like its own, before you start the agent.`,
    )
  return { todo, trustTodo, withdrawn }
}

async function carryOver(
  kind: BackupManifest['kind'],
  folder: string,
  original: string,
): Promise<CarriedOver> {
  if (kind === 'agent')
    return await (await import('./later-removals.ts')).carryOverRemovals(folder, original)
  const { carryOverRevocations } = await import('@myelin/authority/restore')
  return await carryOverRevocations(join(folder, registerName), join(original, registerName))
}

/** Undefined for an inner home that the original has no longer. */
async function originalOf(
  folder: string,
  home: string,
  after: string | undefined,
): Promise<string | undefined> {
  if (after === undefined) return undefined
  const original = resolve(after, home)
  const { mayBeSameAgent } = await import('./later-removals.ts')
  const isSame = await mayBeSameAgent(folder, original)
  if (home !== '') return isSame && existsSync(original) ? original : undefined
  if (isSame) return original
  throw backupError(`${after} is the home of another agent; name the original with --after`)
}

/** The features convert their stores at the first start, because they need the keys of the home. */
async function migrateRestored(folder: string): Promise<void> {
  const found = await readHomeVersion(fileStore(folder), 'the saved home')
  if (found === homeVersion) return
  await using opened = new AsyncDisposableStack()
  const { store, close } = homeStore(folder)
  opened.defer(close)
  await migrateOwnFiles(store, found)
}

async function renewOwnStores(
  folder: string,
  parts: { readonly clock: Clock; readonly random: Random },
): Promise<void> {
  const location = (name: string) => join(folder, name)
  const has = (name: string) => existsSync(location(name))
  if (has(registerName)) {
    const { renewRegister } = await import('@myelin/authority')
    await renewRegister(location(registerName))
  }
  await endAuditLog(folder)
  if (has(homeDatabaseName)) closeTokens(location(homeDatabaseName))
  if (has('mail/mail.db')) await renewMailbox(location('mail/mail.db'), parts)
  if (has('mail/relay.db')) renewEpoch(location('mail/relay.db'), parts.random)
}

/** Join tokens that were used after the backup would be valid again. */
function closeTokens(path: string): void {
  using database = new DatabaseSync(path)
  database.exec("DELETE FROM entry WHERE document = 'join-tokens.json'")
}
