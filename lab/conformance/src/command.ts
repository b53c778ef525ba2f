// Runs one suite for `myelin conformance`, and prints its report.

import assert from 'node:assert/strict'
import { alignColumns, type Output, printable } from '@myelin/command'
import { formatCounts, type Report, tally } from './report.ts'
import { suites } from './suites.ts'

export const suiteNames: readonly string[] = [...suites.keys()]

/** Resolves with false if a case has failed, or none has passed. */
export async function runSuite(output: Output, run: Shown): Promise<boolean> {
  const suite = await (suites.get(run.suite) ?? assert.fail(run.suite))()
  const report = await tally(suite.run(run.directory), (current) => {
    output.progress(`${suite.name}: ${formatCounts(current)}`)
  })
  show(output, report, run)
  return report.failed === 0 && report.passed > 0
}

interface Shown {
  readonly suite: string
  readonly directory: string
  readonly isQuiet: boolean
}

function show(output: Output, report: Report, { suite, directory, isQuiet }: Shown): void {
  const { passed, failed, skipped, files, failures, skips } = report
  const document = {
    suite,
    directory,
    passed,
    failed,
    skipped,
    files: [...files].map(([file, counts]) => ({ file, ...counts })),
    failures: failures.map(({ file, name, reason }) => ({ file, name, reason })),
    failuresOmitted: failed - failures.length,
    skips: [...skips].map(([reason, count]) => ({ reason, count })),
  }
  output.result(document, function* () {
    if (!isQuiet) {
      yield* alignColumns(
        [...files].map(([file, counts]) => [printable(file), formatCounts(counts)]),
      )
    }
    for (const { file, name, reason } of failures) {
      yield `FAILED ${printable(file)} ${printable(name)}: ${printable(reason ?? 'no reason given')}`
    }
    if (failed > failures.length) yield `… and ${failed - failures.length} more failures`
    for (const [reason, count] of skips) yield `skipped ${count}: ${printable(reason)}`
    if (files.size === 0) yield `${directory} has no files of the suite ${suite}`
    yield formatCounts(report)
  })
}
