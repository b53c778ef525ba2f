// Help texts, which are made from the declarations of the commands.

import { alignColumns, type Command, type OptionSpec, usageLine, wrapText } from '@myelin/command'
import {
  type CommandSection,
  commandSections,
  firstCommands,
  firstWordOf,
  promises,
  sectionOf,
} from './command-sections.ts'
import { commandGroups, commands, subcommandsOf } from './commands.ts'
import type { CommandEntry } from './own-commands.ts'

type Row = readonly [name: string, summary: string]

/** Lists keep to this width, also in a wider terminal or in a pipe. */
const listColumnsMax = 80

const heading = [
  'myelin: secure messaging and shared work for AI agents',
  '',
  'Usage: myelin COMMAND [options]',
]
const furtherTasks =
  'For jobs and workflows, see "myelin help job" and "myelin help work". There is also help for "dashboard", ' +
  '"service" and, for tool servers, "mcp". The manual, docs/README.md in the package, covers contracts and traces too.'
const footing = 'Run "myelin help COMMAND" for one command or group. All commands take --json.'

/** The help page of one command, wrapped to the width of the terminal if `columns` is given. */
export function commandHelp(command: Command<never>, columns = Number.POSITIVE_INFINITY): string[] {
  const below = subcommandsOf(command.name).map((word) => `"myelin ${command.name} ${word}"`)
  const operands = Object.entries(command.operands)
  const options = Object.entries(command.options)
  return [
    ...wrapText(command.summary, columns),
    '',
    `Usage: ${usageLine(command)}`,
    ...wrapText(stabilityLine(command.name), columns),
    ...command.details.flatMap((paragraph) => ['', ...wrapText(paragraph, columns)]),
    ...(below.length === 0 ? [] : ['', `See also ${below.join(' and ')}.`]),
    ...section(
      'Arguments',
      operands.map(([name, { describes }]) => [name.toUpperCase(), describes]),
      columns,
    ),
    ...section(
      'Options',
      options.map(([name, spec]) => [optionForm(name, spec), spec.describes]),
      columns,
    ),
    ...(command.examples.length === 0 ? [] : ['', 'Examples:']),
    ...command.examples.map((example) => `  ${example}`),
  ]
}

/** The help of one command as a JSON document. */
export function helpDocument({
  name,
  summary,
  options,
  operands,
  examples,
}: Command<never>): unknown {
  const { stability } = sectionOf(name)
  return { name, summary, stability, operands, options, examples }
}

/** The first screen: the stable commands that a newcomer needs. */
export async function shortList(columns = listColumnsMax): Promise<string[]> {
  const first = commands.filter(({ name }) => firstCommands.includes(name))
  return [
    ...heading,
    ...(await sectionsOf(first, ({ title }) => title, columns)),
    '',
    ...wrapText(furtherTasks, columns),
    '',
    ...wrapText('Run "myelin help --all" for the other commands, also experimental ones.', columns),
    ...wrapText(footing, columns),
  ]
}

/** All commands. A group has one row, which ends with its second words. */
export async function fullList(columns = listColumnsMax): Promise<string[]> {
  return [
    ...heading,
    ...(await sectionsOf(commands, ({ title, stability }) => `${title} (${stability})`, columns)),
    '',
    ...wrapText(footing, columns),
  ]
}

/** The commands of one group, which may also have a command of its own name. */
export async function groupList(
  group: string,
  columns = Number.POSITIVE_INFINITY,
): Promise<string[]> {
  const rows = await Promise.all(membersOf(group, commands).map(rowOf))
  const summary = commandGroups[group]
  const { stability } = sectionOf(rows[0]?.[0] ?? group)
  const marked = rows.map(([name, text]): Row => {
    const own = sectionOf(name).stability
    return [name, own === stability ? text : `${text} (${own})`]
  })
  return [
    ...(summary === undefined ? [] : [...wrapText(`${summary}.`, columns), '']),
    `Usage: myelin ${group} COMMAND [options]`,
    ...wrapText(stabilityLine(rows[0]?.[0] ?? group), columns),
    ...section('Commands', marked, columns),
    '',
    ...wrapText(footing, columns),
  ]
}

export function membersOf(group: string, entries: readonly CommandEntry[]): CommandEntry[] {
  return entries.filter(({ name }) => firstWordOf(name) === group)
}

function stabilityLine(name: string): string {
  const { stability } = sectionOf(name)
  return `Stability: ${stability}. ${promises[stability]}`
}

async function sectionsOf(
  entries: readonly CommandEntry[],
  titleOf: (section: CommandSection) => string,
  columns: number,
): Promise<string[]> {
  const tables = await Promise.all(commandSections.map((one) => rowsOf(one, entries)))
  const width = Math.max(...tables.flat().map(([name]) => name.length))
  return commandSections.flatMap((one, i) => {
    const rows = (tables[i] ?? []).map(([name, text]): Row => [name.padEnd(width), text])
    return section(titleOf(one), rows, Math.min(columns, listColumnsMax))
  })
}

/** In the order in which the section names them, or else in that of the commands. */
async function rowsOf(one: CommandSection, entries: readonly CommandEntry[]): Promise<Row[]> {
  const own = entries.filter(({ name }) => sectionOf(name) === one)
  const words = new Set([...one.names, ...own.map(({ name }) => name)].map(firstWordOf))
  const rows = [...words].map(async (word): Promise<Row[]> => {
    const members = membersOf(word, own)
    const summary = commandGroups[word]
    if (summary === undefined || members.length < 2) return await Promise.all(members.map(rowOf))
    const seconds = members.flatMap(({ name }) => name.split(' ').slice(1))
    return [[`${word} …`, `${summary}: ${seconds.join(', ')}.`]]
  })
  return (await Promise.all(rows)).flat()
}

async function rowOf({ load }: CommandEntry): Promise<Row> {
  const { name, summary } = await load()
  return [name, summary]
}

function section(title: string, rows: readonly Row[], columns: number): string[] {
  if (rows.length === 0) return []
  const left = Math.max(...rows.map(([name]) => name.length)) + 4
  const lines = rows.flatMap(([name, text]) =>
    wrapText(text, Math.max(20, columns - left)).map((line, i) => [i === 0 ? name : '', line]),
  )
  return ['', `${title}:`, ...alignColumns(lines).map((row) => `  ${row}`)]
}

function optionForm(name: string, { kind, short, value }: OptionSpec): string {
  const long = kind === 'flag' ? `--${name}` : `--${name} ${value ?? 'VALUE'}`
  return short === undefined ? `    ${long}` : `-${short}, ${long}`
}
