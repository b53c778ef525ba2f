// Which rows of requirements.ts the tests have proved by running.

import type { Citation, TestResult } from './events.ts'

export interface FinishedTests {
  readonly results: readonly Pick<TestResult, 'file' | 'title' | 'outcome'>[]
  readonly citations: readonly Citation[]
}

/** A citation counts if its test has passed, or all tests of its suite or file have. */
export function provedRows({ results, citations }: FinishedTests): ReadonlySet<string> {
  const byFile = Map.groupBy(results, (result) => result.file)
  const holds = ({ file, title }: Citation): boolean => {
    const covered = (byFile.get(file) ?? []).filter(
      (result) => title === '' || result.title === title || result.title.startsWith(`${title} > `),
    )
    return covered.length > 0 && covered.every(({ outcome }) => outcome === 'passed')
  }
  return new Set(citations.filter(holds).flatMap(({ rows }) => rows))
}
