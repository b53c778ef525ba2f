// Runs test files with V8's counters on, and adds the lines that they run to a tally.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BundleMaps } from './bundle-maps.ts'
import { Counts } from './counts.ts'
import type { Tally, Tests } from './tally.ts'

const collectEveryMs = 10_000
/** After this time, a process has written its counts. */
const writingMs = 3_000

export interface Measuring {
  /** What the files count as. */
  readonly tests: Tests
  /** The tally is saved there while the tests run. */
  readonly resultFile?: string
}

/** Resolves to whether the tests have passed. */
export async function measure(
  tally: Tally,
  files: readonly string[],
  { tests, resultFile }: Measuring,
): Promise<boolean> {
  const env = {
    ...process.env,
    // Node hands this on to every child, even to one that gets an environment of its own, and turns the compile cache off.
    NODE_V8_COVERAGE: temporaryFolder(),
    COVERAGE_MAPS: temporaryFolder(),
    COVERAGE_STRIPPED: temporaryFolder(),
  }
  // Some tests run programs as other users.
  chmodSync(env.NODE_V8_COVERAGE, 0o1777)
  const [counts, maps] = [new Counts(env.NODE_V8_COVERAGE), new BundleMaps(env.COVERAGE_MAPS)]
  const collect = (beforeMs?: number): void => {
    for (const script of counts.take(beforeMs)) tally.add(script, tests, maps)
    if (resultFile !== undefined) tally.save(resultFile)
  }
  const command = ['scripts/test.ts', '--full', ...files]
  const runner = spawn(process.execPath, command, { env, stdio: ['ignore', 2, 2] })
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => runner.kill())
  using _ = setInterval(() => collect(Date.now() - writingMs), collectEveryMs)
  const [code] = await once(runner, 'close')
  collect()
  if (runner.killed) process.exit(130)
  return code === 0
}

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-coverage-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  return folder
}
