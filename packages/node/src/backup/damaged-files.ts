// Finds the damaged files of a home or an authority. Its agent may be running.

import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { relative, resolve, sep } from 'node:path'
import { startThread } from '@myelin/base/system'
import { type FeatureHealth, isInStore } from '@myelin/feature'
import { createdEnding, wasCreated } from '@myelin/storage'
import { builtInFeatures, ownStores } from '../features/feature-list.ts'
import { damageLine } from '../health/store-lines.ts'
import { databaseName, namesIn, unlessGone } from './home-files.ts'
import { threadCode } from './verify-thread-code.ts'

export interface DamagedFile {
  readonly path: string
  readonly reason: string
  /** Only a database of Myelin can be repaired, not one that a program keeps in the home. */
  readonly isRepairable: boolean
}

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
    return reason === undefined
      ? []
      : [
          {
            path,
            reason,
            isRepairable: wasCreated(path) || isOwn(relative(folder, path).replaceAll(sep, '/')),
          },
        ]
  })
  for (const name of await namesIn(folder)) {
    const path = resolve(folder, name)
    const text =
      /^[^/]+\.json$/.test(name) && isOwn(name)
        ? await unlessGone(readFile(path, 'utf8'))
        : undefined
    if (text !== undefined && !isJson(text))
      found.push({ path, reason: 'it is no JSON', isRepairable: false })
  }
  return found
}

/** For the health report of a command. */
export async function damagedFileLines(
  home: string,
  elsewhere: ReadonlyMap<string, string>,
): Promise<FeatureHealth[]> {
  return (await damagedFiles(home, elsewhere)).map(({ path, reason, isRepairable }) =>
    damageLine(
      `${path} is damaged: ${reason}`,
      isRepairable ? undefined : 'take this file from a backup',
    ),
  )
}

function isOwn(name: string): boolean {
  const isOfFeature = builtInFeatures.some(({ stores }) =>
    stores?.some((store) => isInStore(store, name)),
  )
  return isOfFeature || ownStores.test(name)
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}
