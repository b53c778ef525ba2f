// Why a command means this agent and no other, for `myelin status`.

import { resolve } from 'node:path'
import { shellWord } from '@myelin/base'
import { printable } from '@myelin/command'
import { userAgents } from '@myelin/node'
import { configuredHome } from '../configuration/configuration.ts'
import type { AgentRequest, AgentSettings } from './agent-home.ts'

const reasons = {
  option: 'named by an option',
  variable: 'named by MYELIN_HOME',
  file: 'named by the configuration',
  folder: 'the agent of this folder',
  running: 'this folder has no agent, and this is the first running one in your data folder',
  stopped: 'this folder has no agent, and none in your data folder is running',
} as const
const othersShown = 4

export interface AgentChoiceReport {
  readonly by: keyof typeof reasons
  /** Whether commands that start the agent give it a mesh. */
  readonly isInMesh: boolean
  /** The other agents in the data folder. */
  readonly others: readonly { readonly home: string; readonly name: string | undefined }[]
}

export async function choiceOf(
  settings: AgentSettings,
  request: AgentRequest,
  isRunning: boolean,
): Promise<AgentChoiceReport> {
  const found = isRunning ? 'running' : 'stopped'
  return {
    by: settings.isFound === true ? found : await namer(request),
    isInMesh: settings.meshStart !== undefined,
    others: userAgents()
      .filter(({ path }) => path !== resolve(settings.home))
      .map(({ path, name }) => ({ home: path, name })),
  }
}

async function namer(request: AgentRequest): Promise<AgentChoiceReport['by']> {
  const { options, environment } = request
  if (options.home !== undefined || options.set.some((one) => one.startsWith('home=')))
    return 'option'
  if (environment.MYELIN_HOME) return 'variable'
  return (await configuredHome(request)) === undefined ? 'folder' : 'file'
}

export function choiceLines({ by, isInMesh, others }: AgentChoiceReport): string[][] {
  const listed = others
    .slice(0, othersShown)
    .map(
      ({ home, name }) =>
        `${printable(name ?? 'unnamed')}: --home ${printable(shellWord(home), 4096)}`,
    )
  const more = others.length - listed.length
  return [
    ['chosen', `${reasons[by]}${isInMesh ? '; commands start it with --mesh' : ''}`],
    ...[...listed, ...(more > 0 ? [`and ${more} more: myelin status --json`] : [])].map(
      (line, at) => [at === 0 ? 'others' : '', line],
    ),
  ]
}
