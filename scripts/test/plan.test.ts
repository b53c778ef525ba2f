import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { runsProduct } from './citations.ts'
import { planTests, type Tier } from './plan.ts'
import { type Job, runJobs } from './pool.ts'
import {
  exclusive,
  featurePaths,
  gate,
  hasSlowTests,
  isApart,
  isEndToEnd,
  lab,
  solitary,
  testFiles,
} from './tiers.ts'

const partsOf = (tier: Tier, ...words: string[]) =>
  planTests(tier, { words, workers: 2 }).batches.flatMap(({ files, part }) =>
    files.map((file) => ({ file, part })),
  )

/** The tiers that these lines run with all their files. */
const tiersOf = (lines: readonly string[]) =>
  lines.flatMap((line) => {
    const called = /^npm (?:test|run -s test:(\w+))(?: -- --retry)?$/.exec(line)
    return called ? [(called[1] ?? 'quick') as Tier] : []
  })

test('every test file of the repository runs whole in the full tier or in the lab', () => {
  const exclude = (path: string) => /^(?:node_modules|dist|target)$/.test(basename(path))
  const everywhere = globSync('**/*.test.ts', { exclude }).map((path) => path.replaceAll('\\', '/'))
  assert.deepEqual(testFiles(), everywhere.sort())
  const inGate = tiersOf(readFileSync('.ci/run', 'utf8').split('\n'))
  assert.deepEqual(inGate, ['quick', 'gate'])
  const whole = [...partsOf('full'), ...partsOf('lab')].filter(({ part }) => part === 'all')
  assert.deepEqual(whole.map(({ file }) => file).sort(), everywhere)
})

test('--memory leaves out the files with sockets and processes, and no others', () => {
  const { batches } = planTests('full', { words: [], workers: 2, isMemoryOnly: true })
  assert.deepEqual(
    batches.flatMap(({ files }) => files).sort(),
    partsOf('full')
      .flatMap(({ file }) => (isApart(file) ? [] : [file]))
      .sort(),
  )
})

test('files that may get a second try share no process with tests in memory', () => {
  for (const tier of ['quick', 'gate'] as const)
    for (const { files } of planTests(tier, { words: [], workers: 2 }).batches)
      assert.equal(new Set(files.map(isEndToEnd)).size, 1, files.join(', '))
})

test('slow tests are tagged where the plan finds them', () => {
  const sources = globSync([
    '{packages,features,integrations,runtime,apps,lab,sdks}/*/test/**/*.ts',
    '{examples/*,lab/test}/*.ts',
    'lab/fixtures/*/*.ts',
    'sdks/compliance/*.ts',
  ])
  for (const path of sources) {
    const source = readFileSync(path, 'utf8')
    if (!path.endsWith('.test.ts')) assert.ok(!hasSlowTests(path), `${path} is no test file`)
    else if (!hasSlowTests(path))
      assert.doesNotMatch(source, /\btags: [\w.]+\s*[,}]/, `${path}: write tags: ['slow']`)
  }
})

test('the files that the tiers list exist', () => {
  const files = new Set(testFiles())
  const listed = [Object.values(featurePaths), gate, ...Object.values(lab), solitary, exclusive]
  for (const file of listed.flat()) assert.ok(files.has(file), file)
})

test('no file of the gate asks for a program of others', () => {
  for (const file of gate)
    assert.doesNotMatch(readFileSync(file, 'utf8'), /skipWithoutTool\(/, file)
})

test('a word finds the tests of a feature in every package, and says what it leaves out', () => {
  const files = partsOf('quick', 'vault').map(({ file }) => file)
  for (const file of [
    'features/vault/test/liars.test.ts',
    'features/vault/test/agents/vault.e2e.test.ts',
  ])
    assert.ok(files.includes(file), file)
  assert.ok(files.every((file) => file.includes('vault')))
  const { leftOut } = planTests('quick', { words: ['node'], workers: 2 })
  const chosen = partsOf('quick', 'node').map(({ file }) => file)
  assert.ok(leftOut.length > 0)
  assert.deepEqual(
    [...new Set([...chosen, ...leftOut])].sort(),
    partsOf('full', 'node')
      .map(({ file }) => file)
      .sort(),
  )
})

test('the longest chain begins first, and what needs a failed job does not run', async () => {
  const begun: string[] = []
  const job = (name: string, expectedMs: number, ...needs: string[]): Job => ({
    name,
    expectedMs,
    needs,
    run: async () => begun.push(name) > 0 && name !== 'broken',
  })
  const jobs = [job('short', 2), job('long', 5), job('build', 1), job('user', 9, 'build')]
  const notRun = await runJobs([...jobs, job('broken', 1), job('victim', 0, 'broken')], 1)
  assert.deepEqual(begun, ['build', 'user', 'long', 'short', 'broken'])
  assert.deepEqual(
    notRun.map(({ name }) => name),
    ['victim'],
  )
})

test('an exclusive job runs when no other does', async () => {
  const events: string[] = []
  const job = (name: string, isExclusive = false): Job => ({
    name,
    isExclusive,
    needs: [],
    expectedMs: isExclusive ? 9 : 1,
    run: async () => {
      events.push(`${name} begins`)
      await Promise.resolve()
      return events.push(`${name} ends`) > 0
    },
  })
  await runJobs([job('x', true), job('y', true), job('a'), job('b')], 3)
  assert.equal(
    events.join(', '),
    'a begins, b begins, a ends, b ends, x begins, x ends, y begins, y ends',
  )
})

test('a pool grows while the machine is idle, up to its bound and never beside an exclusive job', async () => {
  const peaks: Record<string, number> = {}
  const ends: (() => void)[] = []
  const job = (name: string, more: Partial<Job> = {}): Job => ({
    name,
    needs: [],
    expectedMs: 1,
    ...more,
    run: () =>
      new Promise((resolve) => {
        peaks[name] = ends.push(() => resolve(true))
      }),
  })
  const peaksOf = async (idle: () => Promise<void>) => {
    const jobs = [job('heavy', { weight: 2 }), ...['a', 'b', 'c'].map((name) => job(name))]
    const all = [job('alone', { isExclusive: true }), ...jobs]
    const done = runJobs(all, 2, { workersMax: 4, idle }).then(() => true)
    while (!(await Promise.race([done, setImmediate()]))) ends.shift()?.()
    return { ...peaks }
  }
  const busy = await peaksOf(() => new Promise(() => {}))
  assert.deepEqual(busy, { heavy: 1, a: 1, b: 2, c: 2, alone: 1 })
  assert.deepEqual(await peaksOf(async () => {}), { heavy: 1, a: 2, b: 3, c: 3, alone: 1 })
})

test('a test file that only reads files is told from one that runs the product', () => {
  const reading = [
    `import assert from 'node:assert/strict'`,
    `import { readFileSync } from 'node:fs'`,
    `import { skipWithout, verifies } from '@myelin/testkit'`,
    `import type { BenchRow } from '../bench/harness.ts'\n`,
  ].join('\n')
  assert.equal(runsProduct(reading), false)
  assert.equal(runsProduct(`${reading}import {\n  createAgent,\n} from '@myelin/node'`), true)
  assert.equal(runsProduct(reading.replace('skipWithout', 'runTool')), true)
})
