// Finds the damaged files of a home or an authority. Its agent may be running.

import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { relative, resolve, sep } from 'node:path'
import { startThread } from '@myelin/base/system'
import { type FeatureHealth, isInStore } from '@myelin/feature'
import { homeVersionName, versionAdvice } from '@myelin/home'
import { createdEnding, damageAdvice, wasCreated } from '@myelin/storage'
import { builtInFeatures, ownStores } from '../features/feature-list.ts'
import { damageLine } from '../health/store-lines.ts'
import { filesInUseName } from './files-in-use.ts'
import { databaseName, namesIn, unlessGone } from './home-files.ts'
import { type FileLocation, placeOf } from './inner-homes.ts'
import { threadCode } from './verify-thread-code.ts'

export interface DamagedFile {
  readonly path: string
  readonly reason: string
  /** Only a database of Myelin can be repaired, not one that a program keeps in the home. */
  readonly isRepairable: boolean
  readonly advice: string
}

const takeFromBackup = 'restore a backup to another folder, and take this file from there'
const stores = builtInFeatures.flatMap((feature) => feature.stores ?? [])

/** The databases that a folder has, or has had. `elsewhere` are those that its settings keep outside of it. */
export async function databasesOf(
  folder: string,
  elsewhere: ReadonlyMap<string, string>,
): Promise<string[]> {
  const nameOf = (file: string) =>
    file.endsWith(createdEnding) ? file.slice(0, -createdEnding.length) : file
  const names = await namesIn(folder, { isListed: (file) => databaseName.test(nameOf(file)) })
  // Its owner may have moved a file out, and left the one that says that it was there.
  const own = names.filter((file) => file === nameOf(file) || !elsewhere.has(nameOf(file)))
  return [...new Set([...own, ...elsewhere.values()].map((file) => resolve(folder, nameOf(file))))]
}

export async function damagedFiles(
  folder: string,
  elsewhere: ReadonlyMap<string, string> = new Map(),
): Promise<DamagedFile[]> {
  const paths = await databasesOf(folder, elsewhere)
  const from = { url: import.meta.url, code: threadCode }
  const thread = startThread('verify-thread', from, { workerData: paths })
  const [reasons] = (await once(thread, 'message')) as [readonly (string | undefined)[]]
  const found = paths.flatMap((path, at): DamagedFile[] => {
    const reason = reasons[at]
    if (reason === undefined) return []
    const isRepairable = wasCreated(path) || isOwn(relative(folder, path).replaceAll(sep, '/'))
    return [{ path, reason, isRepairable, advice: isRepairable ? damageAdvice : takeFromBackup }]
  })
  for (const name of await namesIn(folder)) {
    const path = resolve(folder, name)
    const damage = await unlessGone(damageOfFile(path, placeOf(name, stores)))
    if (damage !== undefined) found.push({ path, isRepairable: false, ...damage })
  }
  return found
}

/** For the health report of a command. */
export async function damagedFileLines(
  home: string,
  elsewhere: ReadonlyMap<string, string>,
): Promise<FeatureHealth[]> {
  return (await damagedFiles(home, elsewhere)).map(({ path, reason, advice }) =>
    damageLine(`${path} is damaged: ${reason}`, advice),
  )
}

async function damageOfFile(
  path: string,
  { name, store }: FileLocation,
): Promise<Pick<DamagedFile, 'reason' | 'advice'> | undefined> {
  // The other folders hold files of the user, or what was set aside.
  const isInUse = /^(?:keys\/)?[^/]+$/.test(name)
    ? isOwn(name)
    : store !== undefined && store.opensFeature !== false
  // Each start writes the list of files again.
  if (!isInUse || name === filesInUseName) return undefined
  if (!/\.(?:json|key)$/.test(name)) return await store?.findDamage?.(path)
  const text = await readFile(path, 'utf8')
  // Some keys are text or bytes.
  const isOther =
    /(?<!^(?:agent|static|mail))\.key$/.test(name) && !/^(?:$|\0{8}|\{\s*")/.test(text)
  const advice = name === homeVersionName ? versionAdvice : takeFromBackup
  return isOther || isJson(text) ? undefined : { reason: 'it is no JSON', advice }
}

function isOwn(name: string): boolean {
  return stores.some((store) => isInStore(store, name)) || ownStores.test(name)
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}
