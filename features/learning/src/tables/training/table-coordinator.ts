// Coordinates a training on tables: the survey, the rounds with their checkpoints, and the report.

import { base64Encode, describeError, err, hexEncode, ok, type Store } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { shown, unusable } from '@myelin/tables'
import { LearningError } from '../../errors.ts'
import { liarsAmong } from '../../rounds/average.ts'
import { demandDefences } from '../../rounds/defences.ts'
import { type RoundTask, runRounds } from '../../rounds/engine.ts'
import { TaskAccount } from '../../task-account.ts'
import type { Question, Setup, Sum } from '../questions.ts'
import { requireDenseForm, type TableModel } from '../table-model.ts'
import type { TableReport, TableRound } from '../table-report.ts'
import { tableModelToFile } from '../use/model-file.ts'
import { withVerdict } from '../use/report-verdict.ts'
import { agreeOnColumns } from './column-agreement.ts'
import { asked, Fit, firstCandidates } from './fit.ts'
import { planFit, type TablePlan } from './fit-plan.ts'
import { noiseDelta, PassAccount, tableDelta } from './pass-account.ts'
import { encodeJson, otherVersion, protocolVersion, siteReportOf } from './protocol.ts'
import { robustSum } from './robust-sum.ts'
import { nameOf, type RosterParts, SiteRoster } from './site-roster.ts'
import { type Checkpoint, loadCheckpoint, saveCheckpoint } from './table-checkpoint.ts'

export interface TableCoordinatorOptions
  extends Omit<RosterParts, 'wanted' | 'isPrivate' | 'isRobust'> {
  readonly plan: TablePlan
  /** Keeps the checkpoint and the privacy account. */
  readonly store: Store
  /** With so many sites, it goes on after the survey. By default it needs all, or two thirds with a rule. */
  readonly sitesMin?: number | undefined
  /** How long the sites have to join. */
  readonly gatherMs: number
  /** How many of them the caller has started. */
  readonly ownSites: number
  /** Called before the sites are told, so that an end that they hear of is stored. */
  readonly keep: (outcome: TableOutcome) => Promise<void>
}

export interface TableOutcome {
  readonly model: TableModel
  readonly report: TableReport
}

export async function runTableCoordinator(options: TableCoordinatorOptions): Promise<TableOutcome> {
  const { sites: wanted, isPrivate, epsilon, rule } = options.plan
  demandDefences('tables', { workers: wanted, isPrivate, rule }, options.random)
  using roster = new SiteRoster({ ...options, wanted, isPrivate, isRobust: rule !== undefined })
  const budget = epsilon === undefined ? undefined : { epsilon, delta: noiseDelta }
  const account = budget && (await TaskAccount.open(budget, options.store))
  const passes = account && new PassAccount(account)
  const attendance: Attendance = { fewest: undefined }
  const ask = async (question: Question, length: number) => {
    const pay = passes && (() => passes.pay(question, question.noise ?? 0))
    const summed = await roster.vectors(question, length, pay)
    const agents = summed.sites.map(({ agent }) => agent)
    attendance.fewest = attendance.fewest?.filter((agent) => agents.includes(agent)) ?? agents
    return summed.vectors
  }
  const sum: Sum = rule
    ? robustSum(ask, rule)
    : async (...asked) => (await ask(...asked)).reduce(add)
  try {
    const outcome = await train({ ...options, roster, sum, account, attendance })
    await options.keep(outcome)
    const ending = encodeJson({ model: base64Encode(tableModelToFile(outcome.model)) })
    for (const site of await roster.end(ending))
      options.onNote(`${nameOf(site)} has not confirmed the model; give it the exported file`)
    return outcome
  } catch (error) {
    // Sites wait for a coordinator that was stopped, or that can go on.
    const isFinal = error instanceof LearningError && error.kind !== 'recoverable'
    if (isFinal) await roster.end(encodeJson({ reason: describeError(error) }))
    throw error
  }
}

function add(sum: Float64Array, vector: Float64Array): Float64Array {
  for (let at = 0; at < sum.length; at += 1) sum[at]! += vector[at]!
  return sum
}

interface Attendance {
  /** The sites that were in every sum since this was last cleared. */
  fewest: readonly AgentId[] | undefined
}

interface Parts extends TableCoordinatorOptions {
  readonly attendance: Attendance
  readonly roster: SiteRoster
  readonly sum: Sum
  readonly account: TaskAccount | undefined
}

