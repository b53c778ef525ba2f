// Which agent `myelin dashboard` means: the one that all commands mean, or else the background agent of the machine.
// A training has an agent that serves no page, so the chosen agent shows it from its folder.

import { existsSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import {
  type AgentConnection,
  type AgentHost,
  type AssistantMethods,
  connectHost,
  hostHome,
  reachUserAgent,
} from '@myelin/assistants/client'
import { describeError, MyelinError } from '@myelin/base'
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
  /** The real path of a training that was named. No agent may be started there. */
  readonly training?: string
}

/** The feature `training` stands above this one, and has this method and these files. */
interface Methods extends DashboardMethods {
  'training-show': { params: { readonly folder: string }; result: { readonly view: string } }
}
const trainingRecords = ['training.json', 'myelin-training.json']
const trainingHome = 'training'

type Show = (folder: string) => Promise<{ readonly view: string }>

export async function dashboardLink(request: Request): Promise<string> {
  const { options, environment } = request
  if (options.machine && options.home !== undefined)
    throw usageError('--home and --machine exclude each other; give one of them')
  const named = options.home ?? (options.machine ? '' : environment.MYELIN_HOME)
  if (!named) return await linkByRule(request)
  const training = trainingIn(named)
  try {
    return await linkOfHome(named, { ...request, ...(training && { training }) })
  } catch (error) {
    if (training === undefined || Object(error).code !== 'NODE_DAEMON_ABSENT') throw error
  }
  const link = environment.MYELIN_HOME ? linkOfMachine : linkByRule
  return await link({ ...request, training })
}

async function linkByRule(request: Request): Promise<string> {
  const { options } = request
  const hasOwn = !options.machine && [homeByDefault, 'myelin.toml'].some((one) => existsSync(one))
  const own = options.machine ? undefined : await (hasOwn ? linkOfFolder : linkOfUser)(request)
  return own ?? (await linkOfMachine(request))
}

/** Returns undefined unless commands here mean an agent of `myelin up --mesh`. */
async function linkOfUser(request: Request): Promise<string | undefined> {
  const { host, environment, output, training } = request
  if (environment.MYELIN_CONFIG) return await linkOfFolder(request)
  const home = await host.homeOf({ home: undefined, config: [], set: [] }).catch((error) => {
    if (Object(error).code !== 'CLI_HOME') throw error
  })
  if (home === undefined || home === hostHome(host)) return undefined
  if (training !== undefined && trainingIn(home) === training) return undefined
  if (await reachUserAgent(host, home, environment))
    output.note('The agent runs in the background from now on; "myelin down" stops it.')
  if (existsSync(hostHome(host)) && !output.isJson)
    output.note('For the agent of your coding agents, add --machine.')
  return await linkOfHome(home, request)
}

async function linkOfHome(home: string, request: Request): Promise<string> {
  await using control = await request.host.connectAgent<Methods>(home)
  return await linkAt(control, request)
}

/** Returns undefined if the agent of the machine has to do instead. */
async function linkOfFolder(request: Request): Promise<string | undefined> {
  const { host, output, signal, training } = request
  const hasMachine = existsSync(hostHome(host))
  try {
    const choice = { home: undefined, config: [], set: [] }
    await using control = await host.openDaemon<Methods>(choice)
    const view = await viewOf(
      (folder) => control.call('training-show', { folder }, signal),
      request,
    )
    const { url } = await control.call('dashboard', {}, signal)
    if (hasMachine && !output.isJson)
      output.note('This is the agent in this folder. For that of the machine, add --machine.')
    return url + view
  } catch (error) {
    const code = error instanceof MyelinError ? error.code : ''
    if (code === 'CLI_HOME') return undefined
    // An operator whose agent is down does not want another one to be created.
    if (code !== 'NODE_DAEMON_ABSENT' || (!hasMachine && training === undefined)) throw error
    if (!output.isJson)
      output.note('The agent in this folder is not running, so this is that of the machine.')
    return undefined
  }
}

async function linkOfMachine(request: Request): Promise<string> {
  const { host, environment, signal } = request
  const machine = { home: undefined, environment: { ...environment, MYELIN_HOME: undefined } }
  await using control = await connectHost<Methods & AssistantMethods>(host, machine)
  // This agent is there for assistants. From now on, those of other machines can write to its owner.
  // If that fails, the page says why.
  await control.call('assistant-call', { call: 'overview', given: {} }, { signal }).catch(() => {})
  return await linkAt(control, request)
}

async function linkAt(control: AgentConnection<Methods>, request: Request): Promise<string> {
  const { signal } = request
  const view = await viewOf(
    (folder) => control.call('training-show', { folder }, { signal }),
    request,
  )
  return (await control.call('dashboard', {}, { signal })).url + view
}

/** A training that was named opens at once. That of this folder is only added to the page. */
async function viewOf(show: Show, { training, options, output }: Request): Promise<string> {
  const folder = training ?? (options.home === undefined ? trainingIn(trainingHome) : undefined)
  if (folder === undefined) return ''
  try {
    const { view } = await show(folder)
    return training === undefined ? '' : view
  } catch (error) {
    const mend = 'if it has run since before an upgrade, restart it'
    output.note(`The agent cannot show the training (${describeError(error)}); ${mend}.`)
    return ''
  }
}

function trainingIn(folder: string): string | undefined {
  const isThere = trainingRecords.some((name) => existsSync(join(folder, name)))
  return isThere ? realpathSync(folder) : undefined
}
