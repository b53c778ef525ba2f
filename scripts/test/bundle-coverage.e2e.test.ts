import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { BundleMaps } from '../coverage/bundle-maps.ts'
import { Counts } from '../coverage/counts.ts'
import { faultsOf } from '../coverage/figures.ts'
import { type Source, Tally } from '../coverage/tally.ts'
import { unitFloor } from '../coverage-goals.ts'

const program = `import { isMainThread, Worker } from 'node:worker_threads' // source only
function neverCalled(): void { // missed
  console.log('never') // missed
}
function shakenOut(): void { // missed
  console.log('dropped') // missed
}
function sign(size: number): number {
  if (size < 0) {
    neverCalled() // missed
    return -1 // missed
  }
  return 1
}
const unused = 1 // source only
console.log('${'ü'.repeat(40)}', sign(process.pid))
console.log(
  process.pid > 0 ? '${'ü'.repeat(40)}' :
    'none', // missed
)
if (isMainThread) {
  new Worker(import.meta.filename)
} else { // source only
  console.log('in a thread')
}
`
const folder = realpathSync(mkdtempSync(join(tmpdir(), 'myelin-')))
const source = join(folder, 'program.mts')
const bundle = join(folder, 'out/program.mjs')
const mapsFolder = join(folder, 'maps')
const maps = new BundleMaps(mapsFolder)

before(() => {
  writeFileSync(source, program)
  mkdirSync(mapsFolder)
  const build = `const { write } = await import(process.argv[1])
    await write({ program: process.argv[2] }, { folder: process.argv[3], isOutside: () => true })`
  const words = ['-e', build, import.meta.resolve('../bundle.ts'), source, join(folder, 'out')]
  execFileSync(process.execPath, words, { env: { COVERAGE_MAPS: mapsFolder } })
})
after(() => rmSync(folder, { recursive: true }))

test('a bundle misses the lines that its source misses, and those that it has dropped', () => {
  assert.deepEqual(missedIn(measure(source)), linesWith(/missed/))
  assert.deepEqual(missedIn(measure(bundle)), linesWith(/missed|source only/))
  assert.deepEqual(readdirSync(join(folder, 'out')), ['program.mjs'])
})

test('a bundle does not count as in memory', () => {
  assert.equal(measure(bundle).sources[0]?.memory.size, 0)
  assert.notEqual(measure(source).sources[0]?.memory.size, 0)
})

test('a rewritten copy of a bundle does not count', () => {
  const code = readFileSync(bundle, 'utf8')
  const [copy, rewritten] = [join(folder, 'program.mjs'), `import "node:os";\n${code}`]
  writeFileSync(copy, rewritten)
  assert.equal(measure(copy).sources[0]?.all.size, 0)
})

test('a filled compile cache changes no figure', () => {
  const cache = { NODE_COMPILE_CACHE: join(folder, 'compiled') }
  execFileSync(process.execPath, [bundle], { env: { ...cache, NODE_V8_COVERAGE: '' } })
  assert.deepEqual(missedIn(measure(bundle, cache)), linesWith(/missed|source only/))
})

test('a saved result holds until its source changes', (t) => {
  const file = join(folder, 'result.json')
  measure(source).save(file)
  const same = new Tally([source])
  assert.deepEqual(same.load(file), [])
  assert.deepEqual(missedIn(same), linesWith(/missed/))
  appendFileSync(source, '\n')
  t.after(() => writeFileSync(source, program))
  const changed = new Tally([source])
  assert.deepEqual(changed.load(file), [source])
  assert.equal(changed.sources[0]?.all.size, 0)
})

test('the gate fails one line below each goal', () => {
  const lines = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1)
  const faults = (name: string, memory: number, all: number): string[] => {
    const starts = lines(100).map((line) => ({ line, offset: line }))
    const covered = { memory: new Set(lines(memory)), all: new Set(lines(all)) }
    return [...faultsOf([{ path: `packages/${name}/src/a.ts`, digest: '', starts, ...covered }])]
  }
  assert.deepEqual(faults('wire', 90, 90), [])
  assert.deepEqual(faults('wire', 89, 90), ['wire is below 90 % in memory'])
  assert.deepEqual(faults('new', unitFloor - 1, 89), [
    'new is below 90 % with all tests',
    `all together are below ${unitFloor} % in memory`,
    'all together are below 90 % with all tests',
  ])
})

function measure(path: string, environment: Readonly<Record<string, string>> = {}): Tally {
  const counts = mkdtempSync(join(folder, 'counts-'))
  execFileSync(process.execPath, [path], { env: { ...environment, NODE_V8_COVERAGE: counts } })
  const tally = new Tally([source])
  for (const script of new Counts(counts).take()) tally.add(script, 'memory', maps)
  assert.deepEqual(readdirSync(counts), [])
  return tally
}

function missedIn({ sources }: Tally): readonly number[] {
  const { starts, all } = sources[0] as Source
  return starts.map(({ line }) => line).filter((line) => !all.has(line))
}

function linesWith(mark: RegExp): readonly number[] {
  return program.split('\n').flatMap((text, index) => (mark.test(text) ? [index + 1] : []))
}
