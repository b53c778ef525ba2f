// Coordinates a training on tables, and runs the sites of this machine as processes of their own.

import { sleep } from '@myelin/base'
import { fileStore, memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { CliError, printableReason, tellingStop } from '@myelin/command'
import { publicKeyOf } from '@myelin/identity'
import { LearningError } from '../../errors.ts'
import type { OnTurn } from '../../rounds/events.ts'
import type { SiteReport } from '../../tables/table-report.ts'
import type { TablePlan } from '../../tables/training/fit-plan.ts'
import {
  loadOutcome,
  saveOutcome,
  type TableOutcome,
} from '../../tables/training/table-checkpoint.ts'
import { runTableCoordinator } from '../../tables/training/table-coordinator.ts'
import { withVerdict } from '../../tables/use/report-verdict.ts'
import type { TrainingHost } from '../host.ts'
import { Child, reasonOf } from '../swarm/child.ts'
import { openCoordinator, whatStays } from '../swarm/coordinate-training.ts'
import { type StandbyRole, withStandbys } from '../swarm/coordinators.ts'
import type { TrainingLine } from '../swarm/events.ts'
import type { SiteLine } from './join-tables.ts'

export interface TableTrainingOptions {
  readonly plan: TablePlan
  readonly home: string | undefined
  readonly listen: readonly string[]
  /** The words after `learn join` for each site of this machine. */
  readonly own: readonly (readonly string[])[]
  /** The tokens for other sites. */
  readonly tokens: number
  readonly waitMs?: number | undefined
  readonly sitesMin?: number | undefined
  readonly role?: StandbyRole | undefined
}

export interface TableTrainingParts {
  readonly host: TrainingHost
  readonly say: (line: TrainingLine) => void
  readonly onTurn?: OnTurn
  readonly note: (text: string) => void
  readonly signal: AbortSignal
}

/** People need some time to start their sites. A site that was there comes back sooner, or not at all. */
const gatherMs = 600_000
const patienceMs = 30_000
/** A refusal shows so many cells of the sites of this machine. */
const shownDoubtsMax = 10
const graceMs = 3_000

/** The report also has the figures of the sites of this machine, which a private training does not send. */
export async function coordinateTables(
  { plan, home, listen, own, tokens, waitMs, sitesMin, role }: TableTrainingOptions,
  { host, say, onTurn, note, signal }: TableTrainingParts,
): Promise<TableOutcome> {
  using _lock = (await import('../training-folder.ts')).lockTraining(home)
  const store = home === undefined ? memoryStore() : fileStore(home)
  // A coordinator can be stopped between its result and its record. Its sites may have left by then.
  const stored = await loadOutcome(store)
  if (stored !== undefined) return stored
  const mesh = { discovery: undefined, bootstrap: [], 'mesh-key': undefined }
  const coordinator = { ...mesh, home, role, listen, tokens: String(tokens) }
  await using agent = await openCoordinator(coordinator, { host, members: plan.sites, say })
  const failure = new AbortController()
  const reports: SiteReport[] = []
  const doubts: string[] = []
  const sites: Child[] = []
  let isTrained = false
  const stopSites = () => Promise.all(sites.map((site) => site.stop(graceMs)))
  const endSites = async () => {
    // With a budget, they measure the model only now.
    const timer = systemClock.setTimer(plan.epsilon === undefined ? graceMs : gatherMs, stopSites)
    await Promise.all(sites.map(({ exited }) => exited))
    timer.cancel()
  }
  try {
    for (const words of own) {
      const fail = (message: string) =>
        failure.abort(new CliError('CLI_INPUT', printableReason(message)))
      const hear = (line: SiteLine | { readonly error: { readonly message: string } }) => {
        if ('error' in line) fail(line.error.message)
        else if (line.event === 'note' && line.isDoubt) doubts.push(printableReason(line.text))
        else if (line.event === 'note') note(printableReason(line.text))
        else if (line.event === 'ended' && line.report !== undefined) reports.push(line.report)
      }
      const site = new Child({
        words: ['learn', 'join', '-', '--json', ...words],
        input: await agent.invite({ roles: ['worker'] }),
        onLine: (line) => hear(line as SiteLine),
        onExit: ({ code, signal: name, stderr, error }) => {
          if (code === 0 || isTrained) return
          if (error?.code === 'LEARNING_DATASET_INVALID') fail(error.message)
          else
            fail(`a site of this machine has ended: ${name ?? `code ${code}`}${reasonOf(stderr)}`)
        },
      })
      sites.push(site)
    }
    const logger = await host.stderrLogger()
    const { model, report } = await withStandbys(
      role,
      { agent, say, logger, signal },
      (cluster) => {
        const training = runTableCoordinator({
          agent,
          plan,
          store,
          cluster,
          logger,
          sitesMin,
          onTurn,
          signer: { publicKey: publicKeyOf(agent.id), sign: agent.security.sign },
          onNote: (text) => note(printableReason(text)),
          clock: systemClock,
          random: systemRandom,
          gatherMs: waitMs ?? gatherMs,
          ownSites: own.length,
          patienceMs: waitMs ?? patienceMs,
          signal: AbortSignal.any([signal, failure.signal]),
          tell: (swarm) => say({ event: 'swarm', swarm }),
        })
        return tellingStop(training, whatStays(home))
      },
    )
    isTrained = true
    await endSites()
    if (report.sites.length > 0 || reports.length === 0) return { model, report }
    reports.sort((a, b) => (a.name < b.name ? -1 : 1))
    const outcome = { model, report: withVerdict({ ...report, sites: reports }) }
    await saveOutcome(store, outcome)
    return outcome
  } catch (error) {
    if (!(error instanceof LearningError)) throw error
    if (error.kind !== 'recoverable') {
      await stopSites()
      if (doubts.length === 0) throw error
      throw new LearningError(
        error.code,
        `${error.message}; see ${doubts.sort().slice(0, shownDoubtsMax).join('; ')}`,
      )
    }
    // A site of this machine also tells the line and the cell.
    if (error.reason === 'site_left' && sites.length > 0)
      await Promise.race([...sites.map(({ exited }) => exited), sleep(systemClock, graceMs)])
    failure.signal.throwIfAborted()
    if (home === undefined) throw error
    const mend =
      'run this again to go on, with --tokens N for sites that have no --home, or with --min-agents N for fewer sites'
    throw new LearningError(error.code, `${error.message}; ${mend}`, { kind: error.kind })
  } finally {
    await stopSites()
  }
}
