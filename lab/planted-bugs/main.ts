// Plants known bugs, one after the other, in a copy of the sources, and sees whether what should find each does:
// the measure of the tests and the simulator themselves. A bug counts as found when exactly its test fails, or
// its scenario reports a violation; the same test, and the same seeds, must pass without the bug.
//
//   npm run lab -- planted-bugs                   all, and a table
//   npm run lab -- planted-bugs --only lost-fin   those whose names begin like this
//   npm run lab -- planted-bugs --write           also writes lab/planted-bugs/README.md
//   npm run lab -- planted-bugs --check           only checks that each patch applies and each test exists
//   npm run lab -- planted-bugs --save NAME       saves the unstaged changes, or those of the files after it, as a patch

import { spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { libraryFolders } from '../../scripts/layers/workspaces.ts'
import { staleBugs, testResults } from './check.ts'
import { type PlantedBug, plantedBugs } from './list.ts'
import { patchedSources, savePatch } from './patches.ts'

const root = resolve(import.meta.dirname, '../..')
const pageFolders = ['docs', 'spec', 'design']
const copied = [
  ...libraryFolders,
  ...pageFolders,
  'apps',
  'examples',
  'lab',
  'scripts',
  'requirements.ts',
]
const settings = ['package.json', 'tsconfig*.json', 'layers.json']
const leftOut = /(?:^|\/)(?:node_modules|dist|\.git)(?:\/|$)|\.tsbuildinfo$/
/** A bug that makes its finder run for so long is found, too: as a hang. */
const patienceMs = 900_000
const liesCount = 20_000
const trainingsCount = 40
/** A trial that fails keeps its homes, so they are put into the copy. */
const trialFile = 'lab/faults/jobs/main.ts'
const trialWords = ['--store', 'sqlite-at', '--jobs', '1500', '--kills', '30', '--seed', '1']
const stormFile = 'lab/faults/storm/main.ts'

interface Verdict {
  readonly isFound: boolean
  readonly how: string
  readonly seconds: number
  /** Seeds that ran, the failing one included. */
  readonly seeds?: number
}

/** The sources without history and build results, importing each other and not the originals. */
class Copy implements Disposable {
  readonly path = realpathSync(mkdtempSync(join(tmpdir(), 'myelin-planted-')))

  constructor() {
    const entries = [...copied, ...globSync(settings, { cwd: root })]
    for (const entry of entries.filter((name) => existsSync(join(root, name)))) {
      const filter = (source: string) => !leftOut.test(source.slice(root.length))
      cpSync(join(root, entry), join(this.path, entry), { recursive: true, filter })
    }
    const modules = join(this.path, 'node_modules')
    mkdirSync(join(modules, '@myelin'), { recursive: true })
    for (const entry of readdirSync(join(root, 'node_modules'))) {
      const original = join(root, 'node_modules', entry)
      if (entry !== '@myelin') symlinkSync(original, join(modules, entry))
    }
    for (const folder of globSync(
      '{packages,features,integrations,runtime,apps,lab}/*/package.json',
      {
        cwd: this.path,
      },
    ).map(dirname))
      symlinkSync(join(this.path, folder), join(modules, '@myelin', basename(folder)))
    // Some packages need another version of a dependency than the one at the root.
    for (const own of globSync('{packages,features,integrations,runtime}/*/node_modules', {
      cwd: root,
    }))
      symlinkSync(join(root, own), join(this.path, own))
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true })
  }

  /** Applies a bug's patch until what is returned is disposed. */
  plant({ name }: PlantedBug): Disposable {
    const originals = new Map<string, string>()
    for (const [file, source] of patchedSources(name)) {
      const path = join(this.path, file)
      originals.set(path, readFileSync(path, 'utf8'))
      writeFileSync(path, source)
    }
    return {
      [Symbol.dispose]: () => {
        for (const [path, text] of originals) writeFileSync(path, text)
      },
    }
  }

  /** Runs what should find the bug. */
  seek({ by }: PlantedBug, seeds?: number): Verdict {
    const startedMs = performance.now()
    const seconds = () => (performance.now() - startedMs) / 1000
    if ('test' in by) {
      const { isHang, output } = this.#node(
        `--test-name-pattern=^${by.title.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')}$`,
        '--test-reporter=tap',
        by.test,
      )
      const results = testResults(output).filter(({ title }) => title === by.title)
      if (results.length !== 1 && !isHang) throw new Error(`no test "${by.title}":\n${output}`)
      const isFound = isHang || results[0]?.isFailed === true
      // What failed is worth a look: a bug that breaks something else on its way shows nothing.
      const error = /^ +error: (?:[|>]-?\s+)?(.*)$/m.exec(output)?.[1] ?? ''
      return { isFound, how: isHang ? 'hangs' : `fails: ${error}`, seconds: seconds() }
    }
    if ('finding' in by) {
      const { output } = this.#node(
        'lab/fuzz/misbehaviour/main.ts',
        '--inputs',
        `${liesCount}`,
        ...(by.training === undefined
          ? ['--trainings', '0']
          : ['--trainings', `${trainingsCount}`, '--only', `training ${by.training}`]),
        '--seed',
        '1',
      )
      const findings = [...output.matchAll(/^found in scene \d+: (.*)/gm)].map(
        ([, text = '']) => text,
      )
      if (!/inputs to \d+ targets/.test(output)) throw new Error(`no peer misbehaved:\n${output}`)
      const how = findings.find((text) =>
        typeof by.finding === 'string' ? text.includes(by.finding) : by.finding.test(text),
      )
      return { isFound: how !== undefined, how: how ?? findings.join('; '), seconds: seconds() }
    }
    if ('trial' in by) {
      const { output } = this.#node(trialFile, ...trialWords)
      if (!/, after \d+ s$/m.test(output)) throw new Error(`the trial did not run:\n${output}`)
      const faults = [...output.matchAll(/^found: (.*)/gm)].map(([, text = '']) => text)
      const how = faults.find((text) => text.includes(by.trial))
      return { isFound: how !== undefined, how: how ?? faults.join('; '), seconds: seconds() }
    }
    if ('storm' in by) {
      const { output } = this.#node(stormFile, '--minutes', '1', '--seed', '1')
      if (!/^confirmed: /m.test(output)) throw new Error(`the storm did not run:\n${output}`)
      const found = by.storm.filter((text) => output.includes(text))
      const how = output.match(/^.*(?: of the kind |are lost).*/gm)?.join('; ') ?? ''
      return { isFound: found.length === by.storm.length, how, seconds: seconds() }
    }
    const count = seeds ?? by.seeds
    const { isHang, output } = this.#node(
      'lab/sim/main.ts',
      '--scenario',
      by.sim,
      '--seeds',
      `${count}`,
    )
    const violation = /, seed (\d+): (.*)/.exec(output)
    const isComplete = violation !== null || output.includes(`${by.sim}: ${count} seeds`)
    if (!isComplete && !isHang) throw new Error(`the simulator did not run:\n${output}`)
    const seed = Number(violation?.[1] ?? count)
    const how = isHang ? 'hangs' : `seed ${seed}: ${violation?.[2]?.replace(/ \(seed .*/, '')}`
    return { isFound: isHang || violation !== null, how, seconds: seconds(), seeds: seed + 1 }
  }

  #node(...words: string[]): { isHang: boolean; output: string } {
    const shared = process.env.MYELIN_SHARED ?? resolve(root, '../shared')
    const { signal, stdout, stderr } = spawnSync(
      process.execPath,
      ['--conditions=@myelin/source', ...words],
      {
        cwd: this.path,
        env: {
          ...process.env,
          MYELIN_SHARED: shared,
          ...([trialFile, stormFile].includes(words[0] ?? '') && { TMPDIR: this.path }),
        },
        encoding: 'utf8',
        timeout: patienceMs,
        killSignal: 'SIGKILL',
        maxBuffer: 64 * 1024 * 1024,
      },
    )
    return { isHang: signal === 'SIGKILL', output: `${stdout}\n${stderr}` }
  }
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', multiple: true },
    write: { type: 'boolean', default: false },
    check: { type: 'boolean', default: false },
    save: { type: 'string' },
  },
})
if (values.save !== undefined) {
  const patch = savePatch(values.save, positionals)
  console.log(`saved; to take the bug out of your sources, run: git apply --reverse ${patch}`)
  process.exit(0)
}
const chosen = plantedBugs.filter(
  ({ name }) => values.only?.some((one) => name.startsWith(one)) ?? true,
)
if (chosen.length === 0 || positionals.length > 0) {
  console.error(`planted-bugs: there are ${plantedBugs.map(({ name }) => name).join(', ')}`)
  process.exit(2)
}
if (values.check) {
  const stale = [...staleBugs(chosen)]
  for (const fault of stale) console.error(`planted-bugs: ${fault}`)
  console.log(`${chosen.length} checked, ${stale.length} stale`)
  process.exit(stale.length > 0 ? 1 : 0)
}

