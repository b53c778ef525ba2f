// The service that runs `myelin up`.

import { realpathSync, statSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'
import { hasReason, ownVersion, redactAddresses } from '@myelin/base'
import { CliError, cacheFolderOf, lastingProgram, linkedPath, type Output } from '@myelin/command'
import { userAgents } from '@myelin/node'
import {
  type AgentRequest,
  type AgentSettings,
  backgroundLogName,
  loadAgentSettings,
  startWords,
} from '../../agent/agent-home.ts'
import { filesToRead } from '../../configuration/configuration.ts'
import { tell } from '../../running/service-control.ts'
import type { ServicePlan, ServiceSurroundings } from '../../running/service-files.ts'
import type { Service } from '../../running/service-manager.ts'
import type { ServiceVariables } from '../../running/service-variables.ts'

type Environment = Readonly<Record<string, string | undefined>>

/** Time to close the stores after `shutdown.drainMs`. */
const closingSeconds = 20

/** Root reads no configuration of another user. Its advice, to take the files over, would lock that user out. */
export async function serviceSettings(request: AgentRequest): Promise<AgentSettings> {
  try {
    return await loadAgentSettings({ ...request, mustBeSure: true })
  } catch (cause) {
    const { SUDO_UID } = request.environment
    if (!hasReason(cause, 'foreign_owner') || cause.data?.uid !== Number(SUDO_UID)) throw cause
    const problem = 'the files of this agent are yours, and root does not read them'
    const hint = 'run this without sudo in front, and with --system --sudo'
    throw new CliError('CLI_CONFIGURATION', `${problem}; ${hint}`, { cause })
  }
}

/** Other users can read a service file, and the address of a hidden peer holds a key. */
export function withoutSecrets(settings: AgentSettings, output: Output): AgentSettings {
  if (settings.meshStart === undefined) return settings
  const { open = [], secret = [] } = Object.groupBy(
    Object.entries(settings.meshStart),
    ([, value]) => (redactAddresses(String(value)) === String(value) ? 'open' : 'secret'),
  )
  for (const [path] of secret)
    output.note(`the service does not get ${path}, which holds a key; set it in a file of --config`)
  return { ...settings, meshStart: Object.fromEntries(open) }
}

export interface PlanRequest {
  readonly mesh: boolean
  readonly config: readonly string[]
  readonly environment: Environment
  readonly runningName: string | undefined
  readonly variables: ServiceVariables
  readonly surroundings: ServiceSurroundings
  readonly isBackground: boolean
}

export async function planOf(
  settings: AgentSettings,
  service: Service,
  request: PlanRequest,
): Promise<ServicePlan> {
  const { log, shutdown } = settings.configuration
  const { environment } = request
  const home = realpathSync(settings.home)
  const own = lastingProgram(environment)
  if (own.words.some((word) => cacheFolderOf(word) !== undefined)) {
    const problem = 'this copy of Myelin lies in the cache of npx, which may be emptied at any time'
    const hint = `install it first, from its tarball: npm install --global ./myelin-${ownVersion()}.tgz`
    throw new CliError('CLI_SERVICE', `${problem}; ${hint}`)
  }
  const ofMachine = userAgents().find(({ path }) => realpathSync(path) === home)
  // An agent of the data folder does not depend on the folder of this call.
  const isIndependent = ofMachine && filesToRead(request.config, environment, true).length === 0
  const folder = isIndependent ? home : (settings.files.at(-1)?.folder ?? process.cwd())
  // With files of several folders, the home finds its own.
  const isNamed = !isIndependent && settings.files.every((file) => file.folder === folder)
  const files = isNamed ? settings.files : []
  const agentName = ofMachine && (ofMachine.name ?? request.runningName)
  const outputFile = join(home, backgroundLogName)
  // The home holds the keys, so it stays where it is when a deploy moves a link.
  const linked = (path: string) => (isAbsolute(path) ? linkedPath(path, environment) : path)
  const words = [
    ...[own.program, ...own.words].map(linked),
    ...['up', '--home', home],
    ...(settings.meshStart ? startWords(settings) : request.mesh ? ['--mesh'] : []),
    ...(agentName === undefined ? [] : ['--name', agentName]),
    ...files.flatMap(({ name }) => ['--config', linked(name)]),
    ...(log.file === undefined ? ['--set', `log.file=${outputFile}`] : []),
  ]
  const { open, secret } = request.variables
  const uid = service.isSystem ? statSync(home).uid : undefined
  const userName =
    uid === undefined || service.manager === 'systemd'
      ? undefined
      : (await tell(['/usr/bin/id', '-un', `${uid}`], environment, `no user owns ${home}`)).trim()
  return {
    ...request.surroundings,
    name: service.name,
    secretsFile: service.secretsFile,
    home,
    words,
    folder: isIndependent ? folder : linked(folder),
    outputFile,
    environment: open,
    variablesFile: Object.keys(secret).length > 0 ? service.variablesFile : undefined,
    stopSeconds: Math.ceil(shutdown.drainMs / 1000) + closingSeconds,
    uid,
    userName,
    isBackground: request.isBackground,
  }
}
