// The program and the sites of a training. Its folder keeps them, so that it resumes with the same.

import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { shellWord } from '@myelin/base'
import { anyText, type Checked, listOf, optional, record, whole } from '@myelin/base/check'
import { writeFileAtomic } from '@myelin/base/system'
import { CliError, type CommandHost, printable, usageError } from '@myelin/command'
import { experimentFile } from '../names.ts'
import type { SiteAgent } from './commands/site-agent.ts'
import { sitesMax } from './limits.ts'
import type { SiteMethods } from './methods.ts'
import { idOf, isSameProgram, programCheck } from './program.ts'
import { readProgram } from './program-files.ts'
import { agentIdCheck, decodeJson, encodeJson } from './protocol.ts'

const planCheck = record({
  version: whole(1, 1),
  program: programCheck,
  sites: listOf(record({ name: anyText, agent: agentIdCheck }), sitesMax),
  /** That of the standing agent. Without it, the usual one is meant. */
  agentHome: optional(anyText),
})

export type StoredPlan = Checked<typeof planCheck>

export interface ExperimentPlan extends StoredPlan {
  /** The settings of the standing agent. */
  readonly listen: readonly string[]
  readonly announce: readonly string[]
}

export interface ExperimentValues {
  readonly program: string | undefined
  readonly sites: string | undefined
  readonly 'agent-home': string | undefined
}

/** Undefined for a training without standing sites. */
export async function planExperiment(
  options: ExperimentValues,
  {
    host,
    home,
    resumes,
  }: { readonly host: CommandHost; readonly home: string; readonly resumes: boolean },
): Promise<ExperimentPlan | undefined> {
  const before = resumes ? await readPlan(home) : undefined
  if (before === undefined && Object.values(options).every((one) => one === undefined))
    return undefined
  const other = (what: string) =>
    usageError(
      `the training in ${shellWord(home)} has ${what}; give the same or none to go on with it, or name another folder with --home`,
    )
  if (before === undefined && resumes) throw other('no standing sites')
  const program =
    options.program === undefined ? before?.program : await readProgram(options.program)
  const earlierNames = before?.sites.map(({ name }) => name)
  const names = options.sites?.split(',').map((name) => name.trim()) ?? earlierNames
  if (program === undefined || names === undefined)
    throw usageError('standing sites need both --program and --sites')
  if (names.includes('') || names.length > sitesMax)
    throw usageError(`write --sites as 1 to ${sitesMax} names with commas between them`)
  if (before && !isSameProgram(idOf(program), idOf(before.program))) throw other('another program')
  if (before && !isDeepStrictEqual(names, earlierNames)) throw other('other sites')
  const given = options['agent-home']
  const agentHome = given === undefined ? before?.agentHome : resolve(given)
  await using agent = await openStandingAgent(host, agentHome)
  // After a restart, a name could lead to another agent.
  const found = await agent.call('site-find', { names: before ? [] : names })
  const ids = before?.sites.map(({ agent }) => agent) ?? found.sites
  const twice = names.find((_, at) => ids.indexOf(ids[at]!) < at)
  if (twice !== undefined) throw usageError(`--sites names ${printable(twice)} twice`)
  if (found.home === resolve(home))
    throw usageError(
      '--home names the folder of the training; name that of your agent with --agent-home',
    )
  const sites = names.map((name, at) => ({ name, agent: ids[at]! }))
  return {
    version: 1,
    program,
    sites,
    agentHome: found.home,
    listen: found.listen,
    announce: found.announce,
  }
}

export async function openStandingAgent(
  host: CommandHost,
  home: string | undefined,
): Promise<SiteAgent> {
  try {
    return await host.openDaemon<SiteMethods>({ home, config: [], set: [] })
  } catch (cause) {
    if (!/^(?:CLI_HOME|NODE_DAEMON_ABSENT)$/.test(Object(cause).code)) throw cause
    const fix = 'start it with "myelin up", or name its folder with --agent-home'
    throw new CliError('CLI_HOME', `the agent that your sites have joined is not running; ${fix}`, {
      cause,
    })
  }
}

export async function savePlan(home: string, plan: ExperimentPlan): Promise<void> {
  const { listen: _listen, announce: _announce, ...stored } = plan
  await writeFileAtomic(join(home, experimentFile), encodeJson(stored), 0o600)
}

async function readPlan(home: string): Promise<StoredPlan | undefined> {
  const path = join(home, experimentFile)
  const bytes = await readFile(path).catch((error) => {
    if (Object(error).code !== 'ENOENT') throw error
  })
  const plan = bytes && decodeJson(planCheck, bytes)
  if (bytes === undefined || plan !== undefined) return plan ?? undefined
  throw new CliError('CLI_HOME', `${path} cannot be read; it may be of a newer version of Myelin`)
}
