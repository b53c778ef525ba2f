// Runs units in one pool, also after a failure, and keeps the result of each as soon as it has ended.

import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { type Batch, limitsMs } from '../test/batch.ts'
import { Child } from '../test/child.ts'
import { idleCores } from '../test/idle-cores.ts'
import { Watchdog } from '../test/pace.ts'
import { planFiles } from '../test/plan.ts'
import { type Job, runJobs } from '../test/pool.ts'
import { provedRows } from '../test/proofs.ts'
import { failureLine } from '../test/report.ts'
import { refusedSkips } from '../test/skips.ts'
import { builtPaths } from '../test/steps.ts'
import { buildsOf, TestRun } from '../test/test-run.ts'
import { isApart } from '../test/tiers.ts'
import { recordTimes } from '../test/times.ts'
import { packageOf } from './inputs.ts'
import type { Results } from './results.ts'
import { type CommandStage, commandOf, type Stages } from './stages.ts'
import type { Tree } from './tree.ts'
import type { Unit } from './units.ts'

export interface Outcome {
  readonly ms: number
  /** The tests that failed, or the last lines of a command that did. Empty if the unit has passed. */
  readonly failures: readonly string[]
  /** Its inputs were edited meanwhile, so it is not known what it has checked. */
  readonly isInDoubt?: boolean
}

export interface RunParts {
  readonly stages: Stages
  readonly tree: Tree
  readonly results: Results
  readonly recordsTimes: boolean
  /** The tests in memory of their packages run first, because those find most faults of a change soonest. */
  readonly changes: readonly string[]
}

const logFolder = 'dist/long'
const lastLinesCount = 5
/** A command that takes this many times its usual time counts as hanging. */
const headroom = 4

export class UnitRun {
  readonly #units: readonly Unit[]
  readonly #parts: RunParts
  readonly #outcomes = new Map<Unit, Outcome>()
  /** Commands get what they would get in the user's shell, so that they fail in the same way there. */
  readonly #environment = { ...process.env }
  readonly #workers = availableParallelism() + 1
  readonly #testUnits: ReadonlyMap<string, Unit>
  readonly #batches: readonly Batch[]
  readonly #tests: TestRun

