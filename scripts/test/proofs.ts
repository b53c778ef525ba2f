// Which rows of requirements.ts the tests have proved by running. Each whole run of the suite or of the lab keeps its results, so that the
// stages of .ci/long can be judged together.

import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Citation, TestResult } from './events.ts'

export interface KeptRun {
  readonly results: readonly Pick<TestResult, 'file' | 'title' | 'outcome'>[]
  readonly citations: readonly Citation[]
}

const root = resolve(import.meta.dirname, '../..')
const folder = join(root, 'dist/test-runs')

export function keepRun(name: string, run: KeptRun): void {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, `${name}.json`), JSON.stringify({ ...run, sources: sourcesDigest() }))
}

/** Results from before a change prove nothing about it, so only those of the present sources count. */
export function keptRuns(): readonly KeptRun[] {
  const present = sourcesDigest()
  return globSync('*.json', { cwd: folder })
    .map((name) => JSON.parse(readFileSync(join(folder, name), 'utf8')))
    .filter(({ sources }) => sources === present)
}

/** Of the commit, and of the changes to its files. */
function sourcesDigest(): string {
  const git = (...words: string[]): string =>
    `${spawnSync('git', words, { cwd: root, maxBuffer: Number.POSITIVE_INFINITY }).stdout}`
  return hash('sha256', git('rev-parse', 'HEAD') + git('diff', 'HEAD'))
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
