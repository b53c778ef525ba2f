// Runs the tests with node:test and closes with one line of counts: `N passed, N failed, N skipped`.
//
//   node scripts/test.ts            everything
//   node scripts/test.ts unit       what needs no process of its own
//   node scripts/test.ts apart      real sockets and processes, simulations, long fuzzing: a process per file
//   node scripts/test.ts FILE …     these files
//   … --slowest                     lists the files that took longest, too

import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, writeFileSync } from 'node:fs'
import { enableCompileCache } from 'node:module'
import { dirname, join, relative, resolve } from 'node:path'
import { run } from 'node:test'
import { pathToFileURL } from 'node:url'
import { bundleCommand } from './bundle.ts'

const root = resolve(import.meta.dirname, '..')
process.chdir(root)
// Hundreds of processes load the same sources; compiled once, each starts in half the time.
process.env.NODE_COMPILE_CACHE ??= resolve(root, 'node_modules/.cache/compiled')
enableCompileCache(process.env.NODE_COMPILE_CACHE)

const everything = [
  ...globSync('{packages,apps,sdks}/*/test/**/*.test.ts'),
  ...globSync('examples/*/*.test.ts'),
].sort()
/** Real processes, and long computations: a process per file. */
const isApart = (path: string) => /\.(?:e2e|sim)\.test\.ts$|^apps\/.*\.fuzz\.test\.ts$/.test(path)
/** Of a process: those with the unit tests take longest. */
const lifetimeMsMax = 900_000
const selections: Readonly<Record<string, () => string[]>> = {
  unit: () => everything.filter((path) => !isApart(path)),
  apart: () => everything.filter(isApart),
}

const counts = { passed: 0, failed: 0, skipped: 0 }
const failures: string[] = []
const skips: string[] = []
const millisecondsOf = new Map<string, number>()

const words = process.argv.slice(2).filter((word) => word !== '--slowest')
const select = words.length === 1 ? selections[words[0] ?? ''] : undefined
const files = select?.() ?? (words.length > 0 ? words : everything)
const missing = files.filter((path) => !existsSync(path))
if (missing.length > 0) throw new Error(`there is no file ${missing.join(', ')}`)
const startedMs = performance.now()
// What computes for long begins first, so that nothing waits for it in the end.
const isLong = (path: string) => /\.(?:sim|fuzz)\.test\.ts$/.test(path)
const waiting = files.filter(isApart).sort((one, other) => +isLong(other) - +isLong(one))
const unit = files.filter((path) => !isApart(path))
const folder = resolve(root, 'dist/command')
if (waiting.length > 0) {
  await bundleCommand(folder)
  process.env.JOINED_COMMAND = join(folder, 'main.mjs')
}
if (waiting.some((path) => /(?:package|start-page)\.e2e/.test(path)))
  process.env.PACKED_PACKAGE = pack()
for (const [number, paths] of halvesOf(unit).entries())
  if (paths.length > 0) waiting.unshift(joined(paths, `unit-${number + 1}`))
// Two at a time.
await Promise.all([runWaiting(), runWaiting()])

if (process.argv.includes('--slowest')) {
  const slowest = [...millisecondsOf].sort(([, one], [, other]) => other - one).slice(0, 30)
  for (const [file, ms] of slowest)
    console.log(`${(ms / 1000).toFixed(1)} s  ${relative(root, file)}`)
}
for (const skip of skips) console.log(`skipped: ${skip}`)
for (const failure of failures) console.error(`\n${failure}`)
console.log(`\ntests took ${((performance.now() - startedMs) / 1000).toFixed(1)} s`)
console.log(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`)
if (counts.passed + counts.failed === 0) console.error('no test ran: check the file names')
process.exit(counts.failed > 0 || counts.passed === 0 ? 1 : 0)

/** Once, for the tests that install it. */
function pack(): string {
  const words = ['run', '-s', 'package', '--', '--pack-destination', 'dist']
  const name = execFileSync('npm', words, { encoding: 'utf8', shell: process.platform === 'win32' })
  return resolve(root, 'dist', name.trim().split('\n').at(-1) ?? '')
}

/** Each of two processes gets every other file. */
function halvesOf(paths: readonly string[]): readonly (readonly string[])[] {
  return [0, 1].map((half) => paths.filter((_, i) => i % 2 === half))
}

/**
 * One process runs many unit tests: starting it takes longer than most of them. None begins before all files are loaded.
 */
function joined(paths: readonly string[], name: string): string {
  const path = resolve(root, `dist/${name}.test.ts`)
  mkdirSync(dirname(path), { recursive: true })
  const lines = [
    "import { test } from 'node:test'",
    'const loaded = Promise.withResolvers()',
    `test('${name}.test.ts', () => loaded.promise)`,
    ...paths.map((one) => `await import(${JSON.stringify(pathToFileURL(resolve(one)))})`),
    'loaded.resolve()',
  ]
  writeFileSync(path, `${lines.join('\n')}\n`)
  return path
}

async function runWaiting(): Promise<void> {
  for (let path = waiting.shift(); path !== undefined; path = waiting.shift()) await runFile(path)
}

async function runFile(path: string): Promise<void> {
  const stream = run({
    files: [resolve(path)],
    execArgv: ['--conditions=@myelin/source'],
    timeout: lifetimeMsMax,
  })
  stream.on('test:pass', (event) => {
    if (event.nesting === 0 && event.file !== undefined && isRealTest(event)) {
      const earlierMs = millisecondsOf.get(event.file) ?? 0
      millisecondsOf.set(event.file, earlierMs + event.details.duration_ms)
    }
    if (event.details.type === 'suite') return
    if (event.skip !== undefined) {
      counts.skipped += 1
      skips.push(`${event.name}${typeof event.skip === 'string' ? ` (${event.skip})` : ''}`)
    } else if (isRealTest(event)) counts.passed += 1
  })
  stream.on('test:fail', (event) => {
    if (event.details.type === 'suite') return
    counts.failed += 1
    failures.push(`FAILED ${event.file ?? ''}\n  ${event.name}\n${explain(event.details.error)}`)
  })
  stream.on('test:stderr', (event) => process.stderr.write(event.message))
  stream.resume()
  await new Promise<void>((done) => stream.on('end', done))
}

/** With process isolation node:test reports each file as one more test; it is not one of ours. */
function isRealTest(event: { readonly name: string; readonly nesting: number }): boolean {
  return !event.name.endsWith('.test.ts')
}

function explain(error: unknown): string {
  const cause = error instanceof Error && error.cause !== undefined ? error.cause : error
  const text = cause instanceof Error ? (cause.stack ?? cause.message) : String(cause)
  return text.replace(/^/gm, '    ')
}
