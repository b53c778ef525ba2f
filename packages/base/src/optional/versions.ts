// Compares the installed versions of optional packages with those that Myelin works with.

import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isSea } from 'node:sea'
import { fileURLToPath } from 'node:url'
import { optionalParts, type PartName, tracesBesideVersion2 } from './parts.ts'

export interface VersionConflict {
  readonly name: string
  readonly installed: string
  readonly range: string
}

interface Manifest {
  readonly version?: string
  readonly bundleDependencies?: unknown
}

/** Myelin contains what it uses of this package, and many projects have another version. */
const contained = 'multiformats'

/** The packages of a part that a module in `folder` would load in a version that does not work. */
export function versionConflicts(
  part: PartName,
  folder: string | undefined = folderOf(import.meta.url),
): VersionConflict[] {
  // The executable and the wheel contain their packages, whatever is installed around them.
  if (folder === undefined || isSea() || manifestIn(folder)?.bundleDependencies) return []
  return Object.entries(packagesOf(part, folder)).flatMap(([name, range]) => {
    const installed = name === contained ? undefined : installedVersion(name, folder)
    return installed === undefined || isInRange(installed, range)
      ? []
      : [{ name, installed, range }]
  })
}

/** The packages of a part with their ranges. Those of `traces` follow the API that a module in `folder` has. */
export function packagesOf(
  part: PartName,
  folder: string | undefined = folderOf(import.meta.url),
): Readonly<Record<string, string>> {
  if (part !== 'traces' || folder === undefined) return optionalParts[part]
  const api = '@opentelemetry/api'
  const isVersion2 = isInRange(installedVersion(api, folder) ?? '', tracesBesideVersion2[api] ?? '')
  return isVersion2 ? tracesBesideVersion2 : optionalParts[part]
}

/** Looks where an import from `folder` would, but without the caches of Node.js. */
export function installedVersion(name: string, folder: string): string | undefined {
  const version = manifestIn(join(folder, 'node_modules', name))?.version
  return (
    version ?? (dirname(folder) === folder ? undefined : installedVersion(name, dirname(folder)))
  )
}

/** A bundle in CommonJS has no `import.meta`. */
export function folderOf(url: string | undefined): string | undefined {
  return url?.startsWith('file:') ? dirname(fileURLToPath(url)) : undefined
}

function manifestIn(folder: string): Manifest | undefined {
  try {
    return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest
  } catch {
    return undefined
  }
}

/** A caret allows later versions with the same first number that is not 0, and no prerelease. */
function isInRange(version: string, range: string): boolean {
  const found = /^(\d+)\.(\d+)\.(\d+)(?:\+.*)?$/.exec(version)?.slice(1).map(Number)
  if (found === undefined) return false
  const [, from, below] = /^>=(\S+) <(\S+)$/.exec(range) ?? []
  if (from !== undefined && below !== undefined)
    return !isBelow(found, from) && isBelow(found, below)
  const least = range.replace('^', '').split('.').map(Number)
  const at = least.findIndex((number, index) => number !== found[index])
  if (at < 0) return true
  const isFree = range.startsWith('^') && at > least.findIndex((number) => number > 0)
  return isFree && (found[at] ?? 0) > (least[at] ?? 0)
}

function isBelow(found: readonly number[], bound: string): boolean {
  const differences = bound.split('.').map((number, index) => (found[index] ?? 0) - Number(number))
  return (differences.find((difference) => difference !== 0) ?? 0) < 0
}
