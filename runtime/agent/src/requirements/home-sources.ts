// Chooses the configuration files of a command about a home, so that the working folder does not matter.

import { basename } from 'node:path'
import type { ConfigurationFault, ConfigurationFile } from '@myelin/config'
import { type ConfigurationSources, mergeConfiguration } from '../configuration/configuration.ts'
import { HomeRequirements } from './home-requirements.ts'
import { homeOfFile, sourceOfFile } from './own-files.ts'
import { type FileSource, isOwnHome, realPathOf } from './settings-record.ts'

export interface HomeSources {
  /** For `loadConfiguration`. One of them stands for the requirements of the home. */
  readonly files: readonly ConfigurationFile[]
  /** Where the others are. */
  readonly read: readonly FileSource[]
  /** The files of the last start that are gone, and that no other replaces. */
  readonly missing?: readonly FileSource[]
  /** Why the home's own files were left out. */
  readonly faults: readonly ConfigurationFault[]
}

/** `sources.files` are those that the user has named, and `local` is the file in the working folder. */
export async function homeSources(
  home: string | undefined,
  sources: ConfigurationSources,
  local?: ConfigurationFile,
): Promise<HomeSources> {
  const { files: named = [] } = sources
  const owner = local && homeOfFile(local)
  const here = local === undefined ? [] : [local]
  if (home === undefined)
    return { files: [...named, ...here], read: [...named, ...here].map(sourceOfFile), faults: [] }
  const all = await HomeRequirements.read(home)
  /** The files of `weak` cannot weaken a requirement. */
  const ordered = (
    weak: readonly ConfigurationFile[],
    strong: readonly ConfigurationFile[],
  ): HomeSources => {
    const required = all.fileFor(
      mergeConfiguration({ ...sources, files: strong }).value,
      mergeConfiguration({ files: weak }).value,
    )
    const read = [...weak, ...strong].map(sourceOfFile)
    return { files: [...weak, ...strong, required], read, faults: [] }
  }
  if (named.length > 0) return ordered([], named)
  const isNoted = local && all.files.some(({ name }) => name === sourceOfFile(local).name)
  if (isNoted || owner === realPathOf(home)) return ordered([], here)
  const earlier = isOwnHome(home) ? all.startFiles : []
  // Each release of a service may have its own folder. A file of this home, or with a name of its own, stays.
  const isReplaced = (file: ConfigurationFile): boolean =>
    local !== undefined &&
    owner === undefined &&
    basename(file.name) === basename(local.name) &&
    homeOfFile(file) === undefined
  const own = earlier.filter((file) => !isReplaced(file))
  const isGone = ({ name }: FileSource): boolean =>
    local === undefined || owner !== undefined || basename(name) !== basename(local.name)
  const missing = isOwnHome(home) ? all.missingFiles.filter(isGone) : []
  if (own.length === 0) {
    // A start adopts only a file without `folder`. As the home's own, this one could withdraw requirements.
    const isWeak = earlier.length > 0 && all.isWeakenedBy(mergeConfiguration({ files: here }).value)
    const weak = isWeak ? here.map((file) => ({ ...file, folder: process.cwd() })) : here
    return { ...ordered(weak, []), missing }
  }
  const chosen = { ...ordered(owner === undefined ? [...own, ...here] : own, []), missing }
  const faults = [
    ...own.flatMap((file) => file.faults),
    ...mergeConfiguration({ ...sources, files: chosen.files }).faults.filter(({ origin }) =>
      own.some(({ name }) => name === origin.name),
    ),
  ]
  return faults.length === 0 ? chosen : { ...ordered(here, []), missing, faults }
}
