// Finds the damaged files of a home or an authority. Its agent may be running.

import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { startThread } from '@myelin/base/system'
import { type FeatureHealth, isInStore } from '@myelin/feature'
import { createdEnding } from '@myelin/storage'
import { builtInFeatures, ownStores } from '../features/feature-list.ts'
import { damageLine } from '../health/store-lines.ts'
import { databaseName, namesIn, unlessGone } from './home-files.ts'
import { threadCode } from './verify-thread-code.ts'

export interface DamagedFile {
  readonly path: string
  readonly reason: string
  /** Only a database can be repaired. */
  readonly isDatabase: boolean
}

/** The databases that a folder has, or has had. `elsewhere` are those that its settings keep outside of it. */
export async function databasesOf(folder: string, elsewhere: Iterable<string>): Promise<string[]> {
  const nameOf = (file: string) =>
    file.endsWith(createdEnding) ? file.slice(0, -createdEnding.length) : file
  const names = await namesIn(folder, { isListed: (file) => databaseName.test(nameOf(file)) })
  return [...new Set([...names, ...elsewhere].map((file) => resolve(folder, nameOf(file))))]
}

export async function damagedFiles(
  folder: string,
  elsewhere: Iterable<string> = [],
): Promise<DamagedFile[]> {
  const paths = await databasesOf(folder, elsewhere)
  const from = { url: import.meta.url, code: threadCode }
  const thread = startThread('verify-thread', from, { workerData: paths })
  const [reasons] = (await once(thread, 'message')) as [readonly (string | undefined)[]]
  const found = paths.flatMap((path, at): DamagedFile[] => {
    const reason = reasons[at]
    return reason === undefined ? [] : [{ path, reason, isDatabase: true }]
  })
  for (const name of await namesIn(folder)) {
    const path = resolve(folder, name)
    const text = isDocument(name) ? await unlessGone(readFile(path, 'utf8')) : undefined
    if (text !== undefined && !isJson(text))
      found.push({ path, reason: 'it is no JSON', isDatabase: false })
  }
  return found
}

/** For the health report of a command. */
export async function damagedFileLines(
  home: string,
  elsewhere: Iterable<string>,
): Promise<FeatureHealth[]> {
  return (await damagedFiles(home, elsewhere)).map(({ path, reason, isDatabase }) =>
    damageLine(
      `${path} is damaged: ${reason}`,
      isDatabase ? undefined : 'take this file from a backup',
    ),
  )
}

function isDocument(name: string): boolean {
  const isOfFeature = builtInFeatures.some(({ stores }) =>
    stores?.some((store) => isInStore(store, name)),
  )
  return /^[^/]+\.json$/.test(name) && (isOfFeature || ownStores.test(name))
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}
