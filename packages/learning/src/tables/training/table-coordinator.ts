// Coordinates a training on tables: the survey, the rounds with their checkpoints, and the report.

import { base64Encode, describeError, hexEncode, type Store } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { LearningError } from '../../errors.ts'
import { TaskAccount } from '../../task-account.ts'
import { shown, unusable } from '../files/refusal.ts'
import type { Setup, Sum } from '../questions.ts'
import { requireDenseForm, type TableModel } from '../table-model.ts'
import type { TableReport, TableRound } from '../table-report.ts'
import { tableModelToFile } from '../use/model-file.ts'
import { withVerdict } from '../use/report-verdict.ts'
import { asked, Fit, firstCandidates } from './fit.ts'
import { planFit, type TablePlan } from './fit-plan.ts'
import { noiseDelta, PassAccount, tableDelta } from './pass-account.ts'
import { encodeJson, protocolVersion, siteReportOf } from './protocol.ts'
import { nameOf, type RosterParts, SiteRoster } from './site-roster.ts'
import { type Checkpoint, loadCheckpoint, saveCheckpoint } from './table-checkpoint.ts'

export interface TableCoordinatorOptions extends Omit<RosterParts, 'wanted' | 'isPrivate'> {
  readonly plan: TablePlan
  /** Keeps the checkpoint and the privacy account. */
  readonly store: Store
  /** With so many sites, it goes on after the survey. By default it needs all. */
  readonly sitesMin?: number | undefined
  /** How long the sites have to join. */
  readonly gatherMs: number
  /** How many of them the caller has started. */
  readonly ownSites: number
  readonly onNote: (note: string) => void
  /** Called before the sites are told, so that an end that they hear of is stored. */
  readonly keep: (outcome: TableOutcome) => Promise<void>
}

export interface TableOutcome {
  readonly model: TableModel
  readonly report: TableReport
}

export async function runTableCoordinator(options: TableCoordinatorOptions): Promise<TableOutcome> {
  const { sites: wanted, isPrivate, epsilon } = options.plan
  using roster = new SiteRoster({ ...options, wanted, isPrivate })
  const budget = epsilon === undefined ? undefined : { epsilon, delta: noiseDelta }
  const account = budget && (await TaskAccount.open(budget, options.store))
  const passes = account && new PassAccount(account)
  const attendance: Attendance = { fewest: undefined }
  const sum: Sum = async (question, length) => {
    const pay = passes && (() => passes.pay(question, question.noise ?? 0))
    const summed = await roster.sum(question, length, pay)
    const agents = summed.sites.map(({ agent }) => agent)
    attendance.fewest = attendance.fewest?.filter((agent) => agents.includes(agent)) ?? agents
    return summed.sum
  }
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
  const { plan, roster, store, sum, tell, account, attendance, sitesMin = plan.sites } = parts
  const saved = await loadCheckpoint(store)
  if (saved !== undefined) roster.settleFor(sitesMin)
  await roster.gather(parts.gatherMs, parts.ownSites)
  demandOneVersion(roster)
  const state = saved ?? (await survey(parts))
  const { rounds, notes } = state
  const save = () => saveCheckpoint(store, state)
  roster.settleFor(sitesMin)
  const attended = (round: number, before: readonly string[] = []) => {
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
    return { round, updates: plan.sites - missing.length, missing }
  }
  await save()
  roster.setUp(state.setup)
  const fit = new Fit(state.fit, sum, state.candidates)
  const told = ({ missing, ...round }: TableRound) => {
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
  }
  rounds.forEach(told)
  for (let round = rounds.length + 1; round <= plan.rounds; round += 1) {
    tell({ kind: 'round-started', round, rounds: plan.rounds })
    try {
      await fit.round(round)
    } catch (error) {
      if (account?.refused.reason !== error || round === 1) throw error
      notes.push(`repeated steps have used the budget up, so the training ended in round ${round}`)
      break
    }
    const { quality } = await fit.choose()
    rounds.push({ ...attended(round), metrics: quality?.metrics ?? {} })
    await save()
    told(rounds.at(-1)!)
  }
  const { chosen, quality } = await fit.choose()
  const answers = await roster.measure({ kind: 'scores', ...asked([chosen]) })
  const sites = [...answers].flatMap(
    ([{ presence }, body]) => siteReportOf(body, presence.name) ?? [],
  )
  const { schema, network } = await fit.finish(chosen)
  // The last fit counts as a part of the last round.
  const last = rounds.at(-1)
  if (last !== undefined && attendance.fewest !== undefined)
    rounds[rounds.length - 1] = { ...last, ...attended(last.round, last.missing) }
  const { epsilon, isPrivate } = plan
  const privacy = epsilon !== undefined && { privacy: { epsilon, delta: tableDelta } }
  const report = { schema, shape: requireDenseForm(network).shape, rounds, sites, isPrivate, notes }
  return {
    model: { schema, network, ...privacy },
    report: withVerdict({ ...report, ...(quality && { quality }), ...privacy }),
  }
}

async function survey({ plan, roster, sum, random, account }: Parts): Promise<Checkpoint> {
  const { target, seed, epsilon, task, classes } = plan
  const isNamed = task === 'classes' || classes !== undefined
  const setup: Setup = {
    id: hexEncode(random.fill(new Uint8Array(16))),
    seed,
    hasBudget: epsilon !== undefined,
    columns: agreeOnColumns(plan, roster),
    categorical: isNamed ? [...plan.categorical, target] : plan.categorical,
  }
  roster.setUp(setup)
  const { fit, notes } = await planFit(plan, { setup, sum, account })
  return {
    setup: { ...setup, layout: fit.layout },
    fit,
    candidates: firstCandidates(fit),
    sites: namesOf(roster),
    marks: {},
    rounds: [],
    notes: [...notes],
  }
}

function demandOneVersion({ sites }: SiteRoster): void {
  const other = sites.find(({ presence }) => presence.version !== protocolVersion)
  if (other !== undefined)
    throw unusable(
      `${nameOf(other)} has another version of Myelin; install the same one on all machines`,
    )
}

function namesOf({ sites }: SiteRoster): Record<string, string> {
  return Object.fromEntries(sites.map(({ agent, presence }) => [agent, presence.name]))
}

/** A column that one site lacks may be a misspelt one, so it is not left out in silence. */
function agreeOnColumns(
  { target, ignore, categorical, numeric = [] }: TablePlan,
  { sites }: SiteRoster,
): string[] {
  const all = new Set(sites.flatMap(({ presence }) => presence.columns))
  const unknown = [target, ...ignore, ...categorical, ...numeric].find((name) => !all.has(name))
  if (unknown !== undefined) {
    const some = [...all].slice(0, 20).map(shown).join(', ')
    throw unusable(`no table has a column ${shown(unknown)}; they have ${some}`)
  }
  const inputs = [...all].filter((name) => ![target, '', ...ignore].includes(name)).sort()
  if (inputs.length === 0) throw unusable(`there is no column besides ${shown(target)}`)
  for (const site of sites) {
    const lacking = [target, ...inputs].find((name) => !site.presence.columns.includes(name))
    if (lacking === undefined) continue
    const mend = lacking === target ? 'rename it there' : 'rename it there, or start with --ignore'
    throw unusable(`${nameOf(site)} has no column ${shown(lacking)}; ${mend}`)
  }
  return [...inputs, target]
}
