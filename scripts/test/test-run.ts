// Turns builds, checks and batches of tests into jobs for the pool, which share one report and one pace.

import { basename, resolve } from 'node:path'
import { type Batch, limitsMs, runBatch } from './batch.ts'
import { Child, stopChildren } from './child.ts'
import { Pace, Watchdog } from './pace.ts'
import { expectedMsOf } from './plan.ts'
import type { Job } from './pool.ts'
import { Report } from './report.ts'
import { builds, buildsFor, builtPaths, type Step } from './steps.ts'
import { exclusive } from './tiers.ts'
import type { FileTime } from './times.ts'

export class TestRun {
  readonly report: Report
  readonly pace: Pace = new Pace()
  readonly #batches: readonly Batch[]

  /** Sets the variables that tests inherit, and ends all children when this process is interrupted. */
  constructor(batches: readonly Batch[], seed: string) {
    this.#batches = batches
    this.report = new Report(batches.flatMap(({ files }) => files).length)
    // Hundreds of processes load the same sources; compiled once, each starts in half the time.
    process.env.NODE_COMPILE_CACHE ??= resolve('node_modules/.cache/compiled')
    Object.assign(process.env, builtPaths, { TEST_SEED: seed })
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, interrupt)
    process.stdout.on('error', interrupt)
  }

  stepJob([name, { command, needs = [], expectedMs }]: readonly [string, Step]): Job {
    return this.job({ name, needs, expectedMs, isUrgent: true }, async () => {
      const child = new Child(command)
      using watchdog = new Watchdog(this.pace, () => child.stop())
      watchdog.allow(name, limitsMs.slowTest + 4 * expectedMs)
      const code = await child.ended
      if (code === 0) return true
      const detail = child.takeOutput() || `It ended with ${code}.`
      this.report.result({ file: name, title: '', outcome: 'failed', detail, ms: 0, isSlow: false })
      return false
    })
  }

  batchJob(batch: Batch): Job {
    const [first = '', ...others] = batch.files
    const short = basename(first, '.test.ts') + (others.length > 0 ? ` +${others.length}` : '')
    // Under the name of a build, it would wait for itself.
    const name = short in builds ? basename(first) : short
    const expectedMs = expectedMsOf(batch)
    const needs = batch.files.flatMap(buildsFor)
    const isExclusive = exclusive.includes(first)
    return this.job({ name, needs, expectedMs, isExclusive }, async () => {
      const beganMs = performance.now()
      await runBatch(batch, { pace: this.pace, listener: this.report })
      this.pace.learn(expectedMs, performance.now() - beganMs)
      return true
    })
  }

  /** The report names it while it runs. */
  job(about: Omit<Job, 'run'>, work: () => Promise<boolean>): Job {
    const tracked = async (): Promise<boolean> => {
      this.report.running.add(about)
      return await work().finally(() => this.report.running.delete(about))
    }
    return { ...about, run: tracked }
  }

  /** Of the files that have run. */
  fileTimes(): ReadonlyMap<string, FileTime> {
    const { results, fileMs } = this.report
    const slow = Map.groupBy(
      results.filter((result) => result.isSlow),
      (result) => result.file,
    )
    const timeOf = (file: string, { part }: Batch): readonly [string, FileTime] => {
      const tests = slow.get(file) ?? []
      const outermost = tests.filter(
        ({ title }) => !tests.some((one) => title.startsWith(`${one.title} > `)),
      )
      const ms = fileMs.get(file) ?? 0
      // Tests that run side by side take longer in sum than their file does.
      const slowMs = Math.min(
        ms,
        outermost.reduce((sum, test) => sum + test.ms, 0),
      )
      return [file, { part, ms, slowMs }]
    }
    return new Map(
      this.#batches.flatMap((batch) =>
        batch.files.filter((file) => fileMs.has(file)).map((file) => timeOf(file, batch)),
      ),
    )
  }
}

/** The builds that these jobs wait for. */
export function buildsOf(jobs: readonly Job[]): readonly (readonly [string, Step])[] {
  const needed = new Set(jobs.flatMap(({ needs }) => needs))
  return Object.entries(builds).filter(([name]) => needed.has(name))
}

function interrupt(): void {
  stopChildren()
  process.exit(130)
}
