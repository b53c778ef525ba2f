// Changes TOML at the positions that toml-eslint-parser reports. A table may be spelled with a header,
// inline, with dotted keys or only by the tables inside it, and each spelling takes new keys in its own
// way (TOML 1.0, "Table" and "Inline Table"). It reads TOML 1.1, and adds only what 1.0 allows.

import { CliError } from '@myelin/command'
import { type AST, ParseError, parseTOML } from 'toml-eslint-parser'
import {
  isTable,
  lineEndOf,
  nested,
  type SettingPath,
  type Syntax,
  splice,
} from './settings-document.ts'

/** A header or a pair, with its path from the top of the file. */
interface Entry {
  readonly node: AST.TOMLTable | AST.TOMLKeyValue
  readonly path: SettingPath
}

type Holder = Record<string | number, unknown>

export const tomlSyntax: Syntax = {
  read: (text) => dataOf(entriesOf(parse(text).body[0].body, [])),
  set: setToml,
  remove: removeToml,
}

function parse(text: string): AST.TOMLProgram {
  try {
    return parseTOML(text, { tomlVersion: '1.1' })
  } catch (cause) {
    if (!(cause instanceof ParseError)) throw cause
    throw new CliError('CLI_INPUT', `line ${cause.lineNumber} is not TOML`, { cause })
  }
}

/** In the order of the file, each before those inside it. */
function entriesOf(nodes: readonly Entry['node'][], above: SettingPath): Entry[] {
  return nodes.flatMap((node) => {
    if (node.type === 'TOMLTable')
      return [{ node, path: node.resolvedKey }, ...entriesOf(node.body, node.resolvedKey)]
    const names = node.key.keys.map((key) => (key.type === 'TOMLBare' ? key.name : key.value))
    const path = [...above, ...names]
    const inner = node.value.type === 'TOMLInlineTable' ? entriesOf(node.value.body, path) : []
    return [{ node, path }, ...inner]
  })
}

/** Its tables have no prototype, because a key may be called `__proto__` or `constructor`. */
function dataOf(entries: readonly Entry[]): Holder {
  const data: Holder = Object.create(null)
  for (const { node, path } of entries) {
    let holder = data
    for (const [i, name] of path.entries()) {
      const isValue = i === path.length - 1 && node.type === 'TOMLKeyValue'
      if (isValue) holder[name] = contentOf(node.value)
      else holder[name] ??= typeof path[i + 1] === 'number' ? [] : Object.create(null)
      holder = holder[name] as Holder
    }
  }
  return data
}

function contentOf(node: AST.TOMLContentNode): unknown {
  if (node.type === 'TOMLInlineTable') return dataOf(entriesOf(node.body, []))
  if (node.type === 'TOMLArray') return node.elements.map(contentOf)
  // The parser gives a time without a date the date of today.
  return 'datetime' in node ? node.datetime : node.value
}

function setToml(text: string, path: SettingPath, value: unknown): string {
  const entries = entriesOf(parse(text).body[0].body, [])
  const same = entries.find((one) => one.path.length === path.length && begins(one.path, path))
  if (same?.node.type === 'TOMLKeyValue') return splice(text, same.node.value.range, format(value))
  // The deepest table on the way that exists, and the last entry that spells it.
  const depth = path.findIndex(
    (_, i) => !entries.some((one) => begins(one.path, path.slice(0, i + 1))),
  )
  const table = path.slice(0, depth)
  const spelled = entries.findLast((one) => {
    const isDotted = one.node.type === 'TOMLKeyValue' && baseOf(one) < depth
    return begins(one.path, table) && (one.path.length === depth || isDotted)
  })
  const pair = (base: number) =>
    `${keyOf(path.slice(base, depth + 1))} = ${format(nested(path.slice(depth + 1), value))}`
  if (spelled?.node.type === 'TOMLKeyValue') {
    const { node } = spelled
    if (spelled.path.length === depth && node.value.type === 'TOMLInlineTable')
      return addInline(text, node.value, pair(depth))
    if (node.parent.type === 'TOMLInlineTable')
      return addInline(text, node.parent, pair(baseOf(spelled)))
  }
  // A server stands under a header of its own, as its client would write it.
  if (isTable(value) && path.length <= 2) return addTable(text, path, value)
  if (spelled?.node.type === 'TOMLKeyValue')
    return addLine(text, spelled.node, pair(baseOf(spelled)))
  if (spelled?.node.type === 'TOMLTable')
    return addLine(text, spelled.node.body.at(-1) ?? spelled.node, pair(depth))
  return addTable(text, table, nested(path.slice(depth), value) as Holder)
}

