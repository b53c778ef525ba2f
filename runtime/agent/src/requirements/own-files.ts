// Finds the configuration files that belong to a home, and reads them as from their own folder.

import { existsSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import type { ConfigurationFault, ConfigurationFile } from '@myelin/config'
import { settingAt, withSettings } from '@myelin/config'
import { expandHome, pathForm } from '@myelin/feature'
import { declaredSettings } from '../configuration/declared-settings.ts'
import { type FileSource, realPathOf, type SettingsRecord } from './settings-record.ts'

/** A file whose paths are absolute. It has no content if it has faults. */
export interface PlacedFile extends ConfigurationFile {
  readonly folder: string
  readonly faults: readonly ConfigurationFault[]
}

const homeByDefault = '.myelin'
/** What `myelin init` writes. None of it says where an agent keeps data outside its home. */
const firstSettings = ['name', 'home', 'listen', 'peers', 'log', 'shutdown']

/** `myelin.toml` beside the home, unless it is that of another agent, and then the files of the last start. */
export async function ownFiles(home: string, { files }: SettingsRecord): Promise<PlacedFile[]> {
  const real = realPathOf(home)
  const noted = (await Promise.all(files.map(readPlaced))).filter((file) => file !== undefined)
  const own = noted.filter((file) => (homeOfFile(file) ?? real) === real)
  // The home may be a link, or be named through one.
  for (const path of new Set([resolve(home), real])) {
    const folder = realPathOf(dirname(path))
    const name = join(folder, 'myelin.toml')
    if (own.some((file) => file.name === name)) continue
    const beside = await readPlaced({ kind: 'file', name, folder })
    if (beside !== undefined && homeOfFile(beside) === real) own.unshift(beside)
  }
  return own
}

/** The home that a file names, or that lies beside it. Undefined for a file that several agents may share. */
export function homeOfFile(file: ConfigurationFile): string | undefined {
  const { folder, name } = sourceOfFile(file)
  const named = settingAt(file.content, 'home')
  if (typeof named === 'string') return realPathOf(resolve(folder, expandHome(named)))
  const beside = join(dirname(name), homeByDefault)
  return basename(name) === 'myelin.toml' && existsSync(beside) ? realPathOf(beside) : undefined
}

export function sourceOfFile(file: Pick<ConfigurationFile, 'name'> | PlacedFile): FileSource {
  const folder = 'folder' in file ? file.folder : process.cwd()
  return { kind: 'file', name: resolve(file.name), folder }
}

/** Notes whether the file has further settings, if it is among those that were read. */
export function withExtent(source: FileSource, read: readonly ConfigurationFile[]): FileSource {
  const content = read.find(({ name }) => resolve(name) === source.name)?.content
  if (typeof content !== 'object' || content === null) return source
  const { hasMore: _, ...plain } = source
  const hasMore = Object.keys(content).some((key) => !firstSettings.includes(key))
  return hasMore ? { ...plain, hasMore } : plain
}

/** Only the file of `myelin init` can go without the risk that the agent opens other stores. */
export function isNeeded({ name, hasMore }: FileSource): boolean {
  return hasMore === true || basename(name) !== 'myelin.toml'
}

/** Undefined if the file does not exist. */
export async function readPlaced({ name, folder }: FileSource): Promise<PlacedFile | undefined> {
  if (!existsSync(name)) return undefined
  const { readConfigurationFile } = await import('@myelin/config/config-file')
  const read = await readConfigurationFile(name)
  if (!read.ok) return { name, folder, content: null, faults: read.faults }
  const { content } = read.value
  const paths = [...declaredSettings().leaves.keys()].filter(isPathSetting).flatMap((path) => {
    const written = settingAt(content, path)
    if (typeof written !== 'string' || written === '') return []
    // A program without a folder in its name is searched in PATH.
    if (path.endsWith('Command') && basename(written) === written) return []
    return [[path, resolve(folder, expandHome(written))] as const]
  })
  return { name, folder, content: withSettings(content, paths), faults: [] }
}

export function isPathSetting(path: string): boolean {
  const setting = declaredSettings().leaves.get(path)
  return setting?.kind === 'text' && setting.form?.says === pathForm.says
}
