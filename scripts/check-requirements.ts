// Holds requirements.ts and the tests together. Fails on a citation of an unknown row, on a row that is `done` and cited by
// no test that runs the product, and on a row that is `measured` by no kept run of a benchmark.
//
//   node scripts/check-requirements.ts             reads the sources of the tests
//   node scripts/check-requirements.ts --json      lists the rows with their tests
//   node scripts/check-requirements.ts --proved    after .ci/long: each `done` row has a test that passed

import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { type Requirement, type RequirementStatus, requirements } from '../requirements.ts'
import { citedRows, runsProduct } from './test/citations.ts'
import { testFiles } from './test/tiers.ts'

process.chdir(resolve(import.meta.dirname, '..'))
const { values } = parseArgs({
  options: { json: { type: 'boolean' }, proved: { type: 'boolean' } },
})
const sources = new Map(testFiles().map((path) => [path, readFileSync(path, 'utf8')]))
const citations = new Map<string, string[]>()
for (const [path, source] of sources)
  for (const id of citedRows(source)) citations.set(id, [...(citations.get(id) ?? []), path])
const proved = values.proved ? (await import('./long/proved.ts')).provedOnThisTree() : undefined

const faults = [...checkCitations(), ...Object.entries(requirements).flatMap(faultsOfRow)]
for (const fault of faults) console.error(`requirements: ${fault}`)
process.exitCode = faults.length > 0 ? 1 : 0
if (values.json) {
  const rows = Object.entries(requirements)
  const listed = rows.map(([id, row]) => ({ id, ...row, tests: citations.get(id) ?? [] }))
  console.log(JSON.stringify(listed, null, 2))
} else if (faults.length === 0) {
  const count = (status: RequirementStatus): string =>
    `${Object.values(requirements).filter((row) => row.status === status).length} ${status}`
  console.log(`requirements: ${count('done')}, ${count('measured')}, ${count('planned')}`)
}

function* checkCitations(): Generator<string> {
  for (const [id, paths] of citations) {
    const row = requirements[id]
    if (row === undefined) yield `${paths[0]} cites ${id}, which does not exist`
    else if (row.status !== 'done' || !row.isDocument)
      for (const path of paths.filter((one) => !runsProduct(sources.get(one) ?? '')))
        yield `${path} cites ${id}, but only reads files: it imports no code and starts no program`
  }
}

function faultsOfRow([id, row]: readonly [string, Requirement]): readonly string[] {
  if (row.status === 'measured' && !existsSync(`lab/bench/results/${row.bench}.json`))
    return [`${id} is measured, but there is no lab/bench/results/${row.bench}.json`]
  if (row.status !== 'done') return []
  const paths = citations.get(id)
  if (paths === undefined) return [`${id} is done, but no test cites it`]
  if (proved === undefined || proved.rows.has(id)) return []
  if (paths.every((path) => proved.weeklyFiles.has(path))) {
    console.log(`requirements: ${id} is left to the weekly run`)
    return []
  }
  return [`${id} is done, but its tests were skipped, failed or did not run: ${paths.join(', ')}`]
}
