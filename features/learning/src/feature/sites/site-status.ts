// What a site reports to its owner: in its commands, on the dashboard and in the health of its agent.

import { existsSync } from 'node:fs'
import { describeError, shellWord } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { failureWarningMs } from './limits.ts'
import { isSameProgram, type ProgramId } from './program.ts'
import { outputPath } from './program-process.ts'
import type { Site } from './site.ts'
import { openAccount } from './site-account.ts'
import type { OfferedExperiment } from './site-runner.ts'
import type { PastExperiment, StoredProgram } from './site-store.ts'
import type { SiteTerms } from './site-terms.ts'
import { endText } from './site-words.ts'

export interface ListedProgram extends ProgramId, Pick<StoredProgram, 'state' | 'from' | 'atMs'> {
  /** Whether another version with this name is approved. */
  readonly isChanged: boolean
  /** Whether an experiment that is on offer has it. An agent of an earlier release does not say. */
  readonly isOffered?: boolean
}

export interface SiteStatus {
  /** False unless the agent runs as a daemon. */
  readonly isRunning: boolean
  /** That of the daemon. */
  readonly processId?: number
  readonly terms: SiteTerms
  /** The ε that all experiments have spent. Missing if the account cannot be read. */
  readonly spent?: number
  readonly coordinators: readonly {
    readonly agent: AgentId
    readonly name: string
    readonly isConnected: boolean
    readonly problem?: string | undefined
  }[]
  readonly experiments: readonly OfferedExperiment[]
  /** The latest first. An agent of an earlier release has none. */
  readonly past?: readonly PastExperiment[]
  readonly programs: readonly ListedProgram[]
  /** The file with what programs have printed. */
  readonly output: string
  /** What keeps experiments from running. */
  readonly problems: readonly string[]
}

export async function statusOf(site: Site): Promise<SiteStatus> {
  const { runner, host } = site
  const { terms, coordinators } = await site.require()
  const problems = runner?.problem === undefined ? [] : [runner.problem]
  if (!existsSync(terms.data)) problems.push(`the data folder ${terms.data} is missing`)
  const spent = await openAccount(host.home.store, terms).then(
    (account) => account.spent,
    (error) =>
      void problems.push(
        describeError(error).replace('--home DIR', `--home ${shellWord(host.home.path ?? 'DIR')}`),
      ),
  )
  const history = await site.store.history().catch((error) => {
    problems.push(describeError(error))
    return []
  })
  return {
    isRunning: runner !== undefined,
    ...(runner && { processId: process.pid }),
    terms,
    ...(spent !== undefined && { spent }),
    coordinators: coordinators.map(({ agent }) => {
      const { isConnected = false, problem } = runner?.links.get(agent) ?? {}
      const name = host.home.trust.get(agent)?.name ?? host.fabric.known(agent)?.name ?? ''
      return { agent, name, isConnected, problem }
    }),
    experiments: runner?.experiments ?? [],
    past: runner?.isRunning && history[0]?.end === undefined ? history.slice(1) : history,
    programs: listed(site, await site.store.programs()),
    output: outputPath(host.home.path ?? ''),
    problems,
  }
}

export function listed({ runner }: Site, all: readonly StoredProgram[]): ListedProgram[] {
  return all.map(({ name, digest, state, from, atMs }) => {
    const isChanged = all.some(
      (one) => one.name === name && one.digest !== digest && one.state === 'approved',
    )
    const isOffered =
      runner?.experiments.some((one) => isSameProgram(one, { name, digest })) ?? false
    return { name, digest, state, from, atMs, isChanged, isOffered }
  })
}

export async function siteHealth(site: Site): Promise<HealthLine[]> {
  const hint = 'see: myelin site status'
  try {
    if ((await site.store.site()) === undefined) return []
    const { problems, coordinators, programs, experiments, past = [] } = await statusOf(site)
    const waiting = programs.filter(({ state }) => state === 'waiting').length
    const warnings = [
      ...past.slice(0, 1).flatMap((last) => failureWarnings(last, site.host.clock.wallMs())),
      ...(coordinators.length === 0 ? ['the site has no coordinator'] : []),
      ...coordinators.flatMap(({ agent, problem }) =>
        problem === undefined ? [] : `the site cannot reach its coordinator ${agent}`,
      ),
    ]
    const approvals = experiments.flatMap(({ name, state }) =>
      state === 'approval' ? `an experiment waits for the approval of ${name}` : [],
    )
    const lines = [
      ...problems.map((says) => ({ check: 'site', state: 'fault', says, mend: hint }) as const),
      ...warnings.map((says) => ({ check: 'site', state: 'warning', says, mend: hint }) as const),
      ...approvals.map(
        (says) => ({ check: 'programs', state: 'warning', says, mend: hint }) as const,
      ),
    ]
    const says = `the site has ${programs.length} programs, of which ${waiting} wait for approval`
    return [...lines, { check: 'programs', state: 'ok', says, figures: { waiting } }]
  } catch (error) {
    return [{ check: 'site', state: 'fault', says: describeError(error), mend: hint }]
  }
}

function failureWarnings(last: PastExperiment, nowMs: number): string[] {
  const { name, end } = last
  const hasFailed = end?.state === 'failed' || end?.state === 'refused'
  if (!hasFailed || nowMs - end.atMs > failureWarningMs) return []
  return [`in its last experiment, with ${name}, the site ${endText(last)}`]
}