async function train(parts: Parts): Promise<TableOutcome> {
  const {
    plan,
    roster,
    store,
    sum,
    tell,
    signal,
    account,
    sitesMin = plan.sites - liarsIn(plan),
  } = parts
  let state!: Checkpoint
  let fit!: Fit
  let isSpent = false
  const task: RoundTask<TableRound> = {
    done: () => state.rounds.length,
    isOver: () => isSpent,
    async load() {
      const saved = await loadCheckpoint(store)
      if (saved !== undefined && account?.uses.length === 0)
        throw unusable(
          'the privacy account of this training is missing; put it back, or start anew with another --home',
        )
      if (saved !== undefined) state = saved
      return saved !== undefined
    },
    async begin(isResumed) {
      if (isResumed || plan.rule !== undefined) roster.settleFor(sitesMin)
      await roster.gather(parts.gatherMs, parts.ownSites)
      const sites = namesOf(roster)
      demandOneVersion(roster)
      if (!isResumed) state = await survey(parts, sites)
      roster.settleFor(sitesMin)
      await task.save()
      roster.setUp(state.setup)
      fit = new Fit(state.fit, sum, state.candidates)
      state.rounds.forEach(task.announce)
    },
    async train({ round }) {
      roster.readmit()
      try {
        await fit.round(round)
      } catch (error) {
        if (account?.refused.reason !== error || round === 1) throw error
        const why = 'repeated steps have used the budget up'
        state.notes.push(`${why}, so the training ended in round ${round}`)
        isSpent = true
        return err(why)
      }
      const { quality } = await fit.choose()
      state.rounds.push(
        attended(parts, state, { round, missing: [], metrics: quality?.metrics ?? {} }),
      )
      return ok(state.rounds.at(-1)!)
    },
    save: () => saveCheckpoint(store, state),
    announce({ missing, ...round }) {
      const away = Object.entries(state.sites).filter(([, name]) => missing.includes(name))
      const reasons = Object.fromEntries(away.map(([agent]) => [agent, 'was away']))
      const gaps = { updates: missing.length, measurements: missing.length, reasons }
      tell({
        kind: 'model-measured',
        ...round,
        bytes: 0,
        messages: 0,
        ...(missing.length > 0 && { missing: gaps }),
      })
    },
  }
  await runRounds(task, { rounds: plan.rounds, signal, tell })
  return await finish(parts, state, fit)
}

/** Adds the sites that were missing since the last call. */
function attended(
  { plan, roster, attendance }: Parts,
  state: Checkpoint,
  { round, metrics, missing: before }: Omit<TableRound, 'updates'>,
): TableRound {
  const { notes } = state
  const present = new Set<string>(attendance.fewest)
  attendance.fewest = undefined
  if (present.size === plan.sites && [...present].some((agent) => !(agent in state.sites))) {
    notes.push(`in round ${round}, a site was replaced or came back without its home`)
    state.sites = namesOf(roster)
  }
  for (const { agent, mark = '', presence } of roster.sites.filter((one) =>
    present.has(one.agent),
  )) {
    if ((state.marks[agent] ?? mark) !== mark)
      notes.push(`in round ${round}, the site ${shown(presence.name)} came back with other rows`)
    state.marks[agent] = mark
  }
  const away = Object.entries(state.sites).filter(([agent]) => !present.has(agent))
  const missing = [
    ...before,
    ...away.map(([, name]) => name).filter((name) => !before.includes(name)),
  ]
  return { round, updates: Object.keys(state.sites).length - missing.length, missing, metrics }
}

async function finish(parts: Parts, state: Checkpoint, fit: Fit): Promise<TableOutcome> {
  const [{ plan, roster, attendance }, { rounds, notes }] = [parts, state]
  const { chosen, quality } = await fit.choose()
  const answers = await roster.measure({ kind: 'scores', ...asked([chosen]) })
  const sites = [...answers].flatMap(
    ([{ presence }, body]) => siteReportOf(body, presence.name) ?? [],
  )
  const { schema, network } = await fit.finish(chosen)
  // The last fit counts as a part of the last round.
  const last = rounds.at(-1)
  if (last !== undefined && attendance.fewest !== undefined)
    rounds[rounds.length - 1] = attended(parts, state, last)
  const { epsilon, isPrivate } = plan
  const privacy = epsilon !== undefined && { privacy: { epsilon, delta: tableDelta } }
  const report = { schema, shape: requireDenseForm(network).shape, rounds, sites, isPrivate, notes }
  return {
    model: { schema, network, ...privacy },
    report: withVerdict({ ...report, ...(quality && { quality }), ...privacy }),
  }
}

async function survey(
  { plan: given, roster, sum, random, account }: Parts,
  sites: Checkpoint['sites'],
): Promise<Checkpoint> {
  const { plan, columns } = agreeOnColumns(given, roster, liarsIn(given))
  const { target, seed, epsilon, task, classes } = plan
  const isNamed = task === 'classes' || classes !== undefined
  const setup: Setup = {
    id: hexEncode(random.fill(new Uint8Array(16))),
    seed,
    hasBudget: epsilon !== undefined,
    ...(plan.rule && { isRobust: true }),
    columns,
    categorical: isNamed ? [...plan.categorical, target] : plan.categorical,
  }
  roster.setUp(setup)
  const { fit, notes } = await planFit(plan, { setup, sum, account })
  return {
    setup: { ...setup, layout: fit.layout },
    fit,
    candidates: firstCandidates(fit),
    sites,
    marks: {},
    rounds: [],
    notes: [...notes],
  }
}

function demandOneVersion(roster: SiteRoster): void {
  for (const site of roster.sites)
    if (site.presence.version !== protocolVersion)
      roster.exclude(site, otherVersion(site.presence.version, protocolVersion), unusable)
}

function liarsIn({ rule, sites }: TablePlan): number {
  return rule === undefined ? 0 : liarsAmong(sites)
}

function namesOf({ sites }: SiteRoster): Record<string, string> {
  return Object.fromEntries(sites.map(({ agent, presence }) => [agent, presence.name]))
}
