// Myelin's entry among the MCP servers of a client. Only what starts the program is Myelin's. All other
// keys are written once, and are the user's from then on.

import { win32 } from 'node:path'
import { CliError } from '@myelin/command'
import { agentVariables, type MyelinCommand, type Traces } from './coding-client.ts'
import { isEmpty, isTable, type SettingPath, type SettingsDocument } from './settings-document.ts'

export interface ServerEntry {
  readonly path: SettingPath
  /** The client has the program and its arguments in one list, and calls the variables `environment`. */
  readonly isOneList?: boolean
  /** An entry without variables has no table for them. */
  readonly omitsEmpty?: boolean
  /** Keys that a new entry has. */
  readonly defaults?: Readonly<Record<string, unknown>>
  /** Keys that let the client use the tools without asking. */
  readonly permission?: Readonly<Record<string, unknown>>
}

export interface ServerWish {
  readonly client: string
  readonly myelin: MyelinCommand
  readonly isFirst: boolean
}

export function inspectServer(document: SettingsDocument, entry: ServerEntry): Traces {
  const [program, ...words] = wordsOf(document, entry)
  if (program === undefined) return { isConnected: false }
  const own = words.includes('mcp') ? words.slice(0, words.indexOf('mcp')) : words
  const set = agentVariables.flatMap((name) => {
    const value = document.get([...variablesPath(entry), name])
    return typeof value === 'string' && value !== '' ? [[name, value] as const] : []
  })
  const file = own.at(-1) ?? program
  const isConnected =
    [program, file].every(win32.isAbsolute) &&
    /[\\/](?:run-myelin|main\.m?[jt]s)$/.test(file) &&
    words.includes('--client')
  return { isConnected, server: { program, words: own, environment: Object.fromEntries(set) } }
}

export function addServer(document: SettingsDocument, entry: ServerEntry, wish: ServerWish): void {
  const { path, isOneList, defaults, permission } = entry
  const { program, words, environment } = wish.myelin
  const earlier = document.get(path)
  if (isTable(earlier) && ['url', 'httpUrl', 'serverUrl'].some((name) => name in earlier)) {
    const problem = `${path.join('.')} is a server with a URL, which is not replaced`
    throw new CliError('CLI_INPUT', problem)
  }
  // The user may have added options, such as --name.
  const older = wordsOf(document, entry)
  const options = older.includes('mcp') ? older.slice(older.indexOf('mcp') + 1) : []
  const hasClient = options.some((word) => /^--client(?:=|$)/.test(word))
  const args = [...words, 'mcp', ...(hasClient ? [] : ['--client', wish.client]), ...options]
  const start = isOneList ? { command: [program, ...args] } : { command: program, args }
  const first = { ...defaults, ...(wish.isFirst && permission) }
  if (earlier === undefined) {
    const variables = { [variablesPath(entry).at(-1) ?? '']: environment }
    // In TOML, an empty inline table would keep the user from adding a header for it.
    const hasVariables = !isEmpty(environment) || !entry.omitsEmpty
    document.set(path, { ...start, ...(hasVariables && variables), ...first })
    return
  }
  for (const [name, value] of Object.entries(start)) document.set([...path, name], value)
  for (const [name, value] of Object.entries(environment))
    document.set([...variablesPath(entry), name], value)
  for (const [name, value] of Object.entries(wish.isFirst ? first : {}))
    if (document.get([...path, name]) === undefined) document.set([...path, name], value)
}

/** An entry that the user had before gets back what was changed in it. */
export function removeServer(
  document: SettingsDocument,
  entry: ServerEntry,
  before: SettingsDocument,
): void {
  const { path, defaults, permission } = entry
  if (before.get(path) === undefined) {
    document.remove(path)
    return
  }
  if (document.get(path) === undefined) return
  const variables = agentVariables.map((name) => [...variablesPath(entry), name])
  for (const place of [[...path, 'command'], [...path, 'args'], ...variables]) {
    const older = before.get(place)
    if (older === undefined) document.remove(place)
    else document.set(place, older)
  }
  for (const [name, value] of Object.entries({ ...defaults, ...permission })) {
    const place = [...path, name]
    const isOurs = JSON.stringify(document.get(place)) === JSON.stringify(value)
    if (isOurs && before.get(place) === undefined) document.remove(place)
  }
  document.prune(variablesPath(entry), before)
}

function wordsOf(document: SettingsDocument, { path, isOneList }: ServerEntry): string[] {
  const keys = isOneList ? ['command'] : ['command', 'args']
  const words = keys.flatMap((key) => document.get([...path, key]))
  return words.filter((word) => typeof word === 'string')
}

function variablesPath({ path, isOneList }: ServerEntry): SettingPath {
  return [...path, isOneList ? 'environment' : 'env']
}
