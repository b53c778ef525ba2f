// Runs the checks and the tests side by side. CONTRIBUTING.md describes the tiers.

import { availableParallelism } from 'node:os'
import { basename, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { type Batch, limitsMs, runBatch } from './test/batch.ts'
import { Child, stopChildren } from './test/child.ts'
import { Pace, Watchdog } from './test/pace.ts'
import { expectedMsOf, type Plan, planTests, type Tier, UsageError } from './test/plan.ts'
import { type Job, runJobs } from './test/pool.ts'
import { forgetRuns, keepRun } from './test/proofs.ts'
import { Report } from './test/report.ts'
import { isAcceptedSkip } from './test/skips.ts'
import { builds, buildsFor, builtPaths, checks, type Step } from './test/steps.ts'
import { type FileTime, recordTimes } from './test/times.ts'

const usage = `npm test [-- WORD|FILE …]            the checks and the quick tests, or the tests of a package or feature
npm run test:full [-- WORD …]        the checks and the whole suite
npm run test:lab [-- WORD …]         floods, benches, simulations, crashes, proofs, coverage
  --rest         with test:full: only the files that npm test does not run whole
  --strict       a skip fails unless scripts/test/skips.ts lists it; TEST_STRICT=1 does the same
  --seed N       another seed for the property tests
  --workers N    how many processes run at once
  --record       renews scripts/test/times.json`

const root = resolve(import.meta.dirname, '..')
process.chdir(root)
const { values, tier, words, workers, plan } = readCommandLine()
// Hundreds of processes load the same sources; compiled once, each starts in half the time.
process.env.NODE_COMPILE_CACHE ??= resolve(root, 'node_modules/.cache/compiled')
Object.assign(process.env, builtPaths, { TEST_SEED: values.seed })

const pace = new Pace()
const report = new Report(plan.batches.flatMap(({ files }) => files).length)
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, interrupt)
process.stdout.on('error', interrupt)

const isWhole = words.length === 0 && !values.checks
const hasChecks = words.length === 0 && (tier === 'quick' || tier === 'full')
if (isWhole && hasChecks) forgetRuns()
const notRun = await runJobs([...stepJobs(), ...plan.batches.map(batchJob)], workers)
if (isWhole) keepRun(tier, { results: report.results, citations: report.citations })
if (values.record) recordTimes(fileTimes())
const faults = [...faultsOfRun()]
report.close([...notes(), ...faults])
process.exitCode = faults.length > 0 || report.with('failed').length > 0 ? 1 : 0

function readCommandLine() {
  const flag = { type: 'boolean', default: false } as const
  const options = {
    ...{ full: flag, rest: flag, lab: flag, checks: flag, record: flag, help: flag },
    strict: { type: 'boolean', default: process.env.TEST_STRICT === '1' },
    seed: { type: 'string', default: '1' },
    workers: { type: 'string' },
  } as const
  try {
    const { values, positionals: words } = parseArgs({ options, allowPositionals: true })
    if (values.help) exit(usage, 0)
    for (const name of ['seed', 'workers'] as const)
      if (!/^[1-9]\d{0,8}$/.test(values[name] ?? '1'))
        throw new UsageError(`--${name} takes a whole number from 1`)
    if (values.checks && (words.length > 0 || values.lab || values.rest))
      throw new UsageError('npm run check takes no words: it runs all checks')
    const tier: Tier = (['lab', 'rest', 'full'] as const).find((name) => values[name]) ?? 'quick'
    // Outside the quick tier many tests wait for programs or timers, which leaves room for one more.
    const workers = Number(values.workers ?? availableParallelism() + (tier === 'quick' ? 0 : 1))
    const plan: Plan = values.checks
      ? { batches: [], leftOut: [] }
      : planTests(tier, words, workers)
    return { values, tier, words, workers, plan }
  } catch (error) {
    if (error instanceof UsageError) exit(error.message, 2)
    if (String(Reflect.get(Object(error), 'code')).startsWith('ERR_PARSE_ARGS'))
      exit(`${(error as Error).message.split('. ')[0]}\n${usage}`, 2)
    throw error
  }
}

function exit(message: string, code: number): never {
  ;(code === 0 ? console.log : console.error)(message)
  process.exit(code)
}

function interrupt(): void {
  stopChildren()
  process.exit(130)
}

function stepJobs(): readonly Job[] {
  const needed = new Set(plan.batches.flatMap(needsOf))
  const steps = Object.entries(builds).filter(([name]) => needed.has(name))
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
    watchdog.allow(name, limitsMs.slowTest)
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
  return job({ name, needs: needsOf(batch), expectedMs }, async () => {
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
  const run = async (): Promise<boolean> => {
    report.running.add(about)
    return await work().finally(() => report.running.delete(about))
  }
  return { ...about, run }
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
  if (!values.checks && report.with('passed').length + report.with('failed').length === 0)
    yield 'no test ran'
  if (!values.strict) return
  for (const { file, title, detail } of report.with('skipped'))
    if (!isAcceptedSkip(detail)) yield `must not be skipped here: ${file} › ${title} (${detail})`
}
