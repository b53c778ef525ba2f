// A training that lasts, as one process with the coordinator and a worker of its own. It keeps a record of what happens
// in its folder, and shows it.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { shellWord } from '@myelin/base'
import { liveBlock, type Output, printable, usageError } from '@myelin/command'
import type { TableReport } from '../../tables/table-report.ts'
import type { TrainingHost } from '../host.ts'
import { workersFolder } from '../names.ts'
import type { ExperimentPlan } from '../sites/experiment-plan.ts'
import { siteReturnMs } from '../sites/limits.ts'
import { isReady } from '../sites/protocol.ts'
import { SiteExperiment } from '../sites/site-experiment.ts'
import { listenBeside } from '../sites/training-addresses.ts'
import { Child, reasonOf } from '../swarm/child.ts'
import { coordinateTraining, trainingOf } from '../swarm/coordinate-training.ts'
import type { StandbyRole } from '../swarm/coordinators.ts'
import type { TrainingLine } from '../swarm/events.ts'
import type { TableTrainingParts } from '../tables/coordinate-tables.ts'
import { isOnTables, readingWords, tablePlanOf } from '../tables/table-plan.ts'
import { coordinateModel, type ModelTrainingOptions } from './coordinate-model.ts'
import { isOwnModel, type LearnOptionValues, modelPlanOf, trainingValues } from './learn-options.ts'
import { withModelPrivacy } from './model-privacy.ts'
import { Recorder } from './recorder.ts'
import { gapNotes } from './round-gaps.ts'
import { type ProgramLink, type Steering, steer } from './steering.ts'
import {
  enterFailure,
  newRecord,
  recoverResults,
  type TrainingRecord,
  trainingHome,
} from './training-record.ts'
import { mainMetric, shownMetric, trainingLines } from './training-view.ts'

export const networkName = 'network.safetensors'

/** People need some time to start workers on other machines. */
const gatherMs = 60_000
const graceMs = 3_000

export interface LastingTrainingOptions {
  readonly host: TrainingHost
  readonly home: string
  readonly given: LearnOptionValues
  /** What an earlier run has left. */
  readonly before: TrainingRecord | undefined
  readonly here: number | undefined
  readonly tokens: number | undefined
  /** How long a training on tables waits for a site. */
  readonly waitMs?: number | undefined
  /** With how many sites it goes on. */
  readonly sitesMin?: number | undefined
  /** Only for your own model. */
  readonly steering: Steering | undefined
  /** Only with standing sites. */
  readonly experiment?: ExperimentPlan | undefined
  /** Only with standby coordinators. */
  readonly role?: StandbyRole | undefined
  readonly program: ProgramLink
  readonly listen: readonly string[]
  readonly output: Output
  readonly signal: AbortSignal
}

export class LastingTraining {
  readonly #options: LastingTrainingOptions
  readonly #record: TrainingRecord
  readonly #here: number
  readonly #tokens: number
  readonly #workers: Child[] = []
  readonly #block: ReturnType<typeof liveBlock> | undefined
  readonly #recorder: Recorder
  #seenTokens = 0

  /** Checks the options before anything is written. */
  static async open(options: LastingTrainingOptions): Promise<LastingTraining> {
    const { given, before, home } = options
    const tables = isOnTables(given) ? tablePlanOf(given) : undefined
    const hasModel = isOwnModel(given.model)
    const digits =
      hasModel || tables ? undefined : await trainingOf({ ...trainingValues(given, ''), home })
    const plan =
      digits?.plan ??
      (tables
        ? { ...tables, workers: tables.sites }
        : await withModelPrivacy(modelPlanOf(given), given))
    if (tables && options.here !== undefined)
      throw usageError('--data makes this machine a site; leave out --here')
    if (tables && given.data !== undefined)
      await (await import('../tables/site-table.ts')).openSiteTable(given.data, given)
    const record: TrainingRecord = {
      ...newRecord({ options: given, rounds: plan.rounds, wanted: plan.workers }, before),
      listen:
        options.listen.length > 0 ? options.listen : (before?.listen ?? defaultListen(options)),
      ...(options.steering && { steering: options.steering }),
      ...(digits && { plan: digits.plan }),
      ...(options.role && { standbys: options.role.standbys }),
    }
    if (before !== undefined) await recoverResults(home, record)
    const here = options.here ?? (hasModel || (tables && given.data === undefined) ? 0 : 1)
    if (hasModel && here > 0)
      throw usageError('only your own programs can train your model; leave out --here')
    const others =
      before === undefined && !options.experiment ? Math.max(0, plan.workers - here) : 0
    return new LastingTraining({ ...options, home }, record, here, options.tokens ?? others)
  }