  constructor(units: readonly Unit[], parts: RunParts) {
    this.#units = units
    this.#parts = parts
    const tests = units.filter(({ stage }) => this.#commandOf(stage) === undefined)
    this.#testUnits = new Map(tests.map((unit) => [unit.name, unit]))
    this.#batches = planFiles([...this.#testUnits.keys()], this.#workers)
    this.#tests = new TestRun(this.#batches, '1')
  }

  /** Every unit has an outcome afterwards. */
  async run(): Promise<ReadonlyMap<Unit, Outcome>> {
    const { report } = this.#tests
    // Also after an interruption, because the next run will not repeat these files.
    if (this.#parts.recordsTimes) process.once('exit', () => recordTimes(this.#tests.fileTimes()))
    const batchJobs = this.#batches.map((batch) => this.#batchJob(batch))
    const jobs = [...this.#commandJobs([undefined, 'alone']), ...batchJobs]
    const builds = buildsOf(jobs).map((step) => this.#tests.stepJob(step))
    const overbooking = { workersMax: 2 * this.#workers, idle: idleCores }
    const names = new Set([...builds, ...jobs].map(({ name }) => name))
    const inOrder = (job: Job): Job => {
      const after = this.#commandOf(job.name)?.after ?? ''
      return names.has(after) ? { ...job, needs: [...job.needs, after] } : job
    }
    await runJobs(this.#commandJobs(['first']), 1)
    await runJobs([...builds, ...jobs.map(inOrder)], this.#workers, overbooking)
    await runJobs(this.#commandJobs(['last']), 1)
    report.close([])
    const notRun = { ms: 0, failures: ['not run, because a build has failed'] }
    return new Map(this.#units.map((unit) => [unit, this.#outcomes.get(unit) ?? notRun]))
  }

  #batchJob(batch: Batch): Job {
    const job = this.#tests.batchJob(batch)
    const run = async (): Promise<boolean> => {
      await job.run()
      this.#endBatch(batch)
      return true
    }
    const changed = new Set(this.#parts.changes.map(packageOf))
    const isUrgent = batch.files.some((file) => !isApart(file) && changed.has(packageOf(file)))
    return { ...job, run, isUrgent }
  }

  #endBatch({ files }: Batch): void {
    const { report } = this.#tests
    const touched = this.#parts.tree.touched()
    // A process that fails after its last test is reported as "FILE and others".
    const all = report.results.filter(({ file }) => files.includes(file.split(' and ')[0] ?? ''))
    const hasFailed = all.some(({ outcome }) => outcome === 'failed')
    for (const [file, unit] of this.#testUnits) {
      if (!files.includes(file)) continue
      const results = all.filter((result) => result.file === file || !files.includes(result.file))
      const failures = [
        ...results.filter(({ outcome }) => outcome === 'failed').map(failureLine),
        ...refusedSkips(results),
      ]
      const outcome = { ms: report.fileMs.get(file) ?? 0, failures }
      // An error that a test causes after its end shows only in the exit code, where the failure of a neighbour hides it.
      if (hasFailed && failures.length === 0) {
        this.#outcomes.set(unit, outcome)
        continue
      }
      const citations = report.citations.filter((citation) => citation.file === file)
      this.#end(unit, outcome, touched, [...provedRows({ results, citations })])
    }
  }

  #commandJobs(times: readonly CommandStage['when'][]): readonly Job[] {
    return [...Map.groupBy(this.#units, (unit) => unit.stage)].flatMap(([name, units]) => {
      const stage = this.#commandOf(name)
      if (stage === undefined || !times.includes(stage.when)) return []
      const about = {
        name,
        expectedMs: stage.minutes * 60_000,
        needs: stage.needsPackage ? ['package'] : [],
        weight: stage.weight ?? 1,
        isExclusive: stage.when === 'alone',
        // A fault of types or style is worth hearing early.
        isUrgent: stage.inputs === 'everything',
      }
      return [this.#tests.job(about, () => this.#runCommand(name, stage, units))]
    })
  }

  async #runCommand(name: string, stage: CommandStage, units: readonly Unit[]): Promise<true> {
    const { report, pace } = this.#tests
    const command = commandFor(stage, units)
    const log = join(logFolder, `${name}.log`)
    mkdirSync(logFolder, { recursive: true })
    writeFileSync(log, '')
    report.say(`== ${name} begins: ${command.join(' ')}`)
    const beganMs = performance.now()
    const child = new Child(command, {
      inherited: this.#environment,
      environment: {
        ...stage.environment,
        ...(stage.needsPackage && { PACKED_PACKAGE: builtPaths.PACKED_PACKAGE }),
      },
      onOutput: (text) => appendFileSync(log, text),
      keepsFolderAfterFailure: true,
    })
    using watchdog = new Watchdog(pace, () => child.stop())
    watchdog.allow(name, limitsMs.slowTest + headroom * stage.minutes * 60_000)
    const code = await child.ended
    const ms = performance.now() - beganMs
    const output = child.takeOutput()
    const verdict = code === 0 ? 'has passed' : `has FAILED (${code})`
    report.say(`== ${name} ${verdict} after ${Math.round(ms / 1000)} s; its output is in ${log}`)
    const shown = code === 0 ? output.split('\n').slice(-lastLinesCount).join('\n') : output
    if (shown !== '') report.say(shown.replace(/^/gm, '    '))
    const failures = code === 0 ? [] : failuresIn(output, code)
    const touched = this.#parts.tree.touched()
    for (const unit of units) this.#end(unit, { ms: ms / units.length, failures }, touched)
    return true
  }

  #end(unit: Unit, outcome: Outcome, touched: readonly string[], rows?: readonly string[]): void {
    const { tree, results } = this.#parts
    const isInDoubt = unit.isConcernedBy(touched)
    this.#outcomes.set(unit, { ...outcome, isInDoubt })
    if (isInDoubt) return
    const commit = tree.commit.slice(0, 8) + (unit.isConcernedBy(tree.uncommitted) ? '+' : '')
    results.keep(unit, { hasPassed: outcome.failures.length === 0, commit, ...(rows && { rows }) })
  }

  #commandOf(name: string): CommandStage | undefined {
    return commandOf(this.#parts.stages, name)
  }
}

function commandFor({ command }: CommandStage, units: readonly Unit[]): readonly string[] {
  const filled: Readonly<Record<string, string>> = {
    '{seed}': `${Number.parseInt(units[0]?.key.slice(0, 7) ?? '0', 16)}`,
    '{parts}': units.map(({ file }) => file).join(','),
  }
  return command.map((word) => filled[word] ?? word)
}

function failuresIn(output: string, code: number | string): readonly string[] {
  const lines = output.split('\n').filter((line) => line.trim() !== '')
  const named = lines.filter((line) => /^(?:failed|must not be skipped here): /.test(line))
  const shown = named.length > 0 ? named : lines.slice(-lastLinesCount)
  return typeof code === 'number' && shown.length > 0 ? shown : [...shown, `it ended with ${code}`]
}
