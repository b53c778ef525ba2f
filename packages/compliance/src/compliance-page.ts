// Creates the tables of spec/compliance.md, which scripts/check-docs.ts writes.

import { posix } from 'node:path'
import { frameworks } from './frameworks.ts'
import { type Mechanism, type MechanismName, mechanisms } from './mechanisms.ts'

/** Returns Markdown without a heading of its own. */
export function complianceTables(): string {
  const entries = Object.entries<Mechanism>(mechanisms)
  return [
    '## What Myelin does',
    '',
    '| | claim | see |',
    '|---|---|---|',
    ...entries.map(([name, { claim, see }]) => `| **${name}** | ${claim} | ${seen(see)} |`),
    '',
    'Tests that would fail if it were not so:',
    '',
    ...entries.flatMap(([name, { tests }]) =>
      tests.map(([path, title]) => `- ${name}: \`${path} › "${title}"\``),
    ),
    '',
    ...frameworks.flatMap(({ name, note, controls }) => [
      `## ${name}`,
      '',
      ...(note === undefined ? [] : [note, '']),
      '| control | | by | left to you |',
      '|---|---|---|---|',
      ...controls.map(
        ({ id, title, by, left }) => `| ${id} | ${title} | ${namesOf(by)} | ${left || '–'} |`,
      ),
      '',
    ]),
  ].join('\n')
}

/** A page, a command or a setting. */
function seen(see: string): string {
  if (!see.endsWith('.md')) return `\`${see}\``
  return `[${see}](${posix.relative('spec', see)})`
}

function namesOf(by: readonly MechanismName[]): string {
  return by.join(', ')
}
