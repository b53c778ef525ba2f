// Which agent `myelin dashboard` means: the one that all commands mean, or else the background agent of the machine.

import { existsSync } from 'node:fs'
import {
  type AgentHost,
  type AssistantMethods,
  connectHost,
  hostHome,
  reachUserAgent,
} from '@myelin/assistants/client'
import { MyelinError } from '@myelin/base'
import {
  type AgentChoice,
  type CommandHost,
  homeByDefault,
  type Output,
  usageError,
} from '@myelin/command'
import type { DashboardMethods } from '../control.ts'

export type DashboardHost = AgentHost &
  CommandHost & {
    /** The home that the command line means. Throws `CLI_HOME` if there is none. */
    homeOf(choice: AgentChoice): Promise<string>
  }

interface Request {
  readonly host: DashboardHost
  readonly options: { readonly home: string | undefined; readonly machine: boolean }
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly output: Output
  readonly signal: AbortSignal
}

export async function dashboardLink(request: Request): Promise<string> {
  const { host, options, environment, signal } = request
  if (options.machine && options.home !== undefined)
    throw usageError('--home and --machine exclude each other; give one of them')
  const named = options.home ?? (options.machine ? '' : environment.MYELIN_HOME)
  if (named) {
    await using control = await host.connectAgent<DashboardMethods>(named)
    return (await control.call('dashboard', {}, { signal })).url
  }
  const hasOwn = !options.machine && [homeByDefault, 'myelin.toml'].some((one) => existsSync(one))
  const own = options.machine ? undefined : await (hasOwn ? linkOfFolder : linkOfUser)(request)
  return own ?? (await linkOfMachine(request))
}

/** Returns undefined unless commands here mean an agent of `myelin up --mesh`. */
async function linkOfUser(request: Request): Promise<string | undefined> {
  const { host, environment, output, signal } = request
  if (environment.MYELIN_CONFIG) return await linkOfFolder(request)
  const home = await host.homeOf({ home: undefined, config: [], set: [] }).catch((error) => {
    if (Object(error).code !== 'CLI_HOME') throw error
  })
  if (home === undefined || home === hostHome(host)) return undefined
  if (await reachUserAgent(host, home, environment))
    output.note('The agent runs in the background from now on; "myelin down" stops it.')
  if (existsSync(hostHome(host)) && !output.isJson)
    output.note('For the agent of your coding agents, add --machine.')
  await using control = await host.connectAgent<DashboardMethods>(home)
  return (await control.call('dashboard', {}, { signal })).url
}

/** Returns undefined if the agent of the machine has to do instead. */
async function linkOfFolder({ host, output, signal }: Request): Promise<string | undefined> {
  const hasMachine = existsSync(hostHome(host))
  try {
    const choice = { home: undefined, config: [], set: [] }
    await using control = await host.openDaemon<DashboardMethods>(choice)
    const { url } = await control.call('dashboard', {}, signal)
    if (hasMachine && !output.isJson)
      output.note('This is the agent in this folder. For that of the machine, add --machine.')
    return url
  } catch (error) {
    const code = error instanceof MyelinError ? error.code : ''
    if (code === 'CLI_HOME') return undefined
    // An operator whose agent is down does not want another one to be created.
    if (code !== 'NODE_DAEMON_ABSENT' || !hasMachine) throw error
    if (!output.isJson)
      output.note('The agent in this folder is not running, so this is that of the machine.')
    return undefined
  }
}

async function linkOfMachine({ host, environment, signal }: Request): Promise<string> {
  const request = { home: undefined, environment: { ...environment, MYELIN_HOME: undefined } }
  await using control = await connectHost<DashboardMethods & AssistantMethods>(host, request)
  // This agent is there for assistants. From now on, those of other machines can write to its owner.
  // If that fails, the page says why.
  await control.call('assistant-call', { call: 'overview', given: {} }, { signal }).catch(() => {})
  return (await control.call('dashboard', {}, { signal })).url
}
