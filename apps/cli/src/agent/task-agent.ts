// The agent that a command starts for one task, such as a training, with the settings of its home.

import {
  HomeRequirements,
  homeOfFile,
  isRequirement,
  realPathOf,
  settingAt,
  statedIn,
} from '@myelin/agent/requirements'
import { shellWord } from '@myelin/base'
import { CliError, homeByDefault } from '@myelin/command'
import {
  type Configuration,
  type CreateAgentOptions,
  createAgentForTask,
  hasPassphrase,
  loadConfiguration,
  type NodeAgent,
  settingRows,
} from '@myelin/node'
import {
  type ConfigurationRequest,
  filesToRead,
  loadEffectiveConfiguration,
  readFiles,
} from '../configuration/configuration.ts'
import { withoutServices } from './agent-control.ts'
import { passphraseOf } from './agent-home.ts'
import { findDelegator } from './task-delegator.ts'

type Environment = ConfigurationRequest['environment']

/** Requirements that give something, or that concern only services which a task does not run. */
const harmless: readonly string[] = [
  ...['certificates.chainFile', 'credentials.roles', 'dtn.requireTls'],
  ...['mesh.roles', 'metrics.allow'],
]

/** Requirements that a delegation meets. */
const anchors: readonly string[] = ['certificates.anchors', 'certificates.anchorsFile']

interface TaskUse {
  /** The agent meets no peer of others. */
  readonly isLocal?: boolean
  /** The home of the user's agent, if that is not the one that other commands use. */
  readonly agentHome?: string | undefined
}

/**
 * `options` override single settings, not their groups. If the user's agent has a certificate, the new one
 * shows it, and requires the same of its peers.
 */
export async function createTaskAgent(
  options: CreateAgentOptions,
  environment: Environment,
  { isLocal = false, agentHome }: TaskUse = {},
): Promise<NodeAgent> {
  const { home } = options
  const isOther = (other: string | undefined): boolean =>
    other !== undefined && (home === undefined || realPathOf(other) !== realPathOf(home))
  const { files } = await readFiles(filesToRead([], environment))
  const names = ['MYELIN_CONFIG', ...settingRows().map((row) => row.environment)]
  const variables = Object.fromEntries(names.map((name) => [name, environment[name]]))
  const areVariablesForeign = isOther(environment.MYELIN_HOME || undefined)
  const isFileForeign = environment.MYELIN_HOME
    ? areVariablesForeign
    : files.some((file) => isOther(homeOfFile(file)))
  const foreign = loadConfiguration({
    files: isFileForeign ? files : [],
    environment: areVariablesForeign ? variables : {},
  })
  const { value } = await loadEffectiveConfiguration({
    options: { config: [], set: [] },
    environment: areVariablesForeign
      ? {}
      : { ...variables, ...(isFileForeign && { MYELIN_CONFIG: '' }) },
    ignoresFolder: isFileForeign,
    flags: { home, 'audit.mode': options.audit?.mode },
    home,
    isStart: true,
  })
  const meetsOthers = !isLocal && environment._MYELIN_OWN_CHILD === undefined
  const found = await findDelegator({ home, configuration: value, agentHome, environment })
  // The user's own workers need a certificate only for a coordinator that requires one.
  const delegator = meetsOthers
    ? found
    : found?.isRequired
      ? { ...found, isRequired: false }
      : undefined
  const inherited = Object.entries(meetsOthers ? (found?.requirements ?? {}) : {}).filter(
    ([name]) => !isSetIn(value, `certificates.${name}`),
  )
  if (meetsOthers) {
    const other =
      environment.MYELIN_HOME || files.map(homeOfFile).findLast(Boolean) || homeByDefault
    const remembered = isOther(other) ? (await HomeRequirements.read(other)).remembered : []
    const stated = statedIn('', foreign.ok ? foreign.value : {})
    const required = [...remembered, ...stated].filter(([path, one]) =>
      isRequirement(path, one.value),
    )
    const met = found ? [...anchors, ...inherited.map(([name]) => `certificates.${name}`)] : []
    refuseUnmet(
      required.map(([path]) => path).filter((path) => !met.includes(path)),
      value,
      other,
    )
  }
  const settings: Record<string, unknown> = { ...withoutServices(value) }
  if (inherited.length > 0)
    settings.certificates = { ...Object(settings.certificates), ...Object.fromEntries(inherited) }
  for (const [name, given] of Object.entries(options)) {
    const isGroup = typeof settings[name] === 'object' && !Array.isArray(given)
    const set = (): object =>
      Object.fromEntries(Object.entries(given).filter(([, one]) => one !== undefined))
    settings[name] = isGroup ? { ...Object(settings[name]), ...set() } : given
  }
  // A home that the task creates gets no passphrase, because it would then be needed to go on.
  const isSealed = home !== undefined && (await hasPassphrase(home))
  const passphrase = isSealed ? passphraseOf(environment) : undefined
  return await createAgentForTask({ ...settings, passphrase }, delegator)
}

function isSetIn(own: Configuration, path: string): boolean {
  return statedIn('', own).has(path) || isRequirement(path, settingAt(own, path))
}

/** Throws `CLI_CONFIGURATION` if the task's agent would lack what the agent in `home` requires. */
function refuseUnmet(required: readonly string[], own: Configuration, home: string): void {
  const unmet = [...new Set(required)].filter(
    (path) => !harmless.includes(path) && !isSetIn(own, path),
  )
  if (unmet.length === 0) return
  const problem = `the agent here requires ${unmet.join(', ')}, but this command would run another agent without that`
  const hint = `pass --home ${shellWord(home)} to act as that agent, or run the command in another folder`
  throw new CliError('CLI_CONFIGURATION', `${problem}; ${hint}`)
}