  private constructor(
    options: LastingTrainingOptions,
    record: TrainingRecord,
    here: number,
    others: number,
  ) {
    this.#options = options
    this.#record = record
    this.#recorder = new Recorder(record, options.home)
    // A training on tables starts the site of this machine itself.
    this.#here = options.given.target === undefined ? here : 0
    this.#tokens = this.#here + others
    const isWatched = process.stderr.isTTY === true && !options.output.isJson
    if (isWatched) this.#block = liveBlock(process.stderr)
  }

  async run(): Promise<void> {
    const { given, home, host, role, signal } = this.#options
    const coordinator = { home, role, listen: this.#record.listen, tokens: String(this.#tokens) }
    const noMesh = { discovery: undefined, bootstrap: [], 'mesh-key': undefined }
    const alone = { standbys: undefined, join: undefined }
    const say = (line: TrainingLine) => this.#hear(line)
    const { onTurn } = this.#recorder
    const parts = { host, say, onTurn, signal, gatherMs, epsilonBefore: this.#record.epsilon }
    let report: TableReport | undefined
    try {
      if (given.target !== undefined) report = await this.#runTables(parts)
      else if (isOwnModel(given.model))
        await this.#runModel(
          { ...coordinator, ...noMesh, model: given.model, frozen: given.frozen },
          parts,
        )
      else {
        const training = trainingValues(given, join(home, networkName))
        await coordinateTraining({ ...training, ...coordinator, ...noMesh, ...alone }, parts)
      }
      this.#record.state = 'ended'
    } catch (error) {
      if (!signal.aborted) enterFailure(this.#record, error)
      throw error
    } finally {
      if (this.#record.state !== 'ended') this.#record.state = 'stopped'
      await Promise.all(this.#workers.map((worker) => worker.stop(graceMs)))
      for (const worker of this.#record.workers)
        if (worker.state !== 'sent away') worker.state = 'away'
      await this.#recorder[Symbol.asyncDispose]()
      this.#block?.end()
    }
    const { results, rounds } = this.#record
    const lines = report && (await import('../../tables/use/report-text.ts')).reportLines(report)
    this.#options.output.record(
      { event: 'ended', rounds, results, ...(report && { report }) },
      () =>
        [
          ...(lines ?? trainingLines(this.#record, home, this.#options.output.columns)),
          '',
          `take the result with: myelin learn export FILE${home === trainingHome ? '' : ` --home ${shellWord(home)}`}`,
        ].join('\n'),
    )
  }

  async #runModel(
    options: Omit<ModelTrainingOptions, 'steered'>,
    shared: Omit<Parameters<typeof coordinateModel>[1], 'note'>,
  ): Promise<void> {
    const { given, home, host, steering, program, output, experiment } = this.#options
    const parts = { ...shared, note: (text: string) => this.#note(text) }
    const plan = await withModelPrivacy(modelPlanOf(given), given)
    const aggregates = given.aggregate === true
    using steered = await steer(plan, steering, { ...program, aggregates, home, output })
    if (experiment === undefined) return await coordinateModel({ ...options, steered }, parts)
    const sitesMin = steering?.quorum ?? plan.workers
    const show = (line: object, text: string) => {
      if ('agent' in line) {
        this.#record.siteStates = { ...this.#record.siteStates, [String(line.agent)]: text }
        const { [String(line.agent)]: _, ...others } = this.#record.siteTroubles ?? {}
        const isWell = 'state' in line && (isReady(String(line.state)) || line.state === 'finished')
        this.#record.siteTroubles = isWell ? others : { ...others, [String(line.agent)]: text }
        this.#recorder.save()
      }
      if (output.isJson) output.record({ ...line, text }, () => '')
      else this.#note(text)
    }
    const sites = new SiteExperiment(experiment, {
      host,
      home,
      sitesMin,
      signal: parts.signal,
      show,
    })
    const needsAll = sitesMin === plan.workers
    const whole = { quorum: plan.sample ?? plan.workers, ...steered.plan, needsAll }
    const hooks = {
      ...steered.hooks,
      doWorkersRestart: true,
      firstWorkers: () => Math.max(sitesMin, sites.ready),
      ...(needsAll && { gatherMs: siteReturnMs }),
    }
    try {
      await coordinateModel(
        {
          ...options,
          steered: { ...steered, plan: whole, hooks },
          gather: (agent) => sites.gather(agent),
          agentHome: experiment.agentHome,
        },
        { ...parts, signal: sites.signal },
      )
    } catch (error) {
      throw sites.explain(error)
    } finally {
      await sites.close()
    }
  }

  async #runTables(parts: Omit<TableTrainingParts, 'note'>): Promise<TableReport> {
    const { given, home, waitMs, sitesMin, role } = this.#options
    const { coordinateTables } = await import('../tables/coordinate-tables.ts')
    const site = [`--data=${given.data}`, `--home=${join(home, workersFolder, '1')}`]
    const own = given.data === undefined ? [] : [[...site, ...readingWords(given)]]
    const { listen } = this.#record
    const options = {
      plan: tablePlanOf(given),
      home,
      listen,
      own,
      tokens: this.#tokens,
      waitMs,
      sitesMin,
      role,
    }
    const { report } = await coordinateTables(options, {
      ...parts,
      note: (text) => this.#note(text),
    })
    if (report.privacy !== undefined) this.#record.epsilon = report.privacy.epsilon
    return report
  }

  #hear(line: TrainingLine): void {
    if (line.event === 'token') {
      this.#giveToken(line.token)
      return
    }
    const { output } = this.#options
    if (line.event === 'standby-token') {
      output.record(line, () => `token for another coordinator (--join): ${line.token}`)
      return
    }
    this.#recorder.hear(line)
    if (output.isJson) output.record(line, () => '')
    else if (this.#block === undefined) this.#tellPlainly(line)
    for (const note of gapNotes(this.#record, line)) this.#note(note)
    this.#draw()
  }

  /** The first tokens are for the workers of this machine. */
  #giveToken(token: string): void {
    const { output } = this.#options
    this.#seenTokens += 1
    if (this.#seenTokens <= this.#here) {
      this.#startWorker(this.#seenTokens, token)
      return
    }
    const isFirst = this.#seenTokens === this.#here + 1
    const isTables = this.#options.given.target !== undefined
    const isForPrograms = this.#record.plan === undefined && !isTables
    if (isFirst && !output.isJson) {
      const what = isForPrograms ? 'tokens for your programs' : 'further workers'
      output.note(`${what}, each for one of them:`)
    }
    const how = isForPrograms
      ? token
      : `myelin learn join ${token}${isTables ? ' --data TABLE.csv' : ''}`
    output.record({ event: 'token', token }, () => how)
  }

  #startWorker(number: number, token: string): void {
    const { given, home } = this.#options
    const words = ['swarm', 'work', '--json', '--token', '-', '--name', `worker-${number}`]
    const earlier = join(home, `worker-${number}`)
    words.push('--home', existsSync(earlier) ? earlier : join(home, workersFolder, `${number}`))
    if (given.data !== undefined) words.push('--data', given.data)
    if (given.private === true) words.push('--private')
    const worker = new Child({
      words,
      input: token,
      onLine: () => {},
      onExit: ({ code, signal, stderr }) => {
        if (this.#record.state === 'ended' || this.#record.state === 'stopped') return
        this.#note(`worker-${number} has ended: ${signal ?? `code ${code}`}${reasonOf(stderr)}`)
      },
    })
    this.#workers.push(worker)
  }

  /** One line for each round, where nothing can be redrawn. */
  #tellPlainly(line: TrainingLine): void {
    if (line.event === 'connected')
      this.#note(`${printable(line.name, 40)} has joined as ${line.agent}`)
    if (line.event === 'standby') this.#note(`${line.agent} stands by`)
    if (line.event !== 'swarm') return
    if (line.swarm.kind === 'leading') this.#note('this coordinator leads')
    if (line.swarm.kind === 'waiting' && this.#record.state === 'training')
      this.#note(`waiting for workers: ${line.swarm.workers} of ${line.swarm.wanted} are here`)
    if (line.swarm.kind === 'round-finished' || line.swarm.kind === 'model-measured') {
      const { round, metrics, updates } = this.#record.results.at(-1) ?? { round: 0, updates: 0 }
      const name = mainMetric(this.#record)
      const value = name === undefined ? undefined : metrics?.[name]
      const found = value === undefined ? '' : `: ${shownMetric(name ?? '', value)}`
      this.#note(
        `round ${round} of ${this.#record.rounds}${found}, from ${updates} ${updates === 1 ? 'update' : 'updates'}`,
      )
    }
  }

  #note(text: string): void {
    if (this.#block !== undefined) this.#block.note(text)
    else if (!this.#options.output.isJson) this.#options.output.note(text)
  }

  #draw(): void {
    // Tokens stand above the picture.
    if (this.#seenTokens < this.#tokens) return
    this.#block?.draw(trainingLines(this.#record, this.#options.home, process.stderr.columns))
  }
}

function defaultListen({ experiment }: LastingTrainingOptions): readonly string[] {
  if (experiment === undefined) return []
  const listen = listenBeside(experiment.listen)
  if (listen.length > 0) return listen
  throw usageError(
    'your agent listens on no IP address; give one that the sites reach with --listen',
  )
}
