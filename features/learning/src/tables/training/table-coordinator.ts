// The task of a training on tables: the survey, the rounds with their checkpoints, and the report.

import { err, hexEncode, ok, type Random, type Result } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { Coordinator } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { shown, unusable } from '@myelin/tables'
import {
  type CoordinatorParts,
  runCoordinator,
  type Training,
} from '../../coordination/coordinator.ts'
import { demand, LearningError } from '../../errors.ts'
import type { ModelEvent } from '../../own-model/model-events.ts'
import { usesKey } from '../../privacy/worker-uses.ts'
import type { ReceiptTerms } from '../../receipts/receipt-notice.ts'
import { maskedWorkersMin } from '../../robust/groups.ts'
import { demandDefences } from '../../rounds/defences.ts'
import type { RoundAttempt } from '../../rounds/engine.ts'
import { TaskAccount } from '../../task-account.ts'
import type { Question, Setup, Sum } from '../questions.ts'
import { requireDenseForm } from '../table-model.ts'
import type { TableRound } from '../table-report.ts'
import { tableModelToFile } from '../use/model-file.ts'
import { withVerdict } from '../use/report-verdict.ts'
import { agreeOnColumns } from './column-agreement.ts'
import { asked, Fit, firstCandidates } from './fit.ts'
import { planFit, type TablePlan } from './fit-plan.ts'
import { noiseDelta, PassAccount, tableDelta } from './pass-account.ts'
import { bytesOfNumbers, otherVersion, protocolVersion, siteReportOf } from './protocol.ts'
import { robustSum } from './robust-sum.ts'
import { liarsIn, nameOf, type RosterParts, SiteRoster } from './site-roster.ts'
import { SiteSums, type Vectors } from './site-sums.ts'
import {
  type Checkpoint,
  loadCheckpoint,
  loadOutcome,
  saveCheckpoint,
  saveOutcome,
  type TableOutcome,
  tableKeys,
} from './table-checkpoint.ts'

export interface TableCoordinatorOptions
  extends CoordinatorParts,
    Pick<RosterParts, 'onNote' | 'patienceMs' | 'tell' | 'onTurn'> {
  readonly plan: TablePlan
  readonly random: Random
  /** With so many sites, it goes on after the survey. By default it needs all but those that may lie. */
  readonly sitesMin?: number | undefined
  /** How long the sites have to join. */
  readonly gatherMs: number
  /** How many of them the caller has started. */
  readonly ownSites: number
}

export async function runTableCoordinator(options: TableCoordinatorOptions): Promise<TableOutcome> {
  const { plan, random, tell } = options
  const { sites: workers, isPrivate, rule, epsilon } = plan
  demandDefences('tables', { workers, isPrivate, rule }, random)
  const budget = epsilon === undefined ? undefined : { epsilon, delta: noiseDelta }
  return await runCoordinator<TableRound, TableOutcome>(options, {
    rounds: plan.rounds,
    terms: plan,
    keys: [...tableKeys, usesKey],
    hasBudget: budget !== undefined,
    onEvent: tell,
    open: async (store, signal) =>
      new TableTraining(
        { ...options, store, signal },
        budget && (await TaskAccount.open(budget, store)),
      ),
    isFinal: (error) => error instanceof LearningError && error.kind !== 'recoverable',
    summaryOf: () => null,
    adopt: async (store) => {
      const [outcome, state] = [await loadOutcome(store), await loadCheckpoint(store)]
      demand(outcome !== undefined, 'LEARNING_SWARM_FAILED', 'the stored model cannot be read')
      for (const round of state?.rounds ?? []) tell(roundEvent(state!, round))
      return outcome
    },
  })
}

class TableTraining implements Training<TableRound, TableOutcome> {
  readonly #options: TableCoordinatorOptions
  readonly #account: TaskAccount | undefined
  readonly #passes: PassAccount | undefined
  readonly #roster: SiteRoster
  readonly #sums: SiteSums
  readonly #sum: Sum
  #state!: Checkpoint
  #fit!: Fit
  /** That of a coordinator which has stopped before it could dismiss the sites. */
  #stored: TableOutcome | undefined
  /** The sites that were in every sum since this was last cleared. */
  #attending: readonly AgentId[] | undefined
  /** The last step of the fit, which a receipt covers. */
  #step: (Pick<Vectors, 'sent'> & Pick<Question, 'numbers'>) | undefined
  #isSpent = false

