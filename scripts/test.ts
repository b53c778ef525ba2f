// Runs the checks and the tests side by side. CONTRIBUTING.md describes the tiers.

import { resolve } from 'node:path'
import { pinPython } from './programs/python.ts'
import { readCommandLine } from './test/command-line.ts'
import { type Job, runJobs } from './test/pool.ts'
import { refusedSkips } from './test/skips.ts'
import { checks, gateChecks, type Step } from './test/steps.ts'
import { buildsOf, TestRun } from './test/test-run.ts'
import { isEndToEnd } from './test/tiers.ts'
import { recordTimes } from './test/times.ts'

process.chdir(resolve(import.meta.dirname, '..'))
pinPython()
const run = readCommandLine()
const { tier, words, plan, workers, rounds, isWhole, hasChecks } = run
const tests = new TestRun(plan.batches, run.seed)
const { report } = tests

const batchJobs = plan.batches.map((batch) => tests.batchJob(batch))
const stepJobs = steps().map((step) => tests.stepJob(step))
const notRun = await runJobs([...stepJobs, ...batchJobs], workers)
if (run.mayRetry) await retryFailedFiles()
for (let round = 2; round <= rounds && notRun.length === 0; round += 1) {
  report.beginRound(`round ${round} of ${rounds}`)
  await runJobs(batchJobs.map(withoutNeeds), workers)
}
if (run.recordsTimes) recordTimes(tests.fileTimes())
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
    const alone = tests.batchJob({ ...batch, files: [file] })
    if (!(await report.retry(file, alone.run))) return
  }
}

/** The first round has built what the tests need. */
function withoutNeeds(job: Job): Job {
  return { ...job, needs: [] }
}

function steps(): readonly (readonly [string, Step])[] {
  const needed = [...buildsOf(batchJobs)]
  if (isWhole && tier === 'gate') needed.push(...Object.entries(gateChecks))
  if (!hasChecks) return needed
  // Two compilers must not write the same files.
  const afterTypes = ([name, step]: readonly [string, Step]) =>
    [name, name === 'package' ? { ...step, needs: ['types'] } : step] as const
  return [...Object.entries(checks), ...needed.map(afterTypes)]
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
  if (run.isStrict) yield* refusedSkips(report.results)
}
