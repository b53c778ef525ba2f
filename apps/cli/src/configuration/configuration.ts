// Loads the configuration for commands: files, environment and `--set`.

import { existsSync } from 'node:fs'
import type { HomeSources } from '@myelin/agent/requirements'
import { homeSources, mergeConfiguration, settingAt } from '@myelin/agent/requirements'
import { redactValue } from '@myelin/base'
import { CliError, usageError } from '@myelin/command'
import { fileByDefault } from '@myelin/config/plain-home'
import type {
  Configuration,
  ConfigurationFault,
  ConfigurationFile,
  LoadedConfiguration,
  Origin,
} from '@myelin/node'
import { describeFault, isAgentHome, loadConfiguration, readConfigurationFile } from '@myelin/node'
import { findForeignFiles } from './foreign-files.ts'

export interface ConfigurationRequest {
  readonly options: { readonly config: readonly string[]; readonly set: readonly string[] }
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Settings that the command's own options stand for, by path. */
  readonly flags?: Readonly<Record<string, string | readonly string[] | undefined>>
  /** Reads only files that were named, and not the one of this folder. */
  readonly ignoresFolder?: boolean
  /** The home that the command is about. Its own files and its requirements are read too. */
  readonly home?: string | undefined
  /** An agent is about to start, so a fault in those files is an error. */
  readonly isStart?: boolean
  /** The start is only shown, so a file of the last one may be gone. */
  readonly isShown?: boolean
}

export interface EffectiveConfiguration {
  readonly value: Configuration
  readonly origins: ReadonlyMap<string, Origin>
  /** The files that were read, each with the folder of its relative paths. */
  readonly files: readonly { readonly name: string; readonly folder: string }[]
  /** The files of the last start that are gone. */
  readonly missingFiles?: HomeSources['missing']
}

/** True if the value comes from an option or the environment, not from a file that other agents may share. */
export function isGiven({ origins }: EffectiveConfiguration, path: string): boolean {
  const kind = origins.get(path)?.kind
  return kind === 'flag' || kind === 'environment'
}

/** Returns the effective configuration. Throws `CLI_CONFIGURATION` with one line for each error. */
export async function loadEffectiveConfiguration(
  request: ConfigurationRequest,
): Promise<EffectiveConfiguration> {
  const { options, environment } = request
  const { files, faults } = await readFiles(
    filesToRead(options.config, environment, request.ignoresFolder),
  )
  const flags = { ...request.flags, ...parseSettings(options.set) }
  const isNamed = filesToRead(options.config, environment, true).length > 0
  const sources = { files: isNamed ? files : [], environment, flags }
  const chosen = await homeSources(request.home, sources, isNamed ? undefined : files[0])
  const loaded: LoadedConfiguration = loadConfiguration({ ...sources, files: chosen.files })
  const all = [
    ...faults,
    ...(request.isStart ? chosen.faults : []),
    ...(loaded.ok ? await findForeignFiles(loaded) : loaded.faults),
  ]
  if (all.length > 0 || !loaded.ok) throw await configurationError(all)
  if (request.isStart && !request.isShown) requireEarlierFiles(chosen.missing)
  return { ...loaded, files: chosen.read, missingFiles: chosen.missing }
}

/** Without its settings, the agent might use other stores, and seem to have lost their data. */
export function requireEarlierFiles(missing: HomeSources['missing'] = []): void {
  if (missing.length === 0) return
  const names = missing.map(({ name }) => name).join(', ')
  throw new CliError(
    'CLI_CONFIGURATION',
    `this agent was last started with ${names}, which is gone; put it back, or start the agent once with --config and another file, which may be empty`,
  )
}

/** The setting `home`. The others may be valid only together with those of that home. */
export async function configuredHome(request: ConfigurationRequest): Promise<string | undefined> {
  const { options, environment, ignoresFolder } = request
  const read = await readFiles(filesToRead(options.config, environment, ignoresFolder))
  const flags = { ...request.flags, ...parseSettings(options.set) }
  const { home } = mergeConfiguration({ files: read.files, environment, flags }).value
  if (home !== undefined && isAgentHome(home)) return home
  return (await loadEffectiveConfiguration(request)).value.home
}

/** Returns the values of one setting as the agent reads them. Throws `CLI_CONFIGURATION`. */
export async function readListSetting(
  path: string,
  written: readonly string[],
): Promise<readonly string[]> {
  const loaded = loadConfiguration({ flags: { [path]: written } })
  if (!loaded.ok) throw await configurationError(loaded.faults, 'the command line')
  return settingAt(loaded.value, path) as readonly string[]
}

/** Reads all files and collects the errors of those that cannot be read. */
export async function readFiles(paths: readonly string[]): Promise<{
  readonly files: readonly ConfigurationFile[]
  readonly faults: readonly ConfigurationFault[]
}> {
  const results = await Promise.all(paths.map((path) => readConfigurationFile(path)))
  return {
    files: results.flatMap((result) => (result.ok ? [result.value] : [])),
    faults: results.flatMap((result) => (result.ok ? [] : result.faults)),
  }
}

/** One error for all faults: their count, then a line for each. */
export async function configurationError(
  faults: readonly ConfigurationFault[],
  what = 'the configuration',
): Promise<CliError> {
  const count = faults.length === 1 ? 'one error' : `${faults.length} errors`
  const lines = faults.map((fault) => `  ${describeFault(fault)}`)
  const uid = faults.find(({ ownerUid }) => ownerUid !== undefined)?.ownerUid
  const why = uid === undefined ? {} : { reason: 'foreign_owner', data: { uid } }
  return new CliError('CLI_CONFIGURATION', [`${what} has ${count}`, ...lines].join('\n'), why)
}

/** The named files, or MYELIN_CONFIG, or `myelin.toml` if it exists. */
export function filesToRead(
  named: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
  ignoresFolder = false,
): readonly string[] {
  if (named.length > 0) return named
  const variable = environment.MYELIN_CONFIG ?? ''
  if (variable !== '') return [variable]
  return !ignoresFolder && existsSync(fileByDefault) ? [fileByDefault] : []
}

/** The values of `--set`, by path, if they concern only the storage of keys. */
export function keySettings(written: readonly string[]): Readonly<Record<string, string>> {
  const settings = parseSettings(written)
  const other = Object.keys(settings).find((path) => !path.startsWith('keys.'))
  if (other === undefined) return settings
  throw usageError(
    `--set ${other} does not belong to the settings keys.*; see "myelin config show --reference"`,
  )
}

function parseSettings(written: readonly string[]): Record<string, string> {
  const settings: Record<string, string> = Object.create(null)
  for (const setting of written) {
    const at = setting.indexOf('=')
    if (at <= 0) {
      throw usageError(
        `--set ${JSON.stringify(redactValue(setting))} has no value; write it like --set log.level=debug`,
      )
    }
    settings[setting.slice(0, at)] = setting.slice(at + 1)
  }
  return settings
}
