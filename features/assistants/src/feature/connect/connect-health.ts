// What `myelin doctor` says about the entries in clients and about the commit guards. It changes
// nothing, and runs no program but Myelin's own launcher.

import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { basename, isAbsolute } from 'node:path'
import { promisify } from 'node:util'
import { shellWord } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import type { AssistantsCommandHost } from '../client/command-host.ts'
import { earlierGuardPlace } from '../guard/guard-place.ts'
import { installedGuards } from '../guard/installed-guards.ts'
import { codingClients } from './clients/index.ts'
import type { CodingClient, MyelinCommand, UserPlace } from './coding-client.ts'
import { readRecord } from './connect-record.ts'
import { connectFiles, inspectClient, mayBeConnected } from './file-changes.ts'
import { launcherName, plannedCommand } from './own-command.ts'
import { recordedPlaces, userPlace } from './user-place.ts'

type Environment = Readonly<Record<string, string | undefined>>
type Host = Pick<AssistantsCommandHost, 'userFolder' | 'version'>
type Verdict = Omit<HealthLine, 'check'>

export interface ConnectFinding extends Verdict {
  readonly about: string
}

/** Resolves with what is wrong with a command, if anything is. */
type Trial = (command: MyelinCommand) => Promise<Omit<Verdict, 'mend'> | undefined>

const startMsMax = 30_000

/** Empty for a user who has connected nothing. */
export async function examineClients(
  host: Host,
  environment: Environment,
): Promise<ConnectFinding[]> {
  const myelin = await plannedCommand(host, environment)
  const record = readRecord(host.userFolder())
  const trial = trialOf(await host.version(), environment)
  const here = userPlace(environment)
  const findings: ConnectFinding[] = []
  for (const client of codingClients) {
    const places = [...recordedPlaces(record, client), here]
    for (const place of new Map(places.map((one) => [client.folder(one), one])).values()) {
      if (!mayBeConnected(client.edits(place, myelin))) continue
      const verdict = await judgeClient(client, place, { myelin, trial })
      const mend = mendOf(client, place, here)
      const advice = verdict.state === 'ok' ? {} : { mend: `${verdict.mend ?? ''}${mend}` }
      findings.push({ about: client.title, ...verdict, ...advice })
    }
  }
  return [...findings, ...(await examineGuards(host, myelin, trial))]
}

/** A guard that cannot start lets commits pass, so it is no fault. */
async function examineGuards(host: Host, myelin: MyelinCommand, trial: Trial) {
  const judge = (repository: string, problem: string | undefined): ConnectFinding => {
    const about = 'commit guard'
    if (problem === undefined) return { about, state: 'ok', says: repository }
    const mend = `cd ${shellWord(repository)} && myelin lease guard`
    return { about, state: 'warning', says: `${repository}: ${problem}`, mend }
  }
  const findings: ConnectFinding[] = []
  for (const { repository, script, isIntact } of installedGuards(host.userFolder())) {
    if (!existsSync(repository)) continue
    const start = [myelin.program, ...myelin.words].map(shellWord).join(' ')
    if (!isIntact) findings.push(judge(repository, 'its hook was removed or replaced'))
    else if (readFileSync(script, 'utf8').includes(start))
      findings.push(judge(repository, (await trial(myelin))?.says))
    else findings.push(judge(repository, 'it names another Node.js or Myelin'))
  }
  const earlier = earlierGuardPlace()
  const outdated = 'it is from Myelin 0.1.0, and stops every commit once Node.js has moved'
  return earlier ? [...findings, judge(earlier.repository, outdated)] : findings
}

async function judgeClient(
  client: CodingClient,
  place: UserPlace,
  { myelin, trial }: { readonly myelin: MyelinCommand; readonly trial: Trial },
): Promise<Verdict> {
  const { server, refusals } = inspectClient(client.edits(place, myelin))
  const [refusal] = refusals
  if (refusal !== undefined) {
    const says = `${refusal.path}: ${refusal.reason}`
    return { state: 'warning', says, mend: 'correct the file, then run: ' }
  }
  if (server === undefined) return { state: 'warning', says: 'it has no entry for the MCP server' }
  const problem = await trial(server)
  if (problem !== undefined) return problem
  // With the command of its own entry, so that the variables of this shell play no part.
  const [change] = connectFiles(place, { client, myelin: server, isApplied: false }).changes
  if (change !== undefined) {
    const says = `entries in ${change.path} are missing, or differ from that of the MCP server`
    return { state: 'warning', says }
  }
  if (server.words.length > 0 && myelin.words.length === 0)
    return { state: 'warning', says: `it names ${server.program}, which an upgrade may remove` }
  return { state: 'ok', says: 'its entries start this version of Myelin' }
}

function trialOf(version: string, environment: Environment): Trial {
  const runs = new Map<string, Promise<string | undefined>>()
  return async ({ program, words }) => {
    const missing = [program, ...words].find((word) => isAbsolute(word) && !existsSync(word))
    if (missing !== undefined)
      return { state: 'fault', says: `it starts ${missing}, which does not exist` }
    if (basename(program) !== launcherName) return undefined
    const run = runs.get(program) ?? versionOf(program, environment)
    runs.set(program, run)
    const started = await run
    if (started === undefined) return { state: 'fault', says: `${program} cannot start Myelin` }
    if (started === version) return undefined
    return { state: 'warning', says: `it starts Myelin ${started}, and this is ${version}` }
  }
}

async function versionOf(launcher: string, env: Environment): Promise<string | undefined> {
  try {
    const options = { env, timeout: startMsMax }
    const { stdout } = await promisify(execFile)(launcher, ['version', '--json'], options)
    return (JSON.parse(stdout) as { readonly version?: string }).version
  } catch {
    return undefined
  }
}

/** The client may have been connected with variables that this shell does not have. */
function mendOf(client: CodingClient, place: UserPlace, here: UserPlace): string {
  const isMoved = client.folder(place) !== client.folder(here)
  const variables = Object.entries(isMoved ? { ...blank(here), ...place.environment } : {})
  const set = variables.map(([name, value]) => `${name}=${shellWord(value)} `)
  return `${set.join('')}myelin connect ${client.name}`
}

function blank({ environment }: UserPlace): Record<string, string> {
  return Object.fromEntries(Object.keys(environment).map((name) => [name, '']))
}
