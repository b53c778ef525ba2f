// The files outside a home that its agent needs: configuration, policy and mesh key. A restore puts
// them back beside the new home and overwrites nothing. Paths in a manifest may be forged, so it
// writes nowhere else, except for the user's own mesh key if there is none.

import { readFile, rm, rmdir } from 'node:fs/promises'
import { basename, dirname, join, relative, resolve, sep } from 'node:path'
import { isInside } from '@myelin/base/file-rules'
import { writeFileOnce } from '@myelin/base/system'
import { equalConstantTime } from '@myelin/crypto'
import { meshKeyPath } from '@myelin/home'
import type { SavedSetting } from './backup-format.ts'

/** In a backup. No store can have this name. */
export const settingsPrefix = '.settings/'
/** In a restored home, for those that were not put back. */
export const settingsFolder = 'restored-settings'
const harmlessPath = /^(?:\w[\w .-]*\/)*\w[\w .-]*\.(?:toml|ya?ml|json|cedar|pem|crt|key)$/

/** Leaves out those in the home, which are saved with it. */
export function describeSettings(home: string, paths: readonly string[]): SavedSetting[] {
  const parent = dirname(resolve(home))
  const outside = [...new Set(paths.map((path) => resolve(path)))].filter(
    (path) => !isInside(home, path),
  )
  return outside.map((path, at) => {
    const file = `${settingsPrefix}${at + 1}-${basename(path)}`
    if (path === resolve(meshKeyPath(undefined))) return { file, path, isOwnMeshKey: true }
    if (!isInside(parent, path)) return { file, path }
    return { file, path, besideHome: relative(parent, path).replaceAll(sep, '/') }
  })
}

export function storedPathOf(home: string, { file }: SavedSetting): string {
  return join(home, settingsFolder, basename(file))
}

export function describeKept(home: string, setting: SavedSetting): string {
  return `The saved ${setting.path} is in ${storedPathOf(home, setting)}; compare it, and move it to where the agent reads it.`
}

/** Resolves with its place, or with undefined if it stays in the home. */
export async function putBack(home: string, setting: SavedSetting): Promise<string | undefined> {
  const { besideHome = '', isOwnMeshKey } = setting
  if (!isOwnMeshKey && !harmlessPath.test(besideHome)) return undefined
  const path = isOwnMeshKey ? meshKeyPath(undefined) : join(dirname(home), besideHome)
  if (isInside(home, path)) return undefined
  const kept = storedPathOf(home, setting)
  const bytes = await readFile(kept)
  // Whatever keeps it from being written, the comparison decides.
  await writeFileOnce(path, bytes).catch(() => {})
  const there = await readFile(path).catch(() => undefined)
  // It may be the mesh key.
  if (there === undefined || !equalConstantTime(there, bytes)) return undefined
  await rm(kept)
  await rmdir(dirname(kept)).catch(() => {})
  return path
}
