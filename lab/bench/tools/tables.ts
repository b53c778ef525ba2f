// Writes the tables of figures in the README, the docs and lab/bench/goals.md from lab/bench/results.
//
//   npm run lab -- bench-tables

import { globSync } from 'node:fs'
import { resolve } from 'node:path'
import { checkBenchTables } from '../../../scripts/docs/bench-pages.ts'

process.chdir(resolve(import.meta.dirname, '../../..'))
const faults = [
  ...checkBenchTables(globSync(['*.md', '{docs,spec,design}/**/*.md', 'lab/bench/*.md']), true),
]
for (const fault of faults) console.error(`docs: ${fault}`)
if (faults.length > 0) process.exit(1)
