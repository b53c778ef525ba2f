// Compares the speed of this tree with that of an earlier commit: both run the same bench in turns, and what has become slower
// by more than the turns of one tree differ among themselves is named. Figures depend on the machine, so a slower one
// does not fail the command. It fails if the trees have no figure in common.
//
//   npm run lab -- bench-guard --against COMMIT     the newest tag by default
//     --bench NAME    session by default; its contests of before are those that are compared
//     --only TEXT     contests with this text in their title
//     --rounds N      turns of each tree, 5 by default

import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, mkdtempSync, readdirSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { median } from '../harness.ts'
import { type Compared, compare } from './compare.ts'

const root = resolve(import.meta.dirname, '../../..')
const { values } = parseArgs({
  options: {
    against: { type: 'string' },
    bench: { type: 'string', default: 'session' },
    only: { type: 'string' },
    rounds: { type: 'string', default: '5' },
  },
})
const rounds = Number(values.rounds)
const against = values.against ?? newestTag()
if (!(rounds > 0) || against === undefined) {
  console.error('usage: npm run lab -- bench-guard --against COMMIT [--bench NAME] [--only TEXT]')
  process.exit(2)
}

const earlier = checkOut(against)
try {
  const ours = new Map<string, number[]>()
  const theirs = new Map<string, number[]>()
  const units = new Map<string, string>()
  for (let round = 0; round < rounds; round += 1) {
    // Who begins changes, so that nobody always runs in another's wake.
    const turns = [
      [root, ours],
      [earlier, theirs],
    ] as const
    for (const [tree, samples] of round % 2 === 0 ? turns : turns.toReversed())
      for (const { metric, value, unit } of measure(tree)) {
        units.set(metric, unit)
        samples.set(metric, [...(samples.get(metric) ?? []), value])
      }
    console.error(`round ${round + 1} of ${rounds}`)
  }
  const rows = [...units].flatMap(([metric, unit]): Compared[] => {
    const [now, before] = [ours.get(metric), theirs.get(metric)]
    return now && before ? [compare({ metric, unit, now, before })] : []
  })
  for (const { metric, unit, now, before, verdict } of rows) {
    const figures = [before, now].map((all) => median(all).toPrecision(4)).join(' → ')
    console.log(`${verdict.padEnd(8)}${metric}: ${figures} ${unit}`)
  }
  const slower = rows.filter(({ verdict }) => verdict === 'slower')
  for (const [metric, unit] of units) {
    const [now, before] = [ours.get(metric), theirs.get(metric)]
    if (now && before) continue
    const figure = median(now ?? before ?? []).toPrecision(4)
    console.log(`only ${now ? 'here' : `at ${against}`}: ${metric}: ${figure} ${unit}`)
  }
  if (rows.length === 0) {
    console.error(`bench: nothing was compared, because no figure has the same name at ${against}`)
    process.exitCode = 1
  } else console.log(`${slower.length} of ${rows.length} figures are slower than at ${against}`)
} finally {
  git('worktree', 'remove', '--force', earlier)
}

function git(...words: string[]): string {
  return execFileSync('git', words, { cwd: root, encoding: 'utf8' }).trim()
}

function newestTag(): string | undefined {
  return git('tag', '--sort=-creatordate').split('\n')[0] || undefined
}

/** A work tree of the commit that shares our installed packages, but has its own workspaces. */
function checkOut(commit: string): string {
  const folder = join(mkdtempSync(join(tmpdir(), 'myelin-bench-')), 'tree')
  git('worktree', 'add', '--quiet', '--detach', folder, commit)
  for (const modules of [
    'node_modules',
    ...globSync('{packages,features,integrations,runtime}/*/node_modules', { cwd: root }),
  ]) {
    if (!existsSync(dirname(join(folder, modules)))) continue
    mkdirSync(join(folder, modules))
    for (const name of readdirSync(join(root, modules)))
      if (name !== '@myelin') symlinkSync(join(root, modules, name), join(folder, modules, name))
  }
  const scope = join(folder, 'node_modules/@myelin')
  mkdirSync(scope)
  for (const path of globSync('{packages,features,integrations,runtime,apps,lab}/*/package.json', {
    cwd: folder,
  }).map(dirname))
    symlinkSync(join(folder, path), join(scope, path.slice(path.indexOf('/') + 1)))
  return folder
}

interface Row {
  readonly metric: string
  readonly value: number
  readonly unit: string
}

/** One turn. A figure that stands in several rows, one for each peer, counts once. */
function measure(tree: string): Row[] {
  const only = values.only === undefined ? [] : ['--only', values.only]
  const command = [join(tree, 'apps/cli/src/main.ts'), 'bench', values.bench, '--json']
  const words = ['--conditions=@myelin/source', ...command, '--rounds', '1', ...only]
  const output = execFileSync(process.execPath, words, {
    cwd: tree,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const { rows } = JSON.parse(output) as { rows: Row[] }
  return [...new Map(rows.map((row) => [row.metric, row])).values()]
}