const verdicts = new Map<PlantedBug, Verdict>()
const faults: string[] = []
{
  using copy = new Copy()
  for (const bug of chosen) {
    using _ = copy.plant(bug)
    const verdict = copy.seek(bug)
    verdicts.set(bug, verdict)
    if (!verdict.isFound) faults.push(`${bug.name} is not found: ${bug.what}`)
    if (verdict.how.includes(' is not defined'))
      faults.push(`${bug.name} uses a name that the source no longer has; renew its patch`)
    console.log(
      `${bug.name}: ${verdict.isFound ? verdict.how : `NOT FOUND (${verdict.how})`}, ${verdict.seconds.toFixed(1)} s`,
    )
  }
  faults.push(...controls(copy))
}

console.log(`\n${table().join('\n')}\n`)
for (const fault of faults) console.error(`planted-bugs: ${fault}`)
console.log(
  `${chosen.length} planted, ${[...verdicts.values()].filter((v) => v.isFound).length} found`,
)
if (values.write && faults.length === 0)
  writeFileSync(join(root, 'lab/planted-bugs/README.md'), page())
process.exit(faults.length > 0 ? 1 : 0)

/** Without a bug every test passes, and every scenario under all seeds that any bug needed. */
function controls(copy: Copy): string[] {
  const found: string[] = []
  const seeds = new Map<string, [PlantedBug, number]>()
  for (const [bug, verdict] of verdicts) {
    if (!verdict.isFound) continue
    if ('sim' in bug.by) {
      const needed = Math.max(seeds.get(bug.by.sim)?.[1] ?? 0, verdict.seeds ?? 0)
      seeds.set(bug.by.sim, [bug, needed])
    } else if ('test' in bug.by && copy.seek(bug).isFound)
      found.push(`"${bug.by.title}" fails without a bug too`)
  }
  const lied = new Map<string | undefined, PlantedBug>()
  for (const bug of verdicts.keys())
    if ('finding' in bug.by) lied.set(bug.by.training, { ...bug, by: { ...bug.by, finding: '' } })
  for (const bug of lied.values()) {
    const { isFound, how } = copy.seek(bug)
    if (isFound) found.push(`misbehaving peers find a fault without a bug: ${how}`)
  }
  const tried = [...verdicts.keys()].find(({ by }) => 'trial' in by)
  const calm = tried && copy.seek({ ...tried, by: { trial: '' } })
  if (calm?.isFound) found.push(`the trial of jobs finds a fault without a bug: ${calm.how}`)
  const stormed = [...verdicts.keys()].find(({ by }) => 'storm' in by)
  const lost = stormed && copy.seek(stormed).how
  if (lost) found.push(`the storm finds a loss without a bug: ${lost}`)
  for (const [scenario, [bug, needed]] of seeds) {
    const control = copy.seek(bug, needed)
    if (control.isFound) found.push(`${scenario} fails without a bug too: ${control.how}`)
  }
  return found
}

