// The agent that a command starts for one task, such as a training, with the settings of its home.

import {
  type CreateAgentOptions,
  createAgentForTask,
  hasPassphrase,
  loadConfiguration,
  type NodeAgent,
  settingRows,
} from '@myelin/node'
import { homeOfFile, isRequirement, realPathOf, statedIn } from '@myelin/node/requirements'
import {
  type ConfigurationRequest,
  filesToRead,
  loadEffectiveConfiguration,
  readFiles,
} from '../configuration/configuration.ts'
import { withoutServices } from './agent-control.ts'
import { passphraseOf } from './agent-home.ts'

type Environment = ConfigurationRequest['environment']

/** `options` override single settings, not their groups. */
export async function createTaskAgent(
  options: CreateAgentOptions,
  environment: Environment,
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
  const own = statedIn('', value)
  const ignored = [...statedIn('', foreign.ok ? foreign.value : {})]
    .filter(([path, one]) => isRequirement(path, one.value) && !own.has(path))
    .map(([path]) => path)
  if (ignored.length > 0)
    options.logger?.log('warn', 'requirements-of-another-agent', {
      ignored: ignored.join(', '),
      mend: 'this command runs an agent of its own; to act as the configured one, name its home with --home',
    })
  const settings: Record<string, unknown> = { ...withoutServices(value) }
  for (const [name, given] of Object.entries(options)) {
    const isGroup = typeof settings[name] === 'object' && !Array.isArray(given)
    const set = (): object =>
      Object.fromEntries(Object.entries(given).filter(([, one]) => one !== undefined))
    settings[name] = isGroup ? { ...Object(settings[name]), ...set() } : given
  }
  // A home that the task creates gets no passphrase, because it would then be needed to go on.
  const isSealed = home !== undefined && (await hasPassphrase(home))
  return await createAgentForTask({
    ...settings,
    passphrase: isSealed ? passphraseOf(environment) : undefined,
  })
}
