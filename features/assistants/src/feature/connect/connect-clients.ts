// The steps of "myelin connect": find the clients, show what changes, ask, change it, and prove with
// a letter that messages arrive.

import { existsSync } from 'node:fs'
import { connectHost } from '../client/host-agent.ts'
import { hostHome } from '../client/host-home.ts'
import { type HostReach, hostReach, setHostReach } from '../client/host-network.ts'
import { codingClients } from './clients/index.ts'
import {
  type CodingClient,
  type MyelinCommand,
  reachTexts,
  type UserPlace,
} from './coding-client.ts'
import { type ConnectRecord, readRecord, withRecord } from './connect-record.ts'
import { clientsDocument, exitCodeOf, refusalLines, showPlans } from './connect-report.ts'
import { type ConnectRequest, mayChange, Questions } from './connect-request.ts'
import { type ClientPlan, connectFiles } from './file-changes.ts'
import { useMeshKey } from './mesh-key.ts'
import { installCommand, plannedCommand, readLauncher } from './own-command.ts'
import { sendTestLetter } from './test-letter.ts'
import { missingFolders } from './user-file.ts'
import { isInstalled, isRecordedAt, userPlace } from './user-place.ts'

const networkQuestion =
  'Let the agent of this machine listen on the network, so that other machines can join?'

export async function connectClients(request: ConnectRequest): Promise<number> {
  const { host, output, environment, names, how, key } = request
  const found = codingClients.filter((client) =>
    names.length === 0 ? isInstalled(client, environment) : names.includes(client.name),
  )
  const place = userPlace(environment)
  const myelin = await plannedCommand(host, environment)
  const known = readRecord(host.userFolder())
  const planned = found.map((client) => {
    const isRecorded = isRecordedAt(known, client, place)
    return connectFiles(place, { client, myelin, isRecorded, isApplied: false })
  })
  showPlans(planned, output, { isUndone: false, hasLines: how === 'show' })
  if (found.length === 0) {
    const all = codingClients.map(({ name }) => name).join(', ')
    output.note(`no coding agent was found here; name one to set it up anyway: ${all}`)
  }
  const isAgentWanted =
    key !== undefined || request.reach !== undefined || request.team !== undefined
  const hasWork = isAgentWanted || planned.some(isEditable)
  if (!hasWork && how !== 'show')
    output.note(
      'nothing was changed and no agent was started; to start it anyway, add --network or --local',
    )
  const answer = hasWork && how !== 'show' ? await ask(request, planned) : undefined
  if (answer === undefined) {
    if (output.isJson)
      output.result({ clients: clientsDocument(planned), isChanged: false }, () => [])
    return hasWork && how !== 'show' ? 1 : exitCodeOf(planned)
  }
  const plans = await withRecord(host.userFolder(), async (record) => {
    // These come first: a wrong key changes nothing, and no client starts the agent with the old choice.
    if (key !== undefined) await useMeshKey(host, key)
    await request.team?.store()
    if (answer.reach !== undefined) await setHostReach(host, answer.reach)
    const launcher = await readLauncher(host)
    if (planned.some(isEditable)) await installCommand(host, environment)
    if (launcher !== undefined && launcher !== (await readLauncher(host)) && !output.isJson)
      output.note(`${myelin.program} starts this Myelin and this Node.js from now on`)
    // The user has not seen the changes for a client that was refused.
    return planned.map((plan) =>
      isEditable(plan) ? change(plan.client, place, { myelin, record }) : plan,
    )
  })
  return await prove(request, plans, myelin)
}

