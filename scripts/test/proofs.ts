// Which rows of requirements.ts the tests have proved by running. Each run of a whole tier keeps its results, so that the
// stages of .ci/long can be judged together.

import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Citation, TestResult } from './events.ts'

export interface KeptRun {
  readonly results: readonly Pick<TestResult, 'file' | 'title' | 'outcome'>[]
  readonly citations: readonly Citation[]
}

const folder = resolve(import.meta.dirname, '../../dist/test-runs')

export function keepRun(name: string, run: KeptRun): void {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, `${name}.json`), JSON.stringify(run))
}

/** Results from before a change prove nothing about it. */
export function forgetRuns(): void {
  rmSync(folder, { recursive: true, force: true })
}

export function keptRuns(): readonly KeptRun[] {
  return globSync('*.json', { cwd: folder }).map((name) =>
    JSON.parse(readFileSync(join(folder, name), 'utf8')),
  )
}

/** A citation counts if its test has passed, or all tests of its suite or file have. */
export function provedRows(runs: readonly KeptRun[]): ReadonlySet<string> {
  const byFile = Map.groupBy(
    runs.flatMap((run) => run.results),
    (result) => result.file,
  )
  const holds = ({ file, title }: Citation): boolean => {
    const covered = (byFile.get(file) ?? []).filter(
      (result) => title === '' || result.title === title || result.title.startsWith(`${title} > `),
    )
    return covered.length > 0 && covered.every(({ outcome }) => outcome === 'passed')
  }
  return new Set(runs.flatMap((run) => run.citations.filter(holds).flatMap(({ rows }) => rows)))
}
