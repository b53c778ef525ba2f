// Runs short programs on the packed releases and on this tree, and compares what they print and their exit codes.
// A difference fails the run unless differences.ts lists it. A listed one has to occur, its warning has to appear
// once, and its option has to give the effects of the release. Whoever changes behaviour adds a program to `programs`.
//
//   npm run lab -- effects [WORD …]   only the programs whose names have one of the words
//     --show                          prints the effects of each
//
// The first run packs and installs the releases in ~/.cache/myelin/releases, which takes some minutes.

// inputs: lab/releases/programs/*

import { readdirSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { faultsOf, strayRows } from './comparison.ts'
import { differences, type Release, releases } from './differences.ts'
import { type Installation, installRelease, installTree } from './installations.ts'
import { programsFolder, runProgram } from './run-program.ts'

const { values, positionals: words } = parseArgs({
  options: { show: { type: 'boolean', default: false } },
  allowPositionals: true,
})
const all = readdirSync(programsFolder).filter((name) => /^(?!kit\.).*\.(?:mjs|py)$/.test(name))
const chosen = all.filter((name) => words.length === 0 || words.some((word) => name.includes(word)))
if (chosen.length === 0) {
  console.error(`no program has such a name; they are in lab/releases/programs`)
  process.exit(2)
}

using tree = await installTree()
const installed = new Map<Release, Installation>()
for (const release of releases) installed.set(release, await installRelease(release))

const faults = [...strayRows(all, differences)]
const waiting = chosen.values()
await Promise.all(
  Array.from({ length: availableParallelism() }, async () => {
    for (const program of waiting) faults.push(...(await compare(program)))
  }),
)
for (const fault of faults) console.log(`failed: ${fault}`)
console.log(`${chosen.length} programs, ${faults.length} faults`)
process.exitCode = faults.length > 0 ? 1 : 0

async function compare(program: string): Promise<readonly string[]> {
  const since = /^(?:\/\/|#) since: (\w+)$/m.exec(
    readFileSync(join(programsFolder, program), 'utf8'),
  )
  const own = releases.slice(since === null ? 0 : releases.indexOf(since[1] as Release))
  const now = await runProgram(program, tree)
  const found: string[] = []
  if (values.show) console.log(`${program}, this tree:\n${now.effects}\n${now.stderr}`)
  for (const release of own) {
    const before = await runProgram(program, installed.get(release) as Installation)
    if (values.show) console.log(`${program}, ${release}:\n${before.effects}\n${before.stderr}`)
    const rerun = (options: object) => runProgram(program, tree, options)
    found.push(...(await faultsOf({ program, release, before, now, rerun }, differences)))
  }
  console.log(`${found.length === 0 ? 'ok    ' : 'FAILED'} ${program}`)
  return found
}