/** Undefined if the user does not agree. */
async function ask(
  request: ConnectRequest,
  planned: readonly ClientPlan[],
): Promise<{ readonly reach: HostReach | undefined } | undefined> {
  const { host, output, environment, how, key } = request
  using questions = new Questions(output)
  const hasChanges = planned.some(({ changes }) => changes.length > 0)
  if (hasChanges && !(await mayChange(request, questions, 'Change these files?'))) return undefined
  const named = request.reach ?? (key === undefined ? undefined : 'network')
  // An agent that the user runs listens as its own settings say, and an earlier answer holds.
  if (named !== undefined || environment.MYELIN_HOME || (await hostReach(host)) !== undefined)
    return { reach: named }
  if (how === 'change') return { reach: 'network' }
  // An agent that has run before has listened on the network, and other machines may rely on it.
  const hasRun = existsSync(hostHome(host))
  const isOpen = questions.canAsk ? await questions.isAgreed(networkQuestion, hasRun) : hasRun
  return { reach: isOpen ? 'network' : 'machine' }
}

/** Reads each file again, since a client may have saved it while the question waited. */
function change(
  client: CodingClient,
  place: UserPlace,
  { myelin, record }: { readonly myelin: MyelinCommand; readonly record: ConnectRecord },
): ClientPlan {
  record.folders.push(...client.edits(place, myelin).flatMap(({ path }) => missingFolders(path)))
  const isRecorded = isRecordedAt(record, client, place)
  const plan = connectFiles(place, { client, myelin, isRecorded, isApplied: true })
  if (!isRecorded && (plan.changes.length > 0 || isEditable(plan)))
    record.setups.push({ client: client.name, place })
  return plan
}

function isEditable({ refusals }: ClientPlan): boolean {
  return refusals.length === 0
}

async function prove(
  request: ConnectRequest,
  plans: readonly ClientPlan[],
  myelin: MyelinCommand,
): Promise<number> {
  const { host, output, environment } = request
  const isChanged = plans.some(({ changes }) => changes.length > 0)
  const letterMs = await output
    .waiting(
      sendTestLetter(() => connectHost(host, { home: undefined, environment })),
      'starting the agent of this machine',
    )
    .catch((error: unknown) => {
      for (const { path } of plans.flatMap(({ changes }) => changes))
        output.note(`${path} was changed, but no test letter could be sent`)
      throw error
    })
  const listens = environment.MYELIN_HOME ? undefined : await hostReach(host)
  const team = await request.team?.run()
  const document = { clients: clientsDocument(plans), isChanged, letterMs, listens }
  output.result({ ...document, ...team?.document }, () => [
    `A test letter arrived after ${letterMs} ms.`,
    ...plans.flatMap((plan) => clientLines(plan, myelin)),
    ...(team?.lines ?? []),
  ])
  if (!output.isJson) await showNext(request, { isChanged, listens })
  await team?.follow()
  return exitCodeOf(plans)
}

function clientLines(plan: ClientPlan, myelin: MyelinCommand): string[] {
  const { client, refusals, environment } = plan
  if (refusals.length > 0) return refusalLines(plan, 'not set up')
  const kept = Object.entries(environment).filter(([name]) => !(name in myelin.environment))
  return [
    `${client.title}: ${reachTexts[client.reach]}${client.next === undefined ? '' : `; ${client.next}`}`,
    ...kept.map(([name, value]) => `  Its entry sets ${name}=${value}; that agent was not tested.`),
  ]
}

/** The key is a secret, so only a person at a terminal gets to see it. */
async function showNext(
  { host, key, output, team }: ConnectRequest,
  { isChanged, listens }: { readonly isChanged: boolean; readonly listens: HostReach | undefined },
): Promise<void> {
  if (isChanged) output.note('Start a new session of each client to use it.')
  if (listens === 'machine') {
    output.note('The agent serves this machine alone. To let others join: myelin connect --network')
    return
  }
  if (listens === 'network')
    output.note('The agent listens on the network. To end that: myelin connect --local')
  if (key !== undefined || team?.isInvitation) return
  output.note('To add a colleague: myelin connect --invite')
  output.note(
    'A machine outside of this network also needs --peer, with an address from: myelin status',
  )
  output.note('To add another machine, type there:')
  const shown = output.isTerminal ? await host.meshKey() : '"$KEY", the output of: myelin mesh key'
  output.note(`  myelin connect --yes --mesh-key ${shown}`)
}
