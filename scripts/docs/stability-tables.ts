// The tables of docs/reference/stability.md.

import { join } from 'node:path'
import { commandSections } from '../../apps/cli/src/command-sections.ts'
import { entryPoints, exportedNames } from '../api/entry-points.ts'
import { levels, markOf, stableMembers } from '../api/stability.ts'

const code = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ')

export function stabilityTables(root: string): string {
  const entries = entryPoints(root).map(({ name }) => ({ name, ...markOf(name) }))
  const sorted = levels.flatMap((level) => entries.filter(({ stability }) => stability === level))
  const stable = sorted.flatMap((one) => (one.stable ? [[code([one.name]), code(one.stable)]] : []))
  const parts = [
    '## Stable names',
    table(['Entry point', 'Names'], stable),
    'Of the following types, only these members are stable:',
    table(
      ['Type', 'Members'],
      Object.entries(stableMembers).map(([type, members]) => [code([type]), code(members)]),
    ),
    '## Commands',
    'A word stands for all commands that begin with it. Commands that are not listed are experimental.',
    table(
      ['Section', 'Stability', 'Commands'],
      commandSections
        .filter(({ names }) => names.length > 0)
        .map(({ title, stability, names }) => [title, stability, code(names)]),
    ),
    '## Entry points',
    'In a stable entry point, the [stable names](#stable-names) are stable, and the others are experimental.',
    table(
      ['Entry point', 'Stability', 'Contents'],
      sorted.map(({ name, stability, about }) => [code([name]), stability, about]),
    ),
  ]
  return `${parts.join('\n\n')}\n`
}

/** A promise about a name that is not there is a slip of the pen, or a broken promise. */
export function* checkMarkedNames(root: string): Generator<string> {
  for (const { name: entry, source } of entryPoints(root)) {
    const { stable = [] } = markOf(entry)
    const exported = new Set(exportedNames(join(root, source)).map(({ name }) => name))
    for (const name of stable.filter((one) => !exported.has(one)))
      yield `scripts/api/stability.ts marks ${name}, which ${entry} does not export`
  }
}

function table(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  return [line(titles), `|${'---|'.repeat(titles.length)}`, ...rows.map(line)].join('\n')
}
