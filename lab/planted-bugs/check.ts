// Finds the planted bugs that have gone stale, without running what should find them.

import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { PlantedBug } from './list.ts'
import { patchedSources } from './patches.ts'

const root = resolve(import.meta.dirname, '../..')
const listingMsMax = 120_000
/** Many titles are computed, so the file has to load. A failing hook keeps its tests from running. */
const listOnly = `import { beforeEach } from 'node:test'; beforeEach(() => { throw new Error() })`

/** Names each patch that does not apply, and each test that does not exist. */
export function* staleBugs(bugs: readonly PlantedBug[]): Generator<string> {
  const titles = new Map<string, readonly string[]>()
  for (const { name, by } of bugs) {
    try {
      patchedSources(name)
    } catch (error) {
      yield `${name}: its patch does not apply; renew it with --save ${name}\n${(error as Error).message}`
    }
    if (!('test' in by) || isWrittenIn(by.test, by.title)) continue
    if (!titles.has(by.test)) titles.set(by.test, titlesOf(by.test))
    if (!titles.get(by.test)?.includes(by.title))
      yield `${name}: ${by.test} has no test "${by.title}"`
  }
}

/** The top-level tests in a TAP report. */
export function testResults(tap: string): { title: string; isFailed: boolean }[] {
  const lines = [...tap.matchAll(/^(not )?ok \d+ - (.*)$/gm)]
  return lines.map(([, not, title = '']) => ({ title, isFailed: not !== undefined }))
}

/** Most titles stand in their file as they are, which is much quicker to see than to load the file. */
function isWrittenIn(file: string, title: string): boolean {
  const path = resolve(root, file)
  return existsSync(path) && readFileSync(path, 'utf8').includes(`\ntest('${title}',`)
}

function titlesOf(file: string): readonly string[] {
  const hook = `--import=data:text/javascript,${encodeURIComponent(listOnly)}`
  const words = ['--conditions=@myelin/source', hook, '--test-reporter=tap', '--test-force-exit']
  const options = { cwd: root, encoding: 'utf8', timeout: listingMsMax } as const
  const { stdout } = spawnSync(process.execPath, [...words, file], options)
  return testResults(stdout).map(({ title }) => title)
}