function removeToml(text: string, path: SettingPath): string {
  const program = parse(text)
  const inside = entriesOf(program.body[0].body, []).filter((one) => begins(one.path, path))
  // What stands in an inline table goes with that table.
  const last = inside.findLast(
    (one) => one.node.parent.type !== 'TOMLInlineTable' || baseOf(one) < path.length,
  )
  return last === undefined ? text : removeToml(cut(text, last.node, program.tokens), path)
}

function begins(path: SettingPath, start: SettingPath): boolean {
  return start.every((name, i) => path[i] === name)
}

/** The length of the path of the header or inline table in which an entry stands. */
function baseOf({ node, path }: Entry): number {
  return path.length - node.key.keys.length
}

function addInline(text: string, { body, range }: AST.TOMLInlineTable, pair: string): string {
  const end = body.at(-1)?.range[1]
  if (end === undefined) return splice(text, [range[0] + 1, range[0] + 1], pair)
  return splice(text, [end, end], `, ${pair}`)
}

function addLine(text: string, after: Entry['node'], pair: string): string {
  const [start, end] = lineOf(text, after)
  const indent = /^[ \t]*/.exec(text.slice(start, end))?.[0] ?? ''
  return splice(text, [end, end], lineEndOf(text) + indent + pair)
}

function addTable(text: string, path: SettingPath, table: Readonly<Holder>): string {
  const lineEnd = lineEndOf(text)
  const gap = text === '' ? '' : text.endsWith('\n') ? lineEnd : lineEnd + lineEnd
  return text + gap + [`[${keyOf(path)}]`, ...pairsOf(table), ''].join(lineEnd)
}

/** Comments on lines of their own stay, since they may be about what follows. */
function cut(text: string, node: Entry['node'], tokens: readonly AST.Token[]): string {
  if (node.parent.type === 'TOMLInlineTable') {
    const [start, end] = node.range
    const before = tokens.findLast(({ range }) => range[1] <= start)
    const after = tokens.find(({ range }) => range[0] >= end)
    if (before?.value === ',') {
      const isBare = text.slice(before.range[1], start).trim() === ''
      if (isBare) return splice(text, [before.range[0], end])
      return splice(splice(text, node.range), before.range)
    }
    if (after?.value !== ',') return splice(text, node.range)
    const commaEnd = after.range[1] + text.slice(after.range[1]).search(/[^ \t]/)
    return splice(splice(text, [after.range[0], commaEnd]), node.range)
  }
  const [start, end] = lineOf(text, node)
  const lineEnd = /^\r?\n/.exec(text.slice(end))?.[0]
  const head = text.slice(0, start)
  if (lineEnd === undefined) return head.replace(/\r?\n$/, '')
  const kept = node.type === 'TOMLTable' ? head.replace(/(?<=\n)\r?\n$/, '') : head
  return kept + text.slice(end + lineEnd.length)
}

/** The lines of a pair, or that of a header, without the last line end. */
function lineOf(text: string, node: Entry['node']): readonly [number, number] {
  const [start, end] = node.type === 'TOMLTable' ? node.key.range : node.range
  return [text.lastIndexOf('\n', start) + 1, end + text.slice(end).search(/\r?\n|$/)]
}

function keyOf(path: SettingPath): string {
  return path.map((name) => (/^[\w-]+$/.test(`${name}`) ? name : format(name))).join('.')
}

function pairsOf(table: Readonly<Holder>): string[] {
  return Object.entries(table).map(([name, value]) => `${keyOf([name])} = ${format(value)}`)
}

/** Strings of JSON are strings of TOML too, but for one control character. */
function format(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(format).join(', ')}]`
  if (isTable(value)) return `{ ${pairsOf(value).join(', ')} }`
  return JSON.stringify(value).replaceAll('\u007f', '\\u007f')
}
