// Runs the checks and the tests side by side. CONTRIBUTING.md describes the tiers.

import { basename, resolve } from 'node:path'
import { type Batch, limitsMs, runBatch } from './test/batch.ts'
import { Child, stopChildren } from './test/child.ts'
import { readCommandLine } from './test/command-line.ts'
import { Pace, Watchdog } from './test/pace.ts'
import { expectedMsOf } from './test/plan.ts'
import { type Job, runJobs } from './test/pool.ts'
import { keepRun } from './test/proofs.ts'
import { Report } from './test/report.ts'
import { isAcceptedSkip } from './test/skips.ts'
import { builds, buildsFor, builtPaths, checks, gateChecks, type Step } from './test/steps.ts'
import { exclusive, isEndToEnd } from './test/tiers.ts'
import { type FileTime, recordTimes } from './test/times.ts'

const root = resolve(import.meta.dirname, '..')
process.chdir(root)
const run = readCommandLine()
const { tier, words, plan, workers, rounds, isWhole, hasChecks } = run
// Hundreds of processes load the same sources; compiled once, each starts in half the time.
process.env.NODE_COMPILE_CACHE ??= resolve(root, 'node_modules/.cache/compiled')
Object.assign(process.env, builtPaths, { TEST_SEED: run.seed })

const pace = new Pace()
const report = new Report(plan.batches.flatMap(({ files }) => files).length)
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, interrupt)
process.stdout.on('error', interrupt)

const notRun = await runJobs([...stepJobs(), ...plan.batches.map(batchJob)], workers)
if (run.mayRetry) await retryFailedFiles()
for (let round = 2; round <= rounds && notRun.length === 0; round += 1) {
  report.beginRound(`round ${round} of ${rounds}`)
  await runJobs(plan.batches.map(batchJob).map(withoutNeeds), workers)
}
if (isWhole && (tier === 'full' || tier === 'lab'))
  keepRun(tier, { results: report.results, citations: report.citations })
if (run.recordsTimes) recordTimes(fileTimes())
const faults = [...faultsOfRun()]
report.close([...notes(), ...faults])
process.exitCode = faults.length > 0 || report.with('failed').length > 0 ? 1 : 0

/** Only real sockets and processes excuse a failure. After any other, a second try would change nothing. */
async function retryFailedFiles(): Promise<void> {
  const failed = new Set(report.with('failed').map(({ file }) => file))
  if (![...failed].every(isEndToEnd)) return
  for (const file of failed) {
    const batch = plan.batches.find(({ files }) => files.includes(file))
    if (batch === undefined) return
    const alone = batchJob({ ...batch, files: [file] })
    if (!(await report.retry(file, alone.run))) return
  }
}

/** The first round has built what the tests need. */
function withoutNeeds(job: Job): Job {
  return { ...job, needs: [] }
}

function interrupt(): void {
  stopChildren()
  process.exit(130)
}

function stepJobs(): readonly Job[] {
  const needed = new Set(plan.batches.flatMap(needsOf))
  const steps = Object.entries(builds).filter(([name]) => needed.has(name))
  if (isWhole && tier === 'gate') steps.push(...Object.entries(gateChecks))
  if (!hasChecks) return steps.map(stepJob)
  // Two compilers must not write the same files.
  const afterTypes = ([name, step]: readonly [string, Step]) =>
    [name, name === 'package' ? { ...step, needs: ['types'] } : step] as const
  return [...Object.entries(checks), ...steps.map(afterTypes)].map(stepJob)
}

function stepJob([name, { command, needs = [], expectedMs }]: readonly [string, Step]): Job {
  return job({ name, needs, expectedMs, isUrgent: true }, async () => {
    const child = new Child(command)
    using watchdog = new Watchdog(pace, () => child.stop())
    watchdog.allow(name, limitsMs.slowTest + 4 * expectedMs)
    const code = await child.ended
    if (code === 0) return true
    const detail = child.takeOutput() || `It ended with ${code}.`
    report.result({ file: name, title: '', outcome: 'failed', detail, ms: 0, isSlow: false })
    return false
  })
}

function batchJob(batch: Batch): Job {
  const [first = '', ...others] = batch.files
  const short = basename(first, '.test.ts') + (others.length > 0 ? ` +${others.length}` : '')
  // Under the name of a build, it would wait for itself.
  const name = short in builds ? basename(first) : short
  const expectedMs = expectedMsOf(batch)
  const isExclusive = exclusive.includes(first)
  return job({ name, needs: needsOf(batch), expectedMs, isExclusive }, async () => {
    const beganMs = performance.now()
    await runBatch(batch, { pace, listener: report })
    pace.learn(expectedMs, performance.now() - beganMs)
    return true
  })
}

function needsOf({ files }: Batch): readonly string[] {
  return files.flatMap(buildsFor)
}

function job(about: Omit<Job, 'run'>, work: () => Promise<boolean>): Job {
  const tracked = async (): Promise<boolean> => {
    report.running.add(about)
    return await work().finally(() => report.running.delete(about))
  }
  return { ...about, run: tracked }
}

function fileTimes(): ReadonlyMap<string, FileTime> {
  const slow = Map.groupBy(
    report.results.filter((result) => result.isSlow),
    (result) => result.file,
  )
  const timeOf = (file: string, { part }: Batch): readonly [string, FileTime] => {
    const tests = slow.get(file) ?? []
    const outermost = tests.filter(
      ({ title }) => !tests.some((one) => title.startsWith(`${one.title} > `)),
    )
    const slowMs = outermost.reduce((sum, { ms }) => sum + ms, 0)
    return [file, { part, ms: report.fileMs.get(file) ?? slowMs, slowMs }]
  }
  return new Map(plan.batches.flatMap((batch) => batch.files.map((file) => timeOf(file, batch))))
}

function* notes(): Generator<string> {
  if (plan.leftOut.length > 0)
    yield `${plan.leftOut.length} files have more tests: npm run test:full -- ${words.join(' ')}`
}

function* faultsOfRun(): Generator<string> {
  if (notRun.length > 0)
    yield `not run, after a failure: ${notRun.map(({ name }) => name).join(', ')}`
  const isChecksOnly = hasChecks && !isWhole
  if (!isChecksOnly && report.with('passed').length + report.with('failed').length === 0)
    yield 'no test ran'
  if (!run.isStrict) return
  for (const { file, title, detail } of report.with('skipped'))
    if (!isAcceptedSkip(detail)) yield `must not be skipped here: ${file} › ${title} (${detail})`
}