function table(): string[] {
  const rows = [...verdicts].map(([{ name, what, by }, { isFound, how, seconds }]) => {
    const [finder, where] = finderOf(by, how)
    return `| ${name} | ${what} | ${isFound ? finder : '**nothing**'}${where && `: ${where}`} | ${seconds.toFixed(1)} |`
  })
  return ['| Bug | Effect | Found by | s |', '|---|---|---|---|', ...rows]
}

function finderOf(by: PlantedBug['by'], how: string): readonly [string, string] {
  if ('test' in by) return [`\`${by.test}\``, '']
  if ('trial' in by) return ['trial of jobs', by.trial]
  if ('storm' in by) return ['storm', by.storm.join('; ')]
  return ['sim' in by ? `simulator, \`${by.sim}\`` : 'misbehaving peers', how]
}

function page(): string {
  const bySimulator = chosen.filter(({ by }) => 'sim' in by).length
  const byPeers = chosen.filter(({ by }) => 'finding' in by).length
  const byTrial = chosen.filter(({ by }) => 'trial' in by).length
  const byStorm = chosen.filter(({ by }) => 'storm' in by).length
  return `# Planted bugs

Each bug in this list is added to a copy of the sources on purpose, and the test or simulation
beside it has to fail. Without the bug, the same tests and the same seeds pass.
\`npm run lab -- planted-bugs\` repeats all of this. \`lab/planted-bugs/list.ts\` lists the bugs with the titles of their tests, and each
has a patch in \`lab/planted-bugs/patches\`. With \`--check\`, the command only checks that each patch
applies and each test exists, as \`.ci/long\` does.

To add or renew a patch, edit the source so that it has the bug, and run
\`npm run lab -- planted-bugs --save NAME\`. This saves your unstaged changes, and prints the command
that reverts them. A new bug also needs an entry in the list.

The last column is the time of one run on two shared cores, in seconds, including the start of
the process. In the simulator, each scenario starts at seed 0 and may use 1,000 seeds.

The simulator finds ${bySimulator} of the bugs, [misbehaving peers](../../design/evidence/misbehaviour.md) find ${byPeers}, the [trial of jobs](../../design/evidence/resilience.md#jobs) finds ${byTrial}, the storm ${byStorm}, and tests find ${chosen.length - bySimulator - byPeers - byTrial - byStorm}.
\`npm run lab -- planted-bugs --write\` writes this page.

${table().join('\n')}
`
}
