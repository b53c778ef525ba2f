// Finds the agent that a command is about: its configuration, the folder of its keys and its passphrase.

import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { recordPath, settingAt } from '@myelin/agent/requirements'
import { type Logger, MyelinError, redactAddresses, shellWord } from '@myelin/base'
import { CliError, homeByDefault } from '@myelin/command'
import type { Configuration, UserAgent } from '@myelin/node'
import { isAgentHome, userAgents } from '@myelin/node'
import {
  type ConfigurationRequest,
  configuredHome,
  type EffectiveConfiguration,
  isGiven,
  loadEffectiveConfiguration,
} from '../configuration/configuration.ts'
import { findMachineAgent, type MachineSearch, meaningLine } from './machine-agent.ts'
import { loadMeshConfiguration } from './mesh-configuration.ts'
import { type MeshStart, meshWords, readMeshStart } from './mesh-start.ts'

/** The log in the home of an agent that has no terminal. */
export const backgroundLogName = 'agent.log'

export interface AgentRequest extends ConfigurationRequest, MachineSearch {
  readonly options: ConfigurationRequest['options'] & { readonly home: string | undefined }
  /** The command says itself which agent it has chosen. */
  readonly isQuiet?: boolean
}

export interface AgentSettings {
  readonly configuration: Configuration
  readonly files: EffectiveConfiguration['files']
  readonly missingFiles?: EffectiveConfiguration['missingFiles']
  readonly home: string
  readonly passphrase: string | undefined
  /** True if no home was named, and this is the home of an agent of this machine. */
  readonly isFound?: boolean
  /** True if a command in this folder finds this home without `--home`. */
  readonly isOfFolder?: boolean
  /** True if the home lies in the user's data folder, whose agents run with `--mesh`. */
  readonly isOfMachine?: boolean
  /** Keeps other processes out of the home, and this process alive, until it is disposed. */
  readonly claim?: AsyncDisposable
  /** True if the log level was set for this call. */
  readonly isLogWished: boolean
  /** The value of a setting, if a flag, a variable or a file of `--config` has set it. */
  readonly given?: (path: string) => unknown
  /** Set if the agent belongs to a mesh: it is in the data folder, or last ran with `--mesh`. */
  readonly meshStart?: MeshStart | undefined
  /** Reads the configuration with that mesh. */
  readonly loadInMesh?: (() => Promise<Configuration>) | undefined
  /** Set if `configuration` has a mesh. It reads that configuration again. */
  readonly readAgain?: () => Promise<Configuration>
  /** Notes in the home how the agent runs. It is called when the agent has started. */
  readonly noteStart?: (logger: Logger) => Promise<void>
}

/** Throws `CLI_HOME` if there is no agent. */
export async function findAgentHome(
  request: AgentRequest,
): Promise<{ readonly home: string; readonly ofMachine: UserAgent | undefined }> {
  const named = await namedHome(request)
  const ofMachine = named === undefined ? await findMachineAgent(request) : undefined
  const home = named ?? ofMachine?.path
  if (home === undefined) {
    const mend =
      'run "myelin init" to create one, start one with "myelin up --mesh", or name a home with --home'
    throw new CliError('CLI_HOME', `there is no agent in this folder; ${mend}`)
  }
  if (!isAgentHome(home)) {
    // A new identity would not fit the rest of this home.
    if (existsSync(join(home, 'mail.key')))
      throw new MyelinError(
        'IDENTITY_KEY_FILE',
        `${join(home, 'agent.key')} is gone; restore a backup to another folder, and take this file from there`,
        { kind: 'usage' },
      )
    const inner = join(home, homeByDefault)
    const mend = isAgentHome(inner)
      ? `run the command in that folder, or with --home ${shellWord(inner)}`
      : `create one with "myelin init --home ${shellWord(home)}", or name another home with --home`
    throw new CliError('CLI_HOME', `there is no agent in ${home}; ${mend}`)
  }
  if (ofMachine !== undefined && request.isQuiet !== true)
    process.stderr.write(`${meaningLine(home, ofMachine.name)}\n`)
  return { home, ofMachine }
}

