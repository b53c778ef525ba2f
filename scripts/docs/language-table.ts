// The table of what each language has. Its rows are the sections of the compliance cases, and steps.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  type Language,
  languages,
  readSections,
  type Section,
  sectionsOf,
} from '../../sdks/compliance/cases.ts'

/** The commands of a driver that need no function for the feature itself. */
const generalCommands = /^(?:call|follow|part|stop)\b/

/** The cases have no steps; these packages have tests of their own for them. */
const withSteps: readonly Language[] = ['Python']

/** What the members of a page's agent do not show. */
const inPages: Readonly<Record<string, string>> = { Jobs: 'submits only', Reconnecting: 'yes' }

const passes = (language: Language, title: string): boolean =>
  sectionsOf(language).some((passed) => passed.title === title)

export function languageTable(root: string): string {
  const browser = ['browser-agent', 'features/groups', 'features/vaults']
    .map((name) => readFileSync(join(root, `runtime/browser/src/${name}.ts`), 'utf8'))
    .join()
  const cellOf = (language: Language, { title, cases }: Section): string => {
    if (!passes(language, title)) return 'no'
    const steps = cases.flatMap((one) => one.steps)
    if (!steps.every(({ command }) => generalCommands.test(command))) return 'yes'
    return passes(language, 'Typed methods') ? 'yes' : 'by `call`'
  }
  const rows = readSections()
    .filter(({ member }) => member !== undefined)
    .map((section) => [
      section.title,
      'yes',
      ...languages.map((language) => cellOf(language, section)),
      inPages[section.title] ?? (browser.includes(` readonly ${section.member}: `) ? 'yes' : 'no'),
    ])
  const steps = languages.map((language) => (withSteps.includes(language) ? 'yes' : 'no'))
  rows.push(['Steps of workflows', 'yes', ...steps, 'no'])
  const head = ['Feature', 'TypeScript', ...languages, 'Browser']
  const lineOf = (cells: readonly string[]) => `| ${cells.join(' | ')} |\n`
  return `${lineOf(head)}|${'---|'.repeat(head.length)}\n${rows.map(lineOf).join('')}`
}
