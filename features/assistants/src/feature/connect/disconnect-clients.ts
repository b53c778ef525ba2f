// The steps of "myelin connect --undo". When no client is left, the commit guards, the launcher and
// the background agent go too. The agent's data stays.

import { existsSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { describeError, shellWord } from '@myelin/base'
import { hostHome } from '../client/host-home.ts'
import { earlierGuardPlace } from '../guard/guard-place.ts'
import { installedGuards, removeGuard, removeInstalledGuards } from '../guard/installed-guards.ts'
import { codingClients } from './clients/index.ts'
import type { CodingClient, MyelinCommand } from './coding-client.ts'
import { type ConnectRecord, readRecord, withRecord } from './connect-record.ts'
import { clientsDocument, exitCodeOf, refusalLines, showPlans } from './connect-report.ts'
import { type ConnectRequest, mayChange, Questions } from './connect-request.ts'
import { type ClientPlan, disconnectFiles, inspectClient } from './file-changes.ts'
import { plannedCommand, uninstallCommand } from './own-command.ts'
import { removeEmptyFolder } from './user-file.ts'
import { isInstalled, recordedPlaces, userPlace } from './user-place.ts'

interface Leaving extends ConnectRequest {
  readonly myelin: MyelinCommand
}

/** What has become of the parts that all clients share. */
interface Shared {
  /** The files of commit guards that were changed or deleted. */
  readonly guards: readonly string[]
  readonly isAgentStopped: boolean
  readonly problems: readonly string[]
}

export async function disconnectClients(request: ConnectRequest): Promise<number> {
  const { host, output, environment, how } = request
  const leaving = { ...request, myelin: await plannedCommand(host, environment) }
  const record = readRecord(host.userFolder())
  const planned = undoFiles(leaving, record, false)
  showPlans(planned, output, { isUndone: true, hasLines: how === 'show' })
  const steps = clientsLeft(leaving, record, planned).length > 0 ? [] : await sharedSteps(leaving)
  for (const step of output.isJson ? [] : steps) output.note(step)
  const hasChanges = steps.length > 0 || planned.some(({ changes }) => changes.length > 0)
  if (how === 'show' || (hasChanges && !(await isAgreed(request)))) {
    if (output.isJson)
      output.result({ clients: clientsDocument(planned), isChanged: false }, () => [])
    return how === 'show' ? exitCodeOf(planned) : 1
  }
  return await withRecord(host.userFolder(), async (current) => {
    const plans = undoFiles(leaving, current, true)
    const left = clientsLeft(leaving, current, plans)
    const done = plans.filter(({ refusals }) => refusals.length === 0)
    current.setups = current.setups.filter(
      (setup) => !done.some(({ client }) => client.name === setup.client),
    )
    if (left.length === 0) current.setups = []
    const shared = left.length === 0 ? await undoShared(leaving) : undefined
    report(leaving, { plans, left, shared })
    return shared?.problems.length ? 1 : exitCodeOf(plans)
  })
}

async function isAgreed(request: ConnectRequest): Promise<boolean> {
  using questions = new Questions(request.output)
  return await mayChange(request, questions, 'Make these changes?')
}

/** Without names, it also looks at clients that are no longer installed. */
function undoFiles(leaving: Leaving, record: ConnectRecord, isApplied: boolean): ClientPlan[] {
  const { names, environment, myelin } = leaving
  const named = codingClients.filter(({ name }) => names.length === 0 || names.includes(name))
  return named.flatMap((client) => {
    const recorded = recordedPlaces(record, client)
    const isShown = names.length > 0 || recorded.length > 0 || isInstalled(client, environment)
    const plan = disconnectFiles(userPlace(environment), { client, myelin, isApplied, recorded })
    // Version 0.1 kept no record of the folders that it made for files of its own.
    for (const { path, after } of isApplied && recorded.length === 0 ? plan.changes : [])
      if (after === undefined && basename(path).startsWith('myelin.'))
        removeEmptyFolder(dirname(path))
    return isShown || plan.changes.length + plan.refusals.length > 0 ? [plan] : []
  })
}

/** The clients that still start Myelin when these plans have been carried out. */
function clientsLeft(
  { environment, myelin }: Leaving,
  record: ConnectRecord,
  plans: readonly ClientPlan[],
): CodingClient[] {
  return codingClients.filter((client) => {
    const plan = plans.find((one) => one.client === client)
    if (plan !== undefined) return plan.refusals.length > 0
    const recorded = recordedPlaces(record, client)
    return [userPlace(environment), ...recorded].some((place) => {
      const { isConnected, server, refusals } = inspectClient(client.edits(place, myelin))
      return isConnected || (recorded.length > 0 && (server !== undefined || refusals.length > 0))
    })
  })
}

async function isAgentRunning({ host }: Leaving): Promise<boolean> {
  const connection = await host.connectAgent(hostHome(host)).catch(() => undefined)
  await connection?.[Symbol.asyncDispose]()
  return connection !== undefined
}

async function sharedSteps(leaving: Leaving): Promise<string[]> {
  const guards = [...installedGuards(leaving.host.userFolder()), earlierGuardPlace()]
  return [
    ...guards.flatMap((one) => (one ? `remove the commit guard of ${one.repository}` : [])),
    ...((await isAgentRunning(leaving)) ? ['stop the background agent of this machine'] : []),
  ]
}

/** A step that fails does not hold up the others. */
async function undoShared(leaving: Leaving): Promise<Shared> {
  const { host } = leaving
  const problems: string[] = []
  const attempt = async <Value>(what: string, step: () => Value | Promise<Value>) => {
    try {
      return await step()
    } catch (error) {
      problems.push(`${what}: ${describeError(error)}`)
      return undefined
    }
  }
  const guards = await attempt('Not all commit guards were removed', () => {
    const recorded = removeInstalledGuards(host.userFolder())
    const earlier = earlierGuardPlace()
    return earlier ? [...recorded, ...removeGuard(host.userFolder(), earlier)] : recorded
  })
  const isStopped = await attempt('The agent was not stopped', async () => {
    const wasRunning = await isAgentRunning(leaving)
    await host.stopAgent(hostHome(host))
    return wasRunning
  })
  if (guards !== undefined)
    await attempt('The launcher was not removed', () => uninstallCommand(host))
  return { guards: guards ?? [], isAgentStopped: isStopped === true, problems }
}

interface Outcome {
  readonly plans: readonly ClientPlan[]
  readonly left: readonly CodingClient[]
  readonly shared: Shared | undefined
}

function report({ host, output }: Leaving, { plans, left, shared }: Outcome): void {
  const { guards = [], isAgentStopped = false, problems = [] } = shared ?? {}
  const changed = plans.filter(({ changes }) => changes.length > 0)
  const isChanged = changed.length + guards.length > 0 || isAgentStopped
  const document = { clients: clientsDocument(plans), isChanged, guards, isAgentStopped, problems }
  output.result(document, function* () {
    for (const plan of plans) {
      if (plan.refusals.length > 0) yield* refusalLines(plan, 'Myelin was not removed completely')
      else if (plan.changes.length > 0) yield `${plan.client.title}: Myelin was removed`
    }
    yield* guards.map((path) => `The commit guard was removed: ${path}`)
    if (isAgentStopped)
      yield 'The background agent was stopped. Close open sessions, or they start it again.'
    yield* problems
    if (!isChanged) yield 'Nothing was changed.'
    if (left.length > 0)
      yield `The agent and the commit guards stay for ${left.map(({ title }) => title).join(', ')}.`
    else if (existsSync(hostHome(host)))
      yield `The agent's keys and letters are kept. To delete them: ${deletion(hostHome(host))}`
  })
}

function deletion(folder: string): string {
  return process.platform === 'win32' ? `delete the folder ${folder}` : `rm -r ${shellWord(folder)}`
}