/** The home of the options, the variables, the files or this folder. Throws `CLI_CONFIGURATION`. */
export async function namedHome(request: AgentRequest): Promise<string | undefined> {
  const { options, environment } = request
  const flags = { ...request.flags, ...(options.home !== undefined && { home: options.home }) }
  const home = await configuredHome({ options, environment, flags })
  return home ?? (existsSync(homeByDefault) ? homeByDefault : undefined)
}

/** Throws `CLI_HOME` if there is no agent, and `CLI_CONFIGURATION` if the configuration has errors. */
export async function loadAgentSettings(request: AgentRequest): Promise<AgentSettings> {
  const { options, environment } = request
  const { home, ofMachine } = await findAgentHome(request)
  const flags = { ...request.flags, ...(options.home !== undefined && { home: options.home }) }
  const loaded = await loadEffectiveConfiguration({ ...request, flags, home })
  const { value, files } = loaded
  const { name, path } = ofMachine ?? userAgents().find((one) => one.path === resolve(home)) ?? {}
  const isNamed = name === undefined || isGiven(loaded, 'name')
  const isOfMachine = path !== undefined
  const earlier = readMeshStart(home) ?? (isOfMachine ? {} : undefined)
  const isOverruled = isGiven(loaded, 'mesh.admission') || isGiven(loaded, 'mesh.isOn')
  const meshStart = isOverruled ? undefined : earlier
  const loadInMesh = async (): Promise<Configuration> => {
    const place = { home, isBeside: ofMachine !== undefined, earlier: meshStart ?? {} }
    const inMesh = (await loadMeshConfiguration({ ...request, flags }, place)).value
    return isNamed ? inMesh : { ...inMesh, name }
  }
  return {
    configuration: isNamed ? value : { ...value, name },
    meshStart,
    loadInMesh: meshStart && loadInMesh,
    isOfMachine,
    home,
    passphrase: passphraseOf(environment),
    files,
    missingFiles: loaded.missingFiles,
    isFound: ofMachine !== undefined,
    isOfFolder: ofMachine === undefined && options.home === undefined,
    isLogWished: isGiven(loaded, 'log.level'),
    given: (setting) => {
      const origin = loaded.origins.get(setting)
      const isInNamedFile =
        options.config.length > 0 && origin?.kind === 'file' && origin.name !== recordPath(home)
      if (!isGiven(loaded, setting) && !isInNamedFile) return undefined
      return settingAt(value, setting)
    },
  }
}

/** The settings with which a command starts the agent by itself. */
export async function withOwnMesh(settings: AgentSettings): Promise<AgentSettings> {
  const { loadInMesh } = settings
  if (loadInMesh === undefined) return settings
  return { ...settings, configuration: await loadInMesh(), readAgain: loadInMesh }
}

/** What a command in an advice needs at its end to mean the same agent. */
export function homeOption({ home, isOfFolder }: AgentSettings): string {
  return isOfFolder === true ? '' : ` --home ${shellWord(home)}`
}

/** The command that starts the same agent, for an advice. */
export function upCommand(settings: AgentSettings): string {
  const words = ['myelin', 'up', ...startWords(settings).map(redactAddresses).map(shellWord)]
  return `${words.join(' ')}${homeOption(settings)}`
}

/** The options that give the agent its mesh. A home in the data folder knows its name. */
export function startWords({ meshStart, isOfMachine }: AgentSettings): string[] {
  if (meshStart === undefined) return []
  const { name: _, ...unnamed } = meshStart
  return meshWords(isOfMachine === true ? unnamed : meshStart)
}

/** MYELIN_PASSPHRASE. An empty value counts as not set. */
export function passphraseOf(
  environment: Readonly<Record<string, string | undefined>>,
): string | undefined {
  const passphrase = environment.MYELIN_PASSPHRASE ?? ''
  return passphrase === '' ? undefined : passphrase
}
