// Fails unless docs/reference/exports.txt lists the names that the package exports, so that each new one shows in a diff.
// The list says nothing of where a name is declared: moving code does not change it. Also fails unless each entry point
// is a list in runtime/api, so that sharing a name among packages cannot publish it.
//
//   node scripts/check-exports.ts            checks
//   node scripts/check-exports.ts --write    renews the list

import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { entryPoints, exportedNames, listFaults } from './api/entry-points.ts'

const root = resolve(import.meta.dirname, '..')
const list = 'docs/reference/exports.txt'
const header =
  '# The names that each entry point exports. Renew: node scripts/check-exports.ts --write'

const entries = entryPoints(root)
const faults = entries.flatMap((entry) => [
  ...listFaults(entry, readFileSync(join(root, entry.source), 'utf8')),
])
for (const fault of faults) console.error(`exports: ${fault}`)
if (faults.length > 0) process.exit(1)

const current = entries.flatMap((entry) =>
  exportedNames(join(root, entry.source)).map(
    ({ name, isType }) => `${entry.name} ${name}${isType ? ' (type)' : ''}`,
  ),
)
const text = `${[header, ...current].join('\n')}\n`
const kept = readFileSync(join(root, list), 'utf8')
const [before, after] = [new Set(kept.split('\n')), new Set(text.split('\n'))]
const changes = [
  ...[...before].filter((line) => !after.has(line)).map((line) => `exports: gone: ${line}`),
  ...[...after].filter((line) => !before.has(line)).map((line) => `exports: new: ${line}`),
]

if (process.argv.includes('--write')) writeFileSync(join(root, list), text)
else if (kept !== text) {
  const mend = 'if that is intended, run node scripts/check-exports.ts --write'
  console.error([...changes, `exports: ${list} is out of date; ${mend}`].join('\n'))
  process.exit(1)
}
const counts = `${current.length} names of ${entries.length} entry points`
console.log([...changes, `exports: ${list} lists all ${counts}`].join('\n'))
