// Measures what the tests in memory cover of all packages and of the command, and fails below the goals:
// `npm run lab -- unit-coverage [--files N]`. A file that no test loads counts as not covered. A test that fails only lowers the
// figure; its own tier reports it.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { unitFloor, unitGoal, unitPackages } from './coverage-goals.ts'
import { type CountedRange, CoveredLines } from './covered-lines.ts'
import { isApart, isInLab, testFiles } from './test/tiers.ts'

interface Counts {
  readonly result: readonly {
    readonly url: string
    readonly functions: readonly { readonly ranges: readonly CountedRange[] }[]
  }[]
}

type Source = { readonly path: string; readonly lines: CoveredLines }

const { values } = parseArgs({ options: { files: { type: 'string', default: '10' } } })
process.chdir(resolve(import.meta.dirname, '..'))
const sources = new Map<string, Source>(
  globSync('{packages,apps}/*/src/**/*.ts')
    .filter((path) => !path.endsWith('.d.ts'))
    .map((path) => [
      pathToFileURL(path).href,
      { path: path.replaceAll('\\', '/'), lines: new CoveredLines(readFileSync(path, 'utf8')) },
    ]),
)
await measure()
const all = [...sources.values()]
const faults: string[] = []
for (const [name, files] of Map.groupBy(all, ({ path }) => path.split('/')[1] ?? ''))
  if (print(name, files) < unitGoal && unitPackages.includes(name))
    faults.push(`${name} is below ${unitGoal} %`)
const missed = ({ lines }: Source): number => lines.total - lines.covered
console.log('\nThe files that miss most:')
for (const file of all.toSorted((a, b) => missed(b) - missed(a)).slice(0, Number(values.files)))
  print(file.path, [file])
console.log()
if (print('all', all) < unitFloor) faults.push(`all together are below ${unitFloor} %`)
for (const fault of faults) console.error(`coverage: ${fault}`)
process.exitCode = faults.length > 0 ? 1 : 0

async function measure(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-coverage-'))
  try {
    const files = testFiles().filter((path) => !isApart(path) && !isInLab(path))
    // V8 counts nothing exactly in code that it has taken from a cache.
    const env = { ...process.env, NODE_V8_COVERAGE: folder, NODE_DISABLE_COMPILE_CACHE: '1' }
    const words = ['scripts/test.ts', '--full', ...files]
    await once(spawn(process.execPath, words, { env, stdio: ['ignore', 2, 2] }), 'close')
    for (const name of readdirSync(folder)) add(readFileSync(join(folder, name), 'utf8'))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function add(text: string): void {
  // A process that is killed may have written a part.
  if (!text.trimEnd().endsWith('}')) return
  for (const { url, functions } of (JSON.parse(text) as Counts).result)
    sources.get(url)?.lines.add(functions.flatMap(({ ranges }) => ranges))
}

/** Returns the share in percent. */
function print(name: string, files: readonly Source[]): number {
  const sum = (key: 'covered' | 'total') => files.reduce((all, { lines }) => all + lines[key], 0)
  const percent = (100 * sum('covered')) / Math.max(1, sum('total'))
  console.log(`${percent.toFixed(1).padStart(5)} % of ${`${sum('total')}`.padStart(6)}  ${name}`)
  return percent
}