  constructor(options: TableCoordinatorOptions, account: TaskAccount | undefined) {
    const { sites: wanted, isPrivate, rule } = options.plan
    const parts = { ...options, wanted, isPrivate, rule }
    this.#options = options
    this.#account = account
    this.#passes = account && new PassAccount(account)
    this.#roster = new SiteRoster(parts)
    this.#sums = new SiteSums(this.#roster, parts)
    const ask = (question: Question, length: number) => this.#ask(question, length)
    this.#sum = rule ? robustSum(ask, rule) : async (...all) => (await ask(...all)).reduce(add)
  }

  get coordinator(): Coordinator {
    return this.#roster.coordinator
  }

  done(): number {
    return this.#state?.rounds.length ?? 0
  }

  isOver(): boolean {
    return this.#isSpent || this.#stored !== undefined
  }

  async load(): Promise<boolean> {
    const { store } = this.#options
    const saved = await loadCheckpoint(store)
    if (saved === undefined) return false
    if (this.#account?.uses.length === 0)
      throw unusable(
        'the privacy account of this training is missing; put it back, or start anew with another --home',
      )
    this.#state = saved
    this.#stored = await loadOutcome(store)
    return true
  }

  async begin(isResumed: boolean): Promise<void> {
    const { plan, gatherMs, patienceMs, ownSites } = this.#options
    const roster = this.#roster
    const least = plan.isPrivate ? maskedWorkersMin(plan.rule) : 1
    const sitesMin = Math.max(least, this.#options.sitesMin ?? plan.sites - liarsIn(plan))
    if (this.#stored !== undefined) {
      roster.settleFor(0)
      await roster.gather(patienceMs, 0)
    } else {
      if (isResumed || plan.rule !== undefined) roster.settleFor(sitesMin)
      await roster.gather(gatherMs, ownSites)
      const names = namesOf(roster)
      for (const site of roster.sites)
        if (site.presence.version !== protocolVersion)
          roster.exclude(site, otherVersion(site.presence.version, protocolVersion), unusable)
      if (!isResumed) this.#state = await this.#survey(names)
      roster.settleFor(sitesMin)
      await this.save()
      this.#sums.setUp(this.#state.setup)
      this.#fit = new Fit(this.#state.fit, this.#sum, this.#state.candidates)
    }
    for (const round of this.#state.rounds) this.announce(round)
  }

  async train({ round }: RoundAttempt): Promise<Result<TableRound, string>> {
    const { rounds, notes } = this.#state
    this.#roster.readmit()
    try {
      await this.#fit.round(round)
    } catch (error) {
      if (this.#account?.refused.reason !== error || round === 1) throw error
      const why = 'repeated steps have used the budget up'
      notes.push(`${why}, so the training ended in round ${round}`)
      this.#isSpent = true
      return err(why)
    }
    const { quality } = await this.#fit.choose()
    rounds.push(this.#attended({ round, missing: [], metrics: quality?.metrics ?? {} }))
    return ok(rounds.at(-1)!)
  }

  save(): Promise<void> {
    return saveCheckpoint(this.#options.store, this.#state)
  }

  receiptOf({ round }: TableRound): ReceiptTerms {
    const { numbers, sent } = this.#step!
    return {
      round,
      sent: sent(),
      before: sha256(bytesOfNumbers(numbers)),
      after: sha256(bytesOfNumbers(asked(this.#fit.candidates).numbers)),
      epsilon: this.#account?.spent ?? Number.POSITIVE_INFINITY,
      sampling: this.#account === undefined ? 'shuffled' : 'once',
    }
  }

  announce(round: TableRound): void {
    this.#options.tell(roundEvent(this.#state, round))
  }

  /** The outcome is stored first, so that no site hears of one that could be lost. */
  async finish(): Promise<TableOutcome> {
    const { store, onNote } = this.#options
    const outcome = this.#stored ?? (await this.#outcome())
    await saveOutcome(store, outcome)
    for (const site of await this.#sums.deliver(tableModelToFile(outcome.model)))
      onNote(`${nameOf(site)} has not confirmed the model; give it the exported file`)
    return outcome
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#roster[Symbol.dispose]()
  }

  async #ask(question: Question, length: number): Promise<readonly Float64Array[]> {
    const passes = this.#passes
    const pay = passes && (() => passes.pay(question, question.noise ?? 0))
    const { vectors, sites, sent } = await this.#sums.vectors(question, length, pay)
    const agents = sites.map(({ agent }) => agent)
    this.#attending = this.#attending?.filter((agent) => agents.includes(agent)) ?? agents
    if (question.kind === 'gradients') this.#step = { numbers: question.numbers, sent }
    return vectors
  }

  async #survey(sites: Checkpoint['sites']): Promise<Checkpoint> {
    const { plan: given, random } = this.#options
    const { plan, columns } = agreeOnColumns(given, await this.#sums.columns(), this.#roster)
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
    this.#sums.setUp(setup)
    const { fit, notes } = await planFit(plan, { setup, sum: this.#sum, account: this.#account })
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

  /** Adds the sites that were missing since the last call. */
  #attended({ round, metrics, missing: before }: Omit<TableRound, 'updates'>): TableRound {
    const [state, roster] = [this.#state, this.#roster]
    const present = new Set<string>(this.#attending)
    this.#attending = undefined
    const hasNew = [...present].some((agent) => !(agent in state.sites))
    if (present.size === this.#options.plan.sites && hasNew) {
      state.notes.push(`in round ${round}, a site was replaced or came back without its home`)
      state.sites = namesOf(roster)
    }
    for (const { agent, mark = '', presence } of roster.sites) {
      if (!present.has(agent)) continue
      const note = `in round ${round}, the site ${shown(presence.name)} came back with other rows`
      if ((state.marks[agent] ?? mark) !== mark) state.notes.push(note)
      state.marks[agent] = mark
    }
    const away = Object.entries(state.sites).filter(([agent]) => !present.has(agent))
    const missing = [
      ...before,
      ...away.map(([, name]) => name).filter((name) => !before.includes(name)),
    ]
    return { round, updates: Object.keys(state.sites).length - missing.length, missing, metrics }
  }

  async #outcome(): Promise<TableOutcome> {
    const { rounds, notes } = this.#state
    const { chosen, quality } = await this.#fit.choose()
    const answers = await this.#sums.measure({ kind: 'scores', ...asked([chosen]) })
    const sites = [...answers].flatMap(
      ([{ presence }, body]) => siteReportOf(body, presence.name) ?? [],
    )
    const { schema, network } = await this.#fit.finish(chosen)
    // The last fit counts as a part of the last round.
    const last = rounds.at(-1)
    if (last !== undefined && this.#attending !== undefined)
      rounds[rounds.length - 1] = this.#attended(last)
    const { epsilon, isPrivate } = this.#options.plan
    const privacy = epsilon !== undefined && { privacy: { epsilon, delta: tableDelta } }
    const report = {
      schema,
      shape: requireDenseForm(network).shape,
      rounds,
      sites,
      isPrivate,
      notes,
    }
    return {
      model: { schema, network, ...privacy },
      report: withVerdict({ ...report, ...(quality && { quality }), ...privacy }),
    }
  }
}

function roundEvent({ sites }: Checkpoint, { missing, ...round }: TableRound): ModelEvent {
  const away = Object.entries(sites).filter(([, name]) => missing.includes(name))
  const reasons = Object.fromEntries(away.map(([agent]) => [agent, 'was away']))
  const gaps = { updates: missing.length, measurements: missing.length, reasons }
  const traffic = { bytes: 0, messages: 0 }
  return {
    kind: 'model-measured',
    ...round,
    ...traffic,
    ...(missing.length > 0 && { missing: gaps }),
  }
}

function add(sum: Float64Array, vector: Float64Array): Float64Array {
  for (let at = 0; at < sum.length; at += 1) sum[at]! += vector[at]!
  return sum
}

function namesOf({ sites }: SiteRoster): Record<string, string> {
  return Object.fromEntries(sites.map(({ agent, presence }) => [agent, presence.name]))
}
